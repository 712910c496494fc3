#include "ops/upgrade/os_planner.h"

#include <optional>
#include <utility>

#include "kube/departure/check.h"

namespace skerry::upgrade {

void OsPlanner::measure_states(std::vector<OsNode>& nodes) {
  const auto before = std::exchange(states_since_, {});
  const MonoTime now = clock_.mono();
  for (OsNode& node : nodes) {
    if (!node.blocks_others()) continue;
    const Report& report = node.status.report;
    // The time of a long drain does not count against a node that then stops being Ready.
    if (node.ready && !os_state::is_busy(report.state)) continue;
    const std::string key = node.name + " " + report.id + " " + report.state;
    const MonoTime since = states_since_[key] = before.contains(key) ? before.at(key) : now;
    node.in_state = std::chrono::floor<std::chrono::minutes>(now - since);
  }
}

Result<OsSteps> OsPlanner::advance(const Goal& goal, bool drains, const std::vector<OsNode>& nodes) {
  std::optional<Result<departure::Cluster>> cluster;
  OsSteps steps = plan_os_steps(goal, drains, nodes, [&](const std::string& node) -> std::string {
    if (!cluster) cluster = read_cluster();
    if (!*cluster) return cluster->error().message;
    // Only the check of an upgrade waits for all servers.
    for (const auto action : {departure::Action::kDrain, departure::Action::kUpgrade})
      if (const auto verdict = departure::check(**cluster, node, action); !verdict.allows()) return verdict.why_not();
    return "";
  });
  // A turn is withdrawn before the next one is given, because its node may have just begun.
  for (const bool had_turn : {true, false})
    for (const OsNode& node : nodes)
      if (node.order.go == had_turn) TRY(apply(node, steps));
  return steps;
}

Result<departure::Cluster> OsPlanner::read_cluster() {
  departure::Cluster cluster;
  cluster.nodes = departure::nodes_in(TRY(client_.list(api::kNodes)).items);
  cluster.volumes = departure::volumes_in(TRY(client_.list(api::kPersistentVolumes)).items);
  cluster.addresses = departure::addresses_in(TRY(client_.list(api::kServices)).items);
  if (probes_.members) cluster.voters = departure::voters_in(probes_.members());
  if (probes_.responds)
    cluster.responds = [this, responses = std::map<std::string, bool>()](const std::string& node) mutable {
      if (!responses.contains(node)) responses[node] = probes_.responds(node);
      return responses[node];
    };
  return cluster;
}

Status OsPlanner::apply(const OsNode& node, OsSteps& steps) {
  Order order = steps.orders.contains(node.name) ? steps.orders.at(node.name) : node.order;
  if (node.name == steps.evict_from) {
    const std::string awaited = TRY(evict_pods(client_, node.name, *node.drain.since));
    order.reboot = awaited.empty();
    if (!order.reboot) steps.message = node.name + ": Draining: " + awaited;
  }
  Json patch = order == node.order ? Json() : patch_for(order, kOsOrderAnnotation);
  const bool drains = steps.drained.contains(node.name);
  if (drains && !node.drain.is_active()) begin_drain(node.drain, clock_.now(), patch);
  if (!drains && node.drain.since) end_drain(node.drain, patch);
  if (patch.is_null()) return {};
  patch["metadata"]["resourceVersion"] = node.resource_version;
  TRY(client_.patch(api::kNodes, "", node.name, api::PatchType::kMerge, std::move(patch)));
  return {};
}

}  // namespace skerry::upgrade
