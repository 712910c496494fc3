// StorageReport: keeps the annotations of kube/api/node_storage.h on this node's Node.
//
// Threads: any. It writes on the executor given.
#pragma once

#include <map>
#include <string>

#include "kube/client/controller.h"
#include "lib/base/guarded.h"
#include "node/common/options.h"
#include "node/sync/mirror.h"
#include "node/sync/node_state.h"

namespace skerry::agent {

class StorageReport final : private client::Reconciler {
 public:
  // The mirror has not started yet.
  StorageReport(const AgentOptions& options, client::Client& uplink, Mirror& mirror, NodeState& state,
                Executor& uplink_work);
  void stop() { queue_.stop(); }

  // Looks at the disk now, because a volume has changed.
  void refresh() { queue_.enqueue(options_.node_name); }
  // The report expires unless it is repeated, because it keeps away the pods that would try again.
  void cannot_mount(const std::string& volume, const std::string& cause);
  void has_mounted(const std::string& volume);

 private:
  struct Failure {
    std::string cause;
    MonoTime last{};
  };
  Result<client::Outcome> reconcile(const client::Key& node_name) override;
  Json changed_volume_annotations(const Json& node);
  Json changed_annotations(const Json& node);

  const AgentOptions& options_;
  client::Client& uplink_;
  Mirror& mirror_;
  NodeState& state_;
  const Clock& clock_;
  Guarded<std::map<std::string, Failure>> failures_;  // By volume name.
  client::Controller queue_;
};

}  // namespace skerry::agent
