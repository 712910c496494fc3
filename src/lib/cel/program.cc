#include "lib/cel/program.h"

#include <algorithm>
#include <forward_list>

#include "lib/cel/checker.h"
#include "lib/cel/estimate.h"
#include "lib/cel/library.h"
#include "lib/cel/operate.h"
#include "lib/cel/parser.h"
#include "lib/cel/runtime_cost.h"

namespace skerry::cel {
namespace {

enum class Op : uint8_t {
  kConstant,
  kVariable,
  kLocal,
  kSelect,
  kHas,
  kOptionalSelect,
  kIndex,
  kOptionalIndex,
  kAnd,
  kOr,
  kNot,
  kChoose,
  kNotFalse,  // true for errors, too: a loop goes on behind them
  kEqual,
  kDiffer,
  kLess,
  kLessEqual,
  kGreater,
  kGreaterEqual,
  kAdd,
  kSubtract,
  kMultiply,
  kDivide,
  kModulo,
  kNegate,
  kIn,
  kOrOptional,
  kOrValue,
  kInsert,
  kCall,
  kList,
  kMap,
  kObject,
  kLoop,
  kLet
};

constexpr size_t kMostArguments = 6;  // of any function in the tables

struct Operator {
  std::string_view name;
  Op op;
};
constexpr Operator kOperations[] = {
    {"_[_]", Op::kIndex},
    {"_[?_]", Op::kOptionalIndex},
    {"_?._", Op::kOptionalSelect},
    {"_&&_", Op::kAnd},
    {"_||_", Op::kOr},
    {"!_", Op::kNot},
    {"_?_:_", Op::kChoose},
    {"_==_", Op::kEqual},
    {"@not_strictly_false", Op::kNotFalse},
    {"_!=_", Op::kDiffer},
    {"_<_", Op::kLess},
    {"_<=_", Op::kLessEqual},
    {"_>_", Op::kGreater},
    {"_>=_", Op::kGreaterEqual},
    {"_+_", Op::kAdd},
    {"_-_", Op::kSubtract},
    {"_*_", Op::kMultiply},
    {"_/_", Op::kDivide},
    {"_%_", Op::kModulo},
    {"-_", Op::kNegate},
    {"@in", Op::kIn},
    {"or", Op::kOrOptional},
    {"orValue", Op::kOrValue},
    {"cel.@mapInsert", Op::kInsert},
};

struct Node {
  Op op = Op::kConstant;
  bool second = false;                         // a loop with two variables
  bool free = false;                           // a variable whose reading, or an `in` whose search, costs nothing
  bool dispatched = false;                     // an operator whose overload is chosen at run time, which costs 1
  uint32_t count = 0;                          // of arguments
  uint32_t first = 0;                          // argument, in Code::args
  uint32_t index = 0;                          // of a constant, variable, slot or text
  std::span<const Overload* const> overloads;  // of a call
  const Regex* regex = nullptr;                // that a call is given
  const Type* owner = nullptr;                 // of a field: the type that declares it,
  const Type::Field* field = nullptr;          // and how; of an object: `owner` is its type
};

}  // namespace

struct Program::Code {
  std::vector<Node> nodes;
  std::vector<uint32_t> args;
  std::vector<Value> constants;
  std::unique_ptr<Evaluation> memory;  // of lists among them; null: none
  std::vector<std::string_view> texts;
  std::vector<std::vector<bool>> optional;
  // What the others refer to. Empty lists hold no memory, and there are many programs.
  std::forward_list<std::string> kept;
  std::forward_list<Regex> regexes;
  std::forward_list<std::vector<const Overload*>> overloads;
  std::vector<TypeRef> types;  // that values may point to
  std::vector<bool> used;      // variables
  size_t slots = 0;
  uint32_t root = 0;
  TypeRef type;
  Range cost;
};

class Program::Runner {
 public:
  Runner(const Code& code, Evaluation& e, std::span<const Value> variables, size_t slots)
      : code_(code), e_(e), variables_(variables), slots_(static_cast<Value*>(e.allocate(slots * sizeof(Value)))) {}

