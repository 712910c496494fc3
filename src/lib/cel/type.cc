#include "lib/cel/type.h"

#include <algorithm>
#include <array>
#include <cassert>

namespace skerry::cel {
namespace {

// A type may hold the same type twice, and that one again: without an end it would grow by powers of two.
constexpr uint32_t kMaxWeight = 500;

struct Names {
  Kind kind;
  const char* name;          // in messages and signatures
  const char* runtime_name;  // in expressions
};
constexpr std::array kNames = {
    Names{Kind::kError, "!error!", "error"},
    Names{Kind::kDyn, "dyn", "dyn"},
    Names{Kind::kNull, "null", "null_type"},
    Names{Kind::kBool, "bool", "bool"},
    Names{Kind::kInt, "int", "int"},
    Names{Kind::kUint, "uint", "uint"},
    Names{Kind::kDouble, "double", "double"},
    Names{Kind::kString, "string", "string"},
    Names{Kind::kBytes, "bytes", "bytes"},
    Names{Kind::kTimestamp, "timestamp", "google.protobuf.Timestamp"},
    Names{Kind::kDuration, "duration", "google.protobuf.Duration"},
    Names{Kind::kList, "list", "list"},
    Names{Kind::kMap, "map", "map"},
    Names{Kind::kObject, "", ""},
    Names{Kind::kOpaque, "", ""},
    Names{Kind::kType, "type", "type"},
};

TypeRef make(Kind kind, std::vector<TypeRef> params, std::string name = "") {
  auto out = std::make_shared<Type>();
  out->kind = kind;
  out->name = std::move(name);
  for (const TypeRef& p : params) out->weight += p->weight;
  if (out->weight > kMaxWeight) return simple(Kind::kDyn);
  out->params = std::move(params);
  return out;
}

}  // namespace

const Type::Field* Type::field(std::string_view wanted) const {
  const auto find = [&](std::string_view text) {
    auto at = std::lower_bound(fields.begin(), fields.end(), text,
                               [](const Field& f, std::string_view other) { return f.name < other; });
    return at != fields.end() && at->name == text ? &*at : nullptr;
  };
  if (const Field* found = find(wanted)) return found;
  // A field that is named like a reserved word may be written plainly: `namespace` for `__namespace__`.
  const Field* escaped = find("__" + std::string(wanted) + "__");
  return escaped != nullptr && escaped->key == wanted ? escaped : nullptr;
}

TypeRef simple(Kind kind) {
  static const auto all = [] {
    std::array<TypeRef, kNames.size()> out;
    for (size_t i = 0; i < out.size(); ++i) {
      auto type = std::make_shared<Type>();
      type->kind = kNames[i].kind;
      out[i] = type;
    }
    return out;
  }();
  return all[static_cast<size_t>(kind)];
}

TypeRef list_of(TypeRef element) { return make(Kind::kList, {std::move(element)}); }
TypeRef map_of(TypeRef key, TypeRef value) { return make(Kind::kMap, {std::move(key), std::move(value)}); }
TypeRef optional_of(TypeRef value) { return make(Kind::kOpaque, {std::move(value)}, "optional_type"); }
TypeRef type_of(TypeRef type) { return make(Kind::kType, {std::move(type)}); }
TypeRef opaque(std::string name) { return make(Kind::kOpaque, {}, std::move(name)); }

TypeRef with_params(const Type& type, std::vector<TypeRef> params) {
  return make(type.kind, std::move(params), type.name);
}

TypeRef object(std::string name, std::vector<Type::Field> fields) {
  std::sort(fields.begin(), fields.end(), [](const auto& a, const auto& b) { return a.name < b.name; });
  auto out = std::make_shared<Type>();
  out->kind = Kind::kObject;
  out->name = std::move(name);
  out->fields = std::move(fields);
  return out;
}

bool same(const Type& a, const Type& b) {
  if (&a == &b) return true;
  if (a.kind != b.kind || a.name != b.name || a.variable != b.variable || a.params.size() != b.params.size())
    return false;
  for (size_t i = 0; i < a.params.size(); ++i)
    if (!same(*a.params[i], *b.params[i])) return false;
  return true;
}

std::string to_string(const Type& type) {
  std::string out = type.name.empty() ? kNames[static_cast<size_t>(type.kind)].name : type.name;
  for (size_t i = 0; i < type.params.size(); ++i) out += (i == 0 ? "(" : ", ") + to_string(*type.params[i]);
  return type.params.empty() ? out : out + ")";
}

std::string_view runtime_name(const Type& type) {
  return type.name.empty() ? kNames[static_cast<size_t>(type.kind)].runtime_name : std::string_view(type.name);
}

TypeRef parse_type(std::string_view& text) {
  size_t end = std::min(text.find_first_of("<>,() "), text.size());
  if (end < text.size() && text[end] == '(' && end > 0 && text[end - 1] == '.') --end;  // "net.IP.(string)"
  std::string_view name = text.substr(0, end);
  text.remove_prefix(end);
  std::vector<TypeRef> params;
  if (text.starts_with('<')) {
    do {
      text.remove_prefix(1);
      params.push_back(parse_type(text));
    } while (text.starts_with(','));
    assert(text.starts_with('>'));
    text.remove_prefix(1);
  }
  if (name == "list") return list_of(params.at(0));
  if (name == "map") return map_of(params.at(0), params.at(1));
  if (name == "optional") return optional_of(params.at(0));
  if (name == "type") return type_of(params.at(0));
  for (const Names& n : kNames)
    if (name == n.name) return simple(n.kind);
  return make(name.size() == 1 ? Kind::kParam : Kind::kOpaque, {}, std::string(name));
}

TypeRef named_type(std::string_view name) {
  for (const Names& n : kNames)
    if (n.kind != Kind::kError && n.kind != Kind::kDyn && !name.empty() && name == n.runtime_name) {
      if (n.kind == Kind::kList) return list_of(simple(Kind::kDyn));
      if (n.kind == Kind::kMap) return map_of(simple(Kind::kDyn), simple(Kind::kDyn));
      return simple(n.kind);
    }
  if (name == "optional_type") return optional_of(simple(Kind::kDyn));
  if (name == "net.IP" || name == "net.CIDR") return opaque(std::string(name));
  return nullptr;
}

}  // namespace skerry::cel
