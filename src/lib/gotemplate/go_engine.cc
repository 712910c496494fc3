#include "lib/gotemplate/go_engine.h"

#include <algorithm>
#include <cmath>

#include "lib/gotemplate/go_number.h"
#include "lib/json/go_format.h"

namespace skerry::output::go_template {
namespace {

using NodeType = Node::Type;
using Kind = Value::Kind;

constexpr size_t kBytesReadInAStep = 32;
constexpr int kMaxDepth = 500;  // templates calling templates, parentheses in parentheses

// How a list of nodes ended.
enum class Flow { kOn, kBreak, kContinue };

struct Parameter {
  char letter;
  Kind kind;
  const char* type;
};
constexpr Parameter kParameters[] = {{'s', Kind::kString, "string"},
                                     {'i', Kind::kInt, "int"},
                                     {'b', Kind::kBool, "bool"},
                                     {'l', Kind::kArray, "[]interface {}"},
                                     {'m', Kind::kMap, "map[string]interface {}"}};

// Of one template; one that it calls has its own.
class Execution {
 public:
  Execution(Host& host, const Template& what, std::string& out)
      : host_(host), heap_(host.heap), template_(what), out_(out) {}

  Result<void> run(const Value& data) {
    vars_.push_back({"$", data});
    TRY(walk(data, *template_.body));
    return {};
  }

 private:
  struct Variable {
    std::string_view name;
    Value value;
  };
  using Final = const Value*;  // what the command before in the pipeline gave, or null

  struct Deeper {
    int& depth;
    explicit Deeper(int& d) : depth(d) { ++depth; }
    ~Deeper() { --depth; }
  };

  void at(const Node& node) { node_ = &node; }

  std::string place() const {
    const auto before = std::string_view(template_.program->text).substr(0, node_->pos);
    const size_t column = node_->pos - (before.rfind('\n') + 1);
    return template_.program->name + ":" + std::to_string(std::ranges::count(before, '\n') + 1) + ":" +
           std::to_string(column);
  }

  Error error(const std::string& message, Reason reason = Reason::kBadRequest) const {
    host_.error_has_place = true;
    if (reason == Reason::kInvalid) return {Reason::kBadRequest, "execution error at (" + place() + "): " + message};
    return {reason, "template: " + place() + ": executing " + json::go_quote(template_.name) + " at <" +
                        node_->to_string() + ">: " + message};
  }

  Result<void> step() {
    if (!heap_.work(1)) return error(heap_.exhausted());
    return {};
  }

  Result<Flow> print(const std::string& text) {
    if (!heap_.spend(text.size())) return error(heap_.exhausted());
    out_ += text;
    return Flow::kOn;
  }

  Result<Flow> walk(const Value& dot, const Node& node) {
    at(node);
    TRY(step());
    Deeper deeper(host_.depth);
    if (host_.depth > kMaxDepth) return error("exceeded maximum template depth (" + std::to_string(kMaxDepth) + ")");
    switch (node.type) {
      case NodeType::kList:
        for (const auto& item : node.nodes) {
          Flow flow = TRY(walk(dot, *item));
          if (flow != Flow::kOn) return flow;
        }
        return Flow::kOn;
      case NodeType::kText:
        return print(node.text);
      case NodeType::kAction: {
        Value value = TRY(pipeline(dot, *node.pipe));
        if (!node.pipe->declared.empty()) return Flow::kOn;
        return value.is_string() ? print(value.string()) : print(value.text());
      }
      case NodeType::kIf:
      case NodeType::kWith: {
        size_t mark = vars_.size();
        Value value = TRY(pipeline(dot, *node.pipe));
        Flow flow = Flow::kOn;
        if (value.truth()) flow = TRY(walk(node.type == NodeType::kWith ? value : dot, *node.body));
        else if (node.otherwise) flow = TRY(walk(dot, *node.otherwise));
        vars_.resize(mark);
        return flow;
      }
      case NodeType::kRange:
        return range(dot, node);
      case NodeType::kTemplate:
        return call_template(dot, node);
      case NodeType::kBreak:
        return Flow::kBreak;
      case NodeType::kContinue:
        return Flow::kContinue;
      default:
        return error("unknown node: " + node.to_string());
    }
  }