  Value run(uint32_t at) {
    const Node& n = code_.nodes[at];
    switch (n.op) {
      case Op::kConstant:
        return code_.constants[n.index];
      case Op::kVariable:
        read(n);
        return n.index < variables_.size() ? variables_[n.index] : Value::error("no such attribute");
      case Op::kLocal:
        read(n);
        return slots_[n.index];
      case Op::kAnd:
      case Op::kOr:
        return logic(n, n.op == Op::kOr);
      case Op::kChoose: {
        Value test = arg(n, 0);
        if (test.is_error()) return test;
        return test.is(Kind::kBool) ? arg(n, test.is_true() ? 1 : 2) : no_overload();
      }
      case Op::kNotFalse:
        e_.charge(1);
        return Value::boolean(!arg(n, 0).is_false());
      case Op::kOrOptional:
      case Op::kOrValue: {
        Value first = arg(n, 0);
        if (first.is_error()) return first;
        if (!first.is_optional()) return no_overload();
        if (first.inner() == nullptr) return arg(n, 1);
        return n.op == Op::kOrValue ? *first.inner() : first;
      }
      case Op::kSelect:
      case Op::kHas:
      case Op::kOptionalSelect:
        return select(n);
      case Op::kCall:
        return call(n);
      case Op::kList:
      case Op::kMap:
      case Op::kObject:
        return collection(n);
      case Op::kLoop:
        return loop(n);
      case Op::kLet:
        slots_[n.index] = arg(n, 0);
        if (slots_[n.index].is_error()) return slots_[n.index];
        return arg(n, 1);
      default:
        return operate(n);
    }
  }

 private:
  Value arg(const Node& n, uint32_t i) { return run(code_.args[n.first + i]); }

  void read(const Node& n) { n.free ? e_.spend(1) : e_.charge(1); }

  // What decides wins, whatever the other side is; else the first error.
  Value logic(const Node& n, bool decides) {
    Value left = arg(n, 0);
    if (left.is(Kind::kBool) && left.is_true() == decides) return left;
    Value right = arg(n, 1);
    if (right.is(Kind::kBool) && right.is_true() == decides) return right;
    if (left.is_error()) return left;
    if (right.is_error()) return right;
    return left.is(Kind::kBool) && right.is(Kind::kBool) ? right : no_overload();
  }

  Value optional(const std::optional<Value>& v) {
    return Value::optional(v && !v->is_error() ? e_.make<Value>(*v) : nullptr);
  }

  Value select(const Node& n) {
    Value of = arg(n, 0);
    if (of.is_error()) return of;
    bool wants_optional = n.op == Op::kOptionalSelect;
    // An optional selection costs only if it finds something.
    if (n.op == Op::kSelect && !of.is_optional()) e_.charge(1);
    else e_.spend(1);
    if (of.is_optional()) {
      wants_optional = true;
      if (of.inner() == nullptr) return n.op == Op::kHas ? Value::boolean(false) : of;
      of = *of.inner();
    }
    if (of.is_lazy()) {
      if (n.op == Op::kHas) return Value::boolean(true);
      Value value = of.opaque<LazyObject>().field(e_, code_.texts[n.index]);
      return wants_optional ? optional(value) : value;
    }
    if (!of.is(Kind::kMap)) return no_overload();
    std::optional<Value> found = n.owner != nullptr && n.owner == of.declared() && n.field != nullptr && of.is_json()
                                     ? of.member(e_, n.field->key, n.field->type.get())
                                     : of.field(e_, code_.texts[n.index]);
    if (n.op == Op::kHas) return Value::boolean(found.has_value());
    if (found && found->is_error()) return *found;
    if (wants_optional && found) e_.charge(1);
    if (wants_optional) return optional(found);
    return found ? *found : e_.error("no such key: " + std::string(code_.texts[n.index]));
  }

