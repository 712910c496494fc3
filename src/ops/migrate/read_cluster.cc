#include "ops/migrate/read_cluster.h"

#include <algorithm>
#include <atomic>

#include "kube/api/api_service.h"
#include "kube/api/catalog.h"
#include "lib/base/strings.h"
#include "ops/backup/namespaces/cluster.h"

namespace skerry::migrate {
namespace {

std::string discovery_path(const api::Gvr& gvr) {
  return (gvr.group.empty() ? "/api" : "/apis/" + url_encode(gvr.group)) + "/" + url_encode(gvr.version);
}

std::string failure_text(const Error& error) { return error.message.empty() ? "the request failed" : error.message; }

void read_collection(backup::Cluster& cluster, const api::Gvr& gvr, ClusterFacts& facts) {
  if (facts.collections.contains(gvr.group_resource())) return;
  Collection& collection = facts.collections[gvr.group_resource()];
  collection.gvr = gvr;
  const Status listed = cluster.for_each(discovery_path(gvr) + "/" + url_encode(gvr.resource), [&](const Json& item) {
    const api::ObjectPtr object = api::Object::from_json(item);
    collection.objects[object->key()] = object;
    return Status();
  });
  if (!listed) collection.error = failure_text(listed.error());
}

bool holds_lasting_objects(const api::Gvr& gvr) {
  const api::ResourcePtr row = api::Catalog().find(gvr);
  return !row || (row->stored && row->kind != "Event");
}

void read_group_version(backup::Cluster& cluster, api::Gvr gvr, ClusterFacts& facts) {
  const auto discovery = cluster.ask("GET", discovery_path(gvr));
  if (!discovery || !discovery->contains("resources")) {
    facts.discovery_errors[gvr.api_version()] =
        discovery ? "the response lists no resources" : failure_text(discovery.error());
    return;
  }
  if (api::remote_api(facts.find(api::kApiServices, gvr.version + "." + gvr.group))) return;
  for (const Json& resource : json::list_of(*discovery, "resources")) {
    gvr.resource = json::str(resource, "name");
    const bool can_list = std::ranges::count(json::strings(json::find(resource, "verbs")), "list") > 0;
    if (can_list && gvr.resource.find('/') == std::string::npos && holds_lasting_objects(gvr))
      read_collection(cluster, gvr, facts);
  }
}

}  // namespace

ClusterFacts read_cluster(const kubeconfig::RestConfig& config, const Clock& clock) {
  const std::atomic<bool> never_interrupted{false};
  backup::Cluster cluster(config, clock, never_interrupted);
  const auto groups = cluster.ask("GET", "/apis");
  if (!groups) return {.error = failure_text(groups.error())};
  if (!groups->contains("groups")) return {.error = "the server is not a Kubernetes API server"};
  ClusterFacts facts;
  read_collection(cluster, api::kApiServices, facts);
  read_group_version(cluster, {"", "v1", ""}, facts);
  // The preferred version comes first, and a resource is read in the first version that has it.
  for (const Json& group : json::list_of(*groups, "groups"))
    for (const Json& version : json::list_of(group, "versions"))
      read_group_version(cluster, {json::str(group, "name"), json::str(version, "version"), ""}, facts);
  return facts;
}

}  // namespace skerry::migrate
