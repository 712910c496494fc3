// NodeLifecycle: writes into a node what follows from its being heard or not (node_monitor.h): the conditions of one
// that has fallen silent, and taints after the conditions.
//
// While no node at all is ready, or all have vanished at once (node_heartbeats.h), the fault is more likely ours: then
// no node has a NoExecute taint of ours, and no pod is evicted for it.
#pragma once

#include <map>
#include <string>

#include "control/controllers/node_monitor.h"
#include "control/controllers/part.h"

namespace skerry::controllers {

class NodeLifecycle final : public Part {
 public:
  NodeLifecycle(Context& context, NodeMonitor& monitor);
  Result<Outcome> reconcile(const Key& key) override;

 private:
  struct Seen {
    std::string uid;
    std::string ready;  // at the last reconcile
  };
  void tell(const std::string& node, const std::string& uid, const std::string& reason, const std::string& message);

  NodeMonitor& monitor_;
  client::EventRecorder events_;
  std::map<std::string, Seen> seen_;  // reconcile() alone, which runs once at a time
};

}  // namespace skerry::controllers
