// What admission and the controller must agree on about an Application (skerry.io/v1).
#pragma once

#include <string>

#include "kube/api/view.h"
#include "lib/json/json.h"

namespace skerry::api {

// The ServiceAccount of `ns` as which it acts. Empty: as the administrator.
inline std::string account_of_application(std::string_view ns, const Json& application) {
  const std::string named = json::str(application, {"spec", "serviceAccountName"});
  return named.empty() && ns != "kube-system" ? "default" : named;
}

// As spec.source or in spec.include.
inline bool follows_source(const json::View& application, const std::string& source) {
  const json::View spec = application.member("spec");
  const auto names_it = [&](const json::View& entry) { return entry.member("source").as<std::string>() == source; };
  return names_it(spec) || json::ListView<json::View>(spec.member("include")).find(names_it);
}

}  // namespace skerry::api
