// SnapshotController: for the built-in drivers, it does the work of Kubernetes' snapshot-controller (snapshots.cc), of
// the csi-snapshotter sidecar (contents.cc), and the part of a provisioner that concerns data sources (claims.cc).
//
// It names contents as the snapshot-controller does and acts on any content of its drivers, so both can run at once.
// Caches only decide what to look at: an object is read from the API before anything is done to it.
//
// Threads: one reconcile at a time.
#pragma once

#include <map>
#include <string>

#include "kube/api/storage.h"
#include "kube/api/volume_snapshot.h"
#include "kube/client/add_on.h"
#include "kube/client/controller.h"
#include "kube/client/events.h"

namespace skerry::controllers {

class SnapshotController final : public client::AddOn, client::Reconciler {
 public:
  // On a snapshot, and on a claim while a snapshot is taken of it. Those of the snapshot-controller are its own.
  static constexpr const char* kFinalizer = "skerry.io/volume-snapshot";

  explicit SnapshotController(client::AddOnContext& context);
  void start() override;
  void stop() override;

 private:
  // A key of the queue is one of these letters and then the object's key.
  enum Kind : char { kClasses = 'k', kSnapshot = 's', kContent = 'o', kClaim = 'c', kNode = 'n' };
  // Indexes: snapshots by source claim and by content, claims by source snapshot, volumes by source handle, and
  // contents by UID and by node.
  static constexpr const char *kBySource = "source", *kByContent = "content", *kByUid = "uid", *kByHost = "node";
  static constexpr const char* kCloneLabel = "skerry.io/clone";  // Of the temporary snapshot for a clone.
  static constexpr seconds kLookAgain{5};                        // At what waits for something without a handler.
  using Outcome = client::Outcome;

  // controller.cc
  Result<Outcome> reconcile(const client::Key& key) override;
  void watch();
  void enqueue(Kind kind, const std::string& key) { queue_.enqueue(static_cast<char>(kind) + key); }
  void enqueue_indexed(Kind kind, const api::Gvr& gvr, const char* index, const std::string& value);
  client::Cache& cache(const api::Gvr& gvr) { return context_.caches.of(gvr); }
  Result<Json> read(const api::Gvr& gvr, const std::string& key);  // Null if there is none.
  Status set_finalizer(const api::Gvr& gvr, Json& object, const char* finalizer, bool present);
  Status set_status(const api::Gvr& gvr, Json object, Json status);
  // Records an event unless it is the same as the object's previous one. Returns whether it did.
  bool tell(const Json& object, const char* type, const char* reason, const std::string& message);
  Status make_classes();
  static std::string content_name_of(const Json& snapshot);
  // Of a snapshot or a content. Its data may have been lost since.
  static bool was_taken(const Json& object) {
    return json::boolean(object, {"status", "readyToUse"}) || json::find(object, "status").contains("creationTime");
  }
  static bool is_deleting(const Json& object) { return json::find(object, "metadata").contains("deletionTimestamp"); }

  // snapshots.cc
  Result<Outcome> keep_snapshot(Json snapshot);
  Result<Outcome> create_content(Json snapshot);
  Result<Json> class_for(const Json& snapshot, const std::string& driver);
  Result<Outcome> bind(Json snapshot, Json content);
  Result<Outcome> release_snapshot(Json snapshot, const Json& content);
  Result<Outcome> fail(const Json& snapshot, const std::string& message);
  bool may_be_foreign(const Json& snapshot);

  // contents.cc
  static std::vector<std::string> host_of_content(const api::Object& content);
  Result<Outcome> keep_content(Json content);
  Status monitor_content(Json content);
  Result<Json> request_for(const Json& content);
  Result<Outcome> delete_content(Json content);
  Result<Outcome> fail_content(const Json& content, const std::string& message);
  Status send_request(const Json& node, const std::string& id, const Json& request);
  Status clean_node(const Json& node);

  // claims.cc
  Result<Outcome> keep_claim(Json claim);
  Result<bool> is_being_snapshotted(const std::string& claim_key);
  Status snapshot_for_clone(const Json& claim);
  Result<bool> awaits_data(const Json& claim);

  client::AddOnContext& context_;
  client::EventRecorder events_;
  std::map<std::string, std::string> told_;  // By UID, the latest event's message.
  client::Controller queue_;
};

}  // namespace skerry::controllers
