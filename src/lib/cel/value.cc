#include "lib/cel/value.h"

#include <algorithm>
#include <cmath>
#include <cstring>
#include <limits>

#include "lib/base/decimal.h"
#include "lib/base/strings.h"
#include "lib/cel/evaluation.h"
#include "lib/cel/time.h"

namespace skerry::cel {

// Grown in place by whoever has its whole length; others, with a shorter view of it, copy what they see.
struct Items {
  Value* all;
  uint32_t used, capacity;
};

struct Entries {
  Value *keys, *values;
  uint32_t used, capacity;
  uint32_t* slots;  // a hash table of position + 1; twice the capacity, a power of two
};

namespace {

constexpr double kTwo63 = 9223372036854775808.0, kTwo64 = 18446744073709551616.0;

// 1, 1u and 1.0 are one key.
uint64_t hash(const Value& key) {
  uint64_t bits = key.natural();
  if (key.is(Kind::kString)) return std::hash<std::string_view>()(key.text());
  if (key.is(Kind::kDouble)) {
    double d = key.real();
    if (d >= -kTwo63 && d < kTwo63) bits = static_cast<uint64_t>(static_cast<int64_t>(d));
    else if (d >= 0 && d < kTwo64) bits = static_cast<uint64_t>(d);
  }
  return (bits ^ (bits >> 32)) * 0x9e3779b97f4a7c15u >> 20;
}

int order(auto a, auto b) { return a < b ? -1 : a > b ? 1 : 0; }

std::optional<int> compare_numbers(const Value& a, const Value& b) {
  if (b.is(Kind::kDouble) && !a.is(Kind::kDouble)) {
    auto reverse = compare_numbers(b, a);
    return reverse ? std::optional(-*reverse) : reverse;
  }
  if (a.is(Kind::kDouble)) {
    if (std::isnan(a.real())) return std::nullopt;
    if (b.is(Kind::kDouble)) return std::isnan(b.real()) ? std::nullopt : std::optional(order(a.real(), b.real()));
    // Beyond what the whole numbers hold; otherwise as exactly as a double is: 2^63 is the largest of them.
    if (b.is(Kind::kInt)) {
      if (a.real() < -kTwo63) return -1;
      if (a.real() > kTwo63) return 1;
      return order(a.real(), static_cast<double>(b.integer()));
    }
    if (a.real() < 0) return -1;
    if (a.real() > kTwo64) return 1;
    return order(a.real(), static_cast<double>(b.natural()));
  }
  if (a.is(Kind::kInt) && b.is(Kind::kInt)) return order(a.integer(), b.integer());
  if (a.is(Kind::kInt) && a.integer() < 0) return -1;
  if (b.is(Kind::kInt) && b.integer() < 0) return 1;
  return order(a.natural(), b.natural());
}

bool same_key(const Value& a, const Value& b) {
  if (a.is(Kind::kString) || b.is(Kind::kString)) return a.kind() == b.kind() && a.text() == b.text();
  if (a.is(Kind::kBool) || b.is(Kind::kBool)) return a.kind() == b.kind() && a.integer() == b.integer();
  return a.is_number() && b.is_number() && compare_numbers(a, b) == 0;
}

uint32_t& slot_of(const Entries& in, const Value& key) {
  uint32_t mask = in.capacity * 2 - 1;
  for (auto at = static_cast<uint32_t>(hash(key)) & mask;; at = (at + 1) & mask)
    if (uint32_t found = in.slots[at]; found == 0 || same_key(in.keys[found - 1], key)) return in.slots[at];
}

bool any_order(const Value& list) { return list.declared() != nullptr && list.declared()->merge != Merge::kAtomic; }

bool equal_lists(Evaluation& e, const Value& a, const Value& b) {
  if (a.size() != b.size()) return false;
  bool unordered = any_order(a) || any_order(b);
  for (size_t i = 0; i < a.size(); ++i) {
    Value x = a.at(e, i);
    if (equal(e, x, b.at(e, i))) continue;
    bool found = false;
    for (size_t j = 0; unordered && !found && j < b.size(); ++j) found = equal(e, x, b.at(e, j));
    if (!found) return false;
  }
  return true;
}

bool equal_maps(Evaluation& e, const Value& a, const Value& b) {
  Value keys = a.keys(e);
  if (keys.size() != b.keys(e).size()) return false;
  for (size_t i = 0; i < keys.size(); ++i) {
    Value key = keys.at(e, i);
    auto x = a.find(e, key), y = b.find(e, key);
    if (!x || !y || !equal(e, *x, *y)) return false;
  }
  return true;
}

}  // namespace

Value Value::json(Evaluation& e, const Json& v, const Type* declared) {
  Kind wanted = declared != nullptr ? declared->kind : Kind::kDyn;
  switch (v.type()) {
    case Json::value_t::boolean:
      return boolean(v.get<bool>());
    case Json::value_t::number_integer:
    case Json::value_t::number_unsigned:
      if (v.is_number_unsigned() && v.get<uint64_t>() > INT64_MAX) return real(v.get<double>());
      return wanted == Kind::kDouble ? real(v.get<double>()) : integer(v.get<int64_t>());
    case Json::value_t::number_float: {
      double d = v.get<double>();
      bool whole = wanted == Kind::kInt && d == std::trunc(d) && d >= -kTwo63 && d < kTwo63;
      return whole ? integer(static_cast<int64_t>(d)) : real(d);
    }
    case Json::value_t::string: {
      std::string_view text = *v.get_ptr<const std::string*>();
      if (wanted == Kind::kBytes) {
        e.spend(text.size() / 4);
        auto decoded = base64_decode(text);
        return decoded ? bytes(e.copy(*decoded)) : e.error("invalid base64 in a field of format byte");
      }
      if (wanted == Kind::kTimestamp) return parse_timestamp(e, text);
      if (wanted == Kind::kDuration) return parse_duration(e, text);
      return string(text);
    }
    case Json::value_t::array:
    case Json::value_t::object: {
      bool list = v.is_array();
      Value out = Value(list ? Kind::kList : Kind::kMap, static_cast<uint32_t>(v.size())).with(&Value::json_, &v);
      if (list ? wanted == Kind::kList : wanted == Kind::kMap || wanted == Kind::kObject) out.declared_ = declared;
      return out;
    }
    default:
      return Value();
  }
}

Value Value::at(Evaluation& e, size_t index) const {
  e.spend(1);
  if (built_) return items_->all[index];
  return json(e, (*json_)[index], declared_ != nullptr ? declared_->params[0].get() : nullptr);
}

std::optional<Value> Value::member(Evaluation& e, std::string_view key, const Type* declared) const {
  e.spend(1);
  const auto& object = *json_->get_ptr<const Json::object_t*>();
  auto at = object.find(key);
  if (at == object.end()) return std::nullopt;
  return json(e, at->second, declared);
}

std::optional<Value> Value::find(Evaluation& e, const Value& key) const {
  e.spend(1 + (key.is(Kind::kString) ? key.size() / 16 : 0));
  if (!built_) {
    if (!key.is(Kind::kString)) return std::nullopt;
    if (declared_ != nullptr && declared_->kind == Kind::kObject) return field(e, key.text());
    return member(e, key.text(), declared_ != nullptr ? declared_->params[1].get() : nullptr);
  }
  if (entries_->capacity == 0) return std::nullopt;
  uint32_t found = slot_of(*entries_, key);
  if (found == 0 || found > size_) return std::nullopt;
  return entries_->values[found - 1];
}

std::optional<Value> Value::field(Evaluation& e, std::string_view name) const {
  if (built_) return find(e, string(name));
  if (declared_ == nullptr || declared_->kind != Kind::kObject) return find(e, string(name));
  const Type::Field* declared = declared_->field(name);
  if (declared != nullptr) return member(e, declared->key, declared->type.get());
  return declared_->any_field ? member(e, name, nullptr) : std::nullopt;
}

Value Value::keys(Evaluation& e) const {
  Value out = list(e, size_);
  if (built_) {
    for (uint32_t i = 0; i < size_; ++i) out = out.append(e, entries_->keys[i]);
    return out;
  }
  const auto& object = *json_->get_ptr<const Json::object_t*>();
  if (declared_ != nullptr && declared_->kind == Kind::kObject && !declared_->any_field) {
    for (const Type::Field& f : declared_->fields)
      if (object.contains(f.key)) out = out.append(e, string(f.name));
  } else {
    for (const auto& [key, value] : object) out = out.append(e, string(key));
  }
  return out;
}

Value Value::list(Evaluation& e, size_t expected) {
  auto capacity = static_cast<uint32_t>(std::min<size_t>(expected, UINT32_MAX / 2));
  Value out = Value(Kind::kList);
  out.built_ = true;
  out.items_ = e.make<Items>(static_cast<Value*>(e.allocate(capacity * sizeof(Value))), 0u, capacity);
  return out;
}

Value Value::append(Evaluation& e, const Value& element) const {
  e.spend(1);
  Value out = *this;
  if (!built_ || items_->used != size_ || items_->used == items_->capacity) {
    out = list(e, std::max<size_t>(4, size_ * 2));
    for (size_t i = 0; i < size_; ++i) out.items_->all[i] = at(e, i);
    out.items_->used = out.size_ = size_;
  }
  out.items_->all[out.items_->used++] = element;
  ++out.size_;
  return out;
}

Value Value::map(Evaluation& e, size_t expected, const Type* declared) {
  uint32_t capacity = 0;
  for (capacity = expected == 0 ? 0 : 4; capacity < expected; capacity *= 2) continue;
  Value out = Value(Kind::kMap);
  out.built_ = true;
  out.declared_ = declared;
  auto* keys = static_cast<Value*>(e.allocate(2 * capacity * sizeof(Value)));
  auto* slots = static_cast<uint32_t*>(e.allocate(2 * capacity * sizeof(uint32_t)));
  std::memset(slots, 0, 2 * capacity * sizeof(uint32_t));
  out.entries_ = e.make<Entries>(keys, keys + capacity, 0u, capacity, slots);
  return out;
}

Value Value::insert(Evaluation& e, const Value& key, const Value& value) const {
  e.spend(1 + (key.is(Kind::kString) ? key.size() / 16 : 0));
  Value out = *this;
  if (!built_ || entries_->used != size_ || entries_->used == entries_->capacity) {
    out = map(e, std::max<size_t>(4, size_ * 2), declared_);
    Value all = keys(e);
    for (size_t i = 0; i < size_; ++i) {
      Value k = all.at(e, i);
      out = out.insert(e, k, *find(e, k));
    }
  }
  Entries& in = *out.entries_;
  in.keys[in.used] = key;
  in.values[in.used] = value;
  slot_of(in, key) = ++in.used;
  ++out.size_;
  return out;
}

bool equal(Evaluation& e, const Value& a, const Value& b) {
  e.spend(1);
  if (a.is_number() && b.is_number()) return compare_numbers(a, b) == 0;
  if (a.kind() != b.kind()) return false;
  switch (a.kind()) {
    case Kind::kNull:
      return true;
    case Kind::kString:
    case Kind::kBytes:
      e.spend(std::min(a.size(), b.size()) / 16);
      return a.text() == b.text();
    case Kind::kList:
      return equal_lists(e, a, b);
    case Kind::kMap:
      return equal_maps(e, a, b);
    case Kind::kType:
      return runtime_name(*a.type()) == runtime_name(*b.type());
    case Kind::kOpaque:
      if (a.is_optional() != b.is_optional() || type_name(a) != type_name(b)) return false;
      if (!a.is_optional()) return a.opaque<Opaque>().equals(b.opaque<Opaque>());
      return a.inner() == b.inner() ||
             (a.inner() != nullptr && b.inner() != nullptr && equal(e, *a.inner(), *b.inner()));
    case Kind::kTimestamp:
      return a.integer() == b.integer() && a.nanoseconds() == b.nanoseconds();
    default:
      return a.integer() == b.integer();
  }
}

std::optional<int> compare(Evaluation& e, const Value& a, const Value& b) {
  if (a.is_number() && b.is_number()) return compare_numbers(a, b);
  if (a.kind() != b.kind()) return std::nullopt;
  switch (a.kind()) {
    case Kind::kString:
    case Kind::kBytes:
      e.spend(1 + std::min(a.size(), b.size()) / 16);
      return order(a.text(), b.text());
    case Kind::kTimestamp:
      if (a.integer() == b.integer()) return order(a.nanoseconds(), b.nanoseconds());
      return order(a.integer(), b.integer());
    case Kind::kBool:
    case Kind::kDuration:
      return order(a.integer(), b.integer());
    default:
      return std::nullopt;
  }
}

const Type* type_of(const Value& value) {
  static const TypeRef optional = optional_of(simple(Kind::kDyn));
  if (value.is_optional()) return optional.get();
  bool named = value.declared() != nullptr && !value.declared()->name.empty();
  return named ? value.declared() : simple(value.kind()).get();
}

std::string_view type_name(const Value& value) { return runtime_name(*type_of(value)); }

bool is_zero(const Value& v) {
  switch (v.kind()) {
    case Kind::kNull:
      return true;
    case Kind::kString:
    case Kind::kBytes:
    case Kind::kList:
    case Kind::kMap:
      return v.size() == 0;
    case Kind::kDouble:
      return v.real() == 0;
    case Kind::kTimestamp:  // Go's: the first day of the year 1
      return v.integer() == kFirstSecond && v.nanoseconds() == 0;
    case Kind::kOpaque:
      return v.is_optional() && v.inner() == nullptr;
    case Kind::kType:
      return false;
    default:
      return v.integer() == 0;
  }
}

size_t code_points(std::string_view text) {
  return static_cast<size_t>(std::count_if(text.begin(), text.end(), [](char c) { return (c & 0xc0) != 0x80; }));
}

uint64_t size_for_cost(Evaluation& e, const Value& v) {
  switch (v.kind()) {
    case Kind::kString:
      e.spend(v.size() / 16);
      return code_points(v.text());
    case Kind::kBytes:
    case Kind::kList:
    case Kind::kMap:
      return v.size();
    case Kind::kOpaque:
      if (v.is_optional()) return v.inner() != nullptr ? size_for_cost(e, *v.inner()) : 1;
      return v.opaque<Opaque>().size();
    default:
      return 1;
  }
}

std::string display(Evaluation& e, const Value& v) {
  std::string out;
  switch (v.kind()) {
    case Kind::kNull:
      return "null";
    case Kind::kBool:
      return v.is_true() ? "true" : "false";
    case Kind::kInt:
      return std::to_string(v.integer());
    case Kind::kUint:
      return std::to_string(v.natural());
    case Kind::kDouble:
      return format_double(v.real());
    case Kind::kTimestamp:
      return format_timestamp(v);
    case Kind::kDuration:
      return format_duration(v.integer());
    case Kind::kType:
      return std::string(runtime_name(*v.type()));
    case Kind::kList:
      for (size_t i = 0; i < v.size(); ++i) out += (i == 0 ? "[" : ", ") + display(e, v.at(e, i));
      return v.size() == 0 ? "[]" : out + "]";
    case Kind::kMap: {
      Value keys = v.keys(e);
      for (size_t i = 0; i < keys.size(); ++i)
        out += (i == 0 ? "{" : ", ") + display(e, keys.at(e, i)) + ": " + display(e, *v.find(e, keys.at(e, i)));
      return keys.size() == 0 ? "{}" : out + "}";
    }
    case Kind::kOpaque:
      if (!v.is_optional()) return std::string(type_name(v));
      return v.inner() == nullptr ? "optional.none()" : "optional(" + display(e, *v.inner()) + ")";
    default:
      e.hold(v.size());
      return std::string(v.text());
  }
}

std::optional<Json> to_json(Evaluation& e, const Value& v) {
  switch (v.kind()) {
    case Kind::kNull:
      return Json();
    case Kind::kBool:
      return Json(v.is_true());
    case Kind::kInt:
      return Json(v.integer());
    case Kind::kUint:
      return Json(v.natural());
    case Kind::kDouble:
      return Json(v.real());
    case Kind::kString:
      e.hold(v.size());
      return Json(v.text());
    case Kind::kBytes:
      return Json(base64_encode(v.text()));
    case Kind::kTimestamp:
    case Kind::kDuration:
      return Json(display(e, v));
    case Kind::kList: {
      Json out = Json::array();
      for (size_t i = 0; i < v.size(); ++i) {
        e.hold(sizeof(Json));
        auto element = to_json(e, v.at(e, i));
        if (!element) return std::nullopt;
        out.push_back(std::move(*element));
      }
      return out;
    }
    case Kind::kMap: {
      Json out = Json::object();
      Value keys = v.keys(e);
      for (size_t i = 0; i < keys.size(); ++i) {
        Value key = keys.at(e, i);
        auto value = to_json(e, *v.find(e, key));
        if (!value) return std::nullopt;
        e.hold(4 * sizeof(Json));
        std::string name = display(e, key);
        const Type* declared = v.declared();
        if (declared != nullptr && declared->kind == Kind::kObject)
          if (const Type::Field* f = declared->field(name)) name = f->key;
        out[name] = std::move(*value);
      }
      return out;
    }
    default:
      return std::nullopt;
  }
}

}  // namespace skerry::cel
