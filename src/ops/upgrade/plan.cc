#include "ops/upgrade/plan.h"

#include <algorithm>
#include <tuple>

#include "kube/api/spare.h"
#include "kube/departure/check.h"
#include "lib/base/version_skew.h"
#include "ops/upgrade/record.h"
#include "ops/upgrade/release.h"

namespace skerry::upgrade {
namespace {

bool says(const PlannedNode& node, std::string_view state) {
  return node.report.id == node.order.id && node.report.state == state;
}

std::string how_it_is(const PlannedNode& node) {
  if (node.asleep) return node.name + " is asleep";
  if (!node.ready) return node.name + " is not Ready";
  if (node.report.id != node.order.id || node.order.id.empty()) return node.name + " has not answered yet";
  return node.name + ": " + node.report.state + (node.report.message.empty() ? "" : ": " + node.report.message);
}

bool has_not_begun(const PlannedNode& node) {
  if (node.version == bare_version(node.order.version)) return false;  // Its report may be late.
  return node.report.id != node.order.id || says(node, kFetched) || says(node, kFetching);
}

}  // namespace

// Whichever plan gave the order: the node shows the new version long before it has decided to keep it.
bool is_changing(const PlannedNode& node) {
  const auto ended = [&](Phase phase) { return says(node, name_of(phase)); };
  const bool has_turn = node.order.go || (node.order.hold && !(node.ready && has_not_begun(node)));
  return has_turn && !ended(Phase::kDone) && !ended(Phase::kReturned) && !ended(Phase::kFailed);
}

PlannedNode planned_node(const Json& node) {
  const std::string runtime = json::str(node, {"status", "nodeInfo", "containerRuntimeVersion"});
  PlannedNode planned{
      .name = json::str(node, {"metadata", "name"}),
      .server = json::find(node, {"metadata", "labels"}).contains("node-role.kubernetes.io/control-plane"),
      .ready = false,
      .version = bare_version(runtime.substr(runtime.rfind('/') + 1, 64)),
      .order = order_in(node),
      .report = report_in(node),
      .asleep = api::spare::is_asleep(node)};
  for (const Json& condition : json::list_of(json::find(node, "status"), "conditions"))
    if (json::str(condition, "type") == "Ready") planned.ready = json::str(condition, "status") == "True";
  return planned;
}

Steps plan_steps(const Goal& goal, std::vector<PlannedNode> nodes, std::vector<departure::Volume> volumes,
                 const departure::Probes& probes) {
  std::ranges::sort(nodes, {},
                    [](const PlannedNode& node) { return std::pair<bool, std::string_view>(!node.server, node.name); });
  const std::string version = bare_version(goal.version);
  Steps steps;
  const auto give = [&](const PlannedNode& node, const Order& order) {
    if (node.order != order) steps.orders[node.name] = order;
  };
  departure::Cluster cluster{.volumes = std::move(volumes)};
  const PlannedNode* changing = nullptr;
  std::vector<const PlannedNode*> left;
  for (const PlannedNode& node : nodes) {
    const bool counts = node.selected && !version.empty();
    steps.total += counts;
    cluster.nodes.push_back({node.name, node.ready, node.server});
    if (counts && is_changing(node)) changing = &node, steps.is_changing = true;
    else if (counts && node.version != version) left.push_back(&node);
    else steps.upgraded += counts, give(node, {});
    // Its window may be closed when it returns, so its turn is then decided anew.
    if (counts && is_changing(node) && !node.ready && has_not_begun(node))
      give(node, {.version = node.order.version, .id = node.order.id, .hold = true});
    else if (counts && !is_changing(node) && node.order.hold && has_not_begun(node))
      give(node, {goal.version, goal.id, false});
  }

  const auto end = [&](const char* state, std::string message) {
    steps.state = state;
    steps.message = std::move(message);
    return std::move(steps);
  };
  for (const PlannedNode* node : left) {
    if (node->order.id == goal.id && (says(*node, name_of(Phase::kReturned)) || says(*node, name_of(Phase::kFailed))))
      return end("Stopped", how_it_is(*node) + ". Raise spec.attempt to try again");
    if (node->order.id == goal.id && node->ready && says(*node, name_of(Phase::kDone)))
      return end("Stopped",
                 node->name + " was changed to " + node->version + " by hand. Raise spec.attempt to try again");
    if (node->server && are_too_far_apart(node->version, version))
      return end("Stopped", node->name + " has " + node->version + ": upgrade one minor version at a time");
  }
  const auto fetched = [&](const PlannedNode* node) { return node->order.id == goal.id && says(*node, kFetched); };
  size_t fetching = 0;
  for (const PlannedNode* node : left)
    if ((node->ready || node->asleep) && !fetched(node) && fetching++ < kFetchAtOnce)
      give(*node, {goal.version, goal.id, false});

  if (changing != nullptr) return end("Progressing", how_it_is(*changing));
  if (left.empty()) return end("Complete", "");
  if (!goal.not_now.empty()) return end("Waiting", goal.not_now);
  const auto can_begin = [&](const PlannedNode* node) {
    return node->ready && fetched(node) && node->server == left.front()->server;
  };
  std::map<std::string, bool> responses;
  if (probes.responds && std::ranges::any_of(left, can_begin)) {
    if (probes.members) cluster.voters = departure::voters_in(probes.members());
    cluster.responds = [&](const std::string& node) {
      if (!responses.contains(node)) responses[node] = probes.responds(node);
      return responses[node];
    };
  }
  auto next = std::ranges::find_if(left, [&](const PlannedNode* node) {
    return can_begin(node) && departure::check(cluster, node->name, departure::Action::kUpgrade).allows();
  });
  if (next == left.end()) next = std::ranges::find_if(left, can_begin);
  if (next == left.end()) next = std::ranges::find_if(left, &PlannedNode::ready);
  if (next == left.end()) return end("Waiting", how_it_is(*left.front()));
  const departure::Verdict verdict = departure::check(cluster, (*next)->name, departure::Action::kUpgrade);
  steps.is_refused = !verdict.allows();
  if (steps.is_refused) return end("Waiting", verdict.why_not());
  if (!can_begin(*next)) return end("Progressing", how_it_is(**next));
  give(**next, {goal.version, goal.id, true});
  steps.is_changing = true;
  return end("Progressing", (*next)->name + " begins");
}

}  // namespace skerry::upgrade
