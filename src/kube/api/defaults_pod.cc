// Defaults of pods, and of the volumes that share their sources.
#include "kube/api/default_fields.h"
#include "kube/api/defaults.h"
#include "kube/api/kinds.h"
#include "kube/api/pod.h"

namespace skerry::api {
namespace {

void http_get(Json& get) {
  put_text(get, "path", "/");
  put_text(get, "scheme", "HTTP");
}

void probe(Json& p) {
  put_number(p, "timeoutSeconds", 1);
  put_number(p, "periodSeconds", 10);
  put_number(p, "successThreshold", 1);
  put_number(p, "failureThreshold", 3);
  if (Json* get = at(p, "httpGet")) http_get(*get);
  if (Json* grpc = at(p, "grpc")) put(*grpc, "service", "");
}

void field_ref(Json& parent) {
  if (Json* ref = at(parent, "fieldRef")) put_text(*ref, "apiVersion", "v1");
}

void round_resources(Json& resources) {
  round_amounts(resources, "limits");
  round_amounts(resources, "requests");
}

// Requests that are not given equal their limits.
void requests_from_limits(Json& resources) {
  Json* limits = at(resources, "limits");
  if (limits == nullptr || limits->empty()) return;
  Json& requests = make(resources, "requests");
  for (const auto& [name, amount] : limits->items())
    if (!requests.contains(name)) requests[name] = amount;
}

// A pod with limits of its own asks for what its containers ask, or else for those limits.
void pod_level_resources(Json& spec, Json& resources) {
  round_resources(resources);
  if (at(resources, "limits") == nullptr && at(resources, "requests") == nullptr) return;
  for (const auto& [name, total] : containers_total(spec, "limits"))
    if (name.starts_with("hugepages-") && !json::find(resources, "requests").contains(name))
      put(make(resources, "limits"), name.c_str(), total.to_string());
  if (at(resources, "limits") == nullptr) return;
  for (const auto& [name, total] : containers_total(spec, "requests"))
    if (name == "cpu" || name == "memory") put(make(resources, "requests"), name.c_str(), total.to_string());
  for (const auto& [name, limit] : resources["limits"].items())
    if (is_pod_level_resource(name)) put(make(resources, "requests"), name.c_str(), limit);
}

// podIP is the first of podIPs, and wins where they differ.
void pod_addresses(Json& status) {
  const Json& all = list_of(status, "podIPs");
  const std::string one = json::str(status, "podIP"), first = all.empty() ? "" : json::str(all[0], "ip");
  if (one == first) return;
  if (one.empty()) status["podIP"] = first;
  else status["podIPs"] = Json::array({{{"ip", one}}});
}

// ":latest", also implied by no tag and no digest. Not what cannot be the name of an image.
bool is_latest(std::string_view image) {
  const size_t digest = image.find('@');
  const std::string_view named = image.substr(0, digest), last = named.substr(named.rfind('/') + 1);
  const std::string_view repository = last.substr(0, last.find(':')), tag = last.substr(repository.size());
  if (repository.empty() || named.size() - tag.size() > 255 ||
      repository.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789._-") != repository.npos)
    return false;
  return tag.empty() ? digest == image.npos : tag == ":latest";
}

void container(Json& c) {
  if (Json* resources = at(c, "resources")) round_resources(*resources);
  put_text(c, "imagePullPolicy", is_latest(json::str(c, "image")) ? "Always" : "IfNotPresent");
  put_text(c, "terminationMessagePath", "/dev/termination-log");
  put_text(c, "terminationMessagePolicy", "File");
  for (const char* key : {"livenessProbe", "readinessProbe", "startupProbe"})
    if (Json* p = at(c, key)) probe(*p);
  if (Json* lifecycle = at(c, "lifecycle"))
    for (const char* key : {"postStart", "preStop"})
      if (Json* handler = at(*lifecycle, key))
        if (Json* get = at(*handler, "httpGet")) http_get(*get);
  each(c, "ports", [](Json& p) { put_text(p, "protocol", "TCP"); });
  each(c, "env", [](Json& e) {
    if (Json* from = at(e, "valueFrom")) {
      field_ref(*from);
      if (Json* resource = at(*from, "resourceFieldRef")) put(*resource, "divisor", "0");
      if (Json* file = at(*from, "fileKeyRef")) put(*file, "optional", false);
    }
  });
}

void downward_items(Json& source) {
  each(source, "items", [](Json& i) {
    field_ref(i);
    if (Json* resource = at(i, "resourceFieldRef")) put(*resource, "divisor", "0");
  });
}

// Kinds of disks that pods and PersistentVolumes name alike.
void network_disk(Json& v) {
  if (Json* source = at(v, "iscsi")) put_text(*source, "iscsiInterface", "default");
  if (Json* source = at(v, "rbd")) {
    put_text(*source, "pool", "rbd");
    put_text(*source, "user", "admin");
    put_text(*source, "keyring", "/etc/ceph/keyring");
  }
  if (Json* source = at(v, "azureDisk")) {
    put(*source, "cachingMode", "ReadWrite");
    put(*source, "kind", "Shared");
    put(*source, "fsType", "ext4");
    put(*source, "readOnly", false);
  }
  if (Json* source = at(v, "scaleIO")) {
    put_text(*source, "storageMode", "ThinProvisioned");
    put_text(*source, "fsType", "xfs");
  }
}

void volume(Json& v) {
  if (v.size() == 1 && v.contains("name")) v["emptyDir"] = Json::object();
  for (const char* key : {"configMap", "secret", "downwardAPI", "projected"})
    if (Json* source = at(v, key)) put(*source, "defaultMode", 420);
  if (Json* source = at(v, "downwardAPI")) downward_items(*source);
  if (Json* source = at(v, "hostPath")) put(*source, "type", "");
  if (Json* projected = at(v, "projected"))
    each(*projected, "sources", [](Json& s) {
      if (Json* token = at(s, "serviceAccountToken")) put(*token, "expirationSeconds", 3600);
      if (Json* down = at(s, "downwardAPI")) downward_items(*down);
    });
  network_disk(v);
  if (Json* ephemeral = at(v, "ephemeral"))
    if (Json* claim = at(*ephemeral, "volumeClaimTemplate"))
      if (Json* spec = at(*claim, "spec")) put(*spec, "volumeMode", "Filesystem");
  if (Json* image = at(v, "image"))
    put_text(*image, "pullPolicy", is_latest(json::str(*image, "reference")) ? "Always" : "IfNotPresent");
}

// Host ports are the container's ports on the host network.
void host_ports(Json& c) {
  each(c, "ports", [](Json& p) {
    if (json::integer(p, "hostPort") == 0) p["hostPort"] = json::integer(p, "containerPort");
  });
}

void volume_source_of_pv(Json& spec) {
  if (Json* source = at(spec, "hostPath")) put(*source, "type", "");
  network_disk(spec);
}

}  // namespace

void set_pod_spec_defaults(Json& spec) {
  put_text(spec, "dnsPolicy", "ClusterFirst");
  put_text(spec, "restartPolicy", "Always");
  put(spec, "securityContext", Json::object());
  put(spec, "terminationGracePeriodSeconds", 30);
  put_text(spec, "schedulerName", "default-scheduler");
  // Both names of one field; the newer one wins.
  if (std::string name = json::str(spec, "serviceAccountName", json::str(spec, "serviceAccount")); !name.empty()) {
    spec["serviceAccountName"] = name;
    spec["serviceAccount"] = name;
  }
  round_amounts(spec, "overhead");
  each(spec, "containers", container);
  each(spec, "initContainers", container);
  each(spec, "ephemeralContainers", container);
  each(spec, "volumes", volume);
}

void default_pod(Json& object) {
  Json& spec = make(object, "spec");
  put(spec, "enableServiceLinks", true);
  set_pod_spec_defaults(spec);
  // Only in pods themselves, not in templates.
  for (const char* list : {"containers", "initContainers"})
    each(spec, list, [&](Json& c) {
      if (Json* resources = at(c, "resources")) requests_from_limits(*resources);
      if (json::boolean(spec, "hostNetwork")) host_ports(c);
    });
  if (Json* resources = at(spec, "resources")) pod_level_resources(spec, *resources);
  if (json::integer(spec, "terminationGracePeriodSeconds") < 0) spec["terminationGracePeriodSeconds"] = 1;
  pod_addresses(make(object, "status"));
}

void default_volume(Json& object) {
  put_text(make(object, "status"), "phase", "Pending");
  Json& spec = make(object, "spec");
  put_text(spec, "persistentVolumeReclaimPolicy", "Retain");
  put(spec, "volumeMode", "Filesystem");
  volume_source_of_pv(spec);
}

}  // namespace skerry::api
