#include "delivery/inventory/kinds.h"

#include <algorithm>

#include "lib/base/strings.h"
#include "lib/json/scan.h"

namespace skerry::inventory {
namespace {

constexpr char kApplicationAnnotation[] = "skerry.io/application";
constexpr std::string_view kMetadataFields[] = {"metadata.name",
                                                "metadata.namespace",
                                                "metadata.creationTimestamp",
                                                "metadata.deletionTimestamp",
                                                "metadata.ownerReferences[].kind",
                                                "metadata.ownerReferences[].name"};

struct PathStep {
  explicit PathStep(std::string_view path) : key(path.substr(0, path.find('.'))) {
    rest = path.substr(std::min(path.size(), key.size() + 1));
    is_list = key.ends_with("[]");
    if (is_list) key.remove_suffix(2);
  }
  std::string_view key, rest;
  bool is_list = false;
};

bool is_short_text(const Json& value) {
  return value.is_string() && value.get_ref<const std::string&>().size() <= kMaxValueBytes;
}

void copy_field(const Json& from, std::string_view path, Json& to) {
  const PathStep step(path);
  const Json& value = json::find(from, step.key);
  if (step.rest.empty()) {
    if (is_short_text(value) || value.is_number_integer() || value.is_boolean()) to[step.key] = value;
    return;
  }
  if (step.is_list ? !value.is_array() : !value.is_object()) return;
  Json& inner = to[step.key];
  if (inner.is_null()) inner = step.is_list ? Json::array() : Json::object();
  if (!step.is_list) copy_field(value, step.rest, inner);
  for (size_t i = 0; step.is_list && i < value.size(); ++i) {
    if (inner.size() == i) inner.push_back(Json::object());
    copy_field(value[i], step.rest, inner[i]);
  }
  if (inner.empty()) to.erase(step.key);
}

// Calls `visit` with the JSON text of each value.
template <class Visit>
void visit_values(std::string_view text, std::string_view path, const Visit& visit) {
  const PathStep step(path);
  const size_t at = json::find_value(text, step.key);
  if (at == std::string_view::npos) return;
  if (step.is_list) {
    for (json::Elements element(text, at); element.next();) visit_values(element.value, step.rest, visit);
    return;
  }
  if (!step.rest.empty()) return visit_values(text.substr(at), step.rest, visit);
  visit(text.substr(at, json::skip_value(text, at) - at));
}

std::string_view without_quotes(std::string_view value) {
  return value.starts_with('"') ? value.substr(1, value.size() - 2) : value;
}

std::string decoded_value(std::string_view value) {
  if (value.find('\\') == std::string_view::npos) return std::string(without_quotes(value));
  return json::parse_json(value).value_or(Json("")).get<std::string>();
}

Kind pod_kind() {
  return {.gvr = {"", "v1", "pods"},
          .name = "Pod",
          .short_name = "po",
          .fields = {"spec.nodeName", "spec.containers[].name", "spec.containers[].image", "spec.initContainers[].name",
                     "spec.initContainers[].image", "status.phase", "status.podIP", "status.containerStatuses[].name",
                     "status.containerStatuses[].ready", "status.containerStatuses[].restartCount",
                     "status.containerStatuses[].imageID", "status.initContainerStatuses[].name",
                     "status.initContainerStatuses[].imageID", "summary.ready", "summary.containers", "summary.status",
                     "summary.restarts"},
          .columns = {{"READY", "summary.containers"},
                      {"STATUS", "summary.status"},
                      {"RESTARTS", "summary.restarts", "0"},
                      {"IP", "status.podIP", "<none>", true},
                      {"NODE", "spec.nodeName", "<none>", true},
                      {"IMAGES", "spec.containers[].image", "<none>", true},
                      {"DIGESTS", "status.containerStatuses[].imageID", "<none>", true}},
          .max_objects = 3000,
          .max_bytes = 2 << 20};
}

Kind node_kind() {
  return {.gvr = {"", "v1", "nodes"},
          .name = "Node",
          .short_name = "no",
          .fields = {"spec.unschedulable", "status.nodeInfo.kubeletVersion", "status.nodeInfo.containerRuntimeVersion",
                     "status.nodeInfo.osImage", "status.nodeInfo.kernelVersion", "status.nodeInfo.architecture",
                     "status.capacity.cpu", "status.capacity.memory", "summary.ready", "summary.status"},
          .columns = {{"STATUS", "summary.status"},
                      {"VERSION", "status.nodeInfo.kubeletVersion"},
                      {"OS-IMAGE", "status.nodeInfo.osImage", "<none>", true},
                      {"KERNEL-VERSION", "status.nodeInfo.kernelVersion", "<none>", true},
                      {"CONTAINER-RUNTIME", "status.nodeInfo.containerRuntimeVersion", "<none>", true},
                      {"ARCH", "status.nodeInfo.architecture", "<none>", true}},
          .namespaced = false};
}

// A kind whose reported fields are those of its columns.
Kind simple_kind(api::Gvr gvr, std::string_view name, std::string_view short_name, std::vector<Column> columns) {
  Kind kind{std::move(gvr), name, short_name, {}, std::move(columns)};
  for (const Column& column : kind.columns) kind.fields.push_back(column.path);
  return kind;
}

std::vector<Kind> make_kinds() {
  const Column images{"IMAGES", "spec.template.spec.containers[].image", "<none>", true};
  const Column init_images{"INIT-IMAGES", "spec.template.spec.initContainers[].image", "<none>", true};
  const Column desired{"DESIRED", "spec.replicas", "0"}, ready{"READY", "status.readyReplicas", "0"};
  const Column updated{"UP-TO-DATE", "status.updatedReplicas", "0"};
  return {
      pod_kind(),
      node_kind(),
      simple_kind({"apps", "v1", "deployments"}, "Deployment", "deploy",
                  {desired, ready, updated, {"AVAILABLE", "status.availableReplicas", "0"}, images, init_images}),
      simple_kind({"apps", "v1", "replicasets"}, "ReplicaSet", "rs", {desired, ready, images, init_images}),
      simple_kind({"apps", "v1", "statefulsets"}, "StatefulSet", "sts", {desired, ready, updated, images, init_images}),
      simple_kind({"apps", "v1", "daemonsets"}, "DaemonSet", "ds",
                  {{"DESIRED", "status.desiredNumberScheduled", "0"},
                   {"READY", "status.numberReady", "0"},
                   {"UP-TO-DATE", "status.updatedNumberScheduled", "0"},
                   images,
                   init_images}),
      simple_kind({"batch", "v1", "jobs"}, "Job", "job",
                  {{"ACTIVE", "status.active", "0"},
                   {"SUCCEEDED", "status.succeeded", "0"},
                   {"FAILED", "status.failed", "0"},
                   images,
                   init_images}),
      simple_kind({"batch", "v1", "cronjobs"}, "CronJob", "cj",
                  {{"SCHEDULE", "spec.schedule"},
                   {"SUSPEND", "spec.suspend", "false"},
                   {"LAST-SUCCESS", "status.lastSuccessfulTime"},
                   {"IMAGES", "spec.jobTemplate.spec.template.spec.containers[].image", "<none>", true},
                   {"INIT-IMAGES", "spec.jobTemplate.spec.template.spec.initContainers[].image", "<none>", true}}),
      simple_kind({"", "v1", "persistentvolumeclaims"}, "PersistentVolumeClaim", "pvc",
                  {{"STATUS", "status.phase"},
                   {"CAPACITY", "status.capacity.storage"},
                   {"STORAGECLASS", "spec.storageClassName"},
                   {"REPLICATION", "summary.replication"},
                   {"COPIES", "summary.copies"},
                   {"REQUEST", "spec.resources.requests.storage", "<none>", true},
                   {"VOLUME", "spec.volumeName", "<none>", true}}),
      simple_kind({"skerry.io", "v1", "applications"}, "Application", "app",
                  {{"PHASE", "status.phase"},
                   {"HEALTH", "status.health"},
                   {"REVISION", "status.appliedRevision"},
                   {"APPLIED", "status.appliedAt", "<none>", true}})};
}

}  // namespace

bool Kind::is_selectable(std::string_view field) const {
  return field.find('[') == std::string_view::npos &&
         (std::ranges::count(fields, field) > 0 || std::ranges::count(kMetadataFields, field) > 0);
}

const std::vector<Kind>& kinds() {
  static const std::vector<Kind> all = make_kinds();
  return all;
}

Result<const Kind*> find_kind(std::string_view name) {
  const std::string wanted = to_lower(name);
  std::vector<std::string> known;
  for (const Kind& kind : kinds()) {
    const std::string& plural = kind.gvr.resource;
    if (wanted == plural || wanted + "s" == plural || wanted == kind.short_name) return &kind;
    known.push_back(plural);
  }
  return Error(Reason::kBadRequest,
               "sites do not report " + in_quotes(name.substr(0, 100)) + ". They report " + join(known, ", "));
}

Result<std::string> compact_object(const Kind& kind, const Json& object) {
  const std::string name = json::str(object, {"metadata", "name"});
  const Json& ns = json::find(object, {"metadata", "namespace"});
  if (!is_dns_subdomain(name) ||
      (kind.namespaced ? !is_dns_label(json::str(object, {"metadata", "namespace"})) : !ns.is_null()))
    return Error(Reason::kBadRequest, "a " + std::string(kind.name) + " has an invalid name or namespace");
  Json out = Json::object();
  for (const std::string_view field : kMetadataFields) copy_field(object, field, out);
  for (const std::string_view field : kind.fields) copy_field(object, field, out);
  for (const auto& label : json::object_or_empty(json::find(object, {"metadata", "labels"})).items())
    if (is_qualified_name(label.key()) && label.value().is_string() && is_label_value(label.value().get<std::string>()))
      out["metadata"]["labels"][label.key()] = label.value();
  if (const Json& owner = json::find(object, {"metadata", "annotations", kApplicationAnnotation}); is_short_text(owner))
    out["metadata"]["annotations"][kApplicationAnnotation] = owner;
  std::string text = json::dump(out);
  if (text.size() > kMaxObjectBytes)
    return Error(Reason::kBadRequest, std::string(kind.name) + " " + name + " is too large");
  return text;
}

std::vector<std::string> values_at(std::string_view object, std::string_view path) {
  std::vector<std::string> values;
  visit_values(object, path, [&](std::string_view value) { values.push_back(decoded_value(value)); });
  return values;
}

std::string value_at(std::string_view object, std::string_view path) {
  std::string_view first;
  visit_values(object, path, [&](std::string_view value) { first = first.empty() ? value : first; });
  return decoded_value(first);
}

void append_escaped_values(std::string_view object, std::string_view path, std::string& out) {
  const char* separator = "";
  visit_values(object, path, [&](std::string_view value) {
    out.append(std::exchange(separator, ",")).append(without_quotes(value));
  });
}

std::string key_of(std::string_view object) {
  return value_at(object, "metadata.namespace") + "/" + value_at(object, "metadata.name");
}

}  // namespace skerry::inventory