  Result<Flow> range(const Value& dot, const Node& node) {
    size_t outer = vars_.size();
    Value value = TRY(pipeline(dot, *node.pipe));
    size_t mark = vars_.size();
    const auto& declared = node.pipe->declared;
    // False: stop.
    auto once = [&](const Value& index, const Value& element) -> Result<bool> {
      TRY(step());
      if (!declared.empty()) {
        if (node.pipe->assigns) {
          TRY(assign(declared[0], declared.size() > 1 ? index : element));
          if (declared.size() > 1) TRY(assign(declared[1], element));
        } else {
          vars_[mark - 1].value = element;
          if (declared.size() > 1) vars_[mark - 2].value = index;
        }
      }
      Flow flow = TRY(walk(element, *node.body));
      vars_.resize(mark);
      return flow != Flow::kBreak;
    };
    bool any = false;
    switch (value.kind()) {
      case Kind::kArray:
        any = value.truth();
        for (size_t i = 0; i < value.size(); ++i)
          if (!TRY(once(Value::integer(static_cast<int64_t>(i)), value.items()[i]))) break;
        break;
      case Kind::kMap: {
        any = value.truth();
        Items pairs;  // as they are now: the body may change the map
        for (const auto& [key, item] : value.entries())
          if (heap_.spend(2 * sizeof(Value) + key.size())) pairs.insert(pairs.end(), {Value::string(key), item});
        TRY(step());
        for (size_t i = 0; i < pairs.size(); i += 2)
          if (!TRY(once(pairs[i], pairs[i + 1]))) break;
        break;
      }
      case Kind::kInt:  // range over 0 .. n-1
        any = value.integer() > 0;
        if (declared.size() > 1) return error("can't use " + value.text() + " to iterate over more than one variable");
        for (int64_t i = 0; i < value.integer(); ++i) {
          const Value index = value.inner_type_name() == "int64" ? Value::int64(i) : Value::integer(i);
          if (!TRY(once(index, index))) break;
        }
        break;
      case Kind::kInvalid:
      case Kind::kNil:
        break;
      default:
        return error("range can't iterate over " + value.text());
    }
    Flow flow = Flow::kOn;
    if (!any && node.otherwise) flow = TRY(walk(dot, *node.otherwise));
    vars_.resize(outer);
    return flow;
  }

  Result<Flow> call_template(const Value& dot, const Node& node) {
    at(node);
    heap_.work(node.text.size() / kBytesReadInAStep);
    const Template called = host_.find_template(node.text);
    if (called.body == nullptr) return error("template " + json::go_quote(node.text) + " not defined");
    Value value;
    if (node.pipe) value = TRY(pipeline(dot, *node.pipe));
    TRY(execute(host_, called, value, out_));
    return Flow::kOn;
  }

  Result<Value*> variable(const std::string& name) {
    heap_.work(vars_.size() * name.size() / (8 * kBytesReadInAStep));
    for (size_t i = vars_.size(); i-- > 0;)
      if (vars_[i].name == name) return &vars_[i].value;
    return error("undefined variable: " + name);
  }

  Result<void> assign(const std::string& name, const Value& value) {
    *TRY(variable(name)) = value;
    return {};
  }

  Result<Value> pipeline(const Value& dot, const Node& pipe) {
    at(pipe);
    Deeper deeper(host_.depth);
    if (host_.depth > kMaxDepth) return error("exceeded maximum template depth (" + std::to_string(kMaxDepth) + ")");
    Value value;
    for (size_t i = 0; i < pipe.nodes.size(); ++i) {
      Value before = std::move(value);
      value = TRY(command(dot, *pipe.nodes[i], i == 0 ? nullptr : &before)).concrete();
    }
    for (const auto& name : pipe.declared) {
      if (pipe.assigns) TRY(assign(name, value));
      else vars_.push_back({name, value});
    }
    return value;
  }

  Result<void> no_arguments(const Node& command, Final final) {
    if (command.nodes.size() > 1 || final != nullptr)
      return error("can't give argument to non-function " + command.nodes[0]->to_string());
    return {};
  }

