#include <algorithm>
#include <charconv>
#include <cmath>
#include <cstdlib>

#include "lib/gotemplate/go_engine.h"
#include "lib/gotemplate/go_number.h"
#include "lib/gotemplate/go_template_lex.h"
#include "lib/json/go_format.h"
#include "lib/json/unquote.h"

namespace skerry::output::go_template {
namespace {

using ItemKind = Item::Type;
using Type = Node::Type;

constexpr int kMaxNesting = 200;
constexpr size_t kMaxVariables = 2000;  // they are searched one by one

NodePtr make(Type type, size_t pos, std::string text = "") {
  auto node = std::make_unique<Node>();
  node->type = type;
  node->pos = pos;
  node->text = std::move(text);
  return node;
}

class TemplateParser {
 public:
  TemplateParser(std::string_view text, std::string_view name, const Dialect& dialect) : dialect_(dialect) {
    program_.name = name;
    program_.text = text;
    items_ = lex(text, dialect.max_tokens);
    program_.tokens = items_.size();
  }

  Result<Program> run() {
    program_.root = make(Type::kList, 0);
    while (peek().type != ItemKind::kEnd) {
      if (peek().type == ItemKind::kLeft) {
        size_t before = at_++;
        if (next_word().type == ItemKind::kDefine) {
          TRY(definition());
          continue;
        }
        at_ = before;
      }
      NodePtr node = TRY(text_or_action());
      if (node->type == Type::kEnd || node->type == Type::kElse) return error("unexpected " + node->to_string());
      program_.root->nodes.push_back(std::move(node));
    }
    return std::move(program_);
  }

 private:
  const Item& peek() const { return items_[std::min(at_, items_.size() - 1)]; }
  const Item& next() {
    const Item& item = peek();
    if (at_ < items_.size()) ++at_;
    line_ = item.line;
    return item;
  }
  void skip_space() {
    while (peek().type == ItemKind::kSpace) ++at_;
  }
  const Item& peek_word() {
    skip_space();
    return peek();
  }
  const Item& next_word() {
    skip_space();
    return next();
  }

  Error error(const std::string& message) const {
    return {Reason::kBadRequest, "template: " + program_.name + ":" + std::to_string(line_) + ": " + message};
  }
  Error unexpected(const Item& item, const std::string& where) {
    line_ = item.line;
    if (item.type != ItemKind::kError) return error("unexpected " + item.to_string() + " in " + where);
    std::string extra;
    if (action_line_ != 0 && action_line_ != item.line) {
      extra = " in action started at " + program_.name + ":" + std::to_string(action_line_);
      if (item.value.ends_with(" action")) extra = extra.substr(std::string_view(" in action").size());
    }
    return error(item.value + extra);
  }
  Result<Item> expect(ItemKind kind, const std::string& where) {
    Item item = next_word();
    if (item.type != kind) return unexpected(item, where);
    return item;
  }

  // RAII for the nesting bound.
  struct Deeper {
    int& depth;
    explicit Deeper(int& d) : depth(d) { ++depth; }
    ~Deeper() { --depth; }
  };

  Result<void> definition() {
    Item name_item = next_word();
    std::string name = TRY(template_name(name_item, "define clause"));
    TRY(expect(ItemKind::kRight, "define clause"));
    auto outer = std::exchange(vars_, {"$"});
    NodePtr end;
    NodePtr body = TRY(item_list(end));
    vars_ = std::move(outer);
    if (end->type != Type::kEnd) return error("unexpected " + end->to_string() + " in define clause");
    define(name, std::move(body));
    return {};
  }

  void define(const std::string& name, NodePtr body) {
    auto [it, added] = program_.templates.try_emplace(name);
    if (added || !body->is_blank()) it->second = std::move(body);
  }

