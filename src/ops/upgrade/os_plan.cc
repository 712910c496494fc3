#include "ops/upgrade/os_plan.h"

#include <algorithm>
#include <cctype>
#include <tuple>
#include <utility>

#include "kube/api/os_update.h"
#include "kube/health/cluster.h"

namespace skerry::upgrade {
namespace {

constexpr std::chrono::minutes kLongestOsWork{120}, kLongestOsAbsence{30};

std::chrono::minutes os_time_limit(const OsNode& node) {
  const std::string& state = node.status.report.state;
  return state == os_state::kInstalling || state == os_state::kVerifying ? kLongestOsWork : kLongestOsAbsence;
}

// This holds even if the plan that gave the turn is gone. A node that no plan selects counts until its time is up.
bool is_in_os_turn(const OsNode& node) {
  const std::string& state = node.status.report.state;
  const bool is_not_back = node.order.go && (state == os_state::kDone || state == os_state::kInstalled) && !node.ready;
  return (os_state::is_busy(state) || is_not_back) && (node.selected || node.in_state < os_time_limit(node));
}

// "2" sorts after "v3", and "2-rc1" after "2", but a plan with the second version does not mean to go back.
bool is_clearly_later(const std::string& version, const std::string& other) {
  const auto before_number = [](const std::string& text) { return text.substr(0, text.find_first_of("0123456789")); };
  const size_t suffix =
      version.starts_with(other) ? version.find_first_not_of("._+-", other.size()) : std::string::npos;
  return is_later_os_version(version, other) && before_number(version) == before_number(other) &&
         (suffix == std::string::npos || std::isdigit(static_cast<unsigned char>(version[suffix])) != 0);
}

class OsDecision {
 public:
  OsDecision(const Goal& goal, const DrainPolicy& drain, const std::vector<OsNode>& nodes, const RebootRefusal& refusal)
      : goal_(goal),
        drains_(drain.is_enabled && nodes.size() > 1),
        timeout_(drain.timeout),
        nodes_(nodes),
        refusal_(refusal) {}

  OsSteps run() && {
    for (const OsNode& node : nodes_) classify(node);
    std::tie(steps_.state, steps_.message) = decide();
    for (const OsNode& node : nodes_)
      if (steps_.orders[node.name] == node.order) steps_.orders.erase(node.name);
    return std::move(steps_);
  }

 private:
  using Verdict = std::pair<std::string, std::string>;  // The plan's state and message.

  std::string state_of(const OsNode& node) const {
    return node.status.report.id == goal_.id ? node.status.report.state : "";
  }
  bool has_fetched(const OsNode& node) const {
    return state_of(node) == kFetched || state_of(node) == os_state::kInstalled;
  }

  bool is_up_to_date(const OsNode& node) const {
    if (node.status.version == goal_.version) return !node.status.is_unverified;
    return !is_later_os_version(goal_.version, node.status.version);
  }

  bool has_booted_unverified(const OsNode& node) const {
    const std::string& state = node.status.report.state;
    // A package manager changes the version before the reboot.
    const bool awaits_boot =
        node.status.version == goal_.version && (state == os_state::kInstalled || state == os_state::kFailed);
    return state == os_state::kUnhealthy || (node.status.is_unverified && !awaits_boot);
  }

  bool has_failed_drain(const OsNode& node) const {
    return drains_ && state_of(node) == os_state::kInstalled && node.drain_failure.id == goal_.id;
  }

  // It has passed its own checks and is uncordoned, because the evicted pods may fit nowhere else.
  bool awaits_recovery(const OsNode& node) const {
    return node.status.report.state == os_state::kDone && node.status.version == goal_.version &&
           (!node.worse_workload.empty() || (!node.workloads.is_null() && !node.network_fault.empty()));
  }

  Verdict await_recovery(const OsNode& node) const {
    const std::string fault = node.name + " is updated, but " +
                              (node.worse_workload.empty() ? "has a fault in its " + node.network_fault
                                                           : node.worse_workload + " has not recovered from the drain");
    if (node.in_state < timeout_) return {"Progressing", fault};
    return {"Stopped", fault + ". Repair that, or accept it with `kubectl annotate node " + node.name + " " +
                           api::os_update::kWorkloadsAnnotation + "-`"};
  }

  std::string describe(const OsNode& node) const {
    const Report& report = node.status.report;
    if (has_failed_drain(node)) return node.name + " was not drained in time: " + node.drain_failure.message;
    if (!node.configured)
      return node.name + " does not take OS updates. Set os-update-command on it, or exclude it with spec.nodeSelector";
    if (node.asleep) return node.name + " is asleep";
    if (state_of(node).empty() && !is_in_os_turn(node))
      return node.name + (node.ready ? " has not answered yet" : " is not Ready");
    return node.name + (node.ready ? ": " : " is not Ready: ") + report.state +
           (report.message.empty() ? "" : ": " + report.message);
  }

  // An order that a node has not begun is reduced to a fetch, unless give_turn() renews it.
  void classify(const OsNode& node) {
    steps_.total += node.selected;
    const bool in_turn = is_in_os_turn(node);
    if (in_turn) in_turn_ = &node;
    if (in_turn && node.drain.is_active()) steps_.drained.insert(node.name);
    if (!node.selected) return;
    if (in_turn) {
      steps_.orders[node.name] = node.order;
      if (node.status.report.state == os_state::kInstalled) steps_.orders[node.name].reboot = false;
    } else if (os_state::is_failure(state_of(node)) || has_failed_drain(node)) {
      failed_ = &node;
    } else if (awaits_recovery(node)) {
      recovering_ = &node;
      steps_.orders[node.name] = {goal_.version, node.status.report.id, true};
    } else if (is_up_to_date(node)) {
      if (node.status.version == goal_.version) ++steps_.upgraded;
      else if (!is_clearly_later(node.status.version, goal_.version)) incomparable_ = &node;
      if (node.status.report.state == os_state::kInstalled)
        notice_ = node.name + " has installed a later version for its next boot";
      else if (notice_.empty() && is_later_os_version(node.status.version, goal_.version))
        notice_ = node.name + " keeps the later version " + node.status.version;
      return;
    } else {
      left_.push_back(&node);
      if (node.order.id == goal_.id) steps_.orders[node.name] = {goal_.version, goal_.id};
    }
    if (node.drain.is_active() && has_booted_unverified(node)) steps_.drained.insert(node.name);
  }

