// How the hub's RBAC rules select sites.
#pragma once

#include <optional>
#include <string>

#include "kube/api/object.h"
#include "kube/client/api_route.h"

namespace skerry::fleet {

// A rule's resourceNames may list a site by its name, or by one of its labels as KEY=VALUE. Returns `request` with
// the first of those names that the caller's rules allow, or nothing. The audit log does not record this check.
inline std::optional<api::Request> allowed_for_site(const client::RouteCall& call, api::Request request,
                                                    const std::string& site, const api::Labels& labels) {
  request.name = site;
  if (call.is_allowed(request)) return request;
  for (const auto& [key, value] : labels) {
    request.name = key + "=" + value;
    if (call.is_allowed(request)) return request;
  }
  return std::nullopt;
}

}  // namespace skerry::fleet
