#include "ops/migrate/assess_object.h"

#include "kube/api/decode.h"
#include "kube/api/defaults.h"
#include "kube/api/not_honoured.h"
#include "kube/api/pod.h"
#include "kube/api/validation.h"
#include "kube/corefile/translate.h"
#include "lib/base/strings.h"
#include "ops/migrate/packaged.h"

namespace skerry::migrate {
namespace {

// The API's own messages quote values, which may be secret in any kind.
std::string rejected_fields(const Error& error) {
  std::vector<std::string> fields;
  if (error.details)
    for (const ErrorCause& cause : error.details->causes) fields.push_back(cause.field + " (" + cause.reason + ")");
  return join(fields, ", ");
}

const Json& pod_spec_in(const Json& object) {
  const Json& job = json::find(object, {"spec", "jobTemplate"});
  const Json& pod = json::find(job.is_null() ? object : job, {"spec", "template"});
  return json::find(pod.is_null() ? object : pod, "spec");
}

// A Deployment's earlier revisions and finished pods start no containers.
bool is_past_workload(const api::Resource& row, const Json& object) {
  if (row.is("apps", "ReplicaSet"))
    return json::integer(object, {"spec", "replicas"}) == 0 &&
           !json::find(object, {"metadata", "ownerReferences"}).empty();
  const std::string phase = json::str(object, {"status", "phase"});
  return row.is("", "Pod") && (phase == "Succeeded" || phase == "Failed");
}

class ObjectAssessment {
 public:
  ObjectAssessment(const api::Resource& row, const api::Object& object)
      : row_(row), key_(object.key()), object_(object.json()) {}

  Findings run(const ClusterFacts& cluster) {
    if (!decode()) return findings_;
    validate();
    if (row_.custom == nullptr && !is_past_workload(row_, object_)) {
      check_ignored_fields();
      check_runtime(cluster, pod_spec_in(object_));
    }
    if (row_.is("", "Pod")) check_restart();
    if (row_.is("", "Node")) check_operating_system();
    if (row_.is("", "ConfigMap") && key_ == corefile::kCustomKey) check_dns_settings();
    if (row_.is("", "ConfigMap")) check_packaged_settings(cluster);
    if (row_.is("upgrade.cattle.io", "Plan") &&
        json::str(object_, {"spec", "upgrade", "image"}).find("k3s-upgrade") != std::string::npos)
      add(Verdict::kBlocker, "UpgradesK3s", "The Plan would cordon nodes to upgrade k3s. Delete it.");
    if (needs_traefik(row_.gvr()))
      add(Verdict::kDiffers, "NeedsTraefik",
          "The built-in ingress does not read this kind, so it cannot replace Traefik.");
    return findings_;
  }

 private:
  void add(Verdict verdict, const char* reason, std::string message) {
    findings_.push_back({verdict, reason, subject_of(row_.gvr(), key_), std::move(message)});
  }

  bool decode() {
    std::vector<std::string> unknown;
    Status decoded = api::decode(row_, object_, api::FieldValidation::kWarn, unknown);
    if (decoded) decoded = api::set_defaults(row_, object_);
    if (!decoded) {
      add(Verdict::kBlocker, "Invalid",
          "Skerry cannot decode the object" + (row_.is("", "Secret") ? "." : ": " + decoded.error().message));
      return false;
    }
    for (const std::string& field : unknown) add(Verdict::kDiffers, "UnknownField", "Skerry drops the " + field + ".");
    return true;
  }

  // Some rules apply only to new objects. Pods are not created again from their stored form.
  void validate() {
    if (const Status kept = api::validate_update(row_, object_, object_); !kept)
      return add(Verdict::kBlocker, "Invalid", "Skerry rejects " + rejected_fields(kept.error()) + ".");
    if (row_.is("", "Pod")) return;
    if (const Status created = api::validate_create(row_, object_); !created)
      add(Verdict::kDiffers, "InvalidIfNew",
          "In a new object, Skerry rejects " + rejected_fields(created.error()) + ".");
  }

  void check_ignored_fields() {
    for (const std::string& text : api::not_honoured(row_, object_)) {
      // An unsupported kind of volume or projected source keeps a pod from starting.
      const bool fails_mount = text.find("of this kind") != std::string::npos;
      add(fails_mount ? Verdict::kBlocker : Verdict::kDiffers, "NotHonoured", text);
    }
  }

  void check_runtime(const ClusterFacts& cluster, const Json& pod_spec) {
    for (const Json& volume : json::list_of(pod_spec, "volumes")) {
      const std::string path = clean_path(json::str(volume, {"hostPath", "path"}));
      if (path.ends_with("/containerd.sock") || path.find("/k3s/containerd") != std::string::npos ||
          path.find("/k3s/agent/containerd") != std::string::npos)
        add(Verdict::kBlocker, "Containerd", "The pod mounts " + path + ", but Skerry has no containerd.");
    }
    const std::string name = json::str(pod_spec, "runtimeClassName");
    if (!name.empty() && json::str(cluster.find(api::kRuntimeClasses, name), "handler") != "crun")
      add(Verdict::kNotChecked, "RuntimeClass",
          "The RuntimeClass " + name + " needs an OCI runtime on the node. A containerd shim does not work.");
  }

  void check_restart() {
    if (api::is_pod_active(object_) && json::str(object_, {"spec", "restartPolicy"}) == "Never" &&
        json::str(object_, {"status", "phase"}) == "Running")
      add(Verdict::kDiffers, "Interrupted", "A migration ends this pod as Failed, because it may not restart.");
  }

  void check_packaged_settings(const ClusterFacts& cluster) {
    if (const std::string paths = json::str(object_, {"data", "config.json"});
        key_ == "kube-system/local-path-config" && paths.find("/storage") == std::string::npos)
      add(Verdict::kDiffers, "LocalVolume",
          "New volumes go to default-local-storage-path, whatever this ConfigMap says.");
    if (key_ != "kube-system/coredns") return;
    const std::string hosts = json::str(object_, {"data", "NodeHosts"});
    for (const std::string_view line : split(hosts, '\n'))
      if (const std::string name(trim(line).substr(trim(line).find_last_of(" \t") + 1));
          !name.empty() && cluster.is_complete(api::kNodes) && cluster.find(api::kNodes, name).is_null())
        add(Verdict::kDiffers, "DNS",
            "Skerry's DNS server does not read the entry " + name + " in NodeHosts. Move it to coredns-custom.");
  }

  void check_operating_system() {
    const std::string system = json::str(object_, {"status", "nodeInfo", "operatingSystem"});
    if (!system.empty() && system != "linux") add(Verdict::kBlocker, "OperatingSystem", "Skerry runs only on Linux.");
  }

  void check_dns_settings() {
    const auto translation = corefile::translate(json::object_or_empty(json::find(object_, "data")), Json::object());
    if (!translation) return add(Verdict::kBlocker, "DNS", translation.error().message);
    for (const std::string& warning : translation->warnings) add(Verdict::kDiffers, "DNS", warning);
  }

  const api::Resource& row_;
  std::string key_;
  Json object_;
  Findings findings_;
};

}  // namespace

Findings assess_object(const ClusterFacts& cluster, const api::Resource& row, const api::Object& object) {
  return ObjectAssessment(row, object).run(cluster);
}

}  // namespace skerry::migrate
