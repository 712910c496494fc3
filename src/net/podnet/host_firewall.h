// HostFirewall: keeps the host's firewall from dropping Skerry's traffic, also after it starts or reloads.
//
// A chain that drops whatever it does not accept gets one rule (filter_chains.h), which accepts the packets that
// admission_rules.h marks; firewalld is configured instead (firewalld.h). A host without such a chain is left alone.
// The rules stay when the process exits. Thread-safe; the work runs on a thread that exists only while there is some.
#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <string>

#include "lib/base/executor.h"
#include "net/podnet/admission_rules.h"
#include "net/podnet/filter_chains.h"
#include "net/podnet/kernel_watch.h"

namespace skerry::network {

class HostFirewall {
 public:
  // With `adds_rules` false, it removes what an earlier run added, and only watches. `changed` is called after the
  // firewall has changed, by Skerry's doing or another program's.
  HostFirewall(std::string state_dir, bool adds_rules, std::function<void()> changed);
  ~HostFirewall();

  // Starts the work, or updates what is admitted. Does not block.
  Status admit(Admission admission);
  // Whether nothing is waiting to be applied.
  bool is_settled() const;
  // Why the rules could not be added; empty if they were.
  std::string error() const;

 private:
  Status start_watches(const std::string& instance);
  void enqueue();
  void reconcile();
  Status read_legacy();
  Status apply(const Admission& admission, const FilterChains& chains);
  Status apply_to_firewalld(const Admission& admission, const FilterChains& chains);

  const std::string state_dir_;
  const bool adds_rules_;
  const std::function<void()> changed_;

  mutable std::mutex mutex_;  // guards this group
  std::optional<Admission> admission_;
  bool queued_ = false, running_ = false;
  std::string error_;
  std::unique_ptr<KernelWatch> rule_watch_, link_watch_, table_watch_, firewalld_watch_;

  std::atomic<bool> table_damaged_{false}, firewalld_changed_{false};

  // Only the worker uses this group.
  std::optional<Netlink> netlink_;
  std::optional<Table> written_;
  std::string legacy_fingerprint_;
  FilterChains legacy_chains_;
  size_t digest_ = 0;
  std::optional<Admission> firewalld_admission_;
  int retry_ms_ = 0;

  SystemClock clock_;
  Executor worker_{1, clock_, "firewall"};
};

// The chains of nftables and iptables-legacy that are not Skerry's.
Result<FilterChains> read_host_chains();

// Names the chains on `hooks` that can drop packets of the family, and the command that makes them accept the traffic
// of `bridge`. Empty if there is no such chain.
std::string describe_blocking_chains(const FilterChains& chains, const std::vector<Hook>& hooks, bool v4,
                                     const std::string& bridge);

// Removes the accept rules, unless another instance's bridge still needs them, and the entries in firewalld.
Status withdraw_from_firewall(const std::string& instance, const std::string& state_dir);

}  // namespace skerry::network
