// The server's side of LoadBalancer Services, an add-on: it writes their status, and events that say why one waits.
#pragma once

#include <memory>
#include <vector>

#include "kube/client/add_on.h"
#include "net/loadbalancer/assign.h"

namespace skerry::balancer {

struct RegistrarOptions {
  bool enabled = true;  // else it only takes back what it once gave
  std::vector<ReservedPorts> reserved;
  std::vector<int64_t> ingress_ports;  // reserved as well, while an Ingress is served
  std::vector<IpRange> internal;       // of pods and Services
  std::set<IpAddress> floating;        // ingress-address and api-address
};

std::unique_ptr<client::AddOn> make_registrar(client::AddOnContext& context, RegistrarOptions options);

}  // namespace skerry::balancer
