#include "control/apiserver/behind.h"

#include "control/apiserver/connect.h"
#include "kube/auth/authorizer.h"

namespace skerry::apiserver {

Need need_of(const Route& route, std::string_view path, bool from_outside) {
  if (!route.is_resource) {
    if (path.starts_with("/v1-skerry/")) return Need::kRights;
    return path.starts_with("/api") || path.starts_with("/openapi") ? Need::kObjects : Need::kNothing;
  }
  if (Connect::is_stream(route)) return Need::kRights;
  if (route.verb != api::Verb::kGet && route.verb != api::Verb::kList) return Need::kMajority;
  return from_outside ? Need::kRights : Need::kObjects;
}

bool may_be_answered_behind(Need need, const api::UserInfo& user) {
  if (need == Need::kRights) return auth::in_group(user, "system:masters");
  return need == Need::kNothing || (need == Need::kObjects && !auth::in_group(user, "system:nodes"));
}

}  // namespace skerry::apiserver
