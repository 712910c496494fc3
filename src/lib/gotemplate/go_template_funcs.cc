#include <algorithm>
#include <memory>

#include "lib/base/strings.h"
#include "lib/gotemplate/go_engine.h"
#include "lib/gotemplate/go_number.h"
#include "lib/json/json_text.h"
#include "lib/json/unquote.h"

namespace skerry::output::go_template {
namespace {

using Kind = Value::Kind;

Error failed(std::string message) { return {Reason::kBadRequest, std::move(message)}; }

// Values that compare: bool, int, float and string; nothing else has a kind.
bool basic(const Value& v) {
  return v.kind() == Kind::kBool || v.kind() == Kind::kInt || v.kind() == Kind::kFloat || v.kind() == Kind::kString;
}

Error incompatible(const Value& a, const Value& b) {
  return failed("incompatible types for comparison: " + a.inner_type_name() + " and " + b.inner_type_name());
}

// Pointers are equal if they are the same, structs if their fields print alike.
bool equal_structs(const Value& a, const Value& b) {
  if (a.type()->name.starts_with('*')) return &a.entries() == &b.entries();
  return std::ranges::equal(a.entries(), b.entries(), [&](const auto& x, const auto& y) {
    return a.heap().work(1 + x.second.string().size() / 64) && x.first == y.first && x.second.text() == y.second.text();
  });
}

Result<bool> equal(const Value& left, const Value& right) {
  if (is_struct(left) && is_struct(right) && left.type() == right.type()) return equal_structs(left, right);
  const Value &a = underlying(left), &b = underlying(right);
  if (is_struct(a) && is_struct(b)) return false;
  if (basic(a) != basic(b) || (basic(a) && a.kind() != b.kind())) {
    if (!a.nothing() && !b.nothing()) return incompatible(a, b);
    return false;
  }
  switch (a.kind()) {
    case Kind::kBool:
      return a.flag() == b.flag();
    case Kind::kInt:
      return a.integer() == b.integer();
    case Kind::kFloat:
      return a.real() == b.real();
    case Kind::kString:
      return a.string() == b.string();
    default:
      break;
  }
  if (a.nothing() || b.nothing()) return a.nothing() == b.nothing();
  if (a.kind() != b.kind())
    return failed("non-comparable types " + go_format(a, 's') + ": " + a.inner_type_name() + ", " +
                  b.inner_type_name() + ": " + go_format(b, 's'));
  return failed("non-comparable type " + go_format(b, 's') + ": " + b.inner_type_name());
}

Result<bool> less(const Value& left, const Value& right) {
  const Value &a = underlying(left), &b = underlying(right);
  if (!basic(a) || !basic(b)) return failed("invalid type for comparison");
  if (a.kind() != b.kind()) return incompatible(a, b);
  switch (a.kind()) {
    case Kind::kInt:
      return a.integer() < b.integer();
    case Kind::kFloat:
      return a.real() < b.real();
    case Kind::kString:
      return a.string() < b.string();
    default:
      return failed("invalid type for comparison");
  }
}

Result<Value> compare(std::string_view name, std::span<const Value> args) {
  if (name == "eq") {
    if (args.size() < 2) return failed("missing argument for comparison");
    for (size_t i = 1; i < args.size(); ++i)
      if (TRY(equal(args[0], args[i]))) return Value::boolean(true);
    return Value::boolean(false);
  }
  if (name == "ne") return Value::boolean(!TRY(equal(args[0], args[1])));
  if (name == "lt") return Value::boolean(TRY(less(args[0], args[1])));
  if (name == "ge") return Value::boolean(!TRY(less(args[0], args[1])));
  bool less_or_equal = TRY(less(args[0], args[1]));
  if (!less_or_equal) less_or_equal = TRY(equal(args[0], args[1]));
  return Value::boolean(less_or_equal == (name == "le"));
}

Result<int64_t> index_of(const Value& index, int64_t limit) {
  if (index.nothing()) return failed("cannot index slice/array with nil");
  if (index.kind() != Kind::kInt) return failed("cannot index slice/array with type " + index.inner_type_name());
  if (index.integer() < 0 || index.integer() >= limit)
    return failed("index out of range: " + std::to_string(index.integer()));
  return index.integer();
}

Result<Value> index(std::span<const Value> args) {
  Value item = args[0];
  if (item.nothing()) return failed("index of untyped nil");
  for (size_t i = 1; i < args.size(); ++i) {
    if (item.nothing()) return failed("index of nil pointer");
    const Value& by = args[i];
    if (item.kind() == Kind::kArray) {
      int64_t at = TRY(index_of(by, static_cast<int64_t>(item.size())));
      item = item.items()[static_cast<size_t>(at)];
    } else if (item.kind() == Kind::kString) {
      int64_t at = TRY(index_of(by, static_cast<int64_t>(item.string().size())));
      item = Value::integer(static_cast<unsigned char>(item.string()[static_cast<size_t>(at)]));
    } else if (item.kind() == Kind::kMap) {
      if (by.nothing()) return failed("value is nil; should be of type string");
      if (by.kind() != Kind::kString) return failed("value has type " + by.inner_type_name() + "; should be string");
      if (const Value* found = item.find(by.string())) item = *found;
      else item = item.type() != nullptr && item.type()->of_strings ? Value::string("") : Value::nil();
    } else {
      return failed("can't index item of type " + item.inner_type_name());
    }
  }
  return item;
}

// kubectl's own: would index() find something that is not nil?
bool exists(std::span<const Value> args) {
  if (args.size() == 1) return true;  // even of nothing
  if (args[0].nothing()) return false;
  Value item = args[0];
  for (size_t i = 1; i < args.size(); ++i) {
    if (item.kind() == Kind::kFloat || item.kind() == Kind::kBool || item.kind() == Kind::kInt) return false;
    if ((item.kind() == Kind::kMap) != (args[i].kind() == Kind::kString)) return false;
    auto next = index(Items{item, args[i]});
    if (!next || next->nothing()) return false;
    item = *next;
  }
  return true;
}

Result<Value> slice(std::span<const Value> args, Heap& heap) {
  const Value& item = args[0];
  if (item.nothing()) return failed("slice of untyped nil");
  if (args.size() > 4) return failed("too many slice indexes: " + std::to_string(args.size() - 1));
  bool text = item.kind() == Kind::kString;
  if (!text && item.kind() != Kind::kArray) return failed("can't slice item of type " + item.inner_type_name());
  if (text && args.size() == 4) return failed("cannot 3-index slice a string");
  auto size = static_cast<int64_t>(item.size());
  int64_t bounds[3] = {0, size, size};
  for (size_t i = 1; i < args.size(); ++i) {
    // Go's slice() does not look into interfaces.
    if (args[i].kind() == Kind::kInt && args[i].type_name() == "interface {}")
      return failed("cannot index slice/array with type interface {}");
    bounds[i - 1] = TRY(index_of(args[i], size + 1));
  }
  if (bounds[0] > bounds[1])
    return failed("invalid slice index: " + std::to_string(bounds[0]) + " > " + std::to_string(bounds[1]));
  if (args.size() == 4 && bounds[1] > bounds[2])
    return failed("invalid slice index: " + std::to_string(bounds[1]) + " > " + std::to_string(bounds[2]));
  if (text)
    return Value::string(
        item.string().substr(static_cast<size_t>(bounds[0]), static_cast<size_t>(bounds[1] - bounds[0])));
  return heap.list({item.items().begin() + bounds[0], item.items().begin() + bounds[1]});
}

std::string escape_html(std::string_view text) {
  std::string out;
  for (char c : text) {
    switch (c) {
      case '&':
        out += "&amp;";
        break;
      case '<':
        out += "&lt;";
        break;
      case '>':
        out += "&gt;";
        break;
      case '"':
        out += "&#34;";
        break;
      case '\'':
        out += "&#39;";
        break;
      case '\0':
        out += "\xef\xbf\xbd";
        break;
      default:
        out += c;
    }
  }
  return out;
}

std::string escape_js(std::string_view text) {
  std::string out;
  for (size_t i = 0; i < text.size();) {
    json::CodePoint c = json::decode_utf8(text, i);
    switch (c.value) {
      case '\\':
        out += "\\\\";
        break;
      case '\'':
        out += "\\'";
        break;
      case '"':
        out += "\\\"";
        break;
      case '<':
        out += "\\u003C";
        break;
      case '>':
        out += "\\u003E";
        break;
      case '&':
        out += "\\u0026";
        break;
      case '=':
        out += "\\u003D";
        break;
      default:
        if (c.value < 0x20 || c.value == 0x7f) {
          static constexpr char kHex[] = "0123456789ABCDEF";
          out += "\\u00";
          out += kHex[c.value >> 4];
          out += kHex[c.value & 15];
        } else {
          out += text.substr(i, c.length);
        }
    }
    i += c.length;
  }
  return out;
}

std::string escape_query(std::string_view text) {
  std::string out;
  for (auto part : split(text, ' ')) {
    if (part.data() != text.data()) out += '+';
    out += url_encode(part);
  }
  return out;
}

Result<Value> decode_base64(const std::string& text) {
  auto bytes = base64_decode(text);
  if (bytes) return Value::string(*bytes);
  static constexpr std::string_view kAlphabet = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/\r\n";
  size_t at = std::min(text.find_first_not_of(kAlphabet), text.size());
  return failed("base64 decode failed: illegal base64 data at input byte " + std::to_string(at));
}

Result<Value> length_of(const Value& value) {
  if (value.is_nil()) return failed("len of nil pointer");
  if (!value.valid()) return failed("reflect: call of reflect.Value.Type on zero Value");
  if (basic(value) && !value.is_string()) return failed("len of type " + value.inner_type_name());
  return Value::integer(static_cast<int64_t>(value.size()));
}

Value escaped_by(std::string (*escape)(std::string_view), const Call& call) {
  Items args(call.args.begin(), call.args.end());
  for (Value& arg : args)
    if (arg.nothing()) arg = Value::string("<no value>");
  const std::string text = go_sprint(call.heap, args);
  return Value::string(call.heap.spend(4 * uint64_t{text.size()}) ? escape(text) : "");
}

constexpr Function kBuiltins[] = {
    // These three look at their arguments as they are written: the execution has them.
    {"and", "aa*", nullptr},
    {"or", "aa*", nullptr},
    {"call", "aa*", nullptr},
    {"not", "a", [](const Call& c) -> Result<Value> { return Value::boolean(!c[0].truth()); }},
    {"len", "a", [](const Call& c) -> Result<Value> { return length_of(c[0]); }},
    {"index", "aa*", [](const Call& c) -> Result<Value> { return index(c.args); }},
    {"slice", "aa*", [](const Call& c) -> Result<Value> { return slice(c.args, c.heap); }},
    {"print", "a*", [](const Call& c) -> Result<Value> { return Value::string(go_sprint(c.heap, c.args)); }},
    {"println", "a*", [](const Call& c) -> Result<Value> { return Value::string(go_sprintln(c.heap, c.args)); }},
    {"printf", "sa*",
     [](const Call& c) -> Result<Value> { return Value::string(go_sprintf(c.heap, c.text(0), c.args.subspan(1))); }},
    {"html", "a*", [](const Call& c) -> Result<Value> { return escaped_by(escape_html, c); }},
    {"js", "a*", [](const Call& c) -> Result<Value> { return escaped_by(escape_js, c); }},
    {"urlquery", "a*", [](const Call& c) -> Result<Value> { return escaped_by(escape_query, c); }},
    {"eq", "aa*", [](const Call& c) -> Result<Value> { return compare("eq", c.args); }},
    {"ne", "aa", [](const Call& c) -> Result<Value> { return compare("ne", c.args); }},
    {"lt", "aa", [](const Call& c) -> Result<Value> { return compare("lt", c.args); }},
    {"le", "aa", [](const Call& c) -> Result<Value> { return compare("le", c.args); }},
    {"gt", "aa", [](const Call& c) -> Result<Value> { return compare("gt", c.args); }},
    {"ge", "aa", [](const Call& c) -> Result<Value> { return compare("ge", c.args); }},
};

constexpr Function kOfKubectl[] = {
    {"exists", "aa*", [](const Call& c) -> Result<Value> { return Value::boolean(exists(c.args)); }},
    {"base64decode", "s", [](const Call& c) -> Result<Value> { return decode_base64(c.text(0)); }},
};

}  // namespace

const Function* find_function(std::span<const Function> table, std::string_view name) {
  for (const Function& function : table)
    if (name.starts_with(function.name[0]) && function.name == name) return &function;
  return nullptr;
}

const Function* builtin_function(std::string_view name) { return find_function(kBuiltins, name); }

const Function* kubectl_function(std::string_view name) {
  const Function* own = find_function(kOfKubectl, name);
  return own != nullptr ? own : builtin_function(name);
}

}  // namespace skerry::output::go_template
