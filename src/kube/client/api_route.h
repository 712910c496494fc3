// ApiRoute: paths below /v1-skerry/ that a feature serves through the API server, which authenticates and audits them.
#pragma once

#include <functional>
#include <optional>
#include <string>

#include "kube/api/request.h"
#include "lib/base/result.h"
#include "lib/http/proxy.h"
#include "lib/http/server.h"

namespace skerry::client {

struct RouteCall {
  const http::Request& request;
  http::ResponseWriter& writer;
  const api::UserInfo& user;  // never anonymous
  // Checks whether the user may make this API request. The route itself is not authorized, so its handler must ask.
  std::function<Status(api::Request)> authorize;
  // The same check, for a decision that the audit log need not record.
  std::function<bool(api::Request)> is_allowed{};
  // For a handler that then calls http::proxy(). With these options, the request counts against its user's limits and
  // stays open in the audit log until the response has ended.
  std::function<Result<http::ProxyOptions>()> proxy_options{};
};

struct ApiRoute {
  std::string path;  // it and all paths below it
  // A server that does not lead forwards the request to the leader, where the add-ons run.
  bool on_leader = false;
  // Runs on a request thread. If it returns an error, the API server sends that as a Status.
  std::function<Status(const RouteCall&)> serve{};
  // If set, the route serves the subresource `proxy` of this cluster-scoped resource instead of `path`.
  std::optional<api::Gvr> proxy_of{};
};

}  // namespace skerry::client
