#include "node/pods/admit.h"

#include "kube/api/node_affinity.h"
#include "kube/api/pod_certificates.h"
#include "node/common/node_resources.h"
#include "node/pods/resources/eviction_plan.h"
#include "node/sync/references.h"

namespace skerry::agent {
namespace {

using Port = PodShare::Port;

// Of two pods with thousands of ports each, not every port is compared with every other.
bool collide(const std::set<Port>& theirs, const Port& mine) {
  auto any = [](const std::string& ip) { return ip.empty() || ip == "0.0.0.0" || ip == "::"; };
  const auto& [port, protocol, ip] = mine;
  for (auto it = theirs.lower_bound({port, protocol, ""}); it != theirs.end(); ++it) {
    const auto& [their_port, their_protocol, their_ip] = *it;
    if (their_port != port || their_protocol != protocol) break;
    if (any(ip) || any(their_ip) || their_ip == ip) return true;
  }
  return false;
}

std::optional<PodFailure> too_large(const Json& pod, const PodShare& share) {
  const Json &spec = json::find(pod, "spec"), &volumes = json::array_or_empty(json::find(spec, "volumes"));
  size_t tokens = 0;
  for (auto& volume : volumes)
    for (auto& source : json::array_or_empty(json::find(volume, {"projected", "sources"})))
      tokens += source.contains("serviceAccountToken");
  const size_t certificates = api::pod_certificates::projections_of(pod, "podCertificate").size();
  const size_t containers = json::array_or_empty(json::find(spec, "containers")).size() +
                            json::array_or_empty(json::find(spec, "initContainers")).size();
  struct Row {
    const char *reason, *what;
    size_t count, most;
  };
  for (const Row& row : {Row{"TooManyContainers", "containers", containers, kMostContainersOfPod},
                         Row{"TooManyVolumes", "volumes", volumes.size(), kMostVolumesOfPod},
                         Row{"TooManyTokens", "service account tokens", tokens, kMostTokensOfPod},
                         Row{"TooManyTokens", "pod certificates", certificates, kMostTokensOfPod},
                         Row{"TooManyHostPorts", "ports of the host", share.host_ports.size(), kMostHostPortsOfPod},
                         Row{"TooManyReferences", "ConfigMaps and Secrets", references_of(api::kPods, pod).size(),
                             kMostReferencesOfPod}})
    if (row.count > row.most)
      return PodFailure{row.reason, "Pod was rejected: it has " + std::to_string(row.count) + " " + row.what +
                                        ", and a node takes no pod with more than " + std::to_string(row.most)};
  return std::nullopt;
}

}  // namespace

PodShare share_of(const Json& pod) {
  PodShare share;
  share.requests = api::pod_requests(pod);
  share.limits_storage = has_storage_limits(pod);
  for (const char* list : {"containers", "initContainers"})
    for (auto& c : json::array_or_empty(json::find(pod, {"spec", list})))
      for (auto& p : json::array_or_empty(json::find(c, "ports")))
        if (auto port = json::integer(p, "hostPort"); port > 0)
          share.host_ports.insert({port, json::str(p, "protocol", "TCP"), json::str(p, "hostIP", "0.0.0.0")});
  return share;
}

std::optional<PodFailure> refuse(const Json& pod, const PodShare& share, const Json& node, const NodeRoom& room,
                                 const std::vector<const PodShare*>& others) {
  if (node.is_object() && !api::pod_matches_node(pod, node))
    return PodFailure{
        "NodeAffinity",
        "Pod was rejected: Predicate NodeAffinity failed: node(s) didn't match Pod's node affinity/selector"};
  const std::string wanted_os = json::str(pod, {"spec", "os", "name"});
  if (!wanted_os.empty() && wanted_os != "linux")
    return PodFailure{"PodOSNotSupported",
                      "Pod was rejected: Pod cannot run on this node: its spec.os.name is " + wanted_os};
  if (auto failure = too_large(pod, share)) return failure;
  api::ResourceAmounts used;
  for (const PodShare* other : others) {
    for (auto& mine : share.host_ports)
      if (collide(other->host_ports, mine))
        return PodFailure{"NodePorts",
                          "Pod was rejected: Predicate NodePorts failed: node(s) didn't have free ports for the "
                          "requested pod ports"};
    for (auto& [name, amount] : other->requests) used[name] += amount;
  }
  if (room.pods > 0 && static_cast<int64_t>(others.size()) >= room.pods)
    return PodFailure{"OutOfpods", "Pod was rejected: Node didn't have enough resource: pods, requested: 1, used: " +
                                       std::to_string(others.size()) + ", capacity: " + std::to_string(room.pods)};
  struct Row {
    const char* name;
    int64_t capacity;
    bool milli;
  };
  std::vector<Row> rows{{"cpu", room.cpu_milli, true},
                        {"memory", room.memory_bytes, false},
                        {"ephemeral-storage", room.ephemeral_bytes, false}};
  const api::ResourceAmounts extended = api::amounts_from_json(extended_capacity(json::find(node, "status")));
  for (const auto& [name, capacity] : extended) rows.push_back({name.c_str(), capacity.value(), false});
  for (const Row& row : rows) {
    auto it = share.requests.find(row.name);
    if (it == share.requests.end() || row.capacity <= 0 || it->second.is_zero()) continue;
    int64_t want = row.milli ? it->second.milli_value() : it->second.value();
    int64_t have = row.milli ? used[row.name].milli_value() : used[row.name].value();
    if (want > row.capacity - have)
      return PodFailure{std::string("OutOf") + row.name,
                        std::string("Pod was rejected: Node didn't have enough resource: ") + row.name +
                            ", requested: " + std::to_string(want) + ", used: " + std::to_string(have) +
                            ", capacity: " + std::to_string(row.capacity)};
  }
  return std::nullopt;
}

}  // namespace skerry::agent
