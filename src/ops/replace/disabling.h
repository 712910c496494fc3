// How a node knows that `skerry replace disable` was run after the configuration that it has, and so may delete the
// backups of its peers. A Node without the annotation kEnabled does not show that: it may come from an outdated mirror
// or a restored datastore, or may have been deleted and registered again.
#pragma once

#include <cstdint>
#include <string>

#include "kube/api/estate.h"
#include "lib/base/strings.h"
#include "lib/json/json.h"

namespace skerry::estate {

// An annotation of a Node: "<ID of the configuration, if the Node had one>/<the Node's resourceVersion>".
inline constexpr const char* kDisabled = "skerry.io/backups-disabled";

inline int64_t node_revision(const Json& node) {
  return parse_int(json::str(node, {"metadata", "resourceVersion"})).value_or(0);
}

inline std::string disabling_mark(const Json& node) {
  const Json& annotations = json::find(node, {"metadata", "annotations"});
  const std::string id = json::str(annotations, api::estate::kEnabled, json::str(annotations, kDisabled));
  return id.substr(0, id.find('/')) + "/" + std::to_string(node_revision(node));
}

// The `revision` of a configuration is that of its newest Node just before it was enabled. Earlier releases set none,
// and they set no marks either, so a mark without an ID is newer.
inline bool disables(const std::string& mark, const Json& configuration) {
  if (mark.starts_with('/') && !configuration.contains("revision")) return true;
  return mark.starts_with(json::str(configuration, "id") + "/") ||
         parse_int(mark.substr(mark.find('/') + 1)).value_or(0) > json::integer(configuration, "revision", INT64_MAX);
}

}  // namespace skerry::estate
