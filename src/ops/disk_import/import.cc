#include "ops/disk_import/import.h"

#include <algorithm>
#include <set>

#include "kube/api/runtime_classes.h"
#include "lib/base/duration.h"
#include "lib/base/strings.h"
#include "lib/base/thread.h"
#include "node/vm/disk_transfer.h"
#include "ops/backup/namespaces/cluster.h"
#include "ops/disk_import/port_forward.h"

namespace skerry::disk_import {
namespace {

constexpr milliseconds kPodPollInterval{200};
// Warnings of the first seconds, such as that the claim is not bound yet, are usually transient.
constexpr seconds kQuietStart{3}, kEventInterval{2}, kListenTimeout{30}, kRemovalTimeout{30};

std::string uid_of_object(const Json& object) { return json::str(object, {"metadata", "uid"}); }

// What the status of a pod that is not running says about the cause.
std::string status_message(const Json& pod) {
  const Json& status = json::find(pod, "status");
  std::vector<std::string> parts = {json::str(status, "message")};
  for (const Json& condition : json::list_of(status, "conditions"))
    if (json::str(condition, "type") == "PodScheduled") parts.push_back(json::str(condition, "message"));
  for (const Json& container : json::list_of(status, "containerStatuses")) {
    parts.push_back(json::str(container, {"state", "waiting", "message"}));
    if (const Json& end = json::find(container, {"state", "terminated"}); !end.is_null())
      parts.push_back(json::str(end, "message", "it exited with " + std::to_string(json::integer(end, "exitCode"))));
  }
  std::erase(parts, "");
  return join(parts, "; ");
}

class Import {
 public:
  Import(const ImportRequest& request, const kubeconfig::RestConfig& config, const Clock& clock,
         const std::atomic<bool>& interrupted, Progress& progress)
      : request_(request), config_(config), clock_(clock), interrupted_(interrupted), progress_(progress) {}

  Result<Imported> run() {
    // The checks of the cluster come first, because preparing the file can take long.
    TRY(check_cluster());
    const DiskSource source = TRY(DiskSource::open(request_.file, request_.scratch_directory, progress_));
    TRY(provide_claim(std::max(source.image().virtual_size, source.size())));
    TRY(create_pod());
    TRY(await_pod());
    const uint64_t sent = TRY(transfer(source));
    return Imported{source.image(), sent, json::str(pod_, {"spec", "nodeName"})};
  }

  void clean_up(bool succeeded) {
    if (!pod_.is_null()) report_leftover("pod " + pod_name_, remove(pod_path_, pod_));
    if (succeeded || !created_claim_ || !check_claim_is_unused()) return;
    report_leftover("claim " + request_.claim, remove(claim_path_, claim_));
  }

 private:
  // Returns null for an object that does not exist.
  Result<Json> find(const std::string& path) {
    auto object = cluster_.ask("GET", path);
    if (!object && object.error().is(Reason::kNotFound)) return Json();
    return object;
  }

  // A user who has rights only in the namespace cannot tell, and learns the cause from the pod instead.
  bool is_missing(const std::string& path) {
    const auto object = find(path);
    return object && object->is_null();
  }

  Status check_cluster() {
    claim_ = TRY(find(claim_path_));
    if (!claim_.is_null()) TRY(check_existing_claim(claim_, request_));
    if (is_missing("/apis/node.k8s.io/v1/runtimeclasses/" + std::string(api::runtime_classes::kVm.name)))
      return Error(Reason::kNotFound, "no node runs virtual machines. Start one with --enable-runtime vm");
    if (!request_.node.empty() && is_missing("/api/v1/nodes/" + request_.node))
      return Error(Reason::kNotFound, "there is no node " + request_.node);
    if (claim_.is_null() && !request_.storage_class.empty() &&
        is_missing("/apis/storage.k8s.io/v1/storageclasses/" + request_.storage_class))
      return Error(Reason::kNotFound, "there is no storage class " + request_.storage_class);
    return check_claim_is_unused();
  }