  Result<std::string> template_name(const Item& item, const std::string& where) {
    if (item.type != ItemKind::kString && item.type != ItemKind::kRawString) return unexpected(item, where);
    std::string inside = item.value.substr(1, item.value.size() - 2);
    if (item.type == ItemKind::kRawString) return inside;
    auto text = json::unquote_go(inside, '"');
    if (!text) return error("invalid syntax");
    return *text;
  }

  Result<NodePtr> text_or_action() {
    Item item = next_word();
    if (item.type == ItemKind::kText) return make(Type::kText, item.pos, item.value);
    if (item.type == ItemKind::kLeft) {
      action_line_ = item.line;
      auto node = action();
      if (node) action_line_ = 0;
      return node;
    }
    return unexpected(item, "input");
  }

  // Up to {{end}} or {{else}}, which comes back in `end`.
  Result<NodePtr> item_list(NodePtr& end) {
    Deeper deeper(depth_);
    if (depth_ > kMaxNesting) return error("the template is nested too deeply");
    NodePtr list = make(Type::kList, peek_word().pos);
    while (peek_word().type != ItemKind::kEnd) {
      NodePtr node = TRY(text_or_action());
      if (node->type == Type::kEnd || node->type == Type::kElse) {
        end = std::move(node);
        return list;
      }
      list->nodes.push_back(std::move(node));
    }
    line_ = peek().line;
    return error("unexpected EOF");
  }

  Result<NodePtr> action() {
    Item item = next_word();
    switch (item.type) {
      case ItemKind::kBlock:
        return block(item.pos);
      case ItemKind::kBreak:
      case ItemKind::kContinue: {
        std::string word = "{{" + item.value + "}}";
        Item after = next_word();
        if (after.type != ItemKind::kRight) return unexpected(after, word);
        if (ranges_ == 0) return error(word + " outside {{range}}");
        return make(item.type == ItemKind::kBreak ? Type::kBreak : Type::kContinue, item.pos);
      }
      case ItemKind::kElse: {
        ItemKind after = peek_word().type;
        if (after == ItemKind::kIf || after == ItemKind::kWith) return make(Type::kElse, peek().pos);
        Item right = TRY(expect(ItemKind::kRight, "else"));
        return make(Type::kElse, right.pos);
      }
      case ItemKind::kEndWord: {
        Item right = TRY(expect(ItemKind::kRight, "end"));
        return make(Type::kEnd, right.pos);
      }
      case ItemKind::kIf:
        return control(Type::kIf, "if");
      case ItemKind::kRange:
        return control(Type::kRange, "range");
      case ItemKind::kWith:
        return control(Type::kWith, "with");
      case ItemKind::kTemplate: {
        Item name_item = next_word();
        std::string name = TRY(template_name(name_item, "template clause"));
        NodePtr node = make(Type::kTemplate, name_item.pos, name);
        if (peek_word().type == ItemKind::kRight) next();
        else node->pipe = TRY(pipeline("template clause", ItemKind::kRight));
        return node;
      }
      default:
        break;
    }
    --at_;
    NodePtr node = make(Type::kAction, peek().pos);
    node->pipe = TRY(pipeline("command", ItemKind::kRight));
    return node;
  }

  Result<NodePtr> block(size_t) {
    Item name_item = next_word();
    std::string name = TRY(template_name(name_item, "block clause"));
    NodePtr node = make(Type::kTemplate, name_item.pos, name);
    node->pipe = TRY(pipeline("block clause", ItemKind::kRight));
    NodePtr end;
    auto outer = std::exchange(vars_, {"$"});
    NodePtr body = TRY(item_list(end));
    vars_ = std::move(outer);
    if (end->type != Type::kEnd) return error("unexpected " + end->to_string() + " in block clause");
    define(name, std::move(body));
    return node;
  }

