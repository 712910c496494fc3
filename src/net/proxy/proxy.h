// Proxy: keeps the node's data planes in step with Services and EndpointSlices.
//
// A reconciler keyed by Service. Every address is served by nftables; where the kernel has what it needs, eBPF takes
// local TCP connections past it. Addresses of its own (the cluster DNS, led to the node's DNS server) are given as
// fixed frontends. The data planes stay as they are when Skerry stops.
// Threads: one reconcile at a time on the executor.
#pragma once

#include <atomic>
#include <map>
#include <memory>
#include <mutex>
#include <set>
#include <string>
#include <vector>

#include "kube/client/client.h"
#include "kube/client/controller.h"
#include "kube/client/event_sink.h"
#include "kube/client/object_source.h"
#include "lib/base/executor.h"
#include "lib/base/fair_shares.h"
#include "net/loadbalancer/fitness.h"
#include "net/podnet/kernel_watch.h"
#include "net/proxy/claims.h"
#include "net/proxy/dataplane.h"

namespace skerry::proxy {

class Balancing;
class Relay;

struct ProxyOptions {
  std::string node;
  std::string instance;
  std::vector<IpRange> cluster_cidrs, service_cidrs;  // one of each family that the cluster has, the primary first
  std::string cgroup_root;                            // of cgroup v2; empty: none
  std::string pin_dir;
  std::string mode = "auto";              // "auto", "ebpf" (fail rather than fall back), "nftables"
  std::vector<std::string> own_services;  // "kube-system/kube-dns": the fixed frontends answer for these
  MayReach may_reach{};                   // for the relay
  std::string state_dir{};                // where changed sysctls are recorded; empty: none is changed
  // Gets the reason why the rules cannot be written, and an empty string when they can be again.
  std::function<void(const std::string& fault)> report_fault{};
};

class Proxy final : public client::Reconciler {
 public:
  // The sources outlive the proxy.
  static Result<std::unique_ptr<Proxy>> create(ProxyOptions options, client::ObjectSource& services,
                                               client::ObjectSource& endpoint_slices, Executor& executor);
  ~Proxy() override;

  // Addresses that lead elsewhere than a Service says. Before start().
  Status set_fixed(std::vector<Frontend> frontends);
  // The same after start(). It takes effect soon, and is retried until it does. Any thread.
  void replace_fixed(std::vector<Frontend> frontends);
  // Lets Services hold their connections (relay.h), at the node's address among its pods. Before start().
  void enable_relay(std::vector<IpAddress> addresses, client::Client& uplink, Executor& executor);
  // Lets it know where the node is, and so follow hints for zones and serve load balancers. Before start().
  void enable_balancing(client::ObjectSource& nodes, client::EventSink& events, const balancer::NodeFitness& fitness);
  // The machine goes down: other nodes are to take its addresses of pools now. Any thread.
  void leave();
  Json connections() const;  // Relay::connections(); not during stop()
  // Once. The sources call this proxy from now on, so it lives until they have been stopped.
  void start();
  void stop();
  // A network namespace in which cluster IPs are to work.
  void set_namespace(uint64_t cookie, bool present);
  // "ebpf" or "nftables".
  std::string mode() const;

  Result<client::Outcome> reconcile(const client::Key& key) override;

 private:
  Proxy(ProxyOptions options, client::ObjectSource& services, client::ObjectSource& slices, Executor& executor);
  void on_slice(const api::ObjectPtr& before, const api::ObjectPtr& after);
  void look_at_node();
  void report_write(const Status& written);
  void read_routed_services();
  Result<client::Outcome> reconcile_service(const client::Key& key);
  bool finds_room(const client::Key& key, const std::vector<Frontend>& frontends);
  Status claim(const std::string& service, const std::string& since, std::vector<Frontend> frontends);

  ProxyOptions options_;
  client::ObjectSource& services_;
  client::ObjectSource& slices_;
  std::unique_ptr<Dataplane> ebpf_;  // may be null
  std::unique_ptr<Dataplane> nftables_;
  std::unique_ptr<Relay> relay_;          // may be null
  std::unique_ptr<Balancing> balancing_;  // may be null
  client::ObjectSource* nodes_ = nullptr;
  std::unique_ptr<network::KernelWatch> table_watch_, address_watch_;
  std::atomic<bool> leaves_{false};
  bool has_tuned_conntrack_ = false;                        // used by one reconcile at a time
  std::set<std::string> routed_;                            // Services with mesh routes; as the next
  Viewpoint here_;                                          // used by one reconcile at a time
  Claims claims_;                                           // used by one reconcile at a time
  FairShares room_;                                         // in the data planes, by namespace
  std::map<client::Key, FairShares::Share> rooms_;          // used by one reconcile at a time
  std::mutex mutex_;                                        // guards the next two and the namespaces given to eBPF
  std::vector<Frontend> fixed_;                             // from replace_fixed()
  std::map<std::string, std::set<std::string>> slices_of_;  // service -> slices
  client::Controller controller_;
};

}  // namespace skerry::proxy
