// Reading the JSON files of images as containerd does.
#pragma once

#include <string_view>

#include "lib/base/strings.h"
#include "lib/json/json.h"

namespace skerry::runtime {

// Go matches keys in any case, so images with "entrypoint" or "Workingdir" work elsewhere. Null if there is none.
inline const Json& find_any_case(const Json& object, std::string_view key) {
  const Json& exact = json::find(object, key);
  if (!exact.is_null() || !object.is_object()) return exact;
  for (auto member = object.begin(); member != object.end(); ++member)
    if (!member->is_null() && to_lower(member.key()) == to_lower(key)) return *member;
  return exact;
}

inline std::string text_any_case(const Json& object, std::string_view key) {
  const Json& value = find_any_case(object, key);
  return value.is_string() ? value.get<std::string>() : "";
}

}  // namespace skerry::runtime
