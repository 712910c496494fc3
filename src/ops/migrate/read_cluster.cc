#include "ops/migrate/read_cluster.h"

#include <algorithm>
#include <atomic>

#include "kube/api/api_service.h"
#include "kube/api/catalog.h"
#include "kube/api/pod.h"
#include "lib/base/strings.h"
#include "ops/backup/namespaces/cluster.h"

namespace skerry::migrate {
namespace {

std::string discovery_path(const api::Gvr& gvr) {
  return (gvr.group.empty() ? "/api" : "/apis/" + url_encode(gvr.group)) + "/" + url_encode(gvr.version);
}

std::string failure_text(const Error& error) { return error.message.empty() ? "the request failed" : error.message; }

void read_collection(backup::Cluster& cluster, const api::Gvr& gvr, ClusterFacts& facts) {
  Collection& collection = facts.collections[gvr.group_resource()] = {.gvr = gvr};
  const Status listed = cluster.for_each(
      discovery_path(gvr) + "/" + url_encode(gvr.resource),
      [&](const Json& item) {
        const api::ObjectPtr object = api::Object::from_json(item);
        collection.objects[object->key()] = object;
        return Status();
      },
      facts.revision);
  if (!listed) collection.error = failure_text(listed.error());
}

bool holds_lasting_objects(const api::Gvr& gvr) {
  const api::ResourcePtr row = api::Catalog().find(gvr);
  return !row || (row->stored && row->kind != "Event");
}

bool is_stored_version(const api::Gvr& gvr, const ClusterFacts& facts) {
  if (const api::ResourcePtr row = api::Catalog().find(gvr)) return row->stored_as == nullptr;
  const Json crd = facts.find(api::kCustomResourceDefinitions, gvr.group_resource());
  return std::ranges::any_of(json::list_of(json::find(crd, "spec"), "versions"), [&](const Json& version) {
    return json::str(version, "name") == gvr.version && json::boolean(version, "storage");
  });
}

bool serves_objects(const Json& crd) {
  return api::condition_is_true(crd, "Established") &&
         std::ranges::any_of(json::list_of(json::find(crd, "spec"), "versions"),
                             [](const Json& version) { return json::boolean(version, "served"); });
}

bool is_still_to_read(const api::Gvr& gvr, const ClusterFacts& facts) {
  const auto read = facts.collections.find(gvr.group_resource());
  return read == facts.collections.end() || (read->second.gvr != gvr && is_stored_version(gvr, facts));
}

void read_group_version(backup::Cluster& cluster, api::Gvr gvr, ClusterFacts& facts) {
  if (api::remote_api(facts.find(api::kApiServices, gvr.version + "." + gvr.group))) return;
  const auto discovery = cluster.ask("GET", discovery_path(gvr));
  if (!discovery || !discovery->contains("resources")) {
    facts.discovery_errors[gvr.api_version()] =
        discovery ? "the response lists no resources" : failure_text(discovery.error());
    return;
  }
  for (const Json& resource : json::list_of(*discovery, "resources")) {
    gvr.resource = json::str(resource, "name");
    const bool can_list = std::ranges::count(json::strings(json::find(resource, "verbs")), "list") > 0;
    if (can_list && gvr.resource.find('/') == std::string::npos && holds_lasting_objects(gvr) &&
        is_still_to_read(gvr, facts))
      read_collection(cluster, gvr, facts);
  }
}

}  // namespace

std::unique_ptr<backup::Cluster> connect_to(const kubeconfig::RestConfig& config) {
  static const std::atomic<bool> never_interrupted{false};
  static const SystemClock clock;
  return std::make_unique<backup::Cluster>(config, clock, never_interrupted);
}

ClusterFacts read_cluster(const kubeconfig::RestConfig& config, const ReadOptions& options) {
  const auto connection = connect_to(config);
  backup::Cluster& cluster = *connection;
  cluster.set_detour(options.detour);
  ClusterFacts facts;
  if (options.at_one_revision) {
    const auto list = cluster.ask("GET", "/api/v1/namespaces?limit=1");
    if (!list) return {.error = failure_text(list.error())};
    facts.revision = parse_int(json::str(*list, {"metadata", "resourceVersion"})).value_or(0);
    if (facts.revision <= 0) return {.error = "the server's list has no revision"};
  }
  const auto groups = cluster.ask("GET", "/apis");
  if (!groups) return {.error = failure_text(groups.error())};
  if (!groups->contains("groups")) return {.error = "the server is not a Kubernetes API server"};
  read_collection(cluster, api::kApiServices, facts);
  read_collection(cluster, api::kCustomResourceDefinitions, facts);
  read_group_version(cluster, {"", "v1", ""}, facts);
  for (const Json& group : json::list_of(*groups, "groups"))
    for (const Json& version : json::list_of(group, "versions"))
      read_group_version(cluster, {json::str(group, "name"), json::str(version, "version"), ""}, facts);
  // Discovery is not tied to a revision, so it may lack a CRD that has just been created or deleted.
  for (const api::ObjectPtr& crd : facts.objects(api::kCustomResourceDefinitions))
    if (const Json value = crd->json(); !facts.collections.contains(crd->key()) && serves_objects(value))
      facts.discovery_errors.emplace(json::str(value, {"spec", "group"}) + "/*", "it does not list " + crd->key());
  return facts;
}

ClusterFacts read_resources(const kubeconfig::RestConfig& config, const std::vector<api::Gvr>& resources) {
  const auto connection = connect_to(config);
  backup::Cluster& cluster = *connection;
  ClusterFacts facts;
  for (const api::Gvr& gvr : resources) read_collection(cluster, gvr, facts);
  return facts;
}

Json read_pods_of_node(const kubeconfig::RestConfig& config, const std::string& node) {
  const auto list = connect_to(config)->ask("GET", "/api/v1/pods?fieldSelector=spec.nodeName%3D" + url_encode(node));
  return json::list_of(list.value_or(Json()), "items");
}

}  // namespace skerry::migrate
