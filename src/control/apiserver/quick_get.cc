#include "control/apiserver/quick_get.h"

#include <algorithm>

#include "control/apiserver/media.h"
#include "control/registry/views.h"

namespace skerry::apiserver {
namespace {

constexpr size_t kLargestQuickObject = 32 << 10;
constexpr size_t kMostQuickRbacSteps = 2000;

// Returns whether the certificate alone says who asks.
bool is_by_certificate(const http::Request& request) {
  return std::ranges::none_of(request.headers, [](const auto& header) {
    const auto begins_with = [&](std::string_view prefix) {
      return http::equal_ignoring_case(std::string_view(header.first).substr(0, prefix.size()), prefix);
    };
    return begins_with("Authorization") || begins_with("Impersonate-") || begins_with("Sec-");
  });
}

bool has_few_roles(const http::PeerCertificate& peer, const Route& route, const auth::Rbac& rbac) {
  if (std::ranges::count(peer.organizations, "system:masters") > 0) return true;
  api::UserInfo user{.name = peer.common_name, .uid = "", .groups = peer.organizations, .extra = {}};
  user.groups.emplace_back("system:authenticated");
  return rbac.decides_within(kMostQuickRbacSteps, user, route.gvr == api::kNamespaces ? route.name : route.ns);
}

}  // namespace

bool is_quick_get(const http::Request& request, const Route& route, Pipeline& pipeline) {
  if (!route.is_resource || route.verb != api::Verb::kGet || !route.subresource.empty()) return false;
  if (pipeline.auditor() != nullptr || !is_by_certificate(request)) return false;
  if (!std::ranges::all_of(request.query(), [](const auto& parameter) { return parameter.first == "timeout"; }))
    return false;
  if (const auto form = negotiate(request.headers.get("Accept"), true); !form || !form->is_as_stored()) return false;
  const api::ResourcePtr row = pipeline.catalog().find(route.gvr);
  if (!row || !row->stored || registry::is_converted(*row)) return false;
  if (pipeline.aggregation().apis().find(route.gvr.group, route.gvr.version)) return false;
  const api::ObjectPtr object = pipeline.registry().find(route.gvr, route.ns, route.name);
  return object && object->size() <= kLargestQuickObject && has_few_roles(*request.peer, route, pipeline.rbac());
}

}  // namespace skerry::apiserver
