#include "lib/cel/parser.h"

#include <algorithm>
#include <charconv>
#include <optional>

#include "lib/base/decimal.h"
#include "lib/cel/lexer.h"

namespace skerry::cel {
namespace {

constexpr size_t kMaxSource = 100'000, kMaxNodes = 100'000;
constexpr uint32_t kMaxDepth = 250;
constexpr const char* kOperand =
    "{'[', '{', '(', '.', '-', '!', 'true', 'false', 'null', NUM_FLOAT, NUM_INT, NUM_UINT, STRING, BYTES, IDENTIFIER}";
constexpr std::string_view kReserved[] = {"as",        "break",  "const",  "continue", "else", "for",
                                          "function",  "if",     "import", "let",      "loop", "package",
                                          "namespace", "return", "var",    "void",     "while"};

// Ends the parsing: what follows the first fault of syntax is guesswork.
struct Stop {};

class Parser {
 public:
  Parser(Ast& ast, Problems& problems, std::vector<Token> tokens)
      : ast_(ast), problems_(problems), tokens_(std::move(tokens)) {}

  Expr* run() {
    Expr* out = expression();
    if (now().kind != Token::Kind::kEnd) {
      bool last = tokens_[at_ + 1].kind == Token::Kind::kEnd;
      fail(std::string(last ? "extraneous" : "mismatched") + " input '" + std::string(now().text) +
           "' expecting <EOF>");
    }
    return out;
  }

 private:
  const Token& now() const { return tokens_[at_]; }
  bool is(std::string_view sign) const { return now().kind == Token::Kind::kSign && now().text == sign; }
  bool take(std::string_view sign) {
    if (!is(sign)) return false;
    ++at_;
    return true;
  }
  [[noreturn]] void fail(const std::string& what) {
    problems_.add(now().offset, "Syntax error: " + what);
    throw Stop();
  }
  void need(std::string_view sign) {
    if (take(sign)) return;
    std::string found(now().text), wanted(sign);
    if (now().kind == Token::Kind::kEnd) fail("missing '" + wanted + "' at '<EOF>'");
    bool next = tokens_[at_ + 1].text == sign;
    fail(std::string(next ? "extraneous" : "mismatched") + " input '" + found + "' expecting '" + wanted + "'");
  }

  Expr* add(Expr::Kind kind, uint32_t offset, std::string name = "", std::vector<Expr*> args = {}) {
    if (ast_.nodes.size() > kMaxNodes) {
      problems_.add(offset, "expression count exceeds limit of " + std::to_string(kMaxNodes));
      throw Stop();
    }
    return checked(ast_.add(kind, offset, std::move(name), std::move(args)));
  }
  Expr* checked(Expr* made) {
    if (made->depth <= kMaxDepth) return made;
    problems_.add(Problems::kNowhere, "max recursion depth exceeded");
    throw Stop();
  }
  Expr* call(const std::string& name, bool member, std::vector<Expr*> args, uint32_t offset) {
    if (Expr* made = expand_macro(ast_, problems_, name, member, args, offset)) return checked(made);
    Expr* out = add(Expr::Kind::kCall, offset, name, std::move(args));
    out->member = member;
    return out;
  }

  Expr* expression() {
    if (++depth_ > kMaxDepth) {
      problems_.add(Problems::kNowhere, "expression recursion limit exceeded: " + std::to_string(kMaxDepth));
      throw Stop();
    }
    Expr* out = logic("||", "_||_");
    uint32_t offset = now().offset;
    if (take("?")) {
      Expr* yes = logic("||", "_||_");
      need(":");
      Expr* no = expression();
      out = call("_?_:_", false, {out, yes, no}, offset);
    }
    --depth_;
    return out;
  }

  // Long chains become balanced trees, so that nobody has to go deep.
  Expr* logic(std::string_view sign, const std::string& name) {
    auto term = [&] { return sign == "||" ? logic("&&", "_&&_") : relation(); };
    std::vector<Expr*> terms{term()};
    std::vector<uint32_t> offsets{0};
    for (uint32_t offset = now().offset; take(sign); offset = now().offset) {
      offsets.push_back(offset);
      terms.push_back(term());
    }
    auto join = [&](auto& self, size_t begin, size_t end) -> Expr* {
      if (end - begin == 1) return terms[begin];
      size_t middle = begin + (end - begin + 1) / 2;
      Expr* left = self(self, begin, middle);
      return call(name, false, {left, self(self, middle, end)}, offsets[middle]);
    };
    return join(join, 0, terms.size());
  }

  Expr* chain(std::initializer_list<std::string_view> signs, auto next) {
    Expr* out = next();
    while (true) {
      auto found = std::find_if(signs.begin(), signs.end(), [&](std::string_view s) { return is(s); });
      if (found == signs.end()) return out;
      uint32_t offset = now().offset;
      ++at_;
      std::string name = *found == "in" ? "@in" : "_" + std::string(*found) + "_";
      Expr* right = next();
      out = call(name, false, {out, right}, offset);
    }
  }
  Expr* relation() {
    return chain({"<", "<=", ">=", ">", "==", "!=", "in"}, [this] { return sum(); });
  }
  Expr* sum() {
    return chain({"+", "-"}, [this] { return product(); });
  }
  Expr* product() {
    return chain({"*", "/", "%"}, [this] { return unary(); });
  }

