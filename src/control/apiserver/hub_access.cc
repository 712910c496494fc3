#include "control/apiserver/hub_access.h"

#include <algorithm>

namespace skerry::apiserver {
namespace {

constexpr std::string_view kHubReaderPaths[] = {"/api",   "/apis",   "/openapi", "/version",          "/healthz",
                                                "/livez", "/readyz", "/metrics", "/v1-skerry/history"};
constexpr std::string_view kHubReaderVerbs[] = {"get", "list", "watch"};
constexpr std::string_view kHubReaderSubresources[] = {"", "status", "scale", "log"};

bool is_self_review(const auth::Attributes& a) {
  if (a.group == "authentication.k8s.io") return a.resource == "selfsubjectreviews";
  return a.group == "authorization.k8s.io" &&
         (a.resource == "selfsubjectaccessreviews" || a.resource == "selfsubjectrulesreviews");
}

}  // namespace

bool is_open_to_hub_readers(const auth::Attributes& a) {
  if (!a.is_resource())
    return a.verb == "get" && std::ranges::any_of(kHubReaderPaths, [&](std::string_view root) {
             return a.path.starts_with(root) && (a.path.size() == root.size() || a.path[root.size()] == '/');
           });
  if (a.verb == "create") return a.subresource.empty() && is_self_review(a);
  const bool has_secrets = (a.group.empty() || a.group == "*") && (a.resource == "secrets" || a.resource == "*");
  return !has_secrets && std::ranges::count(kHubReaderVerbs, a.verb) > 0 &&
         std::ranges::count(kHubReaderSubresources, a.subresource) > 0;
}

auth::Decision HubAccessAuthorizer::authorize(const auth::Attributes& attributes) const {
  using Kind = auth::Decision::Kind;
  if (!attributes.user.extra.contains(kViaHubExtra)) return {};
  if (auth::in_group(attributes.user, kHubReadersGroup)) {
    if (is_open_to_hub_readers(attributes)) return {Kind::kAllow, "read access through the hub"};
    return {Kind::kDeny, "access through the hub is read-only"};
  }
  if (auth::in_group(attributes.user, kHubOperatorsGroup)) return {Kind::kAllow, "full access through the hub"};
  return {};
}

}  // namespace skerry::apiserver
