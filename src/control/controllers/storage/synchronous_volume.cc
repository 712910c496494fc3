#include "control/controllers/storage/synchronous_volume.h"

#include "kube/api/storage.h"
#include "lib/base/duration.h"
#include "lib/base/strings.h"

namespace skerry::controllers {
namespace {

namespace replication = api::replication;

std::string synchronous_refusal(const Json& spec, const std::string& selected) {
  if (json::str(spec, "volumeMode") == "Block") return "synchronous volumes need volumeMode Filesystem";
  for (const std::string& mode : json::strings(json::find(spec, "accessModes")))
    if (mode != "ReadWriteOnce" && mode != "ReadWriteOncePod")
      return "synchronous volumes support ReadWriteOnce and ReadWriteOncePod, not " + mode;
  for (const char* field : {"selector", "volumeAttributesClassName"})
    if (const Json& value = json::find(spec, field); !value.empty() && value != "")
      return "synchronous volumes do not support spec." + std::string(field);
  if (api::Quantity::from_json(json::find(spec, {"resources", "requests", "storage"})).value() >
      replication::kLargestVolume)
    return "a synchronous volume can have at most 4Ti";
  if (selected.empty()) return "no node was selected: the class needs volumeBindingMode WaitForFirstConsumer";
  return "";
}

}  // namespace

Json synchronous_class() {
  return {
      {"apiVersion", "storage.k8s.io/v1"},   {"kind", "StorageClass"},    {"metadata", {{"name", replication::kClass}}},
      {"provisioner", replication::kDriver}, {"reclaimPolicy", "Delete"}, {"volumeBindingMode", "WaitForFirstConsumer"},
      {"allowVolumeExpansion", true}};
}

Result<CopySettings> copy_settings(const Json& parameters) {
  CopySettings settings;
  for (const auto& [key, value] : json::object_or_empty(parameters).items()) {
    const std::string text = json::str(parameters, key);
    if (key == "copies") {
      if (text != "2" && text != "3")
        return Error(Reason::kInvalid, R"(the parameter copies must be "2" or "3", not )" + in_quotes(text));
      settings.copies = text == "2" ? 2 : 3;
    } else if (key == "replaceAfter") {
      const auto time = parse_duration(text);
      if (!time || *time < seconds(1))
        return Error(
            Reason::kInvalid,
            "the parameter replaceAfter must be a duration of at least 1s, such as 10m, not " + in_quotes(text));
      settings.replace_after = std::chrono::floor<milliseconds>(*time);
    } else {
      return Error(Reason::kInvalid, "unknown parameter " + in_quotes(key) + ": there are copies and replaceAfter");
    }
  }
  return settings;
}

Result<Json> synchronous_volume(const Json& claim, const Json& storage_class, const std::string& selected,
                                const CopyHosts& hosts, const CopyPlacement& placement, const DataSource& source) {
  const Json &asked = json::find(claim, "spec"), &parameters = json::find(storage_class, "parameters");
  const CopySettings settings = TRY(copy_settings(parameters));
  if (std::string why = synchronous_refusal(asked, selected); !why.empty())
    return Error(Reason::kInvalid, std::move(why));
  if (!source.node.empty() && source.node != selected)
    return Error(Reason::kInvalid,
                 "the data source is on node " + in_quotes(source.node) + ", so the first pod must run there");
  replication::Record record{.version = 1, .copies = {{.node = selected}}};
  for (const CopyHost* host : spare_hosts(record, hosts, placement))
    if (source.node.empty() && record.copies.size() < settings.copies) record.copies.push_back({.node = host->name});

  const api::Meta meta = api::parse_meta(claim);
  const std::string name = synchronous_volume_name(meta);
  Json volume = {{"apiVersion", "v1"}, {"kind", "PersistentVolume"}};
  volume["metadata"] = {{"name", name}, {"finalizers", Json::array({kSynchronousFinalizer})}};
  volume["metadata"]["annotations"] = source.annotations;
  volume["metadata"]["annotations"][api::storage::kProvisionedBy] = replication::kDriver;
  replication::set_record(volume, record);
  Json& spec = volume["spec"];
  spec["accessModes"] = json::find(asked, "accessModes");
  spec["capacity"]["storage"] = json::find(asked, {"resources", "requests", "storage"});
  spec["claimRef"] = {{"apiVersion", "v1"},
                      {"kind", "PersistentVolumeClaim"},
                      {"namespace", meta.ns},
                      {"name", meta.name},
                      {"uid", meta.uid}};
  spec["csi"] = {{"driver", replication::kDriver}, {"volumeHandle", name}};
  if (!parameters.empty()) spec["csi"]["volumeAttributes"] = parameters;
  spec["persistentVolumeReclaimPolicy"] = json::str(storage_class, "reclaimPolicy", "Delete");
  spec["storageClassName"] = json::str(storage_class, {"metadata", "name"});
  if (const Json& options = json::find(storage_class, "mountOptions"); !options.empty()) spec["mountOptions"] = options;
  return volume;
}

}  // namespace skerry::controllers
