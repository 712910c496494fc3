// ApiRoute: paths below /v1-skerry/ that a feature serves through the API server, which authenticates and audits them.
#pragma once

#include <functional>
#include <string>

#include "kube/api/request.h"
#include "lib/base/result.h"
#include "lib/http/server.h"

namespace skerry::client {

struct RouteCall {
  const http::Request& request;
  http::ResponseWriter& writer;
  const api::UserInfo& user;  // never anonymous
  // Checks whether the user may make this API request. The route itself is not authorized, so its handler must ask.
  std::function<Status(api::Request)> authorize;
};

struct ApiRoute {
  std::string path;  // it and all paths below it
  // A server that does not lead forwards the request to the leader, where the add-ons run.
  bool on_leader = false;
  // Runs on a request thread. If it returns an error, the API server sends that as a Status.
  std::function<Status(const RouteCall&)> serve{};
};

}  // namespace skerry::client