  Result<NodePtr> control(Type type, const std::string& word) {
    Deeper deeper(depth_);
    if (depth_ > kMaxNesting) return error("the template is nested too deeply");
    size_t vars = vars_.size();
    NodePtr node = make(type, peek_word().pos);
    node->pipe = TRY(pipeline(word, ItemKind::kRight));
    if (type == Type::kRange) ++ranges_;
    NodePtr end;
    auto body = item_list(end);
    if (type == Type::kRange) --ranges_;
    node->body = TRY(std::move(body));
    if (end->type == Type::kElse) {
      bool chained = (type == Type::kIf && peek().type == ItemKind::kIf) ||
                     (type == Type::kWith && peek().type == ItemKind::kWith);
      if (chained) {
        next();
        NodePtr inner = TRY(control(type, word));
        node->otherwise = make(Type::kList, inner->pos);
        node->otherwise->nodes.push_back(std::move(inner));
      } else {
        // "{{else with}}" belongs to with only, "{{else if}}" to if only; the rest of it is no list.
        if (peek().type == ItemKind::kIf || peek().type == ItemKind::kWith) return unexpected(peek(), "input");
        NodePtr last;
        node->otherwise = TRY(item_list(last));
        if (last->type != Type::kEnd) return error("expected end; found " + last->to_string());
      }
    }
    vars_.resize(vars);
    return node;
  }

  Result<NodePtr> pipeline(const std::string& where, ItemKind end) {
    Deeper deeper(depth_);
    if (depth_ > kMaxNesting) return error("the template is nested too deeply");
    if (vars_.size() > kMaxVariables) return error("the template has too many variables");
    NodePtr pipe = make(Type::kPipe, peek_word().pos);
    while (peek_word().type == ItemKind::kVariable) {
      size_t before = at_;
      Item variable = next();
      Item after = peek_word();
      if (after.type == ItemKind::kAssign || after.type == ItemKind::kDeclare) {
        next();
        pipe->assigns = after.type == ItemKind::kAssign;
        pipe->declared.push_back(variable.value);
        vars_.push_back(variable.value);
        break;
      }
      if (after.type == ItemKind::kChar && after.value == ",") {
        next();
        pipe->declared.push_back(variable.value);
        vars_.push_back(variable.value);
        if (where == "range" && pipe->declared.size() < 2) {
          ItemKind then = peek_word().type;
          if (then == ItemKind::kVariable || then == ItemKind::kRight || then == ItemKind::kRightParen) continue;
          return error("range can only initialize variables");
        }
        return error("too many declarations in " + where);
      }
      at_ = before;
      break;
    }
    while (true) {
      Item item = next_word();
      if (item.type == end) break;
      switch (item.type) {
        case ItemKind::kBool:
        case ItemKind::kRune:
        case ItemKind::kDot:
        case ItemKind::kField:
        case ItemKind::kIdentifier:
        case ItemKind::kNumber:
        case ItemKind::kNil:
        case ItemKind::kRawString:
        case ItemKind::kString:
        case ItemKind::kVariable:
        case ItemKind::kLeftParen: {
          --at_;
          NodePtr one = TRY(command());
          pipe->nodes.push_back(std::move(one));
          break;
        }
        default:
          return unexpected(item, where);
      }
    }
    if (pipe->nodes.empty()) return error("missing value for " + where);
    for (size_t i = 1; i < pipe->nodes.size(); ++i) {
      Type first = pipe->nodes[i]->nodes[0]->type;
      if (first == Type::kBool || first == Type::kDot || first == Type::kNil || first == Type::kNumber ||
          first == Type::kString)
        return error("non executable command in pipeline stage " + std::to_string(i + 1));
    }
    return pipe;
  }

  Result<NodePtr> command() {
    NodePtr out = make(Type::kCommand, peek_word().pos);
    while (true) {
      skip_space();
      NodePtr one = TRY(operand());
      if (one) out->nodes.push_back(std::move(one));
      Item item = next();
      if (item.type == ItemKind::kSpace) continue;
      if (item.type == ItemKind::kRight || item.type == ItemKind::kRightParen) --at_;
      else if (item.type != ItemKind::kPipe) return unexpected(item, "operand");
      break;
    }
    if (out->nodes.empty()) return error("empty command");
    return out;
  }

