#include "kube/api/not_honoured.h"

#include <algorithm>
#include <array>
#include <string_view>

#include "kube/api/metrics.h"
#include "kube/api/validate_names.h"
#include "lib/base/duration.h"

namespace skerry::api {
namespace {

// src/node/volumes does these; FailedMount tells of any other.
constexpr auto kVolumes =
    std::to_array<std::string_view>({"emptyDir", "hostPath", "configMap", "secret", "downwardAPI", "projected",
                                     "persistentVolumeClaim", "ephemeral", "nfs", "iscsi", "csi", "image"});

bool given(const Json& v) { return !v.is_null() && !(v.is_structured() && v.empty()) && v != ""; }

class Warnings {
 public:
  void add(const std::string& path, const std::string& what) {
    out_.push_back(path + ": " + what + " not honoured yet");
  }
  void explain(const std::string& path, const std::string& why) { out_.push_back(path + ": " + why); }
  void add_all(const std::vector<std::string>& more) { out_.insert(out_.end(), more.begin(), more.end()); }
  void if_given(const Json& parent, const std::string& path, const char* field, const char* what) {
    if (given(json::find(parent, field))) add(path + "." + field, what);
  }
  std::vector<std::string> take() { return std::move(out_); }

 private:
  std::vector<std::string> out_;
};

void security_context(Warnings& w, const Json& sc, const std::string& path) {
  w.if_given(sc, path, "windowsOptions", "Windows options are");
}

void container_fields(Warnings& w, const Json& c, const std::string& path) {
  security_context(w, json::find(c, "securityContext"), path + ".securityContext");
}

void iscsi_fields(Warnings& w, const Json& source, const std::string& path) {
  if (json::boolean(source, {"iscsi", "chapAuthDiscovery"}))
    w.add(path + ".iscsi.chapAuthDiscovery", "CHAP for discovery is");
}

void volume_fields(Warnings& w, const Json& v, const std::string& path) {
  for (const auto& [kind, source] : json::object_or_empty(v).items())
    if (kind != "name" && !source.is_null() && std::find(kVolumes.begin(), kVolumes.end(), kind) == kVolumes.end())
      w.add(path + "." + kind, "volumes of this kind are");
  iscsi_fields(w, v, path);
  if (json::str(v, {"emptyDir", "medium"}).starts_with("HugePages")) w.add(path + ".emptyDir.medium", "huge pages are");
}

// Of a pod, or of a pod template at `path`, which then ends in a dot.
void template_fields(Warnings& w, const Json& pod, const std::string& path) {
  w.add_all(not_honoured_in_pod(json::find(pod, "spec"), path + "spec"));
  for (const char* key : {"kubernetes.io/ingress-bandwidth", "kubernetes.io/egress-bandwidth"})
    w.if_given(json::find(pod, {"metadata", "annotations"}), path + "metadata.annotations", key,
               "limits of bandwidth are");
}

void pod_fields(Warnings& w, const Json& pod) { template_fields(w, pod, ""); }
void workload_fields(Warnings& w, const Json& object) {
  template_fields(w, json::find(object, {"spec", "template"}), "spec.template.");
}
void cron_job_fields(Warnings& w, const Json& object) {
  template_fields(w, json::find(object, {"spec", "jobTemplate", "spec", "template"}),
                  "spec.jobTemplate.spec.template.");
}

// As src/net/proxy/frontend.cc and relay.cc read it.
void hold_fields(Warnings& w, const Json& service) {
  const Json &value = json::find(service, {"metadata", "annotations", kHoldConnections}),
             &spec = json::find(service, "spec");
  if (!value.is_string()) return;
  const std::string path = std::string("metadata.annotations.") + kHoldConnections;
  const auto hold = parse_duration(value.get<std::string>());
  const auto is_tcp = [](const Json& port) { return json::str(port, "protocol", "TCP") == "TCP"; };
  if (!hold || hold->count() < 0) w.explain(path, "it is no duration, such as 60s, so no connection is held");
  else if (*hold > std::chrono::minutes(10)) w.explain(path, "connections are held for 10m at most");
  else if (json::str(spec, "clusterIP") == "None" || json::str(spec, "type") == "ExternalName" ||
           std::ranges::none_of(json::list_of(spec, "ports"), is_tcp))
    w.explain(path, "only connections to a TCP port of a cluster IP are held");
}

void service_fields(Warnings& w, const Json& service) {
  hold_fields(w, service);
  if (json::str(service, {"spec", "type"}) == "ExternalName" && is_ipv4(json::str(service, {"spec", "externalName"})))
    w.explain("spec.externalName",
              "DNS treats it as a name, which does not resolve. For an address, use a Service with an EndpointSlice");
}

void network_policy_fields(Warnings& w, const Json& policy) {
  const auto types = json::strings(json::find(policy, {"spec", "policyTypes"}));
  for (const auto& [field, type] : {std::pair{"ingress", "Ingress"}, {"egress", "Egress"}})
    if (!types.empty() && given(json::find(policy, {"spec", field})) && std::ranges::count(types, type) == 0)
      w.explain(std::string("spec.") + field, std::string("these rules have no effect, as policyTypes lacks ") + type);
}

void persistent_volume_fields(Warnings& w, const Json& volume) {
  const Json& spec = json::find(volume, "spec");
  if (json::str(spec, "persistentVolumeReclaimPolicy") == "Recycle")
    w.add("spec.persistentVolumeReclaimPolicy", "the policy Recycle is");
  iscsi_fields(w, spec, "spec");
  for (const char* kind : {"awsElasticBlockStore", "azureDisk", "azureFile", "cephfs", "cinder", "fc", "flexVolume",
                           "flocker", "gcePersistentDisk", "glusterfs", "photonPersistentDisk", "portworxVolume",
                           "quobyte", "rbd", "scaleIO", "storageos", "vsphereVolume"})
    w.if_given(spec, "spec", kind, "volumes of this kind are");
}

void csi_driver_fields(Warnings& w, const Json& driver) {
  for (const char* field : {"seLinuxMount", "nodeAllocatableUpdatePeriodSeconds", "preventPodSchedulingIfMissing"})
    if (const Json& value = json::find(driver, {"spec", field}); given(value) && value != false)
      w.add(std::string("spec.") + field, "this option is");
}

using FieldsOfKind = void (*)(Warnings&, const Json&);

// The one list of kinds, for the warning and for the event.
FieldsOfKind fields_of_kind(const Resource& row) {
  static constexpr struct {
    const char *group, *kind;
    FieldsOfKind check;
  } kKinds[] = {{"", "Pod", pod_fields},
                {"", "ReplicationController", workload_fields},
                {"batch", "CronJob", cron_job_fields},
                {"", "Service", service_fields},
                {"", "PersistentVolume", persistent_volume_fields},
                {"networking.k8s.io", "NetworkPolicy", network_policy_fields},
                {"storage.k8s.io", "CSIDriver", csi_driver_fields}};
  for (const auto& one : kKinds)
    if (row.is(one.group, one.kind)) return one.check;
  return !row.custom && (row.group == "apps" || row.group == "batch") ? workload_fields : nullptr;
}

}  // namespace

bool may_be_not_honoured(const Resource& row) { return !row.acted_on || fields_of_kind(row) != nullptr; }

std::vector<std::string> not_honoured_in_pod(const Json& spec, const std::string& path) {
  Warnings w;
  const Json& sc = json::find(spec, "securityContext");
  security_context(w, sc, path + ".securityContext");
  if (json::str(sc, "seLinuxChangePolicy") == "MountOption")
    w.add(path + ".securityContext.seLinuxChangePolicy", "labelling by a mount option is");
  for (const char* list : {"initContainers", "containers", "ephemeralContainers"}) {
    const Json& containers = json::array_or_empty(json::find(spec, list));
    for (size_t i = 0; i < containers.size(); ++i)
      container_fields(w, containers[i], path + "." + list + "[" + std::to_string(i) + "]");
  }
  const Json& volumes = json::array_or_empty(json::find(spec, "volumes"));
  for (size_t i = 0; i < volumes.size(); ++i)
    volume_fields(w, volumes[i], path + ".volumes[" + std::to_string(i) + "]");
  w.if_given(spec, path, "schedulingGroup", "PodGroups (gangs are made with labels here) are");
  return w.take();
}

std::vector<std::string> not_honoured_in_whole_pod(const Json& pod) {
  Warnings w;
  pod_fields(w, pod);
  return w.take();
}

std::vector<std::string> not_honoured(const Resource& row, const Json& object) {
  std::vector<std::string> out;
  if (!row.acted_on)
    out.push_back("no part of Skerry acts on " + row.group_resource() +
                  " yet: the object is stored, nothing else happens");
  Warnings w;
  if (const FieldsOfKind check = fields_of_kind(row)) check(w, object);
  for (std::string& text : w.take()) out.push_back(std::move(text));
  return out;
}

}  // namespace skerry::api
