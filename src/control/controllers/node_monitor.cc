#include "control/controllers/node_monitor.h"

#include <algorithm>

#include "kube/api/heartbeat.h"
#include "kube/api/pod.h"
#include "kube/api/view.h"
#include "lib/base/strings.h"

namespace skerry::controllers {
namespace {

constexpr const char* kLeaseNamespace = "kube-node-lease";
constexpr const char* kServerRole = "node-role.kubernetes.io/control-plane";  // no node may give it to itself
const Key kLook = "look";

// When the node last told its status, as it says itself: only good for being another one than before.
std::string last_report(const Json& summary) {
  return json::str(api::find_condition(summary, "Ready"), "lastHeartbeatTime");
}

}  // namespace

NodeMonitor::NodeMonitor(Context& context, const NodeMonitorOptions& options)
    : Part(context, "node-monitor", 1, context.prompt), options_(options), beats_(options.grace, options.own_node) {
  cache(api::kNodes).add_handler([this](auto& before, auto& after) { on_node(before, after); });
  cache(api::kLeases).add_handler([this](auto& before, auto& after) { on_lease(before, after); });
  queue_.enqueue(kLook);
}

void NodeMonitor::on_node(const api::ObjectPtr& before, const api::ObjectPtr& after) {
  const std::string& name = (after ? after : before)->meta().name;
  std::vector<std::string> changed;
  auto summary = after ? std::make_shared<const Json>(node_summary(after->json())) : nullptr;
  {
    std::lock_guard l(mutex_);
    if (summary) {
      const std::string ready = node_ready(*summary);
      Known& known = nodes_[name];
      if (!known.summary) beats_.expect(name, clock().mono(), ready.empty() ? options_.startup_more : milliseconds(0));
      else if (last_report(*known.summary) != last_report(*summary)) changed = beats_.heard(name, clock().mono());
      beats_.set_beside_server(name, api::find_label(after->meta().labels, kServerRole) != nullptr);
      known = {std::move(summary), ready == "True"};
    } else {
      nodes_.erase(name);
      beats_.forget(name);
    }
    see_whether_some_are_ready(changed);
  }
  changed.push_back(name);
  tell(changed);
}

void NodeMonitor::on_lease(const api::ObjectPtr& before, const api::ObjectPtr& after) {
  const api::Meta& lease = (after ? after : before)->meta();
  if (lease.ns != kLeaseNamespace) return;
  const auto every = after ? parse_int(api::annotations_in(*after)[api::kBeatAnnotation]) : std::nullopt;
  std::vector<std::string> changed;
  {
    std::lock_guard l(mutex_);
    // What is there when we begin was said to somebody else.
    if (before && after) changed = beats_.heard(lease.name, clock().mono());
    beats_.set_pace(lease.name, milliseconds(every.value_or(0)));
    if (!changed.empty()) see_whether_some_are_ready(changed);
  }
  tell(changed);
}

Result<Outcome> NodeMonitor::reconcile(const Key&) {
  NodeHeartbeats::Look look;
  {
    std::lock_guard l(mutex_);
    look = beats_.look(clock().mono());
    if (!look.lost.empty()) see_whether_some_are_ready(look.lost);
  }
  tell(look.lost);
  return Outcome{std::chrono::ceil<milliseconds>(look.again_after)};
}

void NodeMonitor::see_whether_some_are_ready(std::vector<std::string>& changed) {
  const bool some = std::any_of(nodes_.begin(), nodes_.end(), [&](auto& node) {
    return node.second.ready && beats_.verdict(node.first) == NodeHeartbeats::Verdict::kPresumedWell;
  });
  if (some == some_ready_) return;
  some_ready_ = some;
  for (auto& [name, known] : nodes_) changed.push_back(name);
}

void NodeMonitor::tell(const std::vector<std::string>& changed) const {
  for (auto& name : changed)
    for (auto& handler : handlers_) handler(name);
}

Outlook NodeMonitor::outlook(const std::string& node) const {
  std::lock_guard l(mutex_);
  return {beats_.verdict(node), some_ready_};
}

NodeSummary NodeMonitor::summary(const std::string& node) const {
  std::lock_guard l(mutex_);
  auto found = nodes_.find(node);
  return found == nodes_.end() ? nullptr : found->second.summary;
}

std::vector<NodeSummary> NodeMonitor::summaries() const {
  std::vector<NodeSummary> all;
  std::lock_guard l(mutex_);
  for (auto& [name, known] : nodes_) all.push_back(known.summary);
  return all;
}

}  // namespace skerry::controllers
