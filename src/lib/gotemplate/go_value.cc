#include "lib/gotemplate/go_value.h"

#include "lib/gotemplate/go_number.h"
#include "lib/json/extent.h"

namespace skerry::output::go_template {
namespace {

constexpr size_t kEntryBytes = 112, kJsonValueBytes = 64;  // about

uint64_t json_bytes(const Json& json) {
  const json::Extent extent = json::extent_of(json);
  return extent.bytes + uint64_t{kJsonValueBytes} * extent.values;
}

bool fits_int64(const Json& number) {
  return number.is_number_unsigned() ? number.get<uint64_t>() <= INT64_MAX : number.is_number_integer();
}

}  // namespace

Value Value::nil() {
  Value out;
  out.kind_ = Kind::kNil;
  out.interface_ = true;
  return out;
}
Value Value::boolean(bool v) {
  Value out;
  out.kind_ = Kind::kBool;
  out.int_ = v;
  return out;
}
Value Value::integer(int64_t v) {
  Value out;
  out.kind_ = Kind::kInt;
  out.int_ = v;
  return out;
}
Value Value::int64(int64_t v) {
  Value out = integer(v);
  out.wide_ = true;
  return out;
}
Value Value::real(double v) {
  Value out;
  out.kind_ = Kind::kFloat;
  out.real_ = v;
  return out;
}
Value Value::typed_number(const Json& number) {
  Value out = fits_int64(number) ? int64(number.get<int64_t>()) : real(number.get<double>());
  out.kind_ = Kind::kFloat;
  out.typed_ = true;
  return out;
}
Value Value::string(std::string v) {
  Value out;
  out.kind_ = Kind::kString;
  out.string_ = std::make_shared<std::string>(std::move(v));
  return out;
}

const std::string& Value::string() const {
  static const std::string kNone;
  return string_ ? *string_ : kNone;
}

Collection& Value::opened() const {
  assert(is_list() || is_map());
  Collection& all = *collection_;
  const Json* json = std::exchange(all.unopened, nullptr);
  if (json == nullptr) return all;
  for (auto it = json->begin(); it != json->end(); ++it) {
    Value value = all.heap->view(*it, all.numbers);
    value.interface_ = true;
    all.heap->spend(is_list() ? sizeof(Value) : kEntryBytes + it.key().size());
    if (is_list()) all.items.push_back(std::move(value));
    else all.entries.emplace_hint(all.entries.end(), it.key(), std::move(value));
  }
  return all;
}

const Items& Value::items() const { return opened().items; }
const Entries& Value::entries() const { return opened().entries; }
const NamedType* Value::type() const { return is_list() || is_map() ? collection_->type : nullptr; }
void Value::set_type(const NamedType* type) const { collection_->type = type; }
Heap& Value::heap() const { return *collection_->heap; }

const Value* Value::find(std::string_view key) const {
  const Entries& all = entries();
  const auto it = all.find(key);
  return it == all.end() ? nullptr : &it->second;
}

void Value::set(const std::string& key, const Value& value) const {
  if (heap().spend(kEntryBytes + key.size())) opened().entries[key] = value.boxed();
}

void Value::erase(const std::string& key) const { opened().entries.erase(key); }

size_t Value::size() const {
  if (!is_list() && !is_map()) return string().size();
  const Collection& all = *collection_;
  return all.unopened != nullptr ? all.unopened->size() : all.items.size() + all.entries.size();
}

Value Value::boxed() const {
  Value out = valid() ? *this : nil();
  out.interface_ = true;
  return out;
}

Value Value::concrete() const {
  if (kind_ == Kind::kNil) return {};
  Value out = *this;
  out.interface_ = false;
  return out;
}

bool Value::truth() const {
  switch (kind_) {
    case Kind::kInvalid:
    case Kind::kNil:
      return false;
    case Kind::kBool:
    case Kind::kInt:
      return int_ != 0;
    case Kind::kFloat:
      return real() != 0;
    default:
      return &underlying(*this) != this ? underlying(*this).truth() : size() > 0;
  }
}

std::string Value::inner_type_name() const {
  if (type() != nullptr) return std::string(type()->name);
  switch (kind_) {
    case Kind::kBool:
      return "bool";
    case Kind::kInt:
      return wide_ ? "int64" : "int";
    case Kind::kFloat:
      return "float64";
    case Kind::kString:
      return "string";
    case Kind::kArray:
      return "[]interface {}";
    case Kind::kMap:
      return "map[string]interface {}";
    default:
      return "interface {}";
  }
}

std::string Value::type_name() const { return interface_ ? "interface {}" : inner_type_name(); }

Json Value::to_json(int depth) const {
  switch (kind_) {
    case Kind::kBool:
      return int_ != 0;
    case Kind::kInt:
      return int_;
    case Kind::kFloat:
      return is_whole() ? Json(int_) : Json(real_);
    case Kind::kString:
      return *string_;
    case Kind::kArray:
    case Kind::kMap:
      break;
    default:
      return nullptr;
  }
  if (!heap().descend(depth) || (type() != nullptr && type()->empty_is_null && size() == 0)) return nullptr;
  if (const Json* json = collection_->unopened) return heap().spend(json_bytes(*json)) ? *json : Json();
  if (const Value* form = type() != nullptr && type()->is_struct ? find("") : nullptr) return form->to_json(depth + 1);
  Json out = is_list() ? Json::array() : Json::object();
  for (const Value& item : collection_->items)
    if (heap().spend(kJsonValueBytes + item.string().size())) out.push_back(item.to_json(depth + 1));
  for (const auto& [key, item] : collection_->entries)
    if (heap().spend(kJsonValueBytes + key.size() + item.string().size())) out[key] = item.to_json(depth + 1);
  return out;
}

Value Value::deep_copy(int depth) const {
  if ((!is_list() && !is_map()) || !heap().descend(depth)) return *this;
  if (collection_->unopened != nullptr) return heap().view(*collection_->unopened, collection_->numbers, type());
  if (is_list()) {
    Value out = heap().list(items(), type());
    for (Value& item : out.collection_->items) item = item.deep_copy(depth + 1).boxed();
    return out;
  }
  Value out = heap().map(type());
  for (const auto& [key, item] : entries()) out.set(key, item.deep_copy(depth + 1));
  return out;
}

std::string Value::text() const {
  if (kind_ == Kind::kInvalid) return "<no value>";
  return is_string() ? *string_ : go_format(*this, 'v');
}

Value Heap::make(Value::Kind kind, const NamedType* type) {
  spend(sizeof(Collection));
  Value out;
  out.kind_ = kind;
  out.collection_ = &collections_.emplace_back(Collection{.heap = this, .type = type});
  return out;
}

Value Heap::list(Items items, const NamedType* type) {
  spend(items.size() * sizeof(Value));
  for (Value& item : items)
    if (!item.interface_) item = item.boxed();
  Value out = make(Value::Kind::kArray, type);
  out.collection_->items = std::move(items);
  return out;
}

Value Heap::map(const NamedType* type) { return make(Value::Kind::kMap, type); }

Value Heap::view(const Json& json, Numbers numbers, const NamedType* type) {
  if (json.is_null()) return Value::nil();
  if (json.is_boolean()) return Value::boolean(json.get<bool>());
  if (json.is_number()) {
    if (numbers == Numbers::kAsTyped) return Value::typed_number(json);
    return fits_int64(json) && numbers == Numbers::kInt64 ? Value::int64(json.get<int64_t>())
                                                          : Value::real(json.get<double>());
  }
  Value out;
  if (json.is_string()) {
    out.kind_ = Value::Kind::kString;
    out.string_ = {std::shared_ptr<void>(), json.get_ptr<const std::string*>()};  // owns nothing
    return out;
  }
  out = make(json.is_array() ? Value::Kind::kArray : Value::Kind::kMap, type);
  out.collection_->unopened = &json;
  out.collection_->numbers = numbers;
  return out;
}

Value Heap::adopt(Json json, Numbers numbers, const NamedType* type) {
  spend(json_bytes(json));
  return view(adopted_.emplace_back(std::move(json)), numbers, type);
}

bool Heap::work(uint64_t steps) {
  if (steps > steps_) exhausted_ = "the template runs too long";
  else steps_ -= steps;
  return exhausted_ == nullptr;
}

bool Heap::spend(uint64_t bytes) {
  if (bytes > bytes_) exhausted_ = "the template takes too much memory";
  else bytes_ -= bytes;
  return exhausted_ == nullptr;
}

bool Heap::descend(int depth) {
  if (depth > json::kMaxDepth) exhausted_ = "a value is nested too deeply, or holds itself";
  return work(1);
}

}  // namespace skerry::output::go_template