  Status check_claim_is_unused() {
    return cluster_.for_each(backup::core_path(request_.ns, "/pods"), [&](const Json& pod) -> Status {
      if (has_terminated(pod) || !mounts_claim(pod, request_.claim) || uid_of_object(pod) == uid_of_object(pod_))
        return {};
      return Error(Reason::kConflict, "the pod " + json::str(pod, {"metadata", "name"}) + " uses the claim " +
                                          request_.claim +
                                          (is_import_pod(pod) ? ". If no other import is running, delete that pod"
                                                              : ". Delete the pod, or scale its workload to 0"));
    });
  }

  Status provide_claim(uint64_t disk_size) {
    const std::string advice =
        "A disk of " + format_size(disk_size) + " should have " + format_size(claim_size_for(disk_size));
    if (!claim_.is_null()) {
      if (size_of_claim(claim_) <= disk_size)
        progress_.note("Warning: the claim has only " + format_size(size_of_claim(claim_)) + ". " + advice + ".");
      return {};
    }
    if (request_.size != 0 && request_.size <= disk_size)
      return Error(Reason::kBadRequest, "--size is too small. " + advice);
    const Json claim = new_claim(request_, request_.size != 0 ? request_.size : claim_size_for(disk_size));
    TRY(check_interrupt());
    claim_ = TRY(cluster_.ask("POST", backup::core_path(request_.ns, "/persistentvolumeclaims"), claim));
    created_claim_ = true;
    progress_.note("Created the claim " + request_.claim + " with " + format_size(size_of_claim(claim_)) + ".");
    return {};
  }

  Status create_pod() {
    const Json earlier = TRY(find(pod_path_));
    if (is_import_pod(earlier) && has_terminated(earlier)) TRY(remove(pod_path_, earlier));
    auto pod = cluster_.ask("POST", backup::core_path(request_.ns, "/pods"), import_pod(request_));
    if (!pod) return Error(pod.error().reason, "cannot create the import pod: " + pod.error().message);
    pod_ = std::move(*pod);
    return {};
  }

  Status refresh_pod() {
    Json pod = TRY(find(pod_path_));
    if (uid_of_object(pod) != uid_of_object(pod_) || !json::find(pod, {"metadata", "deletionTimestamp"}).is_null())
      return Error(Reason::kGone, "the pod " + pod_name_ + " was deleted");
    pod_ = std::move(pod);
    if (!has_terminated(pod_)) return {};
    show_new_warnings();
    return internal_error("the pod " + pod_name_ + " has ended: " + status_message(pod_));
  }

  // A warning does not end the wait, because provisioning and scheduling are retried.
  Status await_pod() {
    progress_.note("Waiting for the pod " + pod_name_ + " to start.");
    const MonoTime end = clock_.mono() + request_.timeout;
    for (MonoTime events_due = clock_.mono() + kQuietStart;; sleep_for(kPodPollInterval)) {
      TRY(check_interrupt());
      TRY(refresh_pod());
      if (json::str(pod_, {"status", "phase"}) == "Running") return {};
      const MonoTime now = clock_.mono();
      if (now < std::min(events_due, end)) continue;
      show_new_warnings();
      events_due = now + kEventInterval;
      if (now < end) continue;
      const std::string cause = status_message(pod_);
      return Error(Reason::kTimeout,
                   "the pod " + pod_name_ + " has not started within " + format_duration(request_.timeout) +
                       (cause.empty() ? ". Check that its node and its volume are ready" : ": " + cause));
    }
  }

  void show_new_warnings() {
    for (const Json* object : {&claim_, &pod_}) {
      const std::string query =
          "/events?fieldSelector=" + url_encode("type=Warning,involvedObject.uid=" + uid_of_object(*object));
      const Json events = cluster_.ask("GET", backup::core_path(request_.ns, query)).value_or(Json());
      for (const Json& event : json::list_of(events, "items")) {
        const std::string line = "Warning: " + json::str(event, "reason") + ": " + json::str(event, "message");
        if (shown_warnings_.insert(line).second) progress_.note(line);
      }
    }
  }

