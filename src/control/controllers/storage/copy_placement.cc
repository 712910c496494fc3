#include "control/controllers/storage/copy_placement.h"

#include <algorithm>
#include <bit>
#include <tuple>

#include "control/controllers/pod_gc.h"
#include "kube/api/node_affinity.h"
#include "kube/api/pod.h"
#include "kube/api/replication_status.h"
#include "kube/api/toleration.h"

namespace skerry::controllers {
namespace {

std::string label_of_host(const CopyHost& host, const std::string& key) {
  return json::str(host.identity, {"metadata", "labels", key});
}

bool is_in_topologies(const CopyHost& host, const Json& terms) {
  const auto holds = [&](const Json& expression) {
    const Json& value = json::find(host.identity, {"metadata", "labels", json::str(expression, "key")});
    const Json& values = json::list_of(expression, "values");
    return std::find(values.begin(), values.end(), value) != values.end();
  };
  return terms.empty() || std::any_of(terms.begin(), terms.end(), [&](const Json& term) {
           const Json& all = json::list_of(term, "matchLabelExpressions");
           return !all.empty() && std::all_of(all.begin(), all.end(), holds);
         });
}

// The node that defines the volume's site: the first with a copy that is in sync, or else the first with any copy.
const CopyHost* anchor_host(const api::replication::Record& record, const CopyHosts& hosts) {
  for (const bool in_sync : {true, false})
    for (const auto& copy : record.copies)
      if (const auto it = hosts.find(copy.node); it != hosts.end() && copy.in_sync == in_sync) return &it->second;
  return nullptr;
}

size_t volumes_missing_on(const std::string& node, const CopyPlacement& placement) {
  return static_cast<size_t>(std::ranges::count_if(placement.other_volumes, [&](const auto& record) {
    const api::replication::Copy* copy = record.find(node);
    return copy == nullptr || copy->removing;
  }));
}

// Zero if the volume fits. It rises as the free space halves, so that similar disks rank equally.
int space_shortage(const CopyHost& host, int64_t bytes) {
  return host.free_bytes && *host.free_bytes < bytes ? std::countl_zero(static_cast<uint64_t>(*host.free_bytes)) : 0;
}

}  // namespace

CopyHost CopyHost::of(const api::Object& node) {
  const Json value = node.json();
  CopyHost host{.name = node.meta().name,
                .capable = api::replication::is_capable(node),
                .ready = api::condition_is_true(value, "Ready"),
                .schedulable = !json::boolean(value, {"spec", "unschedulable"}),
                .out_of_service = is_out_of_service(node),
                .taints = json::find(value, {"spec", "taints"}),
                .free_bytes = api::node_storage::free_bytes(value),
                .mount_failures = api::node_storage::mount_failures(value),
                .reports_copies = api::node_storage::reports_copies(value)};
  host.identity["metadata"] = {{"name", host.name}, {"labels", json::find(value, {"metadata", "labels"})}};
  for (const Json& entry : json::list_of(json::find(value, "status"), "addresses")) {
    const auto ip = IpAddress::parse(json::str(entry, "address"));
    if (ip && json::str(entry, "type") == "InternalIP") host.internal.insert(*ip);
    if (ip && json::str(entry, "type") == "ExternalIP") host.external.insert(*ip);
  }
  return host;
}

bool is_same_site(const CopyHost& a, const CopyHost& b) {
  const std::string key = "topology.kubernetes.io/zone", zone = label_of_host(a, key);
  if (zone != label_of_host(b, key)) return false;
  if (!zone.empty()) return true;
  if (!a.external.empty() && !b.external.empty() && a.external != b.external) return false;
  return std::ranges::any_of(a.internal, [&](const IpAddress& ip) {
    const IpRange lan(ip, ip.is_v4() ? 24 : 64);
    return std::ranges::any_of(b.internal, [&](const IpAddress& other) { return lan.contains(other); });
  });
}

bool admits_pod(const CopyHost& host, const Json& pod) {
  const Json& tolerations = json::find(pod, {"spec", "tolerations"});
  return api::untolerated_taint(host.taints, tolerations, {"NoSchedule", "NoExecute"}) == nullptr &&
         api::pod_matches_node(pod, host.identity);
}

api::replication::Record with_mount_failures(api::replication::Record record, const std::string& volume,
                                             const CopyHosts& hosts) {
  for (const auto& [name, host] : hosts)
    api::node_storage::show_mount_failure(record, volume, name, host.mount_failures);
  return record;
}

std::string lack_of_space(const api::replication::Record& record, const CopyHosts& hosts, int64_t bytes) {
  for (const auto& [name, host] : hosts)
    if (const auto* copy = record.find(name);
        copy != nullptr && !copy->removing && host.ready && host.free_bytes && *host.free_bytes < bytes)
      return "node " + name + " has " + std::to_string(*host.free_bytes >> 20) + "Mi free";
  return "";
}

std::vector<const CopyHost*> spare_hosts(const api::replication::Record& record, const CopyHosts& hosts,
                                         const CopyPlacement& placement) {
  const CopyHost* anchor = anchor_host(record, hosts);
  std::vector<std::tuple<bool, bool, bool, size_t, int, bool, size_t, std::string>> ranks;
  for (const auto& [name, host] : hosts) {
    if (!host.capable || host.out_of_service || record.find(name) != nullptr ||
        !is_in_topologies(host, placement.topologies))
      continue;
    // A database's files and the pod's images may depend on the architecture.
    const bool other_architecture =
        anchor != nullptr && label_of_host(host, "kubernetes.io/arch") != label_of_host(*anchor, "kubernetes.io/arch");
    ranks.emplace_back(!host.ready, !host.schedulable, !admits_pod(host, placement.pod),
                       volumes_missing_on(name, placement), space_shortage(host, placement.bytes), other_architecture,
                       placement.load ? placement.load(name) : 0, name);
  }
  std::ranges::sort(ranks);
  std::vector<const CopyHost*> spares;
  for (const auto& rank : ranks) {
    const CopyHost& host = hosts.at(std::get<std::string>(rank));
    if (anchor == nullptr) anchor = &host;
    if (anchor == &host || is_same_site(*anchor, host)) spares.push_back(&host);
  }
  return spares;
}

}  // namespace skerry::controllers
