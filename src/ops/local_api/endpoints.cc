#include "ops/local_api/endpoints.h"

#include "control/controllers/endpoint_plan.h"
#include "kube/api/discoveryv1.h"
#include "kube/api/selector.h"

namespace skerry::onsite {
namespace {

constexpr const char* kSliceOfService = "kubernetes.io/service-name";

std::string gist_of(const Json& endpoint) {
  return json::dump(json::find(endpoint, "addresses")) + json::str(endpoint, {"targetRef", "uid"}) +
         (json::boolean(endpoint, {"conditions", "ready"}, true) ? "+" : "-");
}

void correct_service(const api::Object& object, const std::vector<api::ObjectPtr>& slices,
                     const std::set<std::string>& uids, const std::vector<Json>& pods,
                     std::map<std::string, api::ObjectPtr>& out) {
  const api::Meta& meta = object.meta();
  const Json service = object.json();
  const auto selector = api::LabelSelector::from_map(json::find(service, {"spec", "selector"}));
  if (selector.matches_nothing()) return;
  std::set<std::string> said, true_now;
  std::vector<Json> changed;
  std::vector<api::corev1::Pod> selected;
  for (const api::ObjectPtr& one : slices) {
    Json slice = one->json(), others = Json::array();
    for (const Json& endpoint : json::list_of(slice, "endpoints"))
      if (uids.contains(json::str(endpoint, {"targetRef", "uid"}))) said.insert(gist_of(endpoint));
      else others.push_back(endpoint);
    if (others.size() == json::list_of(slice, "endpoints").size()) continue;
    slice["endpoints"] = std::move(others);
    changed.push_back(std::move(slice));
  }
  for (const Json& pod : pods)
    if (json::str(pod, {"metadata", "namespace"}) == meta.ns &&
        selector.matches_json(json::find(pod, {"metadata", "labels"})))
      selected.emplace_back(json::View::of(pod));
  size_t made = 0;
  for (const std::string& family : json::strings(json::find(service, {"spec", "ipFamilies"}))) {
    const auto endpoints = controllers::service_endpoints(api::corev1::Service(object), selected, family,
                                                          [](auto&) { return std::string(); });
    if (endpoints.empty()) continue;
    for (const controllers::ServiceEndpoint& one : endpoints) true_now.insert(gist_of(one.endpoint));
    Json base;
    base["apiVersion"] = "discovery.k8s.io/v1";
    base["kind"] = "EndpointSlice";
    base["addressType"] = family;
    base["metadata"]["namespace"] = meta.ns;
    base["metadata"]["labels"][kSliceOfService] = meta.name;
    for (Json& slice : controllers::plan_slices(endpoints, {}, base).create) {
      slice["metadata"]["name"] = meta.name + ".on-site-" + std::to_string(++made);
      changed.push_back(std::move(slice));
    }
  }
  if (said == true_now) return;
  for (const Json& slice : changed) {
    api::ObjectPtr laid = api::Object::from_json(slice);
    out[laid->key()] = laid;
  }
}

using GistsByPod = std::map<std::string, std::set<std::string>>;

// `slices`: those of the Service that have an endpoint on the node.
void add_stale_pods(const api::Object& object, const std::vector<api::ObjectPtr>& slices, const NodePods& pods,
                    std::set<std::string>& stale) {
  const Json service = object.json();
  const auto selector = api::LabelSelector::from_map(json::find(service, {"spec", "selector"}));
  if (selector.matches_nothing()) return;
  std::vector<api::corev1::Pod> selected;
  for (const Json& pod : pods.running)
    if (json::str(pod, {"metadata", "namespace"}) == object.meta().ns &&
        selector.matches_json(json::find(pod, {"metadata", "labels"})))
      selected.emplace_back(json::View::of(pod));
  GistsByPod actual, listed;
  for (const std::string& family : json::strings(json::find(service, {"spec", "ipFamilies"})))
    for (const auto& one : controllers::service_endpoints(api::corev1::Service(object), selected, family,
                                                          [](auto&) { return std::string(); }))
      actual[one.uid].insert(gist_of(one.endpoint));
  std::set<std::string> terminating;
  for (const api::ObjectPtr& one : slices) {
    const Json slice = one->json();
    for (const Json& endpoint : json::list_of(slice, "endpoints")) {
      const std::string uid = json::str(endpoint, {"targetRef", "uid"});
      if (uid.empty() || json::str(endpoint, "nodeName") != pods.node || pods.unstarted.contains(uid)) continue;
      listed[uid].insert(gist_of(endpoint));
      if (json::boolean(endpoint, {"conditions", "terminating"})) terminating.insert(uid);
    }
  }
  // A deletion cannot be undone, so a slice that reports one is ahead of the Pod.
  for (const auto& [uid, gists] : actual)
    if (!terminating.contains(uid) && listed[uid] != gists) stale.insert(uid);
  for (const auto& [uid, gists] : listed)
    if (!actual.contains(uid)) stale.insert(uid);
}

}  // namespace

bool has_endpoint_on(const api::Object& slice, const std::string& node) {
  return std::ranges::any_of(api::discoveryv1::EndpointSlice(slice).endpoints(),
                             [&](const auto& endpoint) { return endpoint.node_name() == node; });
}

std::set<std::string> pods_with_stale_endpoints(const std::vector<api::ObjectPtr>& services,
                                                const std::vector<api::ObjectPtr>& slices, const NodePods& pods) {
  std::set<std::string> namespaces, stale;
  for (const Json& pod : pods.running) namespaces.insert(json::str(pod, {"metadata", "namespace"}));
  std::map<std::string, std::vector<api::ObjectPtr>> by_service;
  for (const api::ObjectPtr& slice : slices)
    if (const std::string* service = api::find_label(slice->meta().labels, kSliceOfService);
        service != nullptr && has_endpoint_on(*slice, pods.node))
      by_service[api::make_key(slice->meta().ns, *service)].push_back(slice);
  for (const api::ObjectPtr& service : services)
    if (namespaces.contains(service->meta().ns) || by_service.contains(service->key()))
      add_stale_pods(*service, by_service[service->key()], pods, stale);
  return stale;
}

std::map<std::string, api::ObjectPtr> corrected_slices(const std::vector<api::ObjectPtr>& services,
                                                       const std::vector<api::ObjectPtr>& slices,
                                                       const std::set<std::string>& uids,
                                                       const std::vector<Json>& pods) {
  std::map<std::string, api::ObjectPtr> out;
  std::map<std::string, std::vector<api::ObjectPtr>> by_service;
  std::set<std::string> namespaces;
  for (const Json& pod : pods) namespaces.insert(json::str(pod, {"metadata", "namespace"}));
  for (const api::ObjectPtr& slice : slices) {
    const std::string* service = api::find_label(slice->meta().labels, kSliceOfService);
    if (service == nullptr) continue;
    by_service[api::make_key(slice->meta().ns, *service)].push_back(slice);
    if (namespaces.contains(slice->meta().ns)) continue;
    for (const auto& endpoint : api::discoveryv1::EndpointSlice(*slice).endpoints())
      if (uids.contains(endpoint.target_ref().uid())) namespaces.insert(slice->meta().ns);
  }
  for (const api::ObjectPtr& service : services)
    if (namespaces.contains(service->meta().ns)) correct_service(*service, by_service[service->key()], uids, pods, out);
  return out;
}

}  // namespace skerry::onsite
