// Jobs, Namespaces, Nodes, certificate requests, CustomResourceDefinitions.
#include <algorithm>

#include "control/registry/strategy.h"
#include "lib/base/strings.h"

namespace skerry::registry {

// Jobs that do not choose a selector get one that matches their own uid; those without labels get their pods'.
Status prepare_job(StrategyContext&, Json& job) {
  Json& spec = job["spec"];
  if (!spec.is_object() || !spec.contains("template")) return {};  // validation says what is missing
  if (!json::boolean(spec, "manualSelector")) {
    const std::string uid = json::str(job, {"metadata", "uid"}), name = json::str(job, {"metadata", "name"});
    Json& labels = spec["template"]["metadata"]["labels"];
    for (const char* key : {"batch.kubernetes.io/controller-uid", "controller-uid"}) labels.emplace(key, uid);
    for (const char* key : {"batch.kubernetes.io/job-name", "job-name"}) labels.emplace(key, name);
    spec["selector"]["matchLabels"].emplace("batch.kubernetes.io/controller-uid", uid);
    if (!is_label_value(name)) return {};  // told once, of the template
  }
  const Json& labels = json::find(spec, {"template", "metadata", "labels"});
  if (!labels.empty() && json::find(job, {"metadata", "labels"}).empty()) job["metadata"]["labels"] = labels;
  return {};
}

void label_with_name(Json& ns) {
  ns["metadata"]["labels"]["kubernetes.io/metadata.name"] = json::str(ns, {"metadata", "name"});
}

// Taints of devices say since when they are there.
Status prepare_devices(StrategyContext& context, Json& slice) {
  if (json::find(slice, {"spec", "devices"}).empty()) return {};
  for (Json& device : slice["spec"]["devices"])
    if (device.contains("taints"))
      for (Json& taint : device["taints"])
        if (json::find(taint, "timeAdded").is_null()) taint["timeAdded"] = format_rfc3339(context.clock.now());
  return {};
}

Status prepare_devices_update(StrategyContext& context, Json& slice, const Json&) {
  return prepare_devices(context, slice);
}

Status prepare_namespace(StrategyContext&, Json& ns) {
  ns["status"] = {{"phase", "Active"}};
  label_with_name(ns);
  Json& spec = ns["spec"];
  if (!spec.is_object()) spec = Json::object();
  Json& finalizers = spec["finalizers"];
  if (!finalizers.is_array()) finalizers = Json::array();
  for (const Json& f : finalizers)
    if (f == "kubernetes") return {};
  finalizers.push_back("kubernetes");
  return {};
}

Status prepare_namespace_update(StrategyContext&, Json& ns, const Json& old) {
  ns["spec"] = json::find(old, "spec");
  return {};
}

// podCIDR is the first of podCIDRs. Where they differ it counts, since older clients know only that one.
Status prepare_node(StrategyContext&, Json& node) {
  const std::string range = json::str(node, {"spec", "podCIDR"});
  const Json& ranges = json::list_of(json::find(node, "spec"), "podCIDRs");
  if (range.empty() && !ranges.empty()) node["spec"]["podCIDR"] = ranges[0];
  else if (!range.empty() && (ranges.empty() || ranges[0] != range)) node["spec"]["podCIDRs"] = Json::array({range});
  return {};
}

Status prepare_node_update(StrategyContext& context, Json& node, const Json& old) {
  for (const char* key : {"podCIDR", "podCIDRs"})
    if (json::find(node, {"spec", key}) != json::find(old, {"spec", key})) return prepare_node(context, node);
  return {};
}

// The one kind that needs no name.
Status prepare_limit_range(StrategyContext& context, Json& range) {
  if (json::str(range, {"metadata", "name"}).empty()) range["metadata"]["name"] = context.random.uuid();
  return {};
}

Status prepare_csr(StrategyContext& context, Json& csr) {
  Json& spec = csr["spec"];
  if (!spec.is_object()) return {};
  for (const char* key : {"uid", "groups", "extra"}) spec.erase(key);
  spec["username"] = context.user.name;
  if (!context.user.uid.empty()) spec["uid"] = context.user.uid;
  if (!context.user.groups.empty()) spec["groups"] = context.user.groups;
  if (!context.user.extra.empty()) spec["extra"] = context.user.extra;
  csr["status"] = Json::object();
  return {};
}

Status prepare_csr_update(StrategyContext&, Json& csr, const Json& old) {
  csr["spec"] = json::find(old, "spec");
  return {};
}

Status prepare_api_service(StrategyContext& context, Json& service) {
  if (json::find(service, {"spec", "service"}).is_null())
    service["status"]["conditions"] = Json::array({{{"type", "Available"},
                                                    {"status", "True"},
                                                    {"reason", "Local"},
                                                    {"message", "Local APIServices are always available"},
                                                    {"lastTransitionTime", format_rfc3339(context.clock.now())}}});
  return {};
}

Status prepare_crd(StrategyContext&, Json& crd) {
  Json stored = Json::array();
  for (const Json& version : json::array_or_empty(json::find(crd, {"spec", "versions"})))
    if (stored.empty() && json::boolean(version, "storage")) stored.push_back(json::str(version, "name"));
  crd["status"] = {
      {"acceptedNames", {{"kind", ""}, {"plural", ""}}}, {"conditions", Json::array()}, {"storedVersions", stored}};
  return {};
}

Status prepare_crd_update(StrategyContext&, Json& crd, const Json& old) {
  Json& stored = crd["status"]["storedVersions"];
  if (!stored.is_array()) stored = json::array_or_empty(json::find(old, {"status", "storedVersions"}));
  for (const Json& version : json::array_or_empty(json::find(crd, {"spec", "versions"}))) {
    if (!json::boolean(version, "storage")) continue;
    Json name = json::str(version, "name");
    if (std::find(stored.begin(), stored.end(), name) == stored.end()) stored.push_back(name);
  }
  return {};
}

// Its objects go first: control/controllers/definition_controller.h.
void prepare_crd_delete(Json& crd) {
  Json& finalizers = crd["metadata"]["finalizers"];
  if (!finalizers.is_array()) finalizers = Json::array();
  const Json cleanup = "customresourcecleanup.apiextensions.k8s.io";
  if (std::find(finalizers.begin(), finalizers.end(), cleanup) == finalizers.end()) finalizers.push_back(cleanup);
}

}  // namespace skerry::registry