  Expr* unary() {
    for (std::string_view sign : {"!", "-"}) {
      uint32_t offset = now().offset;
      size_t count = 0;
      while (take(sign)) ++count;
      if (count == 0) continue;
      bool number = now().kind == Token::Kind::kInt || now().kind == Token::Kind::kDouble;
      if (sign == "-" && number) return member(count % 2 == 1 ? std::optional(offset) : std::nullopt);
      if (!starts_operand() && sign == "-")
        fail("no viable alternative at input '-" + (now().kind == Token::Kind::kEnd ? "" : std::string(now().text)) +
             "'");
      Expr* of = member(std::nullopt);
      return count % 2 == 0 ? of : call(std::string(sign) + "_", false, {of}, offset);
    }
    return member(std::nullopt);
  }

  bool starts_operand(size_t ahead = 0) const {
    const Token& t = tokens_[std::min(at_ + ahead, tokens_.size() - 1)];
    if (t.kind == Token::Kind::kEnd || t.kind == Token::Kind::kQuotedName) return false;
    if (t.kind != Token::Kind::kSign) return true;
    constexpr std::string_view kStarts[] = {"[", "{", "(", ".", "-", "!", "true", "false", "null"};
    return std::find(std::begin(kStarts), std::end(kStarts), t.text) != std::end(kStarts);
  }

  Expr* member(std::optional<uint32_t> minus) {
    Expr* out = primary(minus);
    while (true) {
      uint32_t offset = now().offset;
      if (take("[")) {
        bool optional = take("?");
        Expr* index = expression();
        need("]");
        out = call(optional ? "_[?_]" : "_[_]", false, {out, index}, offset);
      } else if (take(".")) {
        bool optional = take("?");
        const Token name = now();
        if (name.kind != Token::Kind::kName && name.kind != Token::Kind::kQuotedName) {
          std::string found = name.kind == Token::Kind::kEnd ? "" : std::string(name.text);
          if (found == "true" || found == "false" || found == "null")
            fail("mismatched input '" + found + "' expecting IDENTIFIER");
          fail("no viable alternative at input '." + found + "'");
        }
        ++at_;
        uint32_t open = now().offset;
        if (name.kind == Token::Kind::kName && !optional && take("(")) {
          std::vector<Expr*> args = arguments();
          args.insert(args.begin(), out);
          out = call(std::string(name.text), true, std::move(args), open);
        } else if (optional) {
          out = call("_?._", false, {out, text(field_name(name), name.offset)}, offset);
        } else {
          out = add(Expr::Kind::kSelect, offset, field_name(name), {out});
        }
      } else {
        return out;
      }
    }
  }

  static std::string field_name(const Token& name) {
    bool quoted = name.kind == Token::Kind::kQuotedName;
    return std::string(quoted ? name.text.substr(1, name.text.size() - 2) : name.text);
  }
  Expr* text(std::string value, uint32_t offset) {
    return ast_.literal(Value::string(ast_.texts.emplace_back(std::move(value))), offset);
  }

  std::vector<Expr*> arguments() {  // behind the "("
    std::vector<Expr*> out;
    if (take(")")) return out;
    do out.push_back(expression());
    while (take(","));
    need(")");
    return out;
  }

  Expr* primary(std::optional<uint32_t> minus) {
    const Token token = now();
    if (!starts_operand()) {
      bool next = starts_operand(1);
      fail(std::string(next ? "extraneous" : "mismatched") + " input '" + std::string(token.text) + "' expecting " +
           kOperand);
    }
    if (token.kind == Token::Kind::kName || is(".")) return name();
    ++at_;
    if (token.kind != Token::Kind::kSign) return constant(token, minus);
    if (token.text == "true" || token.text == "false")
      return ast_.literal(Value::boolean(token.text == "true"), token.offset);
    if (token.text == "null") return ast_.literal(Value(), token.offset);
    if (token.text == "(") {
      Expr* out = expression();
      need(")");
      return out;
    }
    if (token.text == "[") return list(token.offset);
    if (token.text == "{") return map(token.offset);
    --at_;  // a sign before a sign: "-!x"
    fail("no viable alternative at input '" + std::string(token.text) + "'");
  }

  Expr* list(uint32_t offset) {
    std::vector<Expr*> args;
    std::vector<bool> optional;
    while (!is("]")) {
      optional.push_back(take("?"));
      args.push_back(expression());
      if (!take(",")) break;
    }
    need("]");
    Expr* out = add(Expr::Kind::kList, offset, "", std::move(args));
    out->optional = std::move(optional);
    return out;
  }

