#include "control/controllers/node_lifecycle.h"

#include "control/controllers/object_util.h"
#include "lib/base/log.h"

namespace skerry::controllers {

using Verdict = NodeHeartbeats::Verdict;

NodeLifecycle::NodeLifecycle(Context& context, NodeMonitor& monitor)
    : Part(context, "node-controller"),
      monitor_(monitor),
      events_(context.client, context.executor, "node-controller") {
  monitor.on_change([this](const std::string& node) { queue_.enqueue(node); });
}

Result<Outcome> NodeLifecycle::reconcile(const Key& name) {
  api::ObjectPtr object = cache(api::kNodes).get(name);
  if (!object) {
    if (auto gone = seen_.extract(name))
      tell(name, gone.mapped().uid, "RemovingNode", "Removing Node " + name + " from Controller");
    return Outcome{};
  }
  Seen& seen = seen_[name];
  if (seen.uid.empty()) tell(name, object->meta().uid, "RegisteredNode", "Registered Node " + name + " in Controller");
  seen.uid = object->meta().uid;

  // Most changes are heartbeats, of which nothing follows: the whole node is read only where something is to be
  // written.
  const NodeSummary known = monitor_.summary(name);
  if (!known) return Outcome{};  // it is going this moment
  Json node = *known;
  bool is_whole = false;
  const Outlook outlook = monitor_.outlook(name);
  if (outlook.verdict != Verdict::kPresumedWell && set_silent(node, now_text())) {
    node = object->json();
    set_silent(node, now_text());
    node = TRY(client().update_status(api::kNodes, "", std::move(node)))->json();
    LOG_WARN("node-controller",
             "node " << name << " has stopped reporting"
                     << (outlook.verdict == Verdict::kCutOff ? ", like all others: this server may be cut off" : ""));
    is_whole = true;
  }
  const std::string ready = node_ready(node);
  if (seen.ready == "True" && ready != "True")
    events_.record(client::reference_to(api::kNodes, "Node", *object), "Normal", "NodeNotReady",
                   "Node " + name + " status is now: NodeNotReady");
  if (seen.ready == "Unknown" && ready != "Unknown") LOG_INFO("node-controller", "node " << name << " reports again");
  seen.ready = ready;

  const auto taints_differ = [&] {
    Json taints = wanted_taints(node, execution(outlook, ready), now_text());
    if (taints == json::array_or_empty(json::find(node, {"spec", "taints"}))) return false;
    node["spec"]["taints"] = std::move(taints);
    return true;
  };
  if (!taints_differ()) return Outcome{};
  if (!is_whole) {
    node = object->json();
    if (!taints_differ()) return Outcome{};
  }
  TRY(client().update(api::kNodes, "", std::move(node)));
  return Outcome{};
}

void NodeLifecycle::tell(const std::string& node, const std::string& uid, const std::string& reason,
                         const std::string& message) {
  const client::ObjectReference about{.api_version = "v1",
                                      .kind = "Node",
                                      .ns = "",
                                      .name = node,
                                      .uid = uid,
                                      .resource_version = "",
                                      .field_path = ""};
  events_.record(about, "Normal", reason, "Node " + node + " event: " + message);
}

}  // namespace skerry::controllers
