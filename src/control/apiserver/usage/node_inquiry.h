// NodeInquiry: asks nodes for what they measure, many at a time, when somebody wants to know. Thread-safe.
//
// A node that has stopped reporting is not asked. One that does not answer costs three seconds, and is left alone for
// ten. Threads: up to 16, while it asks.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "control/registry/registry.h"
#include "kube/api/metrics.h"
#include "kube/auth/pki.h"
#include "kube/tunnel/server_end.h"
#include "lib/base/executor.h"
#include "lib/base/guarded.h"

namespace skerry::apiserver {

class NodeInquiry {
 public:
  // All outlive it.
  NodeInquiry(const registry::Registry& registry, const tunnel::ServerEnd& tunnels, const auth::Pki& pki,
              const Clock& clock)
      : registry_(registry), tunnels_(tunnels), pki_(pki), pool_(16, clock, "inquiry") {}

  // An answer for each, in their order, after eight seconds at most.
  std::vector<api::NodeAnswer> ask(const std::vector<api::NodeQuestion>& questions);
  // Asks the node now, in the calling thread.
  bool responds(const std::string& node) const;

 private:
  struct Kept {
    Mutex turn;  // who asks the same meanwhile waits for that answer
    std::optional<Result<std::string>> text;
  };
  Result<std::string> fetch_once(const api::NodeQuestion& question);
  Result<std::string> fetch(const api::NodeQuestion& question) const;

  const registry::Registry& registry_;
  const tunnel::ServerEnd& tunnels_;
  const auth::Pki& pki_;
  Guarded<std::map<std::string, std::shared_ptr<Kept>>> kept_;  // by node and path
  Executor pool_;
};

}  // namespace skerry::apiserver