  Expr* map(uint32_t offset) {
    std::vector<Expr*> args;
    std::vector<bool> optional;
    while (!is("}")) {
      optional.push_back(take("?"));
      args.push_back(expression());
      need(":");
      args.push_back(expression());
      if (!take(",")) break;
    }
    need("}");
    Expr* out = add(Expr::Kind::kMap, offset, "", std::move(args));
    out->optional = std::move(optional);
    return out;
  }

  // A variable, a call, or the type of an object: a.b.C{x: 1}.
  Expr* name() {
    std::string dot = take(".") ? "." : "";
    const Token token = now();
    if (token.kind != Token::Kind::kName) fail("no viable alternative at input '." + std::string(token.text) + "'");
    ++at_;
    if (size_t end = object_begins(); end != 0) {
      std::string type = dot + std::string(token.text);
      for (; at_ < end; ++at_) type += now().text;
      return object(type, now().offset);
    }
    std::string_view text = token.text;
    if (std::find(std::begin(kReserved), std::end(kReserved), text) != std::end(kReserved)) {
      problems_.add(token.offset, "reserved identifier: " + std::string(text));
      throw Stop();
    }
    uint32_t open = now().offset;
    if (take("(")) return call(dot + std::string(text), false, arguments(), open);
    return add(Expr::Kind::kName, token.offset, dot + std::string(text));
  }

  // Behind a name: where the "{" of an object is, if more names and dots lead to one.
  size_t object_begins() const {
    size_t at = at_;
    while (tokens_[at].text == "." && tokens_[at + 1].kind == Token::Kind::kName) at += 2;
    return tokens_[at].kind == Token::Kind::kSign && tokens_[at].text == "{" ? at : 0;
  }

  Expr* object(std::string type, uint32_t offset) {
    need("{");
    std::vector<Expr*> args;
    std::vector<bool> optional;
    std::vector<std::string> names;
    while (!is("}")) {
      optional.push_back(take("?"));
      if (now().kind != Token::Kind::kName && now().kind != Token::Kind::kQuotedName)
        fail("mismatched input '" + std::string(now().text) +
             "' expecting {'}', ',', '?', IDENTIFIER, ESC_IDENTIFIER}");
      names.push_back(field_name(now()));
      ++at_;
      need(":");
      args.push_back(expression());
      if (!take(",")) break;
    }
    need("}");
    Expr* out = add(Expr::Kind::kObject, offset, std::move(type), std::move(args));
    out->optional = std::move(optional);
    out->names = std::move(names);
    return out;
  }

  Expr* constant(const Token& token, std::optional<uint32_t> minus) {
    uint32_t offset = minus.value_or(token.offset);
    auto bad = [&](const char* what) -> Expr* {
      problems_.add(offset, what);
      return ast_.literal(Value(), offset);
    };
    std::string_view text = token.text;
    if (token.kind == Token::Kind::kString || token.kind == Token::Kind::kBytes) {
      bool bytes = token.kind == Token::Kind::kBytes;
      std::string& value = ast_.texts.emplace_back();
      if (const char* why = unquote(text, bytes, value)) return bad(why);
      return ast_.literal(bytes ? Value::bytes(value) : Value::string(value), offset);
    }
    if (token.kind == Token::Kind::kDouble) {
      auto value = parse_double(text);
      if (!value) return bad("invalid double literal");
      return ast_.literal(Value::real(minus ? -*value : *value), offset);
    }
    if (token.kind == Token::Kind::kUint) text.remove_suffix(1);
    int base = text.starts_with("0x") ? 16 : 10;
    if (base == 16) text.remove_prefix(2);
    uint64_t value = 0;
    bool fits = std::from_chars(text.data(), text.data() + text.size(), value, base).ec == std::errc();
    if (token.kind == Token::Kind::kUint)
      return fits ? ast_.literal(Value::natural(value), offset) : bad("invalid uint literal");
    if (!fits || value > (uint64_t{1} << 63) - (minus ? 0 : 1)) return bad("invalid int literal");
    return ast_.literal(Value::integer(static_cast<int64_t>(minus ? 0 - value : value)), offset);
  }

  Ast& ast_;
  Problems& problems_;
  std::vector<Token> tokens_;
  size_t at_ = 0;
  uint32_t depth_ = 0;
};

}  // namespace

Expr* parse(Ast& ast, Problems& problems) {
  if (size_t size = code_points(ast.source); size > kMaxSource) {
    problems.add(Problems::kNowhere, "expression code point size exceeds limit: size: " + std::to_string(size) +
                                         ", limit " + std::to_string(kMaxSource));
    return nullptr;
  }
  std::vector<Token> tokens = read_tokens(ast.source, problems);
  if (problems.any()) return nullptr;
  try {
    ast.root = Parser(ast, problems, std::move(tokens)).run();
  } catch (const Stop&) {
    ast.root = nullptr;
  }
  return problems.any() ? nullptr : ast.root;
}

}  // namespace skerry::cel
