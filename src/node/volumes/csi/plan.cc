#include "node/volumes/csi/plan.h"

#include <algorithm>

#include "kube/api/pod.h"
#include "kube/auth/certificates.h"
#include "lib/base/strings.h"
#include "lib/json/patch.h"

namespace skerry::agent::csi {
namespace {

constexpr const char* kNodeIds = "csi.volume.kubernetes.io/nodeid";

bool is_inline(const VolumeUse& use) { return use.volume.is_null(); }

bool lists(const Json& list, std::string_view word) { return std::ranges::count(json::strings(list), word) > 0; }

Access access_of(const VolumeUse& use, const Abilities& abilities) {
  const auto modes = json::strings(json::find(use.volume, {"spec", "accessModes"}));
  const std::string mode = modes.empty() ? "ReadWriteOnce" : modes[0];
  if (mode == "ReadOnlyMany") return Access::kMultiNodeReaderOnly;
  if (mode == "ReadWriteMany") return Access::kMultiNodeMultiWriter;
  if (!abilities.contains(Ability::kTellWritersApart)) return Access::kSingleNodeWriter;
  return mode == "ReadWriteOncePod" ? Access::kSingleNodeSingleWriter : Access::kSingleNodeMultiWriter;
}

Json capability_of(const VolumeUse& use, const Abilities& abilities) {
  const Json access = {{"mode", static_cast<int>(access_of(use, abilities))}};
  if (use.block) return {{"access_mode", access}, {"block", Json::object()}};
  Json mount = {{"fs_type", json::str(use.source, "fsType")}, {"mount_flags", use.mount_options}};
  if (use.fs_group && abilities.contains(Ability::kMountGroup))
    mount["volume_mount_group"] = std::to_string(*use.fs_group);
  return {{"access_mode", access}, {"mount", mount}};
}

}  // namespace

api::CsiVolume volume_of(const VolumeUse& use) {
  return {json::str(use.source, "driver"),
          is_inline(use) ? "csi-" + auth::sha256_hex(use.pod_uid + use.name) : json::str(use.source, "volumeHandle")};
}

Result<Places> places_of(const std::string& kubelet_dir, const VolumeUse& use) {
  const api::CsiVolume volume = volume_of(use);
  const std::string name = json::str(use.volume, {"metadata", "name"}, use.name);
  for (const std::string& part : {volume.driver, name, use.pod_uid})
    if (!is_dns_subdomain(to_lower(part))) return Error(Reason::kInvalid, in_quotes(part) + " is not a valid name");
  const std::string ours = kubelet_dir + "/plugins/kubernetes.io/csi", pods = kubelet_dir + "/pods";
  const std::string shared = ours + "/" + volume.driver + "/" + auth::sha256_hex(volume.handle);
  const Place staging{shared + "/globalmount", shared + "/vol_data.json", ours + "/" + volume.driver};
  if (use.block) {
    const std::string devices = ours + "/volumeDevices/publish", device = devices + "/" + name + "/" + use.pod_uid;
    return Places{staging, {device, device + ".json", devices}};
  }
  const std::string own = pods + "/" + use.pod_uid + "/volumes/kubernetes.io~csi/" + name;
  return Places{staging, {own + "/mount", own + "/vol_data.json", pods}};
}

Status check_lifecycle(const VolumeUse& use, const Json& options) {
  const char* mode = is_inline(use) ? "Ephemeral" : "Persistent";
  const Json& modes = json::find(options, "volumeLifecycleModes");
  if (modes.empty() ? !is_inline(use) : lists(modes, mode)) return {};
  return Error(Reason::kInvalid,
               "volume mode " + in_quotes(mode) + " not supported by driver " + json::str(use.source, "driver") +
                   (options.is_null() ? " (no CSIDriver object)" : " (only supports " + json::dump(modes) + ")"));
}

bool needs_attachment(const VolumeUse& use, const Json& options) {
  return !is_inline(use) && json::boolean(options, "attachRequired", true);
}

bool takes_fs_group(const VolumeUse& use, const Json& options, const Abilities& abilities) {
  const std::string policy = json::str(options, "fsGroupPolicy");
  if (use.block || use.read_only || policy == "None" || abilities.contains(Ability::kMountGroup)) return false;
  if (policy == "File") return true;
  const Json& modes = json::find(use.volume, {"spec", "accessModes"});
  return !json::str(use.source, "fsType").empty() &&
         (is_inline(use) || lists(modes, "ReadWriteOnce") || lists(modes, "ReadWriteOncePod"));
}

bool waits_for_node(const Json& claim) {
  return json::str(claim, {"status", "allocatedResourceStatuses", "storage"}).starts_with("NodeResize") ||
         json::str(api::find_condition(claim, "FileSystemResizePending"), "status") == "True";
}

Json request_for(const VolumeUse& use, const Places& places, const Abilities& abilities) {
  Json request = {{"volume_id", volume_of(use).handle},
                  {"target_path", places.target.path},
                  {"volume_capability", capability_of(use, abilities)},
                  {"readonly", use.read_only},
                  {"volume_context", json::object_or_empty(json::find(use.source, "volumeAttributes"))}};
  if (!is_inline(use) && abilities.contains(Ability::kStage)) request["staging_target_path"] = places.staging.path;
  return request;
}

void add_pod(Json& request, const VolumeUse& use, const Json& options, const Json& tokens) {
  const std::string prefix = "csi.storage.k8s.io/";
  if (json::boolean(options, "podInfoOnMount")) {
    Json& context = request["volume_context"];
    for (const char* key : {"name", "namespace", "uid"})
      context[prefix + "pod." + key] = json::str(use.pod, {"metadata", key});
    context[prefix + "serviceAccount.name"] = json::str(use.pod, {"spec", "serviceAccountName"});
    context[prefix + "ephemeral"] = is_inline(use) ? "true" : "false";
  }
  if (tokens.is_null()) return;
  const char* where = json::boolean(options, "serviceAccountTokenInSecrets") ? "secrets" : "volume_context";
  request[where][prefix + "serviceAccount.tokens"] = json::dump(tokens);
}

Json csi_node_entry(const std::string& driver, const Json& info) {
  if (info.is_null()) return {};
  Json entry = {{"name", driver}, {"nodeID", json::str(info, "node_id")}};
  for (auto& [key, value] : json::find(info, {"accessible_topology", "segments"}).items())
    entry["topologyKeys"].push_back(key);
  if (const int64_t most = json::integer(info, "max_volumes_per_node"); most > 0)
    entry["allocatable"]["count"] = std::min<int64_t>(most, INT32_MAX);
  return entry;
}

Result<Json> node_patch(const Json& node, const std::string& driver, const Json& info) {
  const Json had =
      json::object_or_empty(json::parse_json(json::str(node, {"metadata", "annotations", kNodeIds})).value_or(Json()));
  const Json ids = json::apply_merge_patch(had, {{driver, json::find(info, "node_id")}});
  Json patch;
  if (ids != had) patch["metadata"]["annotations"][kNodeIds] = ids.empty() ? Json() : Json(json::dump(ids));
  for (auto& [key, value] : json::find(info, {"accessible_topology", "segments"}).items()) {
    const Json& label = json::find(node, {"metadata", "labels", key});
    if (label.is_null()) patch["metadata"]["labels"][key] = value;
    else if (label != value)
      return Error(Reason::kInvalid, "detected topology value collision: driver reported " + in_quotes(key) + ":" +
                                         json::dump(value) + " but existing label is " + in_quotes(key) + ":" +
                                         json::dump(label));
  }
  return patch;
}

}  // namespace skerry::agent::csi
