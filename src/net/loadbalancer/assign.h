// Which LoadBalancer Service gets which addresses. Pure: all that is remembered stands in the Services' status.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "kube/api/machine.h"
#include "net/loadbalancer/pools.h"
#include "net/loadbalancer/verdict.h"

namespace skerry::balancer {

// Ports of the nodes' addresses that are the machine's own.
struct ReservedPorts {
  std::string protocol;  // empty: all
  int64_t first = 0, last = 0;
  std::string whose;
};

using api::Machine;

struct Candidate {
  Json service;
  std::set<std::string> nodes_with_pods{};  // only where its externalTrafficPolicy is Local
};

struct Assignment {
  std::string reason{};  // kOnNodes, kFromPool, or why it is pending. Empty: it is not ours
  std::string message{};
  std::vector<IpAddress> addresses{};
  std::string ports{};  // of the nodes, as in kPortsCondition
  bool granted() const { return reason == kOnNodes || reason == kFromPool; }
};

// One for each candidate, in their order. No Service gets one of the `floating` addresses of the ingress and the API.
std::vector<Assignment> assign(const std::vector<Candidate>& candidates, const std::vector<Machine>& machines,
                               const Pools& pools, const std::vector<ReservedPorts>& reserved,
                               const std::set<IpAddress>& floating = {});

// The Service's status with that in it. Addresses that somebody else wrote stay.
Json status_with(const Json& service, const Assignment& assignment, const std::string& now);

}  // namespace skerry::balancer
