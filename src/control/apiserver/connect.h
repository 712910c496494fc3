// Connect: subresources that are streams of bytes to a node, a pod or a service.
//
// pods/log, exec, attach and portforward, and nodes/proxy, go to the kubelet of the pod's node with the API server's
// own client certificate; pods/proxy and services/proxy to the pod. Nothing here keeps a thread.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "control/apiserver/asker.h"
#include "control/apiserver/metrics.h"
#include "control/apiserver/pipeline.h"
#include "control/apiserver/route.h"
#include "control/apiserver/service_endpoints.h"
#include "kube/api/request.h"
#include "kube/auth/pki.h"
#include "lib/base/fair_shares.h"
#include "lib/base/guarded.h"
#include "lib/http/proxy.h"
#include "lib/http/server.h"

namespace skerry::apiserver {

class Connect {
 public:
  Connect(Pipeline& pipeline, const auth::Pki& pki, Random& random, Metrics& metrics)
      : pipeline_(pipeline),
        pki_(pki),
        endpoints_(pipeline.registry(), pipeline.tunnels(), random),
        metrics_(metrics) {}

  // Whether a route is one of them.
  static bool is_stream(const Route& route);
  // By the URL alone.
  Status authorize(const Route& route, const Asker& asker) const;
  // Authorises, asks admission and answers; an Error has not been answered yet.
  Status serve(const http::Request& request, http::ResponseWriter& writer, const Route& route, const Asker& asker);

 private:
  struct Call {
    const http::Request& request;
    http::ResponseWriter& writer;
    const Route& route;
    const Asker& asker;
    std::vector<std::string> warnings{};  // of admission, as header values
  };

  // Returns the options of the stream (connect_options.h). `pod` is null unless it is a stream of a pod that exists.
  Result<Json> admit(Call& call, const Json& pod) const;
  Status to_kubelet(Call& call);
  Status to_node(const Call& call);
  Status to_pod(const Call& call);
  Status to_service(const Call& call);
  // `doubt`: what to add where it cannot be reached.
  Result<http::Upstream> kubelet_of(const std::string& node, std::string& doubt) const;
  Result<FairShares::Share> session_at(const std::string& node, const http::Party& party);
  Status forward(const Call& call, const http::Upstream& upstream, const std::string& target, const std::string& prefix,
                 std::optional<FairShares::Share> session = {}, const std::string& doubt = "");

  Pipeline& pipeline_;
  const auth::Pki& pki_;
  const ServiceEndpoints endpoints_;
  Metrics& metrics_;
  Guarded<std::map<std::string, FairShares>> sessions_;  // by node
};

}  // namespace skerry::apiserver
