#include "control/spares/obstacles.h"

#include <algorithm>

#include "kube/api/copied_volumes.h"
#include "kube/api/estate.h"
#include "kube/api/node_affinity.h"
#include "kube/api/node_settings.h"
#include "kube/api/pod.h"
#include "kube/api/replication.h"
#include "kube/api/selector.h"
#include "kube/api/snapshot_inventory.h"
#include "kube/api/spare.h"
#include "kube/api/toleration.h"
#include "kube/departure/check.h"
#include "lib/base/ip_address.h"
#include "lib/base/strings.h"
#include "lib/base/user_text.h"

namespace skerry::spares {
namespace {

constexpr const char* kSafeToEvict = "cluster-autoscaler.kubernetes.io/safe-to-evict";
constexpr const char* kSafeVolumes = "cluster-autoscaler.kubernetes.io/safe-to-evict-local-volumes";

std::string key_of(const Json& object) {
  return api::make_key(json::str(object, {"metadata", "namespace"}), json::str(object, {"metadata", "name"}));
}

// Takes "10.0.0.1:6443", "[fd00::1]:6443" or "till.example:6443", also in a URL.
std::string host_in(std::string address) {
  if (const size_t scheme = address.find("://"); scheme != std::string::npos) address.erase(0, scheme + 3);
  if (address.starts_with('[')) address = address.substr(1, address.find(']') - 1);
  else if (std::ranges::count(address, ':') == 1) address.erase(address.find(':'));
  if (const auto ip = IpAddress::parse(address)) return ip->str();
  return to_lower(address.substr(0, address.find('.')));
}

bool hosts_voter(const Json& node, const Cluster& cluster) {
  const auto votes = [&](const Json& entry) {
    return cluster.voter_hosts.contains(host_in(json::str(entry, "address")));
  };
  return cluster.voter_hosts.contains(host_in(json::str(node, {"metadata", "name"}))) ||
         std::ranges::any_of(json::list_of(json::find(node, "status"), "addresses"), votes);
}

std::string data_on(const Json& node, const Cluster& cluster) {
  const std::string name = json::str(node, {"metadata", "name"});
  const Json& annotations = json::object_or_empty(json::find(node, {"metadata", "annotations"}));
  for (const departure::Volume& volume : departure::volumes_in(cluster.volumes))
    if (volume.record.find(name) != nullptr) return "it has a copy of the volume " + volume.name;
  if (!json::str(annotations, api::volume_snapshot::kInventory).empty()) return "it has volume snapshots";

  std::vector<Json> others;
  for (const api::ObjectPtr& other : cluster.nodes)
    if (other->meta().name != name) others.push_back(other->json());
  for (const api::ObjectPtr& object : cluster.volumes) {
    const Json volume = object->json(), &spec = json::find(volume, "spec");
    const Json& selector = json::find(spec, {"nodeAffinity", "required"});
    const auto reaches = [&](const Json& one) { return api::matches_node_selector(selector, one); };
    if (!selector.is_null() && reaches(node) &&
        (spec.contains("local") || spec.contains("hostPath") || std::ranges::none_of(others, reaches)))
      return "it has the local volume " + object->meta().name;
  }
  for (const Json& other : others) {
    const Json& notes = json::find(other, {"metadata", "annotations"});
    const std::vector<std::string> peers = api::estate::peers_in_state(json::str(notes, api::estate::kState));
    // A backup that is behind names no peers, so any node that takes part may have it.
    const bool may_have = peers.empty() && !json::str(notes, api::estate::kEnabled).empty() &&
                          !json::str(annotations, api::estate::kEnabled).empty();
    if (may_have || std::ranges::count(peers, name) > 0) return "it stores the backup of node " + key_of(other);
  }
  return "";
}

// It may be the last holder of a floating address, or the only other one while a holder is drained.
std::string departure_obstacle(const std::string& name, const Cluster& cluster) {
  departure::Cluster facts{.nodes = departure::nodes_in(cluster.nodes),
                           .addresses = departure::addresses_in(cluster.services)};
  const auto check = [&](const std::string& leaving, bool is_awake) {
    std::ranges::find(facts.nodes, name, &departure::Node::name)->ready = is_awake;
    return departure::check(facts, leaving, departure::Action::kDrain);
  };
  if (const departure::Verdict own = check(name, true); !own.allows() || !own.warnings.empty())
    return "no other node can take over a floating address or a backup from it";
  for (const api::ObjectPtr& node : cluster.nodes) {
    const std::string& other = node->meta().name;
    if (other != name && json::boolean(node->json(), {"spec", "unschedulable"}) && check(other, true).allows() &&
        !check(other, false).allows())
      return "the drain of node " + other + " needs it";
  }
  return "";
}

bool has_order(const Json& node) {
  const Json& annotations = json::find(node, {"metadata", "annotations"});
  const api::node_settings::Progress settings = api::node_settings::progress_of(node);
  return annotations.contains("skerry.io/upgrade") || annotations.contains("skerry.io/os-update") ||
         (!settings.id.empty() && settings.state != api::node_settings::kDone &&
          settings.state != api::node_settings::kFailed);
}

std::vector<Json> budgets_of(const Json& pod, const Cluster& cluster) {
  std::vector<Json> budgets;
  for (const api::ObjectPtr& object : cluster.budgets) {
    if (object->meta().ns != json::str(pod, {"metadata", "namespace"})) continue;
    Json budget = object->json();
    const Json& terms = json::find(budget, {"spec", "selector"});
    const auto selector = api::LabelSelector::from_json(terms);
    if (!terms.is_null() && selector && selector->matches_json(json::find(pod, {"metadata", "labels"})))
      budgets.push_back(std::move(budget));
  }
  return budgets;
}

bool has_local_data(const Json& pod) {
  const std::string safe = json::str(pod, {"metadata", "annotations", kSafeVolumes});
  const auto names = split(safe, ',');
  return std::ranges::any_of(json::list_of(json::find(pod, "spec"), "volumes"), [&](const Json& volume) {
    const bool is_local = volume.contains("hostPath") ||
                          (volume.contains("emptyDir") && json::str(volume, {"emptyDir", "medium"}) != "Memory");
    return is_local && std::ranges::count(names, json::str(volume, "name")) == 0;
  });
}

// Virtual machines, host programs, devices and images that are never pulled have state that no volume shows.
bool is_tied_to_node(const Json& spec) {
  const auto never_pulls = [](const Json& container) { return json::str(container, "imagePullPolicy") == "Never"; };
  return spec.contains("runtimeClassName") || !json::list_of(spec, "resourceClaims").empty() ||
         std::ranges::any_of(json::list_of(spec, "containers"), never_pulls) ||
         std::ranges::any_of(json::list_of(spec, "initContainers"), never_pulls);
}

}  // namespace

std::string excerpt(std::string text, size_t most_bytes) {
  text.resize(std::min(text.size(), most_bytes));
  return text.substr(0, find_invalid_utf8(text));
}

std::set<std::string> hosts_of_members(const Json& members) {
  std::set<std::string> hosts;
  for (const Json& member : json::list_of(members, "members"))
    if (const std::string address = json::str(member, "address"); !address.empty() && !address.starts_with('/'))
      hosts.insert(host_in(address));
  return hosts;
}

std::string duty_of(const Json& node, const Cluster& cluster) {
  const std::string name = json::str(node, {"metadata", "name"});
  if (!api::spare::is_spare(node)) return "it is not a spare";
  if (json::str(node, {"metadata", "annotations", api::spare::kScaleDownDisabled}) == "true")
    return std::string("it has ") + api::spare::kScaleDownDisabled;
  if (json::find(node, {"metadata", "labels"}).contains("node-role.kubernetes.io/control-plane"))
    return "it is a server";
  if (hosts_voter(node, cluster)) return "its host runs a server or a witness";
  if (std::string data = data_on(node, cluster); !data.empty()) return data;
  if (cluster.locally_changed.contains(name)) return "it has local changes";
  if (has_order(node)) return "it has an upgrade or new settings to apply";
  return departure_obstacle(name, cluster);
}

std::string pod_obstacle(const Json& pod, const Cluster& cluster) {
  const std::string subject = "the pod " + key_of(pod);
  const Json& annotations = json::find(pod, {"metadata", "annotations"});
  const std::string safe = json::str(annotations, kSafeToEvict);
  // Its replacement could be bound to the same node.
  if (api::any_tolerates(
          json::find(pod, {"spec", "tolerations"}),
          json::object_of("key", api::spare::kTaint, "value", api::spare::kDraining, "effect", "NoSchedule")))
    return subject + " tolerates the taint " + api::spare::kTaint;
  if (safe == "true") return "";
  if (annotations.contains(kSafeToEvict)) return subject + " has " + kSafeToEvict + ": " + in_quotes(excerpt(safe, 20));
  const auto controls = [](const Json& owner) { return json::boolean(owner, "controller"); };
  if (std::ranges::none_of(json::list_of(json::find(pod, "metadata"), "ownerReferences"), controls))
    return subject + " has no controller";
  if (has_local_data(pod)) return subject + " has local data";
  if (is_tied_to_node(json::find(pod, "spec"))) return subject + " depends on a runtime, device or image of the node";
  if (json::str(pod, {"metadata", "namespace"}) == "kube-system" && budgets_of(pod, cluster).empty())
    return subject + " is in kube-system and has no disruption budget";
  return "";
}

std::string budget_obstacle(const Json& pod, const Cluster& cluster) {
  for (const Json& budget : budgets_of(pod, cluster))
    if (json::integer(budget, {"status", "disruptionsAllowed"}) < 1)
      return "the disruption budget " + key_of(budget) + " allows no eviction";
  return "";
}

bool runs_to_completion(const api::Object& pod) {
  const api::OwnerReference* owner = pod.meta().controller();
  return owner != nullptr && owner->kind == "Job" &&
         json::str(pod.json(), {"metadata", "annotations", kSafeToEvict}) != "true";
}

}  // namespace skerry::spares