  Value index(const Node& n, Value of, const Value& key) {
    bool wants_optional = n.op == Op::kOptionalIndex;
    if (of.is_optional()) {
      wants_optional = true;
      if (of.inner() == nullptr) return of;
      of = *of.inner();
    }
    if (of.is(Kind::kList)) {
      int64_t at = key.integer();
      if (key.is(Kind::kDouble) && key.real() >= 0 && key.real() < 4e9 &&
          key.real() == static_cast<double>(static_cast<int64_t>(key.real())))
        at = static_cast<int64_t>(key.real());
      else if (!key.is(Kind::kInt) && !key.is(Kind::kUint))
        return e_.error("unsupported index type '" + std::string(type_name(key)) + "' in list");
      bool there = at >= 0 && static_cast<uint64_t>(at) < of.size();
      if (there)
        return wants_optional ? optional(of.at(e_, static_cast<size_t>(at))) : of.at(e_, static_cast<size_t>(at));
      return wants_optional ? optional({}) : e_.error("index out of bounds: " + std::to_string(at));
    }
    if (!of.is(Kind::kMap)) return no_overload();
    std::optional<Value> found = of.find(e_, key);
    // A map of maps that is declared to have any key: the attributes of a device, by domain.
    if (const Type* type = of.declared(); !found && type != nullptr && type->kind == Kind::kMap && type->any_field)
      found = Value::map(e_, 0);
    if (wants_optional) return optional(found);
    return found ? *found : e_.error("no such key: " + display(e_, key));
  }

  Value in(const Node& n, const Value& what, const Value& where) {
    if (!n.free) e_.charge(where.is(Kind::kList) && !n.dispatched ? where.size() : 1);
    if (where.is(Kind::kMap)) return Value::boolean(where.find(e_, what).has_value());
    if (!where.is(Kind::kList)) return no_overload();
    for (size_t i = 0; i < where.size(); ++i)
      if (equal(e_, where.at(e_, i), what)) return Value::boolean(true);
    return Value::boolean(false);
  }

  static uint64_t tenth(uint64_t size) { return (size + 9) / 10; }
  static bool has_length(const Value& v) { return v.is(Kind::kString) || v.is(Kind::kBytes); }

  Value operate(const Node& n) {
    Value a = arg(n, 0);
    if (n.count == 1) {
      if (a.is_error()) return a;
      e_.charge(1);
      if (n.op == Op::kNegate) return negate(a);
      return a.is(Kind::kBool) ? Value::boolean(!a.is_true()) : no_overload();
    }
    Value b = arg(n, 1);
    if (a.is_error()) return a;
    if (b.is_error()) return b;
    if (n.op == Op::kIn) return in(n, a, b);
    if (n.op == Op::kIndex || n.op == Op::kOptionalIndex) {
      const Value found = index(n, a, b);
      const bool absent =
          (n.op == Op::kOptionalIndex || a.is_optional()) && found.is_optional() && found.inner() == nullptr;
      absent ? e_.spend(1) : e_.charge(1);
      return found;
    }
    const bool sized = has_length(a) && !n.dispatched;
    bool long_ones =
        n.op == Op::kEqual || n.op == Op::kDiffer || (n.op >= Op::kLess && n.op <= Op::kGreaterEqual && sized);
    bool joined = n.op == Op::kAdd && sized;
    e_.charge(long_ones ? tenth(std::min(size_for_cost(e_, a), size_for_cost(e_, b)))
              : joined  ? tenth(size_for_cost(e_, a) + size_for_cost(e_, b))
                        : 1);
    switch (n.op) {
      case Op::kEqual:
        return Value::boolean(equal(e_, a, b));
      case Op::kDiffer:
        return Value::boolean(!equal(e_, a, b));
      case Op::kAdd:
        return add(e_, a, b);
      case Op::kSubtract:
        return subtract(a, b);
      case Op::kMultiply:
        return multiply(a, b);
      case Op::kDivide:
        return divide(a, b);
      case Op::kModulo:
        return modulo(a, b);
      case Op::kInsert:
        return n.count == 3 ? insert(a, b, arg(n, 2)) : insert_all(a, b);
      default:
        return order(n.op, a, b);
    }
  }

  Value order(Op op, const Value& a, const Value& b) {
    std::optional<int> result = compare(e_, a, b);
    if (!result) {
      bool numbers = a.is_number() && b.is_number();
      if (numbers && e_.allows_nan_comparisons()) return Value::boolean(false);
      return numbers ? Value::error("NaN values cannot be ordered") : no_overload();
    }
    return Value::boolean(op == Op::kLess        ? *result < 0
                          : op == Op::kLessEqual ? *result <= 0
                          : op == Op::kGreater   ? *result > 0
                                                 : *result >= 0);
  }