  Result<Value> command(const Value& dot, const Node& command, Final final) {
    TRY(step());
    const Node& first = *command.nodes[0];
    switch (first.type) {
      case NodeType::kField:
      case NodeType::kChain:
      case NodeType::kVariable:
        return fields_of(dot, first, &command, final);
      case NodeType::kIdentifier:
        return call(dot, *first.function, {}, first, &command, final);
      case NodeType::kPipe:
        TRY(no_arguments(command, final));
        return pipeline(dot, first);
      default:
        break;
    }
    at(first);
    TRY(no_arguments(command, final));
    if (first.type == NodeType::kNil) return error("nil is not a command");
    if (first.type == NodeType::kNumber) return number(first);
    return first.type == NodeType::kDot ? dot : first.value;
  }

  Result<Value> number(const Node& node) {
    if (node.value.valid()) return node.value;
    if (const auto complex = parse_complex(node.text)) return complex_value(heap_, *complex);
    return error(node.text + " overflows int");
  }

  // kField, kChain and kVariable.
  Result<Value> fields_of(const Value& dot, const Node& node, const Node* command, Final final) {
    const bool arguments = (command != nullptr && command->nodes.size() > 1) || final != nullptr;
    at(node);
    Value value = dot;
    size_t from = 0;
    if (node.type == NodeType::kVariable) {
      value = *TRY(variable(node.names[0]));
      from = 1;
      if (node.names.size() == 1 && arguments) return error("can't give argument to non-function " + node.names[0]);
    } else if (node.type == NodeType::kChain) {
      if (node.nodes[0]->type == NodeType::kNil)
        return error("indirection through explicit nil in " + node.to_string());
      value = TRY(argument(dot, *node.nodes[0]));
    }
    for (size_t i = from; i < node.names.size(); ++i) {
      bool last = i + 1 == node.names.size();
      heap_.work(1 + node.names[i].size() / kBytesReadInAStep);
      const NamedType* type = value.type();
      if (const Function* method = type != nullptr && type->method != nullptr ? type->method(node.names[i]) : nullptr)
        value = TRY(call(dot, *method, value, node, last ? command : nullptr, last ? final : nullptr));
      else value = TRY(field(value, node.names[i], arguments && last));
    }
    return value;
  }

  Result<Value> field(const Value& receiver, const std::string& name, bool arguments) {
    if (!receiver.valid()) {
      if (host_.missing_key == Host::MissingKey::kError)
        return error("nil data; no entry for key " + json::go_quote(name));
      return Value();
    }
    if (receiver.is_nil()) return error("nil pointer evaluating interface {}." + name);
    if (receiver.kind() != Kind::kMap)
      return error("can't evaluate field " + name + " in type " + receiver.type_name());
    if (arguments) return error(name + " is not a method but has arguments");
    if (const Value* found = receiver.find(name)) return *found;
    const NamedType* type = receiver.type();
    if (type != nullptr && type->is_struct)
      return error("can't evaluate field " + name + " in type " + receiver.type_name());
    if (host_.missing_key == Host::MissingKey::kError) return error("map has no entry for key " + json::go_quote(name));
    if (host_.missing_key == Host::MissingKey::kInvalid) return Value();
    return type != nullptr && type->of_strings ? Value::string("") : Value::nil();
  }

  // An argument of a function that takes any value.
  Result<Value> argument(const Value& dot, const Node& node) {
    at(node);
    switch (node.type) {
      case NodeType::kDot:
        return dot;
      case NodeType::kNil:
        return Value::nil();
      case NodeType::kNumber:
        return number(node);
      case NodeType::kBool:
      case NodeType::kString:
        return node.value;
      case NodeType::kField:
      case NodeType::kChain:
      case NodeType::kVariable:
        return fields_of(dot, node, nullptr, nullptr);
      case NodeType::kIdentifier:
        return call(dot, *node.function, {}, node, nullptr, nullptr);
      case NodeType::kPipe:
        return pipeline(dot, node);
      default:
        return error("can't handle assignment of " + node.to_string() + " to empty interface argument");
    }
  }

