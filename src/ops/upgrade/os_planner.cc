#include "ops/upgrade/os_planner.h"

#include <optional>
#include <utility>

#include "kube/api/os_update.h"
#include "kube/departure/check.h"
#include "ops/upgrade/workloads.h"

namespace skerry::upgrade {

Status OsPlanner::observe(std::vector<OsNode>& nodes) {
  std::map<std::string, MonoTime> states;
  const MonoTime now = clock_.mono();
  for (OsNode& node : nodes) {
    node.worse_workload = TRY(find_worse_workload(client_, node.workloads));
    if (!node.blocks_others()) continue;
    const Report& report = node.status.report;
    // The time of a long drain does not count against a node that then stops being Ready.
    const bool waits = node.ready && !os_state::is_busy(report.state);
    const std::string key = node.name + " " + report.id + " " + report.state + (waits ? " waits" : "");
    const MonoTime since = states[key] = states_since_.contains(key) ? states_since_.at(key) : now;
    node.in_state = std::chrono::floor<seconds>(now - since);
  }
  states_since_ = std::move(states);
  return {};
}

Result<OsSteps> OsPlanner::advance(const Goal& goal, const DrainPolicy& drain, const std::vector<OsNode>& nodes) {
  std::optional<Result<departure::Cluster>> cluster;
  OsSteps steps = plan_os_steps(goal, drain, nodes, [&](const std::string& node) -> std::string {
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
      if (node.order.go == had_turn) TRY(apply(node, drain, steps));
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

Status OsPlanner::apply(const OsNode& node, const DrainPolicy& drain, OsSteps& steps) {
  Json patch;
  Order order = steps.orders.contains(node.name) ? steps.orders.at(node.name) : node.order;
  if (node.name == steps.evict_from) {
    const std::string awaited = TRY(evict_pods(client_, node.name, *node.drain.since));
    order.reboot = awaited.empty();
    if (!order.reboot) steps.message = node.name + ": Draining: " + awaited;
    if (!order.reboot && node.in_state >= drain.timeout)
      patch = patch_for(Report{order.id, os_state::kFailed, awaited}, kOsDrainFailureAnnotation);
  }
  const auto annotate = [&](const char* key, Json value) { patch["metadata"]["annotations"][key] = std::move(value); };
  if (order != node.order) patch.update(patch_for(order, kOsOrderAnnotation), true);
  if (order.go && !node.drain_failure.id.empty()) annotate(kOsDrainFailureAnnotation, Json());
  const bool drains = steps.drained.contains(node.name);
  if (drains && !node.drain.is_active()) {
    const Json workloads = TRY(record_workloads(client_, node.name, node.workloads));
    annotate(api::os_update::kWorkloadsAnnotation, json::dump(workloads));
    begin_drain(node.drain, clock_.now(), patch);
  }
  if (!drains && node.drain.since) end_drain(node.drain, patch);
  // Another attempt or a later version must repair what this one has broken.
  const bool is_settled = node.worse_workload.empty() || !node.selected || steps.state == "Complete";
  if (!drains && !order.go && is_settled && !node.workloads.is_null())
    annotate(api::os_update::kWorkloadsAnnotation, Json());
  if (patch.is_null()) return {};
  patch["metadata"]["resourceVersion"] = node.resource_version;
  TRY(client_.patch(api::kNodes, "", node.name, api::PatchType::kMerge, std::move(patch)));
  return {};
}

}  // namespace skerry::upgrade
