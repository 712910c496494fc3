// ApiAddress: a server's part in the election for the floating address of the API (docs/networking/load-balancers.md).
// It does nothing unless `api-address` is set. Thread-safe.
#pragma once

#include <memory>
#include <optional>

#include "app/config/floating_addresses.h"
#include "kube/layout/layout.h"
#include "lib/base/clock.h"
#include "lib/base/thread.h"
#include "net/loadbalancer/announcer.h"

namespace skerry::app {

class ApiAddress {
 public:
  // The settings must have been checked. The clock must outlive it.
  ApiAddress(const Options& options, const Layout& layout, const Clock& clock);

  // Joins the election. Call it once the API listens.
  Status announce() EXCLUDES_LOCK(mutex_);
  // A server that has been without quorum for some seconds holds the address only if no other server has quorum.
  void note_majority(bool reached) EXCLUDES_LOCK(mutex_);
  // Hands the address to another server at once, and does not join the election again.
  void release() EXCLUDES_LOCK(mutex_);
  // Releases the address unless the ingress shares it: the ingress keeps serving its connections during a restart.
  void before_stop() EXCLUDES_LOCK(mutex_);

 private:
  const FloatingAddresses addresses_;
  const balancer::Announcer::Options options_;
  const Clock& clock_;

  Mutex mutex_;
  bool released_ GUARDED_BY(mutex_) = false;
  std::optional<MonoTime> without_quorum_since_ GUARDED_BY(mutex_);
  std::unique_ptr<balancer::Announcer> announcer_ GUARDED_BY(mutex_);
};

}  // namespace skerry::app
