#include "control/controllers/storage/failover_plan.h"

#include <algorithm>

#include "kube/api/node_affinity.h"
#include "kube/api/pod.h"
#include "kube/api/replication_status.h"

namespace skerry::controllers {
namespace {

namespace replication = api::replication;

Result<replication::Record> record_for_pods(const PodVolume& used, const CopyHosts& hosts) {
  replication::Record record = TRY(replication::record_of(used.volume));
  return with_mount_failures(std::move(record), json::str(used.volume, {"metadata", "name"}), hosts);
}

bool is_reachable_from(const PodVolume& used, const CopyHost& host, const CopyHosts& hosts) {
  if (used.ephemeral) return true;
  if (!replication::is_synchronous(used.volume))
    return api::matches_node_selector(json::find(used.volume, {"spec", "nodeAffinity", "required"}), host.identity);
  const auto record = record_for_pods(used, hosts);
  return record && replication::nodes_with_data(*record).contains(host.name);
}

// The name of a volume that the old node may still write to and that only one node may have, or an empty string.
std::string unfenced_volume(const Json& pod, const std::vector<PodVolume>& volumes) {
  for (const PodVolume& used : volumes) {
    const Json& spec = json::find(used.volume, "spec");
    const bool on_one_node = spec.contains("local") || spec.contains("hostPath");
    const bool shared = std::ranges::any_of(json::strings(json::find(spec, "accessModes")),
                                            [](const std::string& mode) { return mode.ends_with("Many"); });
    if (!used.ephemeral && !on_one_node && !shared && !replication::is_synchronous(used.volume)) return used.claim;
  }
  for (const Json& volume : json::list_of(json::find(pod, "spec"), "volumes"))
    if (volume.contains("iscsi") && !json::boolean(volume, {"iscsi", "readOnly"})) return json::str(volume, "name");
  return "";
}

std::string failover_obstacle(const Json& pod, const std::vector<PodVolume>& volumes, const CopyHosts& hosts,
                              bool pinned) {
  if (const std::string name = unfenced_volume(pod, volumes); !name.empty())
    return "its volume " + name + " is ReadWriteOnce and is not fenced. If the node is off, taint it as out of service";
  if (api::is_pod_deleting(pod)) return "";
  const Json& owners = json::list_of(json::find(pod, "metadata"), "ownerReferences");
  if (std::none_of(owners.begin(), owners.end(), [](const Json& owner) { return json::boolean(owner, "controller"); }))
    return "no controller would create it again";
  const bool fits_elsewhere = !pinned && std::ranges::any_of(hosts, [&](const auto& entry) {
    const CopyHost& host = entry.second;
    return host.name != json::str(pod, {"spec", "nodeName"}) && host.ready && admits_pod(host, pod) &&
           std::ranges::all_of(volumes, [&](const PodVolume& used) { return is_reachable_from(used, host, hosts); });
  });
  return fits_elsewhere ? "" : "no other node with its data can run it";
}

}  // namespace

std::string failover_cause(const replication::Record& record, const std::string& node, const CopyHosts& hosts) {
  const std::set<std::string> nodes = replication::nodes_with_data(record);
  if (nodes.size() == nodes.count(node)) return "";
  if (!nodes.contains(node))
    return "node " + node + (record.is_in_sync(node) ? " cannot use its copy" : " has no in-sync copy");
  // The copies notice nothing if a node fails before it mounts the volume.
  const auto host = hosts.find(node);
  const bool mounted = record.attached && record.primary == node;
  if (mounted || (host != hosts.end() && host->second.ready)) return "";
  return "node " + node + " is not ready and has not mounted the volume";
}

FailoverPlan plan_failover(const Json& pod, const std::vector<PodVolume>& volumes, const CopyHosts& hosts,
                           bool pinned) {
  if (api::is_pod_terminal(pod) && !api::is_pod_deleting(pod)) return {};
  if (json::integer(pod, {"metadata", "deletionGracePeriodSeconds"}, -1) == 0) return {};
  for (const PodVolume& used : volumes) {
    const auto record = record_for_pods(used, hosts);
    if (!record || !replication::is_synchronous(used.volume)) continue;
    const std::string cause = failover_cause(*record, json::str(pod, {"spec", "nodeName"}), hosts);
    if (cause.empty()) continue;
    const std::string start =
        "Pod " + json::str(pod, {"metadata", "name"}) + " cannot use claim " + used.claim + ": " + cause;
    const std::string obstacle = failover_obstacle(pod, volumes, hosts, pinned);
    if (!obstacle.empty())
      return {FailoverPlan::Action::kBlocked, used.claim, start + ". The pod stays, because " + obstacle};
    return {FailoverPlan::Action::kDelete, used.claim, start + ". The pod is deleted to start on another copy"};
  }
  return {};
}

}  // namespace skerry::controllers
