// How a controller adds and removes its finalizer.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "lib/json/json.h"

namespace skerry::api {

// Returns the object's finalizers with or without `name`, and without those that start with one of `drop_prefixes`.
// Returns nullopt if nothing has to be written.
inline std::optional<std::vector<std::string>> changed_finalizers(const Json& object, std::string_view name,
                                                                  bool wanted,
                                                                  const std::vector<std::string>& drop_prefixes = {}) {
  std::vector<std::string> finalizers = json::strings(json::find(object, {"metadata", "finalizers"}));
  size_t dropped = 0;
  for (const std::string& prefix : drop_prefixes)
    dropped += std::erase_if(finalizers, [&](const std::string& other) { return other.starts_with(prefix); });
  const bool present = std::erase(finalizers, name) > 0;
  if (present == wanted && dropped == 0) return std::nullopt;
  if (wanted) finalizers.emplace_back(name);
  return finalizers;
}

// A merge patch replaces the whole list, so it carries the resource version from which the list was computed.
inline Json finalizers_patch(const std::vector<std::string>& finalizers, const Json& resource_version) {
  Json patch;
  patch["metadata"]["finalizers"] = finalizers;
  patch["metadata"]["resourceVersion"] = resource_version;
  return patch;
}

}  // namespace skerry::api
