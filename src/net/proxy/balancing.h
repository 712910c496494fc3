// Balancing: what a node does for LoadBalancer Services beside leading their packets. It keeps them off the ports on
// which the machine itself listens, answers health checks, and has the addresses of pools and of the ingress announced.
//
// One caller at a time. Threads: one while there is a health check port, and the announcer's while there is an address.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "kube/api/ingress_settings.h"
#include "kube/client/controller.h"
#include "kube/client/event_sink.h"
#include "kube/client/object_source.h"
#include "lib/base/guarded.h"
#include "net/loadbalancer/announcer.h"
#include "net/proxy/frontend.h"
#include "net/proxy/health_port.h"

namespace skerry::proxy {

class Balancing {
 public:
  // `silence_changed` is called on any thread.
  Balancing(std::string node, std::string instance, client::EventSink& events, const balancer::NodeFitness& fitness,
            std::function<void()> silence_changed);
  ~Balancing();

  // `service` is null when it is gone. Takes out of `frontends` what is the machine's. `too_large` is told.
  client::Outcome set(const client::Key& key, const Json& service, const std::vector<Json>& slices,
                      std::vector<Frontend>& frontends, bool too_large);
  // Once the data planes lead what was set. A node that is not `willing` answers for no address.
  Status announce(bool willing, const client::ObjectSource& nodes, const api::ObjectPtr& ingress_charter);
  // Health checks fail once the rules for Services have not been written for ten seconds.
  void set_proxy_health(bool is_healthy);
  balancer::Silence silence() const { return *silence_.lock(); }

 private:
  // Says what went wrong.
  std::string serve_health(const client::Key& key, const Json& service, const std::vector<Json>& slices);
  void tell(const client::Key& key, const Json& service, const char* reason, const std::string& trouble);

  const std::string node_, instance_;
  client::EventSink& events_;
  const balancer::NodeFitness& fitness_;
  const std::function<void()> silence_changed_;
  std::map<client::Key, std::string> troubles_;            // that were told
  std::atomic<MonoTime> unhealthy_from_{MonoTime::max()};  // For the loop's thread.
  std::unique_ptr<http::EventLoop> loop_;
  std::map<client::Key, std::shared_ptr<HealthPort>> health_ports_;
  std::map<client::Key, balancer::Announcer::Addresses> pool_addresses_;
  api::ObjectPtr ingress_charter_;  // It lists all hosts, so it is parsed only when it has changed.
  api::IngressSettings ingress_;
  Guarded<IpAddress> ingress_address_;  // For the announcer's thread.
  bool swept_ = false;                  // of an earlier run's addresses
  Guarded<balancer::Silence> silence_;
  std::unique_ptr<balancer::Announcer> announcer_;
};

}  // namespace skerry::proxy
