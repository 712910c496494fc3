// ApiAddress: a server's part in the election for the floating address of the API (docs/networking/load-balancers.md).
// It does nothing unless `api-address` is set. Thread-safe.
#pragma once

#include <atomic>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "app/config/floating_addresses.h"
#include "control/cluster/roll_call.h"
#include "kube/layout/layout.h"
#include "lib/base/clock.h"
#include "lib/base/thread.h"
#include "net/loadbalancer/announcer.h"

namespace skerry::app {

class ApiAddress {
 public:
  // The settings must have been checked. The clock must outlive it.
  ApiAddress(const Options& options, const Layout& layout, const Clock& clock);

  // BadRequest if the address is among this machine's own, which need not come from a setting.
  Status check_differs_from(const std::string& node_ip) const;
  // Joins the election. Call it once the API listens.
  Status announce(const std::vector<KnownServer>& servers) EXCLUDES_LOCK(mutex_);
  // For a server whose node runs although its API cannot start. It holds only an address that the ingress shares, and
  // only while no other server can.
  Status announce_without_api() EXCLUDES_LOCK(mutex_);
  // The address is not announced while it belongs to one of these, because that would disconnect the server.
  void set_servers(const std::vector<KnownServer>& servers) EXCLUDES_LOCK(mutex_);
  // A server that has been without quorum for some seconds holds the address only if no other server has quorum.
  void note_majority(bool reached) EXCLUDES_LOCK(mutex_);
  // Hands the address to another server at once, and does not join the election again.
  void release() EXCLUDES_LOCK(mutex_);
  // Releases the address unless the ingress shares it: the ingress keeps serving its connections during a restart.
  void before_stop() EXCLUDES_LOCK(mutex_);
  // The server's node has to report to it.
  std::shared_ptr<balancer::NodeFitness> node_fitness() const { return node_fitness_; }

 private:
  balancer::Fitness fitness() const;
  Status join_election() REQUIRES_LOCK(mutex_);
  bool can_hold() const REQUIRES_LOCK(mutex_);

  const FloatingAddresses addresses_;
  const balancer::Announcer::Options options_;
  const Clock& clock_;
  const std::shared_ptr<balancer::NodeFitness> node_fitness_ = std::make_shared<balancer::NodeFitness>();
  std::atomic<bool> api_works_{false};

  Mutex mutex_;
  bool released_ GUARDED_BY(mutex_) = false;
  bool api_listens_ GUARDED_BY(mutex_) = false;
  bool belongs_to_server_ GUARDED_BY(mutex_) = false;
  std::optional<MonoTime> without_quorum_since_ GUARDED_BY(mutex_);
  std::unique_ptr<balancer::Announcer> announcer_ GUARDED_BY(mutex_);
};

}  // namespace skerry::app