  static bool is_key(const Value& v) {
    return v.is(Kind::kString) || v.is(Kind::kInt) || v.is(Kind::kUint) || v.is(Kind::kBool);
  }
  Value insert(const Value& map, const Value& key, const Value& value) {
    if (value.is_error()) return value;
    if (!is_key(key)) return e_.error("unsupported key type: " + std::string(type_name(key)));
    if (map.find(e_, key)) return e_.error("insert failed: key " + display(e_, key) + " already exists");
    return map.insert(e_, key, value);
  }
  Value insert_all(Value map, const Value& more) {
    if (!more.is(Kind::kMap)) return no_overload();
    Value keys = more.keys(e_);
    for (size_t i = 0; i < keys.size() && !map.is_error(); ++i)
      map = insert(map, keys.at(e_, i), *more.find(e_, keys.at(e_, i)));
    return map;
  }

  static bool fits(const Value& v, const Type& type) {
    if (type.kind == Kind::kParam || type.kind == Kind::kDyn) return true;
    if (type.kind != v.kind()) return false;
    if (type.kind == Kind::kOpaque)
      return is_optional(type) ? v.is_optional() : !v.is_optional() && v.declared()->name == type.name;
    // Overloads like sum() differ in the elements.
    return true;
  }
  bool fits(const Value& v, const Type& type, bool elements) {
    if (!fits(v, type)) return false;
    return !elements || type.kind != Kind::kList || v.size() == 0 || fits(v.at(e_, 0), *type.params[0]);
  }

  Value call(const Node& n) {
    if (n.overloads.empty()) return no_overload();
    Value args[kMostArguments];
    for (uint32_t i = 0; i < n.count; ++i) {
      args[i] = arg(n, i);
      if (args[i].is_error()) return args[i];
    }
    for (const Overload* o : n.overloads) {
      bool good = true;
      for (uint32_t i = 0; i < n.count && good; ++i) good = fits(args[i], *o->args[i], n.overloads.size() > 1);
      if (!good) continue;
      e_.charge(runtime_cost(e_, o->cost, {args, n.count}, n.overloads.size() > 1));
      e_.prepared = n.regex;
      Value out = o->run(e_, args);
      e_.prepared = nullptr;
      return out;
    }
    return no_overload();
  }

  Value collection(const Node& n) {
    const std::vector<bool>& optional = code_.optional[n.index];
    bool list = n.op == Op::kList;
    uint32_t width = n.op == Op::kMap ? 2 : 1;
    e_.charge(list ? 10 : n.op == Op::kMap ? 30 : 40);
    Value out = list ? Value::list(e_, n.count) : Value::map(e_, n.count / width, n.owner);
    for (uint32_t i = 0; i < n.count; i += width) {
      Value key = n.op == Op::kMap      ? arg(n, i)
                  : n.op == Op::kObject ? Value::string(code_.texts[code_.args[n.first + n.count + i]])
                                        : Value();
      Value value = arg(n, i + width - 1);
      if (key.is_error()) return key;
      if (value.is_error()) return value;
      if (optional[i / width]) {
        if (!value.is_optional()) return e_.error("cannot initialize optional entry from non-optional value");
        if (value.inner() == nullptr) continue;
        value = *value.inner();
      }
      if (!list && is_key(key) && out.find(e_, key)) return e_.error("Failed with repeated key: " + display(e_, key));
      out = list ? out.append(e_, value) : insert(out, key, value);
      if (out.is_error()) return out;
    }
    return out;
  }

  Value loop(const Node& n) {
    Value range = arg(n, Expr::kRange);
    if (range.is_error()) return range;
    bool map = range.is(Kind::kMap);
    if (!map && !range.is(Kind::kList)) return no_overload();
    Value keys = map ? range.keys(e_) : range;
    Value* slots = slots_ + n.index;
    slots[0] = arg(n, Expr::kStart);
    for (size_t i = 0; i < keys.size(); ++i) {
      Value key = keys.at(e_, i);
      slots[1] = n.second && !map ? Value::integer(static_cast<int64_t>(i)) : key;
      if (n.second) slots[2] = map ? *range.find(e_, key) : key;
      if (arg(n, Expr::kWhile).is_false()) break;
      slots[0] = arg(n, Expr::kStep);
    }
    return arg(n, Expr::kResult);
  }

