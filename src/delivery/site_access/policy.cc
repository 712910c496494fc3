#include "delivery/site_access/policy.h"

#include <algorithm>

#include "control/apiserver/hub_access.h"
#include "control/apiserver/route.h"
#include "lib/base/strings.h"

namespace skerry::site_access {
namespace {

constexpr std::string_view kPassedResponseHeaders[] = {"content-length",
                                                       "transfer-encoding",
                                                       "content-encoding",
                                                       "etag",
                                                       "vary",
                                                       "warning",
                                                       "retry-after",
                                                       "connection",
                                                       "upgrade",
                                                       "sec-websocket-accept",
                                                       "sec-websocket-protocol",
                                                       "x-stream-protocol-version",
                                                       "x-accepted-stream-protocol-versions"};
// Browsers neither render nor run these.
constexpr std::string_view kInertMediaTypes[] = {"application/json",
                                                 "application/yaml",
                                                 "application/cbor",
                                                 "application/cbor-seq",
                                                 "application/octet-stream",
                                                 "application/vnd.kubernetes.protobuf",
                                                 "application/com.github.proto-openapi.spec.v2.v1.0+protobuf",
                                                 "application/com.github.proto-openapi.spec.v2@v1.0+protobuf",
                                                 "application/com.github.proto-openapi.spec.v3.v1.0+protobuf",
                                                 "application/com.github.proto-openapi.spec.v3@v1.0+protobuf",
                                                 "text/plain"};

// Of several types that are separated by commas, a browser takes the last.
bool is_inert_type(std::string_view type) {
  return type.find(',') == std::string_view::npos &&
         std::ranges::count(kInertMediaTypes, to_lower(trim(type.substr(0, type.find(';'))))) > 0;
}

std::string without_reserved_prefix(const std::string& name) {
  return name.starts_with("system:") || name.starts_with("skerry:") ? "hub:" + name : name;
}

}  // namespace

bool is_read_request(std::string_view method, std::string_view target) {
  http::Request request;
  request.target = target;
  if (!http::parse_target(request) || request.path.find("/..") != std::string::npos) return false;
  const apiserver::Route route = apiserver::parse_route(method, request.raw_path, request.query());
  auth::Attributes asked;
  if (route.is_resource) {
    asked.verb = api::verb_name(route.verb);
    asked.group = route.gvr.group;
    asked.resource = route.gvr.resource;
    asked.subresource = route.subresource;
  } else {
    asked.verb = method == "HEAD" ? "get" : to_lower(method);
    asked.path = request.path;
  }
  return (route.is_resource || !asked.path.empty()) && apiserver::is_open_to_hub_readers(asked);
}

api::UserInfo identity_at_site(const Caller& caller, Level level) {
  api::UserInfo user;
  user.name = without_reserved_prefix(caller.name);
  for (const std::string& group : caller.groups)
    if (group != "system:authenticated") user.groups.push_back(without_reserved_prefix(group));
  user.groups.emplace_back(level == Level::kFull ? apiserver::kHubOperatorsGroup : apiserver::kHubReadersGroup);
  user.groups.emplace_back("system:authenticated");
  user.extra[apiserver::kViaHubExtra] = {"true"};
  return user;
}

Status sanitize_response(http::ResponseHead& head) {
  if (head.status / 100 == 3 && head.status != 304)
    return Error(Reason::kServiceUnavailable, "the site answered with a redirect, which the hub does not pass on");
  http::Headers passed;
  for (const auto& [name, value] : head.headers)
    if (std::ranges::count(kPassedResponseHeaders, to_lower(name)) > 0) passed.add(name, value);
  if (head.status != 101) {
    const std::string_view type = head.headers.get("Content-Type");
    passed.set("Content-Type", is_inert_type(type) ? std::string(type) : "text/plain; charset=utf-8");
    passed.set("X-Content-Type-Options", "nosniff");
    passed.set("Content-Security-Policy", "default-src 'none'; sandbox");
    passed.set("Cache-Control", "no-cache, private");
  }
  head.headers = std::move(passed);
  head.reason = http::status_text(head.status);
  return {};
}

}  // namespace skerry::site_access
