// How defaults*.cc fill in fields.
#pragma once

#include "kube/api/quantity.h"
#include "lib/json/json.h"

namespace skerry::api {

inline void put(Json& object, const char* key, Json value) {
  if (auto it = object.find(key); it == object.end() || it->is_null()) object[key] = std::move(value);
}

// Missing or "".
inline void put_text(Json& object, const char* key, std::string_view value) {
  auto it = object.find(key);
  if (it == object.end() || it->is_null() || (it->is_string() && it->get_ref<const std::string&>().empty()))
    object[key] = value;
}

// Missing or 0: fields that Go cannot tell apart.
inline void put_number(Json& object, const char* key, int64_t value) {
  auto it = object.find(key);
  if (it == object.end() || it->is_null() || (it->is_number() && *it == 0)) object[key] = value;
}

// The object or array at `key`, if there is one.
inline Json* at(Json& object, const char* key) {
  if (!object.is_object()) return nullptr;
  auto it = object.find(key);
  return it != object.end() && it->is_structured() ? &*it : nullptr;
}

// Creates an object at `key` where there is none.
inline Json& make(Json& object, const char* key) {
  Json& value = object[key];
  if (!value.is_object()) value = Json::object();
  return value;
}

template <class F>
void each(Json& object, const char* key, F f) {
  if (Json* list = at(object, key); list != nullptr && list->is_array())
    for (auto& item : *list)
      if (item.is_object()) f(item);
}

// Up to thousandths.
inline void round_amounts(Json& parent, const char* key) {
  if (Json* amounts = at(parent, key))
    for (Json& amount : *amounts)
      if (amount.is_string() && amount.get_ref<const std::string&>().find_first_of("nu-", 1) != std::string::npos)
        amount = Quantity::milli(Quantity::from_json(amount).milli_value()).to_string();
}

}  // namespace skerry::api
