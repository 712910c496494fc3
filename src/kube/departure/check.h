// The check of whether a machine may go: what the cluster would lose without it. Pure.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "kube/departure/cluster.h"

namespace skerry::departure {

enum class Action : uint8_t {
  kUpgrade,    // Skerry restarts, while pods, copies and the ingress keep running.
  kDrain,      // The machine is about to be switched off, and will return.
  kUninstall,  // The machine leaves for good.
  kReplace,    // The machine is already unreachable, and will be locked out.
};

// Each entry has full sentences that name what is at risk. A refusal also names a remedy.
struct Verdict {
  std::vector<std::string> refusals, warnings;

  bool allows() const { return refusals.empty(); }
  std::string why_not() const;
};

Verdict check(const Cluster& cluster, const std::string& machine, Action action);

}  // namespace skerry::departure
