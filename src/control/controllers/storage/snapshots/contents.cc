// VolumeSnapshotContents: the requests to nodes (kube/api/volume_snapshot.h), and what becomes of their answers.
#include <algorithm>

#include "control/controllers/object_util.h"
#include "control/controllers/storage/data_source.h"
#include "control/controllers/storage/snapshots/controller.h"
#include "kube/api/local_path.h"
#include "kube/api/node_storage.h"
#include "kube/api/pod.h"
#include "kube/api/replication.h"
#include "kube/api/snapshot_inventory.h"
#include "kube/api/volume_copy.h"
#include "kube/api/volume_data.h"
#include "kube/api/volume_recovery.h"
#include "lib/base/duration.h"
#include "lib/base/strings.h"

namespace skerry::controllers {
namespace {

namespace volume_snapshot = api::volume_snapshot;

// The name that a CSI driver's sidecar would remove, as a snapshot-controller adds it too.
constexpr const char* kContentFinalizer = "snapshot.storage.kubernetes.io/volumesnapshotcontent-bound-protection";
// The handle that a content is going to have. It is stored before the node is asked, so that no data is forgotten.
constexpr const char* kPlannedHandle = "skerry.io/planned-handle";
// Its node has listed the snapshot, so it is lost if the node no longer does. Earlier releases list none.
constexpr const char* kListedByNode = "skerry.io/listed-by-node";
// When the server first missed it in the list of a node that keeps one.
constexpr const char* kUnlistedSince = "skerry.io/unlisted-since";
constexpr int64_t kInventoryPatienceS = 90;
constexpr size_t kMostSnapshotRequestsOfNode = 20;
constexpr seconds kDefaultFreezeLimit{10};
constexpr int64_t kSnapshotAnswerPatienceS = 30;

std::optional<volume_snapshot::Handle> handle_of_content(const Json& content) {
  return volume_snapshot::Handle::parse(
      json::str(content, {"spec", "source", "snapshotHandle"},
                json::str(content, {"status", "snapshotHandle"}, annotation(content, kPlannedHandle))));
}

// The node's answer to this action. Null if there is none.
Json answer_to(const Json& node, const std::string& id, const std::string& action) {
  Json answer = volume_snapshot::message_of(node, volume_snapshot::kAnswer, id);
  return json::str(answer, "action") == action ? answer : Json();
}

bool has_snapshot_answers(const Json& node) {
  for (const auto& [key, value] : json::object_or_empty(json::find(node, {"metadata", "annotations"})).items())
    if (key.starts_with(volume_snapshot::kAnswer)) return true;
  return false;
}

// `planned` stays if it is as good as another.
Result<std::string> node_for_snapshot(const Json& volume, const std::string& planned) {
  if (!api::replication::is_synchronous(volume)) return api::local_path::node_of(volume);
  const api::replication::Record record = TRY(api::replication::record_of(volume));
  if (!record.primary.empty()) return record.primary;
  if (record.is_in_sync(planned)) return planned;
  for (const api::replication::Copy& copy : record.copies)
    if (copy.in_sync) return copy.node;
  return Error(Reason::kInvalid, "no copy of the volume is in sync");
}

Result<milliseconds> freeze_limit_of(const Json& snapshot_class) {
  const std::string text = json::str(snapshot_class, {"parameters", "freezeLimit"});
  if (text.empty()) return milliseconds(kDefaultFreezeLimit);
  const auto limit = parse_duration(text);
  if (limit && *limit >= milliseconds(1) && *limit <= milliseconds(api::volume_copy::kLongestFreezeMs))
    return std::chrono::floor<milliseconds>(*limit);
  return Error(Reason::kInvalid, "the class's freezeLimit must be a duration from 1ms to 10m, not " + in_quotes(text));
}

}  // namespace

std::vector<std::string> SnapshotController::host_of_content(const api::Object& content) {
  const auto handle = handle_of_content(content.json());
  if (!handle) return {};
  return {handle->node};
}

Result<client::Outcome> SnapshotController::keep_content(Json content) {
  if (!volume_snapshot::is_built_in(json::str(content, {"spec", "driver"}))) return Outcome{};
  if (is_deleting(content)) return delete_content(std::move(content));
  const api::Gvr gvr = volume_snapshot::contents_gvr();
  TRY(set_finalizer(gvr, content, kContentFinalizer, true));
  if (was_taken(content)) {
    const bool awaits_list =
        annotation(content, kListedByNode).empty() && !json::find(content, "status").contains("error");
    TRY(monitor_content(std::move(content)));
    return awaits_list ? Outcome{seconds(kInventoryPatienceS)} : Outcome{};
  }

  const std::string id = json::str(content, {"metadata", "uid"});
  const bool exists = json::find(content, {"spec", "source"}).contains("snapshotHandle");
  const auto planned = handle_of_content(content);
  const Json node = TRY(read(api::kNodes, planned ? planned->node : ""));
  const Json answer = answer_to(node, id, exists ? volume_snapshot::kCheck : volume_snapshot::kTake);
  if (json::boolean(answer, "done")) {
    TRY(set_status(gvr, std::move(content),
                   {{"readyToUse", true},
                    {"snapshotHandle", planned->text()},
                    {"creationTime", json::integer(answer, "takenNs")},
                    {"restoreSize", std::max<int64_t>(json::integer(answer, "bytes"), 0)}}));
    return Outcome{};
  }
  if (exists && !planned) return fail_content(content, "the snapshotHandle is not of the form NODE:PATH");
  const Result<Json> request =
      exists ? Json{{"action", volume_snapshot::kCheck}, {"handle", planned->text()}} : request_for(content);
  if (!request) return fail_content(content, request.error().message);
  if (const std::string handle = json::str(*request, "handle"); !planned || planned->text() != handle) {
    content["metadata"]["annotations"][kPlannedHandle] = handle;
    TRY(context_.client.update(gvr, "", std::move(content)));
    return Outcome{};
  }
  const std::string where = "node " + planned->node;
  if (node.is_null()) return fail_content(content, where + " is not in the cluster");
  TRY(send_request(node, id, *request));
  if (answer.contains("error")) return fail_content(content, where + ": " + json::str(answer, "error"));
  const int64_t age = context_.clock.now().time_since_epoch() / seconds(1) -
                      time_s(content, {"metadata", "creationTimestamp"}).value_or(0);
  // To wait behind another snapshot is no error: backup tools give up on a snapshot that reports one.
  if (age > kSnapshotAnswerPatienceS && !has_snapshot_answers(node))
    return fail_content(content, where + " has not begun yet: it is offline, or runs an earlier release");
  TRY(set_status(gvr, std::move(content), {{"readyToUse", false}}));
  return Outcome{kLookAgain};
}

// A lost snapshot is never taken again, because it would have the data of another time.
Status SnapshotController::monitor_content(Json content) {
  const auto handle = handle_of_content(content);
  if (!handle) return {};
  const api::Gvr gvr = volume_snapshot::contents_gvr();
  const Json node = TRY(read(api::kNodes, handle->node));
  const std::string inventory = annotation(node, volume_snapshot::kInventory);
  const bool is_listed = inventory.find(volume_snapshot::inventory_id(handle->path)) != std::string::npos;
  const bool was_listed = !annotation(content, kListedByNode).empty();
  const int64_t now = context_.clock.now().time_since_epoch() / seconds(1);
  const auto unlisted_since = parse_int(annotation(content, kUnlistedSince));
  const bool keeps_list = api::node_storage::reports_copies(node);
  const bool is_overdue = keeps_list && unlisted_since && *unlisted_since <= now - kInventoryPatienceS;
  if (!was_listed && (is_listed || (keeps_list && !unlisted_since))) {
    content["metadata"]["annotations"][is_listed ? kListedByNode : kUnlistedSince] =
        is_listed ? "true" : std::to_string(now);
    content = TRY(context_.client.update(gvr, "", content))->json();
  }
  const std::string directory = clean_path(annotation(node, api::local_path::kRoot) + volume_snapshot::kDirectory);
  std::string loss;
  if (node.is_null()) loss = "node " + handle->node + " is not in the cluster";
  else if ((was_listed || is_overdue) && !is_listed && inventory != volume_snapshot::kTooManyToList &&
           handle->path.starts_with(directory))
    loss = "node " + handle->node + " no longer has " + handle->path + ": is its disk mounted?";
  Json status = json::find(content, "status");
  if (json::str(status, {"error", "message"}) == loss) return {};
  status["readyToUse"] = loss.empty();
  status.erase("error");
  if (!loss.empty()) status["error"] = {{"message", loss}, {"time", format_rfc3339(context_.clock.now())}};
  return set_status(gvr, std::move(content), std::move(status));
}

Result<client::Outcome> SnapshotController::fail_content(const Json& content, const std::string& message) {
  if (json::str(content, {"status", "error", "message"}) != message) {
    const Json error = {{"message", message}, {"time", format_rfc3339(context_.clock.now())}};
    TRY(set_status(volume_snapshot::contents_gvr(), content, {{"readyToUse", false}, {"error", error}}));
  }
  return Outcome{kLookAgain};
}

Result<Json> SnapshotController::request_for(const Json& content) {
  const std::string name = json::str(content, {"spec", "source", "volumeHandle"});
  const Json volume = TRY(read(api::kPersistentVolumes, name));
  if (volume_snapshot::driver_of(volume).empty())
    return Error(Reason::kInvalid, "there is no volume " + in_quotes(name) + " of a built-in class");
  const Json& bound = json::find(volume, {"spec", "claimRef"});
  // A retained volume may have been given to another tenant while this snapshot was waiting.
  if (json::str(bound, "namespace") != json::str(content, {"spec", "volumeSnapshotRef", "namespace"}))
    return Error(Reason::kInvalid,
                 "volume " + in_quotes(name) + " is not bound to a claim in the snapshot's namespace");
  const Json claim =
      TRY(read(api::kPersistentVolumeClaims, api::make_key(json::str(bound, "namespace"), json::str(bound, "name"))));
  if (api::volume_data::is_being_restored(claim) || api::volume_data::is_unavailable(claim))
    return Error(Reason::kInvalid, "the claim's data is lost or being restored");
  if (!has_been_mounted(volume)) return Error(Reason::kInvalid, "no pod has used the claim yet");
  const auto planned = handle_of_content(content);
  const std::string node_name = TRY(node_for_snapshot(volume, planned ? planned->node : ""));
  const Json node = TRY(read(api::kNodes, node_name));
  const std::string root = annotation(node, api::local_path::kRoot);
  if (!root.starts_with('/')) return Error(Reason::kInvalid, "node " + node_name + " is not in the cluster");
  const std::string path =
      clean_path(root + volume_snapshot::kDirectory + "/snapshot-" + json::str(content, {"metadata", "uid"}));
  const Json terms = TRY(read(volume_snapshot::classes_gvr(), json::str(content, {"spec", "volumeSnapshotClassName"})));
  const milliseconds limit = TRY(freeze_limit_of(terms));
  return Json{{"action", volume_snapshot::kTake},
              {"handle", volume_snapshot::Handle{node_name, path}.text()},
              {"namespace", json::str(bound, "namespace")},
              {"volume", name},
              {"uid", json::str(volume, {"metadata", "uid"})},
              {"path", json::str(volume, {"spec", "local", "path"})},
              {"bytes", api::Quantity::from_json(json::find(volume, {"spec", "capacity", "storage"})).value()},
              {"freezeMs", limit.count()}};
}

Result<client::Outcome> SnapshotController::delete_content(Json content) {
  if (!has_finalizer(content, kContentFinalizer)) return Outcome{};
  const Json& reference = json::find(content, {"spec", "volumeSnapshotRef"});
  const Json snapshot = TRY(read(volume_snapshot::snapshots_gvr(),
                                 api::make_key(json::str(reference, "namespace"), json::str(reference, "name"))));
  const bool is_bound = !snapshot.is_null() && json::str(snapshot, {"metadata", "uid"}) == json::str(reference, "uid");
  if (is_bound && !is_deleting(snapshot)) return Outcome{};

  const auto handle = handle_of_content(content);
  if (handle && json::str(content, {"spec", "deletionPolicy"}) == "Delete") {
    for (const api::ObjectPtr& volume : cache(api::kPersistentVolumes).by_index(kBySource, handle->text()))
      if (const std::string phase = api::storage::Volume(volume).phase;
          phase != "Released" && phase != "Failed" && !has_been_mounted(volume->json()))
        return Outcome{kLookAgain};
    const std::string id = json::str(content, {"metadata", "uid"});
    const Json node = TRY(read(api::kNodes, handle->node));
    const Json answer = answer_to(node, id, volume_snapshot::kDelete);
    // A node answers before it writes anything.
    const bool has_data =
        was_taken(content) || !volume_snapshot::message_of(node, volume_snapshot::kAnswer, id).is_null();
    if (has_data && node.is_null())
      tell(content, "Warning", "SnapshotDeleteError",
           "The node is not in the cluster, so " + handle->text() + " stays");
    if (has_data && !node.is_null() && !json::boolean(answer, "done")) {
      if (answer.contains("error")) tell(content, "Warning", "SnapshotDeleteError", json::str(answer, "error"));
      TRY(send_request(node, id, {{"action", volume_snapshot::kDelete}, {"handle", handle->text()}}));
      return Outcome{kLookAgain};
    }
  }
  TRY(set_finalizer(volume_snapshot::contents_gvr(), content, kContentFinalizer, false));
  return Outcome{};
}

// It is not sent while the node has too many: the caller looks again.
Status SnapshotController::send_request(const Json& node, const std::string& id, const Json& request) {
  const Json sent = volume_snapshot::message_of(node, volume_snapshot::kRequest, id);
  if (sent == request) return {};
  size_t count = 0;
  for (const auto& [key, value] : json::object_or_empty(json::find(node, {"metadata", "annotations"})).items())
    count += key.starts_with(volume_snapshot::kRequest);
  // Deletions have room of their own, because they may be what lets failing snapshots succeed.
  const bool deletes = json::str(request, "action") == volume_snapshot::kDelete;
  if (sent.is_null() && count >= kMostSnapshotRequestsOfNode * (deletes ? 2 : 1)) return {};
  Json patch;
  patch["metadata"]["annotations"][std::string(volume_snapshot::kRequest) + id] = json::dump(request);
  TRY(context_.client.patch(api::kNodes, "", json::str(node, {"metadata", "name"}), api::PatchType::kMerge, patch));
  return {};
}

// Passes answers on to their contents, and removes the requests and answers that are finished.
Status SnapshotController::clean_node(const Json& node) {
  const std::string name = json::str(node, {"metadata", "name"});
  Json removed;
  for (const auto& [key, value] : json::object_or_empty(json::find(node, {"metadata", "annotations"})).items()) {
    if (!key.starts_with(volume_snapshot::kRequest) && !key.starts_with(volume_snapshot::kAnswer)) continue;
    const auto found = cache(volume_snapshot::contents_gvr()).by_index(kByUid, key.substr(key.find('/') + 1));
    const Json content = TRY(read(volume_snapshot::contents_gvr(), found.empty() ? "" : found[0]->key()));
    const auto handle = handle_of_content(content);
    if (handle && handle->node == name && (is_deleting(content) || !was_taken(content)))
      enqueue(kContent, found[0]->key());
    else removed["metadata"]["annotations"][key] = nullptr;
  }
  if (!removed.is_null()) TRY(context_.client.patch(api::kNodes, "", name, api::PatchType::kMerge, removed));
  return {};
}

}  // namespace skerry::controllers
