#include "node/volumes/csi/mounter.h"

#include <algorithm>
#include <cstdio>

#include "kube/api/storage.h"
#include "lib/base/strings.h"
#include "lib/base/user_text.h"
#include "lib/os/mounts.h"
#include "node/common/files.h"
#include "node/plugins/grpc/status.h"
#include "node/volumes/csi/mount_list.h"

namespace skerry::agent::csi {
namespace {

constexpr seconds kRepublishPeriod(60);

std::string directory_of(const std::string& path) { return path.substr(0, path.rfind('/')); }

// Does the driver say that it has done nothing, and is not at it any more?
bool is_refusal(const Error& error) {
  using grpc::Code;
  for (Code open :
       {Code::kCanceled, Code::kDeadlineExceeded, Code::kUnavailable, Code::kResourceExhausted, Code::kAborted})
    if (grpc::code_of(error) == open) return false;
  return true;
}

std::string record_text(const api::CsiVolume& volume) {
  return json::dump({{"driverName", volume.driver}, {"volumeHandle", volume.handle}});
}

// An inline volume may have the name of a PersistentVolume of the same pod. After a migration, the record is kubelet's.
bool is_of_another(const Place& place, const api::CsiVolume& volume) {
  const Json record = json::parse_json(read_file(place.record).value_or("")).value_or(Json());
  return json::str(record, "driverName", volume.driver) != volume.driver ||
         json::str(record, "volumeHandle", volume.handle) != volume.handle;
}

// A disk that is detached while it is mounted here could get a second writer on another node.
Status check_no_other_mount(const std::string& staging_path) {
  const std::vector<os::MountEntry> mounts = TRY(os::list_mounts());
  const auto staged = std::ranges::find(mounts, os::as_in_mount_table(staging_path), &os::MountEntry::mount_point);
  if (staged == mounts.end() || !staged->source.starts_with("/dev/")) return {};
  const std::string root = staged->root == "/" ? "/" : staged->root + "/";
  for (const os::MountEntry& other : mounts)
    if (other.device == staged->device && (other.root + "/").starts_with(root) &&
        !other.mount_point.contains("/plugins/kubernetes.io/csi/"))
      return Error(Reason::kConflict, "it is still mounted at " + other.mount_point + ". Unmount it there");
  return {};
}

// Never looks into the place: what is mounted there, or lies there, is somebody's data.
Status clear(const Place& place) {
  if (std::remove(place.path.c_str()) != 0 && errno != ENOENT) return errno_error("remove " + place.path, errno);
  TRY(os::remove_file(place.record));
  std::string above = directory_of(place.path);
  while (above != place.top && ::rmdir(above.c_str()) == 0) above = directory_of(above);
  return {};
}

std::string expiry_of(std::string_view token) {
  const auto parts = split(token, '.');
  const auto claims = json::parse_json(parts.size() == 3 ? base64url_decode(parts[1]).value_or("") : "");
  return format_rfc3339(CivilTime{json::integer(claims.value_or(Json()), "exp")});
}

}  // namespace

Mounter::Mounter(Surroundings node, Plugins& plugins) : node_(std::move(node)), drivers_(node_), attachments_(node_) {
  plugins.handle("CSIPlugin", {[this](auto& plugin) { return drivers_.add(plugin); },
                               [this](auto& plugin) { drivers_.remove(plugin); }});
  node_.mirror.source(api::kNodes).add_handler([this](const api::ObjectPtr& before, const api::ObjectPtr& after) {
    if (!after || after->meta().name != node_.options.node_name) return;
    if (!before || before->meta().uid != after->meta().uid) drivers_.announce_again();
    attachments_.node_changed(api::volumes_of_node(before.get()), api::volumes_of_node(after.get()));
  });
}

void Mounter::stop() {
  drivers_.stop();
  attachments_.stop();
}

Result<ReadyVolume> Mounter::set_up(const VolumeUse& use) {
  const api::CsiVolume volume = volume_of(use);
  const Places places = TRY(places_of(node_.options.kubelet_dir, use));
  const Abilities abilities = TRY(abilities_of(volume.driver));
  const Json options = TRY(options_of(volume));
  TRY(check_lifecycle(use, options));
  Json request = request_for(use, places, abilities);
  if (needs_attachment(use, options)) request["publish_context"] = TRY(attachments_.take(volume));
  const Json tokens = TRY(tokens_for(use, options));
  if (request.contains("staging_target_path") && !staged_.lock()->contains(places.staging.path)) {
    request["secrets"] = TRY(secrets_of(use, "nodeStageSecretRef"));
    // A mount that is broken cannot be looked at, and is the driver's to mend.
    if (Status made = make_directories(places.staging.path, 0750); !made && !exists(places.staging.record))
      return made.error();
    TRY(occupy(places.staging, volume, kStage, request));
    staged_.lock()->insert(places.staging.path);
  }
  request["secrets"] = TRY(secrets_of(use, "nodePublishSecretRef"));
  add_pod(request, use, options, tokens);
  if (Status published = occupy(places.target, volume, kPublish, request); !published) {
    staged_.lock()->erase(places.staging.path);  // a driver that was restarted may have lost it
    return published.error();
  }
  return ReadyVolume{.path = places.target.path,
                     .takes_fs_group = takes_fs_group(use, options, abilities),
                     .again_after = json::boolean(options, "requiresRepublish") ? kRepublishPeriod : seconds(0)};
}

Status Mounter::expand(const VolumeUse& use, int64_t bytes) {
  if (!waits_for_node(use.claim)) return Error(Reason::kServiceUnavailable, "the driver's resizer has not finished");
  const std::string driver = volume_of(use).driver;
  const Places places = TRY(places_of(node_.options.kubelet_dir, use));
  const Abilities abilities = TRY(abilities_of(driver));
  if (!abilities.contains(Ability::kExpand))
    return Error(Reason::kInvalid, "NodeExpand is not supported by the CSI driver " + driver);
  Json request = request_for(use, places, abilities);
  request["volume_path"] = places.target.path;
  request["capacity_range"]["required_bytes"] = bytes;
  request["secrets"] = TRY(secrets_of(use, "nodeExpandSecretRef"));
  (void)TRY(drivers_.call(driver, kExpand, request));
  return {};
}

Status Mounter::tear_down(const VolumeUse& use, bool /*last*/) {
  const auto places = places_of(node_.options.kubelet_dir, use);
  if (!places) return {};  // then nothing was set up
  return vacate(places->target, volume_of(use), kUnpublish, request_for(use, *places, {Ability::kStage}));
}

Status Mounter::unstage(const VolumeUse& use) {
  const api::CsiVolume volume = volume_of(use);
  const auto places = places_of(node_.options.kubelet_dir, use);
  if (!places) return {};
  TRY(check_no_other_mount(places->staging.path));
  staged_.lock()->erase(
      places->staging.path);  // After a failure its state is unknown, so the next pod stages it again.
  TRY(vacate(places->staging, volume, kUnstage, request_for(use, *places, {Ability::kStage})));
  attachments_.release(volume);
  return {};
}

Status Mounter::occupy(const Place& place, const api::CsiVolume& volume, const grpc::Method& method,
                       const Json& request) {
  if (is_of_another(place, volume)) return Error(Reason::kConflict, place.path + " is taken by another volume");
  const bool first = !exists(place.record);
  if (first) {
    TRY(make_directories(directory_of(place.record), 0750));
    TRY(os::write_file_atomic(place.record, record_text(volume)));
  }
  TRY(MountList(node_.options.data_dir).add(place.path));
  const auto answer = drivers_.call(volume.driver, method, request);
  if (answer) return {};
  if (first && is_refusal(answer.error())) (void)clear(place);
  return answer.error();
}

// A pod for which no driver has done anything needs none to end.
Status Mounter::vacate(const Place& place, const api::CsiVolume& volume, const grpc::Method& method,
                       const Json& request) {
  if (is_of_another(place, volume)) return {};
  if (exists(place.record)) {
    const auto answer = drivers_.call(volume.driver, method, request);
    if (!answer && grpc::code_of(answer.error()) != grpc::Code::kNotFound) return answer.error();
  }
  TRY(clear(place));
  return MountList(node_.options.data_dir).remove(place.path);
}

Result<Json> Mounter::options_of(const api::CsiVolume& volume) const {
  const auto object = node_.mirror.lookup({api::storage::kCsiDrivers, "", volume.driver});
  if (object) return json::object_or_empty(json::find((*object)->json(), "spec"));
  // After a start without the server: had there been one when the volume was attached, it would be in the mirror.
  const bool had_none = !node_.mirror.fresh(api::kPods) && attachments_.has(volume);
  if (had_none || object.error().is(Reason::kNotFound)) return Json();
  return object.error();
}

Result<Abilities> Mounter::abilities_of(const std::string& driver) const {
  const Json answer = TRY(drivers_.call(driver, kGetCapabilities, {}));
  Abilities abilities;
  for (auto& entry : json::list_of(answer, "capabilities"))
    abilities.insert(static_cast<Ability>(json::integer(entry, {"rpc", "type"})));
  return abilities;
}

Result<Json> Mounter::secrets_of(const VolumeUse& use, const char* reference) const {
  const Json& named = json::find(use.source, reference);
  Json secrets = Json::object();
  if (named.is_null()) return secrets;
  const std::string ns = json::str(use.volume.is_null() ? json::find(use.pod, "metadata") : named, "namespace");
  const api::ObjectPtr secret = TRY(node_.mirror.lookup({api::kSecrets, ns, json::str(named, "name")}));
  const Json data = json::object_or_empty(json::find(secret->json(), "data"));
  for (auto& entry : data.items()) {
    const std::string value = base64_decode(json::str(data, entry.key())).value_or("");
    if (find_invalid_utf8(value) != std::string_view::npos)
      return Error(Reason::kInvalid, "the key " + in_quotes(entry.key()) + " of the Secret " + secret->key() +
                                         " is not valid UTF-8, which CSI requires");
    secrets[entry.key()] = value;
  }
  return secrets;
}

Result<Json> Mounter::tokens_for(const VolumeUse& use, const Json& options) const {
  Json tokens;
  for (auto& asked : json::list_of(options, "tokenRequests")) {
    const TokenRequest request{.ns = json::str(use.pod, {"metadata", "namespace"}),
                               .service_account = json::str(use.pod, {"spec", "serviceAccountName"}, "default"),
                               .pod_name = json::str(use.pod, {"metadata", "name"}),
                               .pod_uid = use.pod_uid,
                               .audience = json::str(asked, "audience"),
                               .expiration_s = json::integer(asked, "expirationSeconds", 3600)};
    const std::string token = TRY(node_.tokens.get(request));
    tokens[request.audience] = {{"token", token}, {"expirationTimestamp", expiry_of(token)}};
  }
  return tokens;
}

}  // namespace skerry::agent::csi