  // The pod is Running a moment before the receiver listens.
  Result<uint64_t> transfer(const DiskSource& source) {
    for (const MonoTime end = clock_.mono() + kListenTimeout;; sleep_for(kPodPollInterval)) {
      auto connection = forward_port(config_, pod_path_, vm::transfer::kPort, clock_, interrupted_);
      std::optional<DiskSender> sender;
      const Status greeted = connection ? sender.emplace(**connection, clock_).await_greeting() : connection.error();
      if (greeted) return send_and_commit(*sender, source);
      TRY(check_interrupt());
      TRY(refresh_pod());
      if (!greeted.error().is(Reason::kServiceUnavailable) || clock_.mono() >= end) return greeted.error();
    }
  }

  Result<uint64_t> send_and_commit(DiskSender& sender, const DiskSource& source) {
    TRY(sender.send(source, request_.replace, progress_));
    // A machine that has started in the meantime would keep writing to the old disk.
    TRY(check_claim_is_unused());
    Status stored = sender.commit();
    if (!stored && !created_claim_ && !stored.error().is(Reason::kInvalid))
      stored.error().message += ". The claim has either its old contents or the complete new disk";
    TRY(stored);
    progress_.finish();
    return sender.bytes_sent();
  }

  // Waits until the object is gone, so that the next command finds the name free.
  Status remove(const std::string& path, const Json& object) {
    const Json options = {{"preconditions", {{"uid", uid_of_object(object)}}}};
    const auto deleted = cluster_.ask("DELETE", path, options);
    if (!deleted && !deleted.error().is(Reason::kNotFound) && !deleted.error().is(Reason::kConflict))
      return deleted.error();
    for (const MonoTime end = clock_.mono() + kRemovalTimeout; clock_.mono() < end; sleep_for(kPodPollInterval))
      if (uid_of_object(TRY(find(path))) != uid_of_object(object)) return {};
    return Error(Reason::kTimeout, "it is still terminating");
  }

  void report_leftover(const std::string& object, const Status& removed) {
    if (!removed) progress_.note("Warning: the " + object + " is not deleted: " + removed.error().message);
  }

  Status check_interrupt() const { return interrupted_ ? Error(Reason::kUnknown, "interrupted") : Status(); }

  const ImportRequest& request_;
  const kubeconfig::RestConfig& config_;
  const Clock& clock_;
  const std::atomic<bool>& interrupted_;
  Progress& progress_;
  // Cleaning up needs the API after an interrupt.
  const std::atomic<bool> never_interrupted_{false};
  backup::Cluster cluster_{config_, clock_, never_interrupted_};
  const std::string pod_name_ = import_pod_name(request_.claim);
  const std::string pod_path_ = backup::core_path(request_.ns, "/pods/" + pod_name_);
  const std::string claim_path_ = backup::core_path(request_.ns, "/persistentvolumeclaims/" + request_.claim);
  Json claim_, pod_;  // null until they exist
  bool created_claim_ = false;
  std::set<std::string> shown_warnings_;
};

}  // namespace

Result<Imported> import_disk(const ImportRequest& request, const kubeconfig::RestConfig& config, const Clock& clock,
                             const std::atomic<bool>& interrupted, Progress& progress) {
  Import job(request, config, clock, interrupted, progress);
  Result<Imported> imported = job.run();
  // Ctrl-C also reaches qemu-img and xz, whose failure is then not the cause.
  if (!imported && interrupted && !imported.error().message.starts_with("interrupted"))
    imported = Error(Reason::kUnknown, "interrupted");
  job.clean_up(imported.has_value());
  return imported;
}

}  // namespace skerry::disk_import
