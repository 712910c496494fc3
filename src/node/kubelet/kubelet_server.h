// KubeletServer: serves the kubelet API over HTTPS: logs, exec, attach, run, port-forward, pods and statistics, and the
// routes that features add.
//
// The API server authenticates as CN=kube-apiserver-kubelet-client, with a certificate from a CA that has no other use
// (kube/auth/pki.h). Any other valid certificate gives access only to /healthz. A bearer token needs the rights that
// kubelet_access.h lists. All other clients get 401. A feature's route may replace these rules with its own.
#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "lib/base/clock.h"
#include "lib/base/result.h"
#include "lib/http/server.h"
#include "node/common/kubelet_routes.h"
#include "node/kubelet/kubelet_api.h"
#include "node/runtime/runtime.h"

namespace skerry::agent {

struct KubeletServerOptions {
  std::string address = "0.0.0.0";
  uint16_t port = 10250;
  http::ServerTls tls;  // Its client_ca_pem is the kubelet CA.
  std::string checkpoint_dir{};
  std::string log_dir{};  // If set, this directory is served at /logs/.
};

class KubeletServer {
 public:
  // The references, and whatever the routes refer to, must outlive the server.
  KubeletServer(KubeletServerOptions options, KubeletRoutes routes, KubeletApi& api, runtime::Runtime& runtime,
                const Clock& clock);
  ~KubeletServer();  // Calls stop().

  Status start();
  uint16_t port() const;
  Status reload_tls(const http::ServerTls& tls);
  // Serves a request that the caller has received and authorized. If it returns an error, no response has been sent.
  Status serve_trusted(const http::Request& request, http::ResponseWriter& writer);
  // Ends the exec, attach, port-forward and log sessions and joins their threads. Containers keep running.
  void stop();

 private:
  struct Impl;
  std::unique_ptr<Impl> impl_;
};

}  // namespace skerry::agent