  const Code& code_;
  Evaluation& e_;
  const std::span<const Value> variables_;
  Value* const slots_;
};

class Program::Compiler {
 public:
  // Patterns are kept where the checker has counted them.
  Compiler(Code& code, bool keep_patterns) : code_(code), keep_patterns_(keep_patterns) {}

  uint32_t add(const Expr& e) {
    Node node;
    std::vector<uint32_t> args;
    for (const Expr* arg : e.args) args.push_back(add(*arg));
    node.count = static_cast<uint32_t>(args.size());
    node.first = static_cast<uint32_t>(code_.args.size());
    code_.args.insert(code_.args.end(), args.begin(), args.end());
    switch (e.kind) {
      case Expr::Kind::kLiteral:
        constant(node, e.literal);
        break;
      case Expr::Kind::kName:
        name(node, e);
        break;
      case Expr::Kind::kSelect:
        node.op = e.presence ? Op::kHas : Op::kSelect;
        field(node, e.args[0]->type, e.name);
        break;
      case Expr::Kind::kCall:
        call(node, e);
        break;
      case Expr::Kind::kList:
      case Expr::Kind::kMap:
      case Expr::Kind::kObject:
        node.op = e.kind == Expr::Kind::kList ? Op::kList : e.kind == Expr::Kind::kMap ? Op::kMap : Op::kObject;
        node.index = static_cast<uint32_t>(code_.optional.size());
        code_.optional.push_back(e.optional);
        if (e.kind != Expr::Kind::kObject) break;
        node.owner = keep(e.named);
        for (const std::string& name : e.names) code_.args.push_back(text(name));
        break;
      default:
        node.op = e.kind == Expr::Kind::kLoop ? Op::kLoop : Op::kLet;
        node.index = static_cast<uint32_t>(e.variable);
        node.second = e.kind == Expr::Kind::kLoop && !e.names[1].empty();
    }
    code_.nodes.push_back(node);
    const auto at = static_cast<uint32_t>(code_.nodes.size() - 1);
    if (only_constants(at, e)) fold(at);
    return at;
  }

 private:
  // Lists, maps and conversions of constants are made once, and cost nothing, as in Kubernetes.
  bool only_constants(uint32_t at, const Expr& e) const {
    const Node& node = code_.nodes[at];
    constexpr std::string_view kConversions[] = {"bool", "bytes",  "double",    "duration", "dyn",
                                                 "int",  "string", "timestamp", "uint"};
    bool conversion = node.op == Op::kCall && node.count == 1 &&
                      std::find(std::begin(kConversions), std::end(kConversions), e.name) != std::end(kConversions);
    if (!conversion && node.op != Op::kList && node.op != Op::kMap) return false;
    if (std::find(e.optional.begin(), e.optional.end(), true) != e.optional.end()) return false;
    for (uint32_t i = 0; i < node.count; ++i)
      if (code_.nodes[code_.args[node.first + i]].op != Op::kConstant) return false;
    return true;
  }

  // Nobody may append to such a list in place, as it belongs to all threads: it has no room (Value::list()).
  void fold(uint32_t at) {
    if (code_.memory == nullptr) code_.memory = std::make_unique<Evaluation>();
    Value value;
    try {
      value = Runner(code_, *code_.memory, {}, 0).run(at);  // no loop in it, and its memory stays
    } catch (const Abandoned&) {
      return;
    }
    if (value.is_error()) return;
    Node constant;
    constant.index = static_cast<uint32_t>(code_.constants.size());
    code_.constants.push_back(value);
    code_.nodes[at] = constant;
  }

  uint32_t text(std::string_view value) {
    code_.texts.push_back(code_.kept.emplace_front(value));
    return static_cast<uint32_t>(code_.texts.size() - 1);
  }
  const Type* keep(const TypeRef& type) { return code_.types.emplace_back(type).get(); }

  void constant(Node& node, Value value) {
    if (value.is(Kind::kString)) value = Value::string(code_.texts[text(value.text())]);
    if (value.is_error()) value = Value::error(code_.texts[text(value.text())]);
    if (value.is(Kind::kBytes)) value = Value::bytes(code_.texts[text(value.text())]);
    node.index = static_cast<uint32_t>(code_.constants.size());
    code_.constants.push_back(value);
  }

