// TaintEviction: what becomes of the pods of a node that is lost, or that they may not stay on. They are marked not
// ready when it falls silent or says that it is not ready; those that do not tolerate its NoExecute taints are deleted.
// But where silence or not being ready is all that speaks against their node, pods stay that no other node could run:
// they may well be running.
//
// With skerry.io/autonomy that says how long a pod stays on a silent node, in place of its tolerations. Such pods are
// marked (kube/api/autonomy.h), and one that is being deleted is taken from the node once it has surely stopped there.
//
// How long a pod tolerates a taint is counted on the steady clock from when this process saw it so. There may be a lot
// to do when many nodes are lost together, so nobody else waits for this queue; and as its turn may come late, each pod
// is looked at as its node is by then.
#pragma once

#include <map>
#include <set>
#include <string>

#include "control/controllers/node_monitor.h"
#include "control/controllers/part.h"
#include "lib/base/thread.h"

namespace skerry::controllers {

class TaintEviction final : public Part {
 public:
  TaintEviction(Context& context, NodeMonitor& monitor);
  // `key`: a node.
  Result<Outcome> reconcile(const Key& key) override;

 private:
  struct Seen {
    std::string ready;                           // at the last reconcile
    bool pods_to_mark = false;                   // it was lost, and its pods are still said to be ready
    std::map<std::string, MonoTime> tolerating;  // pods by uid, that tolerate its taints for a while: since when
    std::map<std::string, MonoTime> marked;      // pods by uid: without a break since then, if they are now
    bool unreachable = false;                    // by its taints, at the last reconcile
    bool autonomous = false;                     // pods were marked in that silence
  };
  void on_pod(const api::ObjectPtr& pod);
  bool is_lost(const std::string& node) const;
  Json taints_now(const std::string& node) const;
  // Once each time the node is lost: what it says of its pods afterwards is newer, and stands.
  Status mark_pods_not_ready(const std::string& node, const Seen& seen);
  Status mark_disconnected(const api::Object& pod, const Json& value);
  // Time until there is more to do; 0: nothing.
  Result<milliseconds> mark_and_take(const std::string& node, Seen& seen);
  // Time until the next eviction; 0: none will be due.
  Result<milliseconds> evict(const std::string& node, Seen& seen);
  Status evict_pod(const api::Object& pod);

  NodeMonitor& monitor_;
  client::EventRecorder node_events_, taint_events_;
  std::map<std::string, Seen> seen_;  // reconcile() alone, which runs once at a time
  Mutex mutex_;
  std::set<std::string> tainted_;  // guarded by mutex_: nodes of which every change of a pod matters
};

}  // namespace skerry::controllers
