// KubeletServer: the node's HTTPS endpoint (port 10250): logs, exec, attach, run, port-forward, pods, stats.
//
// The API server gets in as CN=kube-apiserver-kubelet-client, with a certificate of a CA that exists for nothing else
// (kube/auth/pki.h). Any other valid certificate gets only /healthz. The owner of a bearer token needs the rights that
// kubelet_access.h names. All others get 401.
#pragma once

#include <memory>
#include <string>

#include "lib/base/result.h"
#include "lib/http/server.h"
#include "node/kubelet/kubelet_api.h"
#include "node/runtime/runtime.h"

namespace skerry::neighbours {
class Neighbours;
}

namespace skerry::agent {

struct KubeletServerOptions {
  std::string address = "0.0.0.0";
  uint16_t port = 10250;
  http::ServerTls tls;  // client_ca_pem: the kubelet authority
  std::string checkpoint_dir{};
  std::string log_dir{};                // Served at /logs/; empty: nothing is.
  std::function<Json()> connections{};  // what the service proxy counts, for /stats/connections; may be null
  std::function<Json(const http::Query&)> requests{};  // and the ingress, for api::kRequestsPath
  // While this node keeps estates, api::estate::kNodePath is open to all: what is said there bears its own proof.
  std::function<bool()> keeps_estates{};
  std::function<Result<std::string>(const http::Request&)> estate{};
  std::function<Json()> challenges{};            // those of ACME that it answers, for /stats/challenges
  neighbours::Neighbours* neighbours = nullptr;  // answers /neighbours/, and says who gets in there
};

class KubeletServer {
 public:
  // References outlive the server.
  KubeletServer(KubeletServerOptions options, KubeletApi& api, runtime::Runtime& runtime);
  ~KubeletServer();  // stop()

  Status start();
  uint16_t port() const;
  Status reload_tls(const http::ServerTls& tls);
  // Answers a request that did not come through the endpoint, for somebody who may do everything here. After an Error
  // nothing has been answered yet.
  Status serve_trusted(const http::Request& request, http::ResponseWriter& writer);
  // Ends open exec, attach, port-forward and log sessions (not the containers) and joins their threads.
  void stop();

 private:
  struct Impl;
  std::unique_ptr<Impl> impl_;
};

}  // namespace skerry::agent