  Result<NodePtr> operand() {
    NodePtr node = TRY(term());
    if (!node || peek().type != ItemKind::kField) return node;
    size_t pos = peek().pos;
    std::vector<std::string> names;
    while (peek().type == ItemKind::kField) names.push_back(next().value.substr(1));
    switch (node->type) {
      case Type::kField:
      case Type::kVariable:
        node->pos = pos;
        node->names.insert(node->names.end(), names.begin(), names.end());
        return node;
      case Type::kBool:
      case Type::kString:
      case Type::kNumber:
      case Type::kNil:
      case Type::kDot:
        return error("unexpected . after term " + json::go_quote(node->to_string()));
      default: {
        NodePtr chain = make(Type::kChain, pos);
        chain->names = std::move(names);
        chain->nodes.push_back(std::move(node));
        return chain;
      }
    }
  }

  // Null where no operand starts.
  Result<NodePtr> term() {
    Item item = next_word();
    switch (item.type) {
      case ItemKind::kIdentifier: {
        NodePtr node = make(Type::kIdentifier, item.pos, item.value);
        node->function = dialect_.function(item.value);
        if (node->function == nullptr) return error("function " + json::go_quote(item.value) + " not defined");
        return node;
      }
      case ItemKind::kDot:
        return make(Type::kDot, item.pos);
      case ItemKind::kNil:
        return make(Type::kNil, item.pos);
      case ItemKind::kVariable: {
        if (std::find(vars_.begin(), vars_.end(), item.value) == vars_.end())
          return error("undefined variable " + json::go_quote(item.value));
        NodePtr node = make(Type::kVariable, item.pos);
        node->names.push_back(item.value);
        return node;
      }
      case ItemKind::kField: {
        NodePtr node = make(Type::kField, item.pos);
        node->names.push_back(item.value.substr(1));
        return node;
      }
      case ItemKind::kBool: {
        NodePtr node = make(Type::kBool, item.pos, item.value);
        node->value = Value::boolean(item.value == "true");
        return node;
      }
      case ItemKind::kRune:
      case ItemKind::kNumber:
        return number(item);
      case ItemKind::kLeftParen:
        return pipeline("parenthesized pipeline", ItemKind::kRightParen);
      case ItemKind::kString:
      case ItemKind::kRawString: {
        std::string inside = item.value.substr(1, item.value.size() - 2);
        NodePtr node = make(Type::kString, item.pos, item.value);
        if (item.type == ItemKind::kRawString) {
          std::erase(inside, '\r');
          node->value = Value::string(inside);
          return node;
        }
        auto text = json::unquote_go(inside, '"');
        if (!text) return error("invalid syntax");
        node->value = Value::string(*text);
        return node;
      }
      default:
        break;
    }
    --at_;
    return NodePtr();
  }

