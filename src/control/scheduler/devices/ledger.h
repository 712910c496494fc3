// DeviceLedger: which devices are taken: by claims as the server has shown them, and by allocations that the scheduler
// has decided on and not seen come back yet. Not thread-safe.
#pragma once

#include "control/scheduler/devices/inventory.h"

namespace skerry::scheduler {

class DeviceLedger {
 public:
  void set_slice(const std::string& name, Json spec) { inventory_.set_slice(name, std::move(spec)); }
  const DeviceInventory& inventory() const { return inventory_; }

  // Claims go by uid. `allocation` may be null.
  void see(const std::string& claim, int64_t revision, Json allocation);
  void forget(const std::string& claim);
  bool knows(const std::string& claim) const { return claims_.contains(claim); }
  // The server's, or else the assumed one, or null.
  Json allocation_of(const std::string& claim) const;

  // For a pod on its way to a node. The allocation counts until all such pods have let go, and what they have written
  // has been seen.
  void hold(const std::string& claim, Json allocation);
  void wrote(const std::string& claim, int64_t revision);
  void let_go(const std::string& claim);

 private:
  struct Claim {
    Json stored, assumed;
    int64_t seen = 0, written = 0;
    int holders = 0;
  };
  template <class Change>
  void change(const std::string& claim, Change how);

  DeviceInventory inventory_;
  std::map<std::string, Claim> claims_;
};

}  // namespace skerry::scheduler
