// What admission and the controller must agree on about an Application (skerry.io/v1).
#pragma once

#include <string>

#include "json/json.h"

namespace skerry::api {

// The ServiceAccount of `ns` as which it acts. Empty: as the administrator.
inline std::string account_of_application(std::string_view ns, const Json& application) {
  const std::string named = json::str(application, {"spec", "serviceAccountName"});
  return named.empty() && ns != "kube-system" ? "default" : named;
}

}  // namespace skerry::api