  Result<NodePtr> number(const Item& item) {
    NodePtr node = make(Type::kNumber, item.pos, item.value);
    if (item.type == ItemKind::kRune) {
      auto text = json::unquote_go(std::string_view(item.value).substr(1, item.value.size() - 2), '\'');
      if (!text || text->empty() || json::decode_utf8(*text, 0).length != text->size())
        return error("malformed character constant: " + item.value);
      // '\xff' is one byte, which is not UTF-8.
      node->value = Value::integer(text->size() == 1 ? static_cast<unsigned char>((*text)[0])
                                                     : static_cast<int64_t>(json::decode_utf8(*text, 0).value));
      return node;
    }
    if (parse_complex(item.value)) return node;  // its value needs a heap
    std::string text = item.value;
    std::erase(text, '_');
    std::string_view digits = text;
    bool negative = digits.starts_with('-');
    if (negative || digits.starts_with('+')) digits.remove_prefix(1);
    int base = 10;
    if (digits.size() > 1 && digits[0] == '0' && digits.find_first_of(".eE") == std::string_view::npos) {
      char kind = static_cast<char>(digits[1] | 0x20);
      base = kind == 'x' ? 16 : kind == 'b' ? 2 : 8;
      digits.remove_prefix(kind == 'x' || kind == 'b' || kind == 'o' ? 2 : 1);
    } else if (digits.starts_with("0x") || digits.starts_with("0X")) {
      base = 16;
      digits.remove_prefix(2);
    }
    uint64_t whole = 0;
    auto r = std::from_chars(digits.data(), digits.data() + digits.size(), whole, base);
    if (r.ec == std::errc() && r.ptr == digits.data() + digits.size()) {
      if (whole > uint64_t{INT64_MAX} + negative) return node;  // without a value: an error where it is used
      const auto number = static_cast<int64_t>(negative ? 0 - whole : whole);
      // Go takes the digit e for an exponent unless the text begins with "0x".
      const bool looks_real = base == 16 && text[0] != '0' && text.find_first_of("eE") != std::string::npos;
      node->value = looks_real ? Value::real(static_cast<double>(number)) : Value::integer(number);
      return node;
    }
    bool looks_whole = digits.find_first_of(".eEpP") == std::string_view::npos;
    const auto real = parse_go_float(text);
    if (!real) return error("illegal number syntax: " + json::go_quote(item.value));
    if (looks_whole) return error("integer overflow: " + json::go_quote(item.value));
    node->value = Value::real(*real);
    return node;
  }

  const Dialect& dialect_;
  Program program_;
  std::vector<Item> items_;
  size_t at_ = 0;
  int line_ = 1;
  int action_line_ = 0;
  int depth_ = 0;
  int ranges_ = 0;
  std::vector<std::string> vars_{"$"};
};

std::string joined(const std::vector<NodePtr>& nodes, const char* between) {
  std::string out;
  for (const auto& node : nodes) {
    if (!out.empty()) out += between;
    out += node->type == Type::kPipe ? "(" + node->to_string() + ")" : node->to_string();
  }
  return out;
}

}  // namespace

bool Node::is_blank() const {
  return std::all_of(nodes.begin(), nodes.end(), [](const NodePtr& n) {
    return n->type == Type::kText && n->text.find_first_not_of(" \t\r\n") == std::string::npos;
  });
}

std::string Node::to_string() const {
  auto dotted = [](const std::vector<std::string>& names, size_t from) {
    std::string out;
    for (size_t i = from; i < names.size(); ++i) out += "." + names[i];
    return out;
  };
  switch (type) {
    case Type::kEnd:
      return "{{end}}";
    case Type::kElse:
      return "{{else}}";
    case Type::kBreak:
      return "{{break}}";
    case Type::kContinue:
      return "{{continue}}";
    case Type::kAction:
      return "{{" + pipe->to_string() + "}}";
    case Type::kTemplate:
      return "{{template " + json::go_quote(text) + (pipe ? " " + pipe->to_string() : "") + "}}";
    case Type::kPipe: {
      std::string out;
      for (const auto& name : declared) out += (out.empty() ? "" : ", ") + name;
      if (!out.empty()) out += assigns ? " = " : " := ";
      return out + joined(nodes, " | ");
    }
    case Type::kCommand:
      return joined(nodes, " ");
    case Type::kField:
      return dotted(names, 0);
    case Type::kVariable:
      return names[0] + dotted(names, 1);
    case Type::kChain:
      return joined(nodes, " ") + dotted(names, 0);
    case Type::kDot:
      return ".";
    case Type::kNil:
      return "nil";
    default:
      return text;
  }
}

Result<Program> parse(std::string_view text, std::string_view name, const Dialect& dialect) {
  if (text.size() > dialect.max_bytes)
    return Error(Reason::kBadRequest, "template: " + std::string(name) + ": the template is too long");
  return TemplateParser(text, name, dialect).run();
}

}  // namespace skerry::output::go_template
