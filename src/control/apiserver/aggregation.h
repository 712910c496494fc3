// Aggregation: passes requests on to the API server that an APIService names.
//
// The user is authenticated and authorised here and named in headers, which that server believes because of our client
// certificate. It authorises the request again by its own rules.
#pragma once

#include <chrono>
#include <memory>
#include <string>

#include "control/apiserver/remote_apis.h"
#include "control/apiserver/service_endpoints.h"
#include "control/audit/auditor.h"
#include "kube/api/request.h"
#include "kube/auth/pki.h"
#include "lib/base/result.h"
#include "lib/http/client.h"
#include "lib/http/server.h"

namespace skerry::apiserver {

class Aggregation {
 public:
  // All outlive it.
  Aggregation(const registry::Registry& registry, const tunnel::ServerEnd& tunnels, const auth::Pki& pki,
              Random& random, RemoteApis& apis)
      : endpoints_(registry, tunnels, random), pki_(pki), apis_(apis) {}

  RemoteApis& apis() const { return apis_; }

  // A ready pod of that server's, or its name outside of the cluster.
  Result<Endpoint> endpoint_of(const api::RemoteApi& api) const {
    return endpoints_.follow(api.ns, api.service, api.port);
  }

  // Hands the request on as it is, whatever it asks: watches and upgrades, too. Always answers, and keeps no thread.
  // `record`: where the audit log is told how it ends; may be null. `keep` lives until then.
  void forward(const http::Request& request, http::ResponseWriter& writer, const api::RemoteApi& api,
               const api::UserInfo& user, const std::shared_ptr<audit::Record>& record,
               std::shared_ptr<const void> keep) const;

  // For who asks from within this process. Blocks, for at most 30 seconds.
  Result<api::Response> call(const api::RemoteApi& api, const api::Request& request) const;
  // A document of that server's, as the server itself: any status is an answer. Blocks for at most `timeout`.
  Result<http::ClientResponse> fetch(const api::RemoteApi& api, const std::string& path,
                                     std::chrono::milliseconds timeout) const;

 private:
  http::ClientTls tls_for(const api::RemoteApi& api) const;
  Result<http::ClientResponse> send(const api::RemoteApi& api, const api::UserInfo& user, http::ClientRequest request,
                                    const std::string& target) const;

  const ServiceEndpoints endpoints_;
  const auth::Pki& pki_;
  RemoteApis& apis_;
};

// X-Remote-User and the like. BadRequest for names that no header can carry.
Result<http::Headers> remote_user_headers(const api::UserInfo& user);

}  // namespace skerry::apiserver