  Verdict decide() {
    steps_.is_changing = in_turn_ != nullptr || recovering_ != nullptr;
    steps_.awaits_recovery = recovering_ != nullptr;
    if (failed_ != nullptr) return {"Stopped", describe(*failed_) + ". Raise spec.attempt to try again"};
    if (in_turn_ != nullptr && in_turn_->in_state >= os_time_limit(*in_turn_))
      return {"Stopped", describe(*in_turn_) + " for more than " + std::to_string(os_time_limit(*in_turn_).count()) +
                             " minutes. Repair the node, or exclude it with spec.nodeSelector"};
    const OsNode* fetching = order_fetches();
    if (in_turn_ != nullptr) return {"Progressing", describe(*in_turn_)};
    if (recovering_ != nullptr) return await_recovery(*recovering_);
    if (left_.empty() && incomparable_ != nullptr)
      return {"Stopped", incomparable_->name + " is not updated, because its version " + incomparable_->status.version +
                             " does not sort before " + goal_.version +
                             ". Use a later version that begins with the same text"};
    if (left_.empty()) return {"Complete", notice_};
    if (!goal_.not_now.empty()) return {"Waiting", goal_.not_now};
    return choose_node(fetching);
  }

  // Returns the first node that still fetches, or null.
  const OsNode* order_fetches() {
    std::vector<const OsNode*> fetching;
    for (const OsNode* node : left_)
      if ((node->ready || node->asleep) && node->configured && !has_fetched(*node) && fetching.size() < kFetchAtOnce)
        fetching.push_back(node);
    for (const OsNode* node : fetching) steps_.orders[node->name] = {goal_.version, goal_.id};
    return fetching.empty() ? nullptr : fetching.front();
  }

  Verdict choose_node(const OsNode* fetching) {
    // A node that has begun finishes first. Otherwise several could have an untested version for their next boot.
    const auto begun = std::ranges::find_if(left_, [&](const OsNode* node) {
      const std::string state = state_of(*node);
      return state == os_state::kInstalled || state == os_state::kInterrupted || (node->order.go && node->ready) ||
             node->status.is_unverified;
    });
    const bool has_begun = begun != left_.end();
    if (has_begun) left_ = {*begun};
    std::string refused;
    for (const OsNode* node : left_) {
      if (!has_begun && node->server && fetching != nullptr && !fetching->server) break;
      if (!node->ready || !has_fetched(*node)) continue;
      refused = refusal_(node->name);
      if (refused.empty()) return give_turn(*node);
    }
    steps_.is_refused = !refused.empty();
    if (steps_.is_refused) return {"Waiting", refused};
    return fetching != nullptr ? Verdict{"Progressing", describe(*fetching)}
                               : Verdict{"Waiting", describe(*left_.front())};
  }

  Verdict give_turn(const OsNode& node) {
    const bool is_installed = state_of(node) == os_state::kInstalled;
    const bool reboots = is_installed && (!drains_ || node.drain.is_active());
    steps_.orders[node.name] = {goal_.version, goal_.id, true, reboots};
    steps_.is_changing = true;
    if (is_installed && drains_) steps_.drained.insert(node.name);
    if (reboots && drains_) steps_.evict_from = node.name;
    return {"Progressing", describe(node)};
  }

  const Goal& goal_;
  const bool drains_;
  const seconds timeout_;
  const std::vector<OsNode>& nodes_;
  const RebootRefusal& refusal_;
  std::vector<const OsNode*> left_;
  const OsNode *in_turn_ = nullptr, *failed_ = nullptr, *incomparable_ = nullptr, *recovering_ = nullptr;
  std::string notice_;
  OsSteps steps_;
};

}  // namespace

bool OsNode::blocks_others() const { return order.go || is_in_os_turn(*this); }

OsNode os_node(const Json& node) {
  const PlannedNode planned = planned_node(node);
  return {
      .name = planned.name,
      .resource_version = json::str(node, {"metadata", "resourceVersion"}),
      .server = planned.server,
      .ready = planned.ready,
      .configured = json::find(node, {"metadata", "annotations"}).contains(kOsVersionAnnotation),
      .order = order_in(node, kOsOrderAnnotation),
      .status = os_status_in(node),
      .drain = drain_state_in(node),
      .drain_failure = report_in(node, kOsDrainFailureAnnotation),
      .workloads = json::parse_json(json::str(node, {"metadata", "annotations", api::os_update::kWorkloadsAnnotation}))
                       .value_or(Json()),
      .network_fault = health::pod_network_fault(node),
      .asleep = planned.asleep};
}

OsSteps plan_os_steps(const Goal& goal, const DrainPolicy& drain, std::vector<OsNode> nodes,
                      const RebootRefusal& refusal) {
  std::ranges::sort(nodes, {}, [](const OsNode& node) { return std::tie(node.server, node.name); });
  return OsDecision(goal, drain, nodes, refusal).run();
}

}  // namespace skerry::upgrade
