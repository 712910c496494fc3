// What admission and the controller must agree on about an Application (skerry.io/v1).
#pragma once

#include <string>

#include "lib/json/json.h"

namespace skerry::api {

// The ServiceAccount of `ns` as which it acts. Empty: as the administrator.
inline std::string account_of_application(std::string_view ns, const Json& application) {
  const std::string named = json::str(application, {"spec", "serviceAccountName"});
  return named.empty() && ns != "kube-system" ? "default" : named;
}

// As spec.source or in spec.include.
inline bool follows_source(const Json& application, const std::string& source) {
  for (const Json& included : json::list_of(json::find(application, "spec"), "include"))
    if (json::str(included, "source") == source) return true;
  return json::str(application, {"spec", "source"}) == source;
}

}  // namespace skerry::api
