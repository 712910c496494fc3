// Post: one Gateway while it is resolved: its listeners, the routes that attach, its addresses, its plan. Pure.
#pragma once

#include "kube/api/gateway.h"
#include "net/gateway/front.h"
#include "net/gateway/rules.h"

namespace skerry::gateway {

class Post {
 public:
  // With `refused` it only gets a status.
  Post(const World& world, const Item& gateway, const Fault& refused, Keys& keys);

  const Item& gateway() const { return gateway_; }
  const std::vector<Listener>& listeners() const { return listeners_; }
  bool has_ports() const;  // and so needs a front

  // In this order, and the oldest first.
  void add_set(const Item& listener_set, Keys& keys);
  // To the listeners of `parent`, the Gateway or one of its sets, that `reference` means. `memory` is that of a node.
  Fault attach(const Item& route, const Rules& rules, const Item& parent, const Json& reference, Room& memory);

  // Where its front has no address, it can share 80 and 443 of the nodes with Ingresses. `taken`: by older ones.
  void find_addresses(const Json& front, const std::vector<Machine>& machines, bool ingresses,
                      std::set<int64_t>& taken);
  // The names that it serves on 80 and 443 of the nodes, with their routes' namespaces.
  void add_hosts(api::HostOwners& owners, Room& room) const;
  // All its names, wherever it is reached, for its own namespace: that has the certificates.
  void add_claims(api::HostClaims& claims, Room& room) const;
  Json plan(const Json& front) const;
  void add_statuses(std::map<const Item*, Json>& statuses) const;

 private:
  Fault fault_of_listeners(const Item& owner, bool& none_served) const;
  api::HostClaims hosts_of_routes(const Listener& l) const;
  size_t memory_for_trusts(const Rules& rules) const;
  Result<size_t> take_in(const Item& route, const Rules& rules, Room& memory);
  Json status_of_set(const Item& set, const Fault& idle, int64_t& accepted) const;

  const World& world_;
  const Item& gateway_;
  Fault refused_, no_address_, no_client_certificate_;
  std::string client_certificate_;
  size_t client_certificate_bytes_ = 0;
  std::set<std::string> trusted_backends_;
  std::vector<Listener> listeners_;
  std::map<const Item*, Fault> sets_;
  std::map<const Item*, size_t> places_;  // of routes in the plan
  Json routes_, trusts_;
  // A plan has to fit into a ConfigMap.
  Room bytes_{900'000, 450'000}, steps_{5 * kMostPatternSteps, kMostPatternSteps};
  std::vector<std::string> addresses_;
  bool shares_ = false, on_nodes_ = false;
};

}  // namespace skerry::gateway