  // `node`: how it was written; null for what the pipeline brings.
  Result<Value> as_parameter(char letter, Value value, const Node* node) {
    const Parameter* wanted = std::ranges::find(kParameters, letter, &Parameter::letter);
    if (wanted == std::end(kParameters) || wanted->kind == value.kind()) return value;
    if (wanted->kind == Kind::kInt) {
      if (underlying(value).kind() == Kind::kInt) return underlying(value);
      // A literal has no type yet: 2.0 and 1e3 are ints too.
      if (node != nullptr && node->value.kind() == Kind::kFloat && std::fabs(value.real()) < 0x1p63 &&
          std::trunc(value.real()) == value.real())
        return Value::integer(static_cast<int64_t>(value.real()));
    }
    const std::string type = wanted->type;
    const bool written_nil = node != nullptr && node->type == NodeType::kNil;
    if (written_nil || !value.valid()) {
      if (wanted->kind == Kind::kMap) return heap_.map();
      if (wanted->kind == Kind::kArray) return heap_.list({});
      return error((written_nil ? "cannot assign nil to " : "invalid value; expected ") + type);
    }
    if (node != nullptr && node->value.valid()) return error("expected " + type + "; found " + node->to_string());
    return error("wrong type for value; expected " + type + "; got " + value.inner_type_name());
  }

  // `and` and `or` stop at the first argument that decides. `call` fails: there are no functions among the values.
  Result<Value> special_form(const Value& dot, std::string_view name, const Node& command, Final final) {
    Value value;
    if (name == "call") {
      const bool written = command.nodes.size() > 1;
      value = written ? TRY(argument(dot, *command.nodes[1])) : *final;
      at(command);
      if (value.nothing()) return error("error calling call: call of nil");
      return error("error calling call: non-function " + (written ? command.nodes[1]->to_string() : "") + " of type " +
                   value.inner_type_name());
    }
    for (size_t i = 1; i < command.nodes.size(); ++i) {
      value = TRY(argument(dot, *command.nodes[i]));
      if (value.truth() == (name == "or")) return value;
    }
    return final ? *final : value;
  }

  Result<Value> call(const Value& dot, const Function& function, const Value& receiver, const Node& node,
                     const Node* command, Final final) {
    at(node);
    const size_t given = command ? command->nodes.size() - 1 : 0, count = given + (final ? 1 : 0);
    const std::string_view parameters = function.parameters;
    const bool variadic = parameters.ends_with('*');
    const size_t fixed = parameters.size() - (variadic ? 2 : 0);
    if (variadic ? count < fixed : count != fixed)
      return error("wrong number of args for " + std::string(function.name) +
                   (variadic ? ": want at least " : ": want ") + std::to_string(fixed) + " got " +
                   std::to_string(variadic ? given : count));
    heap_.work(count);
    if (function.call == nullptr) return special_form(dot, function.name, *command, final);

    Items args;
    args.reserve(count);
    for (size_t i = 0; i < count; ++i) {
      const Node* written = i < given ? command->nodes[i + 1].get() : nullptr;
      Value value = written != nullptr ? TRY(argument(dot, *written)) : *final;
      heap_.work(value.string().size() / kBytesReadInAStep);
      args.push_back(TRY(as_parameter(parameters[std::min(i, fixed)], std::move(value), written)));
    }
    TRY(step());
    auto result = function.call({host_, heap_, args, receiver});
    if (result && heap_.spend(result->string().size())) return result;
    if (host_.error_has_place) return result;
    at(command ? *command : node);
    if (heap_.exhausted()) return error(heap_.exhausted());
    const Error& why = result.error();
    return error(
        why.is(Reason::kInvalid) ? why.message : "error calling " + std::string(function.name) + ": " + why.message,
        why.reason);
  }

  Host& host_;
  Heap& heap_;
  const Template& template_;
  std::string& out_;
  std::vector<Variable> vars_;
  const Node* node_ = nullptr;
};

}  // namespace

Result<void> execute(Host& host, const Template& what, const Value& data, std::string& out) {
  return Execution(host, what, out).run(data);
}

}  // namespace skerry::output::go_template
