// Firewall: keeps a node's plan in the kernel: two tables, and the program if that judges. They stay when it ends. For
// one thread at a time.
#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <optional>

#include "net/podnet/kernel_watch.h"
#include "net/policy/program.h"
#include "net/policy/tables.h"

namespace skerry::policy {

// Where they are not, the tables part isolated pods from all their neighbours.
Status bridges_are_filtered();

class Firewall {
 public:
  // `damaged` is called, on another thread, when somebody else has changed the tables: write() them again.
  // `engine`: "ebpf", "nftables", or "auto" for the first until it fails.
  Firewall(std::string instance, std::string engine, std::string pin_dir, std::function<void()> damaged)
      : instance_(std::move(instance)),
        pin_dir_(std::move(pin_dir)),
        engine_(std::move(engine)),
        damaged_(std::move(damaged)) {}

  Status write(const std::vector<PodPlan>& plan, NodeWiring wiring);
  Status lift();  // also those of an earlier run
  void stop() { watch_.reset(); }
  bool stands() const { return written_[1].has_value(); }
  // While it has one, mend_program() is to be called now and then; where that fails, write() again.
  bool has_program() const { return program_ != nullptr; }
  Status mend_program() { return program_->mend(); }

 private:
  Status write_program(const std::vector<PodPlan>& plan, const NodeWiring& wiring);

  const std::string instance_, pin_dir_;
  std::string engine_;
  std::unique_ptr<Program> program_;
  const std::function<void()> damaged_;
  std::optional<network::Netlink> netlink_;
  std::optional<network::Table> written_[2];
  std::atomic<bool> doubtful_{false};
  std::unique_ptr<network::KernelWatch> watch_;
};

}  // namespace skerry::policy
