// Inspector: what the data path test needs from the built-in pod network. Thread-safe.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "lib/base/ip_address.h"
#include "lib/base/result.h"

namespace skerry::network {

class Inspector {
 public:
  // Connects each namespace to the bridge like a pod, and returns the addresses of each, one per family. They are
  // borrowed from the top of the node's ranges; the order in which pods get theirs does not change.
  virtual Result<std::vector<std::vector<IpAddress>>> attach_for_test(const std::vector<std::string>& netns_paths) = 0;
  virtual void detach_after_test() = 0;

  // Why the pod network has given up its addresses to a network of the host; empty if it has not.
  virtual std::string collision() const = 0;
  // Whether the latest change has been applied to the host's firewall.
  virtual bool firewall_is_settled() const = 0;
  // `handler` is called, and must not block, when collision() or the host's firewall has changed. Null: no handler.
  virtual void on_host_change(std::function<void()> handler) = 0;

 protected:
  ~Inspector() = default;
};

}  // namespace skerry::network
