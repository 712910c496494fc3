#include "ops/upgrade/os_plan.h"

#include <algorithm>
#include <tuple>
#include <utility>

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

std::string text_before_number(const std::string& version) {
  return version.substr(0, version.find_first_of("0123456789"));
}

class OsDecision {
 public:
  OsDecision(const Goal& goal, bool drains, const std::vector<OsNode>& nodes, const RebootRefusal& refusal)
      : goal_(goal), drains_(drains && nodes.size() > 1), nodes_(nodes), refusal_(refusal) {}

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

  std::string describe(const OsNode& node) const {
    const Report& report = node.status.report;
    if (!node.configured)
      return node.name + " does not take OS updates. Set os-update-command on it, or exclude it with spec.nodeSelector";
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
    } else if (os_state::is_failure(state_of(node))) {
      failed_ = &node;
    } else if (is_up_to_date(node)) {
      // After a label such as "latest", every dated plan would be complete without an update.
      if (text_before_number(node.status.version) == text_before_number(goal_.version)) ++steps_.upgraded;
      else incomparable_ = &node;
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
    steps_.is_changing = in_turn_ != nullptr;
    if (failed_ != nullptr) return {"Stopped", describe(*failed_) + ". Raise spec.attempt to try again"};
    if (in_turn_ != nullptr && in_turn_->in_state >= os_time_limit(*in_turn_))
      return {"Stopped", describe(*in_turn_) + " for more than " + std::to_string(os_time_limit(*in_turn_).count()) +
                             " minutes. Repair the node, or exclude it with spec.nodeSelector"};
    const OsNode* fetching = order_fetches();
    if (in_turn_ != nullptr) return {"Progressing", describe(*in_turn_)};
    if (left_.empty() && incomparable_ != nullptr)
      return {"Stopped", incomparable_->name + " is not updated, because its version " + incomparable_->status.version +
                             " sorts after " + goal_.version + ". Use a version that begins with the same text"};
    if (left_.empty()) return {"Complete", notice_};
    if (!goal_.not_now.empty()) return {"Waiting", goal_.not_now};
    return choose_node(fetching);
  }

  // Returns the first node that still fetches, or null.
  const OsNode* order_fetches() {
    std::vector<const OsNode*> fetching;
    for (const OsNode* node : left_)
      if (node->ready && node->configured && !has_fetched(*node) && fetching.size() < kFetchAtOnce)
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
  const std::vector<OsNode>& nodes_;
  const RebootRefusal& refusal_;
  std::vector<const OsNode*> left_;
  const OsNode *in_turn_ = nullptr, *failed_ = nullptr, *incomparable_ = nullptr;
  std::string notice_;
  OsSteps steps_;
};

}  // namespace

bool OsNode::blocks_others() const { return order.go || is_in_os_turn(*this); }

OsNode os_node(const Json& node) {
  const PlannedNode planned = planned_node(node);
  return {.name = planned.name,
          .resource_version = json::str(node, {"metadata", "resourceVersion"}),
          .server = planned.server,
          .ready = planned.ready,
          .configured = json::find(node, {"metadata", "annotations"}).contains(kOsVersionAnnotation),
          .order = order_in(node, kOsOrderAnnotation),
          .status = os_status_in(node),
          .drain = drain_state_in(node)};
}

OsSteps plan_os_steps(const Goal& goal, bool drains, std::vector<OsNode> nodes, const RebootRefusal& refusal) {
  std::ranges::sort(nodes, {}, [](const OsNode& node) { return std::tie(node.server, node.name); });
  return OsDecision(goal, drains, nodes, refusal).run();
}

}  // namespace skerry::upgrade
