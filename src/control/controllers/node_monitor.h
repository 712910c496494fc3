// NodeMonitor: hears the nodes, looks on time at who has fallen silent, and knows of each what the others ask about it.
//
// It writes nothing and so never waits for the disk: a look that comes late counts as time in which the server did not
// listen (node_heartbeats.h). What follows from its verdicts is written by NodeLifecycle and TaintEviction, in queues
// of their own.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "control/controllers/node_heartbeats.h"
#include "control/controllers/node_plan.h"
#include "control/controllers/part.h"
#include "lib/base/thread.h"

namespace skerry::controllers {

struct NodeMonitorOptions {
  milliseconds grace{50000};         // without a sign of life until the node counts as silent
  milliseconds startup_more{10000};  // time beyond that for a node that has never reported
  std::string own_node;              // the one in this process; empty: none
};

class NodeMonitor final : public Part {
 public:
  NodeMonitor(Context& context, const NodeMonitorOptions& options);

  // Before the caches start: is given the name of each node that comes, changes, goes or is judged anew.
  void on_change(std::function<void(const std::string&)> handler) { handlers_.push_back(std::move(handler)); }

  // All below: any thread.
  Outlook outlook(const std::string& node) const;
  // node_summary() of one, null if there is none, and of all. Each node is parsed once when it changes.
  NodeSummary summary(const std::string& node) const;
  std::vector<NodeSummary> summaries() const;

  Result<Outcome> reconcile(const Key& key) override;

 private:
  struct Known {
    NodeSummary summary;
    bool ready = false;  // as it says
  };
  void on_node(const api::ObjectPtr& before, const api::ObjectPtr& after);
  void on_lease(const api::ObjectPtr& before, const api::ObjectPtr& after);
  // With `mutex_` held. All nodes are added to `changed` where it is another answer than before.
  void see_whether_some_are_ready(std::vector<std::string>& changed);
  void tell(const std::vector<std::string>& changed) const;

  const NodeMonitorOptions options_;
  std::vector<std::function<void(const std::string&)>> handlers_;  // fixed once the caches start
  mutable Mutex mutex_;                                            // guards all below
  NodeHeartbeats beats_;
  std::map<std::string, Known> nodes_;
  bool some_ready_ = false;
};

}  // namespace skerry::controllers
