#include "api/not_honoured.h"

#include <algorithm>
#include <array>
#include <string_view>

namespace skerry::api {
namespace {

// src/agent/volumes does these; FailedMount tells of any other.
constexpr auto kVolumes =
    std::to_array<std::string_view>({"emptyDir", "hostPath", "configMap", "secret", "downwardAPI", "projected",
                                     "persistentVolumeClaim", "ephemeral", "nfs", "iscsi", "csi", "image"});
constexpr std::array<std::string_view, 4> kProjections = {"configMap", "secret", "downwardAPI", "serviceAccountToken"};

bool given(const Json& v) { return !v.is_null() && !(v.is_structured() && v.empty()) && v != ""; }

class Warnings {
 public:
  void add(const std::string& path, const std::string& what) {
    out_.push_back(path + ": " + what + " not honoured yet");
  }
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
  const Json& env = json::array_or_empty(json::find(c, "env"));
  for (size_t i = 0; i < env.size(); ++i)
    if (given(json::find(env[i], {"valueFrom", "fileKeyRef"})))
      w.add(path + ".env[" + std::to_string(i) + "].valueFrom.fileKeyRef", "variables from files are");
}

void volume_fields(Warnings& w, const Json& v, const std::string& path) {
  for (const auto& [kind, source] : json::object_or_empty(v).items())
    if (kind != "name" && !source.is_null() && std::find(kVolumes.begin(), kVolumes.end(), kind) == kVolumes.end())
      w.add(path + "." + kind, "volumes of this kind are");
  if (json::str(v, {"emptyDir", "medium"}).starts_with("HugePages")) w.add(path + ".emptyDir.medium", "huge pages are");
  const Json& sources = json::array_or_empty(json::find(v, {"projected", "sources"}));
  for (size_t i = 0; i < sources.size(); ++i)
    for (const auto& [kind, source] : json::object_or_empty(sources[i]).items())
      if (!source.is_null() && std::find(kProjections.begin(), kProjections.end(), kind) == kProjections.end())
        w.add(path + ".projected.sources[" + std::to_string(i) + "]." + kind, "projected sources of this kind are");
}

}  // namespace

std::vector<std::string> not_honoured_in_pod(const Json& spec, const std::string& path) {
  Warnings w;
  const Json& sc = json::find(spec, "securityContext");
  security_context(w, sc, path + ".securityContext");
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

std::vector<std::string> not_honoured(const Resource& row, const Json& object) {
  std::vector<std::string> out;
  if (!row.acted_on)
    out.push_back("no part of Skerry acts on " + row.group_resource() +
                  " yet: the object is stored, nothing else happens");
  auto add = [&](std::vector<std::string> more) { out.insert(out.end(), more.begin(), more.end()); };
  if (row.is("", "Pod")) add(not_honoured_in_pod(json::find(object, "spec"), "spec"));
  else if (row.is("batch", "CronJob"))
    add(not_honoured_in_pod(json::find(object, {"spec", "jobTemplate", "spec", "template", "spec"}),
                            "spec.jobTemplate.spec.template.spec"));
  else if (!row.custom)
    add(not_honoured_in_pod(json::find(object, {"spec", "template", "spec"}), "spec.template.spec"));
  if (row.is("", "PersistentVolume") && json::str(object, {"spec", "persistentVolumeReclaimPolicy"}) == "Recycle")
    out.push_back("spec.persistentVolumeReclaimPolicy: the policy Recycle is not honoured yet");
  if (row.is("storage.k8s.io", "CSIDriver"))
    for (const char* field : {"seLinuxMount", "nodeAllocatableUpdatePeriodSeconds"})
      if (const Json& value = json::find(object, {"spec", field}); given(value) && value != false)
        out.push_back(std::string("spec.") + field + ": this option is not honoured yet");
  if (row.is("resource.k8s.io", "DeviceClass") && given(json::find(object, {"spec", "extendedResourceName"})))
    out.push_back("spec.extendedResourceName: devices of a class as an extended resource are not honoured yet");
  return out;
}

}  // namespace skerry::api
