#include "control/spares/placement.h"

#include <algorithm>

#include "control/scheduler/algorithm.h"
#include "kube/api/node_affinity.h"
#include "kube/api/spare.h"
#include "kube/api/toleration.h"

namespace skerry::spares {
namespace {

api::ObjectPtr as_if_awake(const api::ObjectPtr& object) {
  Json node = object->json();
  if (!api::spare::is_spare(node) || !json::find(node, {"spec", "taints"}).is_array()) return object;
  std::erase_if(node["spec"]["taints"].get_ref<Json::array_t&>(), [](const Json& taint) {
    const std::string key = json::str(taint, "key");
    return key == api::spare::kTaint || key == "node.kubernetes.io/unreachable" ||
           key == "node.kubernetes.io/not-ready";
  });
  return api::Object::from_json(node);
}

Json find_object(const Objects& objects, const std::string& ns, const std::string& name) {
  for (const api::ObjectPtr& object : objects)
    if (object->meta().name == name && object->meta().ns == ns) return object->json();
  return Json();
}

}  // namespace

Placement::Placement(const Cluster& cluster) : cluster_(cluster) {
  for (const api::ObjectPtr& node : cluster.nodes)
    books_.set_node(node->meta().name, scheduler::parse_node(*as_if_awake(node)));
  for (const api::ObjectPtr& ns : cluster.namespaces) books_.set_namespace(ns->meta().name, &ns->meta().labels.items());
  for (const api::ObjectPtr& pod : cluster.pods) put_back(*pod);
}

void Placement::put_back(const api::Object& pod) {
  if (const scheduler::PodPtr view = scheduler::parse_pod(pod); !view->node.empty() && !view->ended)
    books_.place(view, view->node);
}

std::optional<std::vector<Json>> Placement::volume_selectors(const Json& pod) const {
  std::vector<Json> selectors;
  for (const Json& entry : json::list_of(json::find(pod, "spec"), "volumes")) {
    const std::string name = json::str(entry, {"persistentVolumeClaim", "claimName"});
    if (name.empty()) continue;
    const Json claim = find_object(cluster_.claims, json::str(pod, {"metadata", "namespace"}), name);
    if (claim.is_null()) return std::nullopt;
    const Json volume = find_object(cluster_.volumes, "", json::str(claim, {"spec", "volumeName"}));
    selectors.push_back(json::find(volume, {"spec", "nodeAffinity", "required"}));
  }
  return selectors;
}

std::string Placement::place(const api::Object& pod, const std::vector<std::string>& nodes) {
  Json unbound = pod.json();
  unbound["spec"].erase("nodeName");
  unbound.erase("status");
  const scheduler::PodPtr view = scheduler::parse_pod(*api::Object::from_json(unbound));
  const auto profile = std::ranges::find(cluster_.profiles, view->wishes->scheduler, &scheduler::Profile::name);
  const auto selectors = volume_selectors(unbound);
  if (profile == cluster_.profiles.end() || !selectors) return "";

  if (books_.find_pod(view->key)) books_.remove(view->key);
  std::string chosen;
  {
    scheduler::Sieve sieve({*view, books_, *profile});
    const auto fits = [&](const std::string& name) {
      const scheduler::NodeInfo* info = books_.find_node(name);
      const auto allows = [&](const Json& terms) { return api::matches_node_selector(terms, info->node->identity); };
      return info != nullptr && std::ranges::all_of(*selectors, allows) &&
             sieve.check(*info, nullptr) == scheduler::Fit::kYes;
    };
    if (const auto found = std::ranges::find_if(nodes, fits); found != nodes.end()) chosen = *found;
  }
  if (!chosen.empty()) books_.place(view, chosen);
  return chosen;
}

bool Placement::may_ever_fit(const api::Object& pod, const Json& node) const {
  const Json value = pod.json(), awake = as_if_awake(api::Object::from_json(node))->json();
  const scheduler::PodPtr view = scheduler::parse_pod(pod);
  const scheduler::Amounts& all = books_.find_node(json::str(node, {"metadata", "name"}))->node->allocatable;
  const auto selectors = volume_selectors(value);
  const auto allows = [&](const Json& terms) { return api::matches_node_selector(terms, node); };
  return view->shape->requests.cpu <= all.cpu && view->shape->requests.memory <= all.memory && selectors &&
         std::ranges::all_of(*selectors, allows) && api::pod_matches_node(value, node) &&
         api::untolerated_taint(json::find(awake, {"spec", "taints"}), json::find(value, {"spec", "tolerations"}),
                                {"NoSchedule", "NoExecute"}) == nullptr;
}

double Placement::utilization(const Objects& pods, const std::string& node) const {
  double cpu = 0, memory = 0;
  for (const api::ObjectPtr& pod : pods) {
    const scheduler::PodPtr view = scheduler::parse_pod(*pod);
    cpu += static_cast<double>(view->shape->requests.cpu);
    memory += static_cast<double>(view->shape->requests.memory);
  }
  const scheduler::Amounts& all = books_.find_node(node)->node->allocatable;
  return std::max(cpu / static_cast<double>(std::max<int64_t>(all.cpu, 1)),
                  memory / static_cast<double>(std::max<int64_t>(all.memory, 1)));
}

}  // namespace skerry::spares
