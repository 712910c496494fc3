// SystemPaths: what is not a resource: discovery, OpenAPI, version, health, metrics, keys, joining.
#pragma once

#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "control/apiserver/asker.h"
#include "control/apiserver/join.h"
#include "control/apiserver/metrics.h"
#include "control/apiserver/pipeline.h"
#include "control/apiserver/remote_apis.h"
#include "control/apiserver/server.h"
#include "kube/api/request.h"
#include "lib/base/health_checks.h"
#include "lib/http/server.h"

namespace skerry::apiserver {

class SystemPaths {
 public:
  SystemPaths(const ServerOptions& options, Server::Parts parts, Metrics& metrics, JoinCredentials& joining);

  void add_metrics(std::function<std::string()> text) { texts_.push_back(std::move(text)); }
  void add_health_check(HealthCheck check) { checks_.add({std::move(check.name), std::move(check.check), check.live}); }

  // Whether a request may have a body that means something.
  static bool takes_body(const http::Request& request);
  // Authorises and answers; an Error has not been answered yet.
  Status serve(const http::Request& request, http::ResponseWriter& writer, const Asker& asker);

 private:
  struct Answer {
    int code = 200;
    std::string type = "application/json";
    std::string body;
    std::string cache_control = "no-cache, private";
  };
  bool allows_method(const http::Request& request) const;
  // Whose OpenAPI document (version 3) another server has; null: it is ours, or this is none.
  RemoteApiPtr openapi_elsewhere(std::string_view path) const;
  Result<Answer> answer(const http::Request& request, const api::UserInfo& user);
  Result<Answer> discovery(const http::Request& request, const std::vector<std::string>& parts);
  Result<Answer> openapi(const http::Request& request, const std::vector<std::string>& parts);
  Answer health(const http::Request& request, const std::vector<std::string>& parts);
  Json version() const;
  std::string metrics_text() const;
  std::string health_metrics_text() const;

  const ServerOptions& options_;
  Server::Parts parts_;
  Metrics& metrics_;
  Join join_;
  std::vector<std::function<std::string()>> texts_;  // both fixed before serving
  HealthChecks checks_;
};

}  // namespace skerry::apiserver
