// FeatureRoutes: serves the routes that features add (kube/client/api_route.h), on this server or on the leader.
//
// A follower forwards a request as a front proxy: with the cluster's request-header certificate, and with the user in
// X-Remote-* headers. The leader authorizes it, and both audit logs record it under one ID.
#pragma once

#include <string>

#include "control/apiserver/asker.h"
#include "control/apiserver/pipeline.h"
#include "control/apiserver/route.h"
#include "control/apiserver/server.h"

namespace skerry::apiserver {

class FeatureRoutes {
 public:
  // All of them outlive it.
  FeatureRoutes(const ServerOptions& options, Pipeline& pipeline, const auth::Pki& pki)
      : options_(options), pipeline_(pipeline), pki_(pki) {}

  // Returns null if no feature serves the request.
  const client::ApiRoute* find(const http::Request& request, const Route& route) const;

  enum class Outcome { kAnswered, kProxied };
  // An error has not been answered yet.
  Result<Outcome> serve(const client::ApiRoute& route, const http::Request& request, http::ResponseWriter& writer,
                        const Asker& asker) const;

 private:
  Status forward(const std::string& leader_url, const http::Request& request, http::ResponseWriter& writer,
                 const Asker& asker) const;

  const ServerOptions& options_;
  Pipeline& pipeline_;
  const auth::Pki& pki_;
};

}  // namespace skerry::apiserver