  void name(Node& node, const Expr& e) {
    if (e.variable == -1) return constant(node, Value::type(keep(e.named)));
    node.op = e.variable >= 0 ? Op::kVariable : Op::kLocal;
    node.index = static_cast<uint32_t>(e.variable >= 0 ? e.variable : -2 - e.variable);
    if (e.variable >= 0) code_.used[static_cast<size_t>(e.variable)] = true;
  }

  void field(Node& node, const TypeRef& of, std::string_view name) {
    node.index = text(name);
    if (of->kind != Kind::kObject) return;
    node.owner = keep(of);
    node.field = of->field(name);
  }

  Node& argument(const Node& of, uint32_t i) { return code_.nodes[code_.args[of.first + i]]; }

  // cel-go does not charge for the variable that begins a branch of ?: or an index, and it makes a set of a constant
  // list to the right of `in`.
  void discount(Node& node) {
    if (node.op == Op::kIn) {
      const Node& list = argument(node, 1);
      node.free = list.op == Op::kConstant && code_.constants[list.index].is(Kind::kList);
    }
    if (node.op != Op::kChoose && node.op != Op::kIndex && node.op != Op::kOptionalIndex) return;
    for (uint32_t i = 1; i < node.count; ++i) {
      Node* first = &argument(node, i);
      while (first->op >= Op::kSelect && first->op <= Op::kOptionalIndex) first = &argument(*first, 0);
      if (first->op == Op::kVariable || first->op == Op::kLocal) first->free = true;
    }
  }

  void call(Node& node, const Expr& e) {
    auto found = std::find_if(std::begin(kOperations), std::end(kOperations),
                              [&](const Operator& o) { return o.name == e.name; });
    if (found != std::end(kOperations)) {
      node.op = found->op;
      node.dispatched = e.overloads.size() > 1;
      discount(node);
      if (node.op == Op::kOptionalSelect) field(node, e.args[0]->type, e.args[1]->literal.text());
      return;
    }
    node.op = Op::kCall;
    std::vector<const Overload*> all = e.overloads;
    if (all.empty())  // unchecked
      for (const Overload& o : cel::overloads(e.name))
        if (o.member == e.member && o.args.size() == e.args.size()) all.push_back(&o);
    node.overloads = code_.overloads.emplace_front(std::move(all));
    bool regex = e.name == "matches" || e.name == "find" || e.name == "findAll";
    if (!regex || e.args[1]->kind != Expr::Kind::kLiteral || !e.args[1]->literal.is(Kind::kString)) return;
    if (!keep_patterns_) return;
    if (auto compiled = Regex::compile(e.args[1]->literal.text()))
      node.regex = &code_.regexes.emplace_front(std::move(*compiled));
  }

  Code& code_;
  const bool keep_patterns_;
};

Result<Program> Program::compile(std::string_view expression, const Environment& environment) {
  Ast ast;
  ast.source = expression;
  ast.bindings = environment.bindings;
  Problems problems(ast.source);
  auto code = std::make_shared<Code>();
  if (parse(ast, problems) != nullptr) code->slots = check(ast, environment, problems).slots;
  if (problems.any()) return Error(Reason::kBadRequest, problems.text());
  code->used.resize(environment.variables.size());
  for (const auto& variable : environment.variables) code->types.push_back(variable.type);
  code->type = ast.root->type;
  if (!environment.unchecked) code->cost = estimate_cost(ast, environment);
  code->root = Compiler(*code, environment.strict).add(*ast.root);
  return Program(std::move(code));
}

const Type& Program::type() const { return *code_->type; }
Range Program::estimated_cost() const { return code_->cost; }
bool Program::uses(size_t variable) const { return code_->used[variable]; }

Value Program::run(Evaluation& evaluation, std::span<const Value> variables) const {
  try {
    return Runner(*code_, evaluation, variables, code_->slots).run(code_->root);
  } catch (const Abandoned& abandoned) {
    return Value::error(abandoned.why);
  }
}

}  // namespace skerry::cel
