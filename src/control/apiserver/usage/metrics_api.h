// MetricsApi: metrics.k8s.io, from the nodes' own counters, while no APIService leads it elsewhere.
//
// Nothing is stored: a request asks the nodes that it concerns. A node is believed about itself and the pods that are
// bound to it; what does not answer is left out. Thread-safe.
#pragma once

#include "control/apiserver/usage/node_inquiry.h"
#include "kube/api/discovery.h"
#include "kube/api/request.h"

namespace skerry::apiserver {

class MetricsApi {
 public:
  // All outlive it.
  MetricsApi(const registry::Registry& registry, const tunnel::ServerEnd& tunnels, const auth::Pki& pki,
             const Clock& clock)
      : registry_(registry), clock_(clock), nodes_(registry, tunnels, pki, clock) {}

  static bool serves(std::string_view group, std::string_view version);
  // It has no rows in the catalog, and stands in discovery like an aggregated API.
  static api::RemotePart discovery();
  static std::string text(const api::Gvr& gvr, const api::Response& response);

  // Of a request that is authorised.
  Result<api::Response> answer(const api::Request& request);
  NodeInquiry& nodes() { return nodes_; }

 private:
  Result<std::vector<api::ObjectPtr>> concerned(const api::Request& request, const api::Gvr& gvr) const;

  const registry::Registry& registry_;
  const Clock& clock_;
  NodeInquiry nodes_;
};

}  // namespace skerry::apiserver
