// Where a volume comes from, in a pod or in a PersistentVolume: a row for each kind of source.
#include "kube/api/validate/pod_rules.h"
#include "lib/base/regex.h"
#include "lib/base/strings.h"

namespace skerry::api {
namespace {

struct VolumeUse {
  const Spot &holder, &name;
  bool persistent;
};

void check_empty_dir(const Spot& source, const VolumeUse&) {
  if (const Spot size = source["sizeLimit"]; size.amount().negative())
    size.forbidden("SizeLimit field must be a valid resource quantity");
}

void check_host_path(const Spot& source, const VolumeUse&) {
  if (source["path"].empty()) return;
  source["path"].check(backstep_problem);
  source["type"].one_of(" BlockDevice CharDevice Directory DirectoryOrCreate File FileOrCreate Socket");  // or ""
}

void check_git_repo(const Spot& source, const VolumeUse&) { source["directory"].allow(inner_path_problem); }

void check_partition(const Spot& source, const VolumeUse&) { source["partition"].between(1, 255); }

void check_nfs(const Spot& source, const VolumeUse&) {
  if (!source["path"].text().starts_with('/')) source["path"].invalid("must be an absolute path");
}

void check_iscsi_name(const Spot& name, const VolumeUse& use) {
  static const Regex kForm =
      *Regex::compile(R"(^iqn\.\d{4}-\d{2}\.[-.0-9A-Za-z]+:[^,;*&$|\s]+$|^eui.[0-9A-Za-z]{16}$|^naa.[0-9A-Za-z]{32}$)");
  if (kForm.search(name.text())) return;
  name.invalid(use.persistent || is_among(name.text().substr(0, 3), "iqn eui naa")
                   ? "must be valid format"
                   : "must be valid format starting with iqn, eui, or naa");
}

void check_iscsi(const Spot& source, const VolumeUse& use) {
  const Spot secret = source["secretRef"], initiator = source["initiatorName"], portal = source["targetPortal"];
  if (!source["iqn"].empty()) check_iscsi_name(source["iqn"], use);
  source["lun"].between(0, 255);
  if (!secret && (source["chapAuthDiscovery"].is_true() || source["chapAuthSession"].is_true())) secret.required();
  if (use.persistent) secret.need_all("name");
  if (!initiator) return;
  check_iscsi_name(initiator.told_at(source["initiatorname"]), use);
  if (use.name.text().size() + portal.text().size() < 64) return;
  const Spot blamed = use.persistent ? portal.told_at(source["targetportal"]) : use.name;
  blamed.invalid(
      "Total length of <volume name>:<iscsi.targetPortal> must be under 64 characters if iscsi.initiatorName is "
      "specified.");
}

void check_glusterfs(const Spot& source, const VolumeUse&) {
  if (const Spot ns = source["endpointsNamespace"]; ns && ns.empty())
    ns.invalid("if the endpointnamespace is set, it must be a valid namespace name");
  else ns.allow(dns_label_problem);
}

void check_flocker(const Spot& source, const VolumeUse&) {
  source.need("one of datasetName and datasetUUID is required");
  if (source.size() > 1)
    source.invalid_text("resource", "datasetName and datasetUUID can not be specified simultaneously");
  if (const Spot name = source["datasetName"]; name.text().find('/') != std::string::npos)
    name.invalid("must not contain '/'");
}

void check_source_secret(const Spot& source, const VolumeUse& use) {
  source["secretRef"].need_all(use.persistent ? "name namespace" : "name");
}

void check_quobyte(const Spot& source, const VolumeUse&) {
  static const Regex kPair = *Regex::compile(R"(^(\[[^\[\]]*\]|[^\[\]:]*):[^\[\]:]*$)");
  constexpr const char* kForm = "must be a host:port pair or multiple pairs separated by commas";
  const Spot registry = source["registry"];
  if (!registry.need(kForm)) return;
  if (source["tenant"].text().size() > 64)
    return source["tenant"].required("must be a UUID and may not exceed a length of 64 characters");
  for (std::string_view pair : split(registry.text(), ','))
    if (!kPair.search(pair)) return registry.invalid(kForm);
}

void check_fibre_channel(const Spot& source, const VolumeUse&) {
  const Spot targets = source["targetWWNs"], lun = source["lun"];
  if (source["wwids"].empty()) targets.need("must specify either targetWWNs or wwids, but not both");
  else if (!targets.empty()) targets.invalid("targetWWNs and wwids can not be specified simultaneously");
  if (!targets.empty() && lun.need("lun is required if targetWWNs is specified")) lun.between(0, 255);
}

void check_flex_options(const Spot& source, const VolumeUse&) {
  for (const Spot& option : source["options"]) {
    const std::string domain = std::string(".").append(to_lower(option.name().substr(0, option.name().find('/'))));
    if (domain.ends_with(".kubernetes.io") || domain.ends_with(".k8s.io"))
      option.invalid_text(option.name(), "kubernetes.io and k8s.io namespaces are reserved");
  }
}

void check_azure_file(const Spot& source, const VolumeUse&) {
  if (const Spot ns = source["secretNamespace"]) ns.need();
}

void check_azure_disk(const Spot& source, const VolumeUse&) {
  source["cachingMode"].one_of("None ReadOnly ReadWrite");
  source["kind"].one_of("Dedicated Managed Shared");
  const Spot uri = source["diskURI"];
  const bool managed = source["kind"].is("Managed");
  if (managed && !uri.text().starts_with("/subscriptions/"))
    uri.unsupported("/subscriptions/{sub-id}/resourcegroups/{group-name}/providers/microsoft.compute/disks/{disk-id}");
  if (!managed && !uri.text().starts_with("https://"))
    uri.unsupported("https://{account-name}.blob.core.windows.net/{container-name}/{disk-name}.vhd");
}

void check_storage_os(const Spot& source, const VolumeUse& use) {
  source["volumeName"].allow(dns_label_problem);
  source["volumeNamespace"].allow(dns_label_problem);
  check_source_secret(source, use);
}

void check_local_disk(const Spot& source, const VolumeUse& use) {
  source["path"].check(backstep_problem);
  if (const Spot affinity = use.holder["nodeAffinity"]; !affinity)
    affinity.required("Local volume requires node affinity");
}

void check_csi(const Spot& source, const VolumeUse& use) {
  check_driver_name(source["driver"]);
  if (!use.persistent) {
    source["nodePublishSecretRef"].need_all("name");
    return source["nodePublishSecretRef.name"].told_at(source["name"]).allow(dns_subdomain_problem);
  }
  source["volumeHandle"].need();
  for (const char* key :
       {"controllerPublishSecretRef", "controllerExpandSecretRef", "nodePublishSecretRef", "nodeExpandSecretRef"})
    if (const Spot secret = source[key]) {
      secret["name"].need(dns_subdomain_problem);
      secret["namespace"].need(dns_label_problem);
    }
}

void check_image_volume(const Spot& source, const VolumeUse&) {
  source["pullPolicy"].one_of("Always IfNotPresent Never");
}

struct SourceKind {
  const char* key;
  const char* required = "";
  void (*check)(const Spot& source, const VolumeUse& use) = nullptr;
  const char* warning = "";
};

// Of several, the first counts and the others are too many.
constexpr SourceKind kSourceKinds[] = {
    {"emptyDir", "", check_empty_dir},
    {"hostPath", "path", check_host_path},
    {"gitRepo", "repository", check_git_repo, "deprecated in v1.11, and disabled by default in v1.33+"},
    {"gcePersistentDisk", "pdName", check_partition},
    {"awsElasticBlockStore", "volumeID", check_partition},
    {"secret", "secretName"},
    {"nfs", "server path", check_nfs},
    {"iscsi", "targetPortal iqn", check_iscsi},
    {"glusterfs", "endpoints path", check_glusterfs, "deprecated in v1.25, non-functional in v1.26+"},
    {"flocker", "", check_flocker, "deprecated in v1.22, non-functional in v1.25+"},
    {"persistentVolumeClaim", "claimName"},
    {"rbd", "monitors image", nullptr, "deprecated in v1.28, non-functional in v1.31+"},
    {"cinder", "volumeID", check_source_secret},
    {"cephfs", "monitors", nullptr, "deprecated in v1.28, non-functional in v1.31+"},
    {"quobyte", "volume", check_quobyte, "deprecated in v1.22, non-functional in v1.25+"},
    {"downwardAPI"},
    {"fc", "", check_fibre_channel},
    {"flexVolume", "driver", check_flex_options},
    {"configMap", "name"},
    {"azureFile", "secretName shareName", check_azure_file},
    {"vsphereVolume", "volumePath"},
    {"photonPersistentDisk", "pdID", nullptr, "deprecated in v1.11, non-functional in v1.16+"},
    {"portworxVolume", "volumeID"},
    {"azureDisk", "diskName diskURI", check_azure_disk},
    {"storageos", "volumeName", check_storage_os, "deprecated in v1.22, non-functional in v1.25+"},
    {"projected"},
    {"scaleIO", "gateway system volumeName", nullptr, "deprecated in v1.16, non-functional in v1.22+"},
    {"local", "path", check_local_disk},
    {"csi", "", check_csi},
    {"ephemeral"},
    {"image", "", check_image_volume},
};

// Some of Kubernetes' messages spell a source in a way of their own.
Spot spelled(const Spot& source, const Spot& holder, std::string_view key, const char* spelling) {
  return source.name() == key ? source.told_at(holder[spelling]) : source;
}

}  // namespace

void check_driver_name(const Spot& name) {
  name.need();
  name.no_longer_than(63);
  name.check([](std::string_view text) { return dns_subdomain_problem(to_lower(text)); });
}

std::string_view check_volume_source(const Spot& holder, const Spot& name, bool persistent) {
  std::string_view first;
  for (const SourceKind& kind : kSourceKinds) {
    Spot source = holder.member(kind.key);
    if (!source) continue;
    if (!first.empty()) {
      source = spelled(spelled(source, holder, "cephfs", "cephFS"), holder, "downwardAPI", "downwarAPI");
      source.forbidden("may not specify more than 1 volume type");
      continue;
    }
    first = kind.key;
    spelled(source, holder, "storageos", "storageOS").warn(kind.warning);
    source = spelled(source, holder, "gcePersistentDisk", "persistentDisk");
    source.need_all(kind.required);
    if (kind.check != nullptr) kind.check(source, {holder, name, persistent});
  }
  if (first.empty()) holder.required("must specify a volume type");
  return first;
}

}  // namespace skerry::api
