// Firewall: keeps a node's two tables in the kernel. They stay when it ends. For one thread at a time.
#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <optional>

#include "network/kernel_watch.h"
#include "policy/tables.h"

namespace skerry::policy {

// Where they are not, the tables part isolated pods from all their neighbours.
Status bridges_are_filtered();

class Firewall {
 public:
  // `damaged` is called, on another thread, when somebody else has changed the tables: write() them again.
  Firewall(std::string instance, std::function<void()> damaged)
      : instance_(std::move(instance)), damaged_(std::move(damaged)) {}

  Status write(const std::vector<PodPlan>& plan, NodeWiring wiring);
  Status lift();  // also those of an earlier run
  void stop() { watch_.reset(); }
  bool stands() const { return written_[1].has_value(); }

 private:
  const std::string instance_;
  const std::function<void()> damaged_;
  std::optional<network::Netlink> netlink_;
  std::optional<network::Table> written_[2];
  std::atomic<bool> doubtful_{false};
  std::unique_ptr<network::KernelWatch> watch_;
};

}  // namespace skerry::policy
