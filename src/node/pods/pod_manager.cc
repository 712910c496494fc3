#include "node/pods/pod_manager.h"

#include <algorithm>
#include <cassert>
#include <chrono>

#include "kube/api/corev1.h"
#include "kube/api/pod.h"
#include "lib/base/log.h"
#include "node/common/qos.h"
#include "node/images/image_volumes.h"
#include "node/pods/own/static_manifest.h"
#include "node/pods/pod_cleanup.h"

namespace skerry::agent {
namespace {

constexpr size_t kParallelSyncs = 8;
constexpr seconds kShutdownKillTime(3);  // For killing what outlasts its grace period.

std::set<std::string> pods_with_ready_sandbox(runtime::Runtime& runtime) {
  std::set<std::string> uids;
  for (const runtime::SandboxInfo& sandbox : runtime.list_sandboxes())
    if (sandbox.state == runtime::SandboxState::kReady) uids.insert(sandbox.config.pod_uid);
  return uids;
}

StopRequest shutdown_request(const Json& pod, bool running, milliseconds grace) {
  return {.why = {"Terminated", "Pod was terminated in response to imminent node shutdown."},
          .max_grace_s = std::chrono::ceil<seconds>(grace).count(),
          .temporary = may_resume(pod, running)};
}

}  // namespace

PodManager::PodManager(Parts parts, NodeRoom capacity)
    : deps_(std::move(parts)),
      capacity_(capacity),
      abilities_(deps_.runtime.abilities()),
      enqueue_([this](const std::string& uid) { enqueue(uid); }),
      admission_(abilities_, [this] { return snapshots(); }),
      network_(deps_),
      image_repair_(
          deps_, [this] { return list(); }, [this] { enqueue_all(); }),
      starter_(deps_, network_, image_repair_, enqueue_),
      probes_(deps_.runtime, deps_.tasks, deps_.clock, enqueue_, std::bind_front(&PodManager::record_probe_event, this),
              deps_.is_frozen, deps_.options.metrics),
      fencing_policy_(deps_),
      permits_(deps_.uplink, deps_.mirror, deps_.uplink_work, enqueue_),
      shared_{deps_,    capacity_, abilities_,      admission_, network_, image_repair_,
              starter_, probes_,   fencing_policy_, permits_,   enqueue_, on_report_},
      queue_("pods", *this, deps_.workers, kParallelSyncs) {}

PodManager::~PodManager() { stop(); }

void PodManager::start() {
  deps_.runtime.on_change(enqueue_);
  deps_.mirror.on_reference([this](const std::string& uid) { refresh_volumes(uid); });
  deps_.mirror.source(api::kPods).add_handler([this](const api::ObjectPtr& before, const api::ObjectPtr& after) {
    pod_changed(before, takes_ && takes_(before, after) ? nullptr : after);
  });
  deps_.mirror.source(api::kNodes).add_handler([this](const api::ObjectPtr& before, const api::ObjectPtr& after) {
    if (fencing_policy_.is_affected_by(before, after)) enqueue_all();
  });
  queue_.start();
}

void PodManager::stop() {
  {
    MutexLock lock(mutex_);
    stopped_ = true;
  }
  network_.open();
  image_repair_.stop();
  queue_.stop();
  permits_.stop();
}

void PodManager::pod_changed(const api::ObjectPtr& before, const api::ObjectPtr& after) {
  const bool removed = before && (!after || after->meta().uid != before->meta().uid);
  {
    MutexLock lock(mutex_);
    if (removed) {
      if (const auto old = pods_.find(before->meta().uid); old != pods_.end())
        old->second.worker->record().mark_removed();
    }
    if (after) {
      if (const auto known = pods_.find(after->meta().uid); known != pods_.end())
        known->second.worker->record().update(after);
      else pods_.emplace(after->meta().uid, Entry{std::make_shared<PodWorker>(shared_, after)});
    }
  }
  if (removed) enqueue(before->meta().uid);
  if (after) enqueue(after->meta().uid);
}

void PodManager::run_own(const api::ObjectPtr& pod, Report report) {
  const auto worker = std::make_shared<PodWorker>(shared_, pod, std::move(report));
  {
    MutexLock lock(mutex_);
    pods_.insert_or_assign(pod->meta().uid, Entry{worker});
  }
  enqueue(pod->meta().uid);
}

void PodManager::end_remains(const api::ObjectPtr& pod) {
  const std::string& uid = pod->meta().uid;
  if (deps_.runtime.pod_containers(uid).empty()) return;
  const auto worker = std::make_shared<PodWorker>(shared_, pod);
  worker->record().mark_removed();
  {
    MutexLock lock(mutex_);
    pods_.emplace(uid, Entry{worker});
  }
  enqueue(uid);
}

Result<client::Outcome> PodManager::reconcile(const client::Key& uid) {
  WorkerPtr worker;
  {
    MutexLock lock(mutex_);
    const auto found = pods_.find(uid);
    if (found == pods_.end()) return client::Outcome{};
    Entry& entry = found->second;
    // A running sweep may not know this pod, and would remove its new volumes and addresses.
    if (!entry.synced && sweeps_ > 0) return client::Outcome{milliseconds(10)};
    entry.synced = true;
    worker = entry.worker;
  }
  return run_sync(uid, *worker);
}

client::Outcome PodManager::run_sync(const std::string& uid, PodWorker& worker) {
  const PodRecord::Snapshot desired = worker.record().snapshot();
  const PodWorker::SyncResult result = worker.sync(desired);
  {
    MutexLock lock(mutex_);
    if (result.purged && (desired.removed || worker.record().snapshot().removed)) pods_.erase(uid);
    if (shutting_down_) sync_finished_.notify_all();
  }
  if (result.purged) worker.report_purged();
  return {result.requeue_after};
}

void PodManager::remove_orphans() {
  std::map<std::string, std::string> log_directories;  // By pod UID.
  for (const runtime::SandboxInfo& sandbox : deps_.runtime.list_sandboxes())
    if (!knows(sandbox.config.pod_uid)) log_directories[sandbox.config.pod_uid] = sandbox.config.log_directory;
  for (const auto& [uid, logs] : log_directories) {
    LOG_INFO("agent", "removing what is left of pod " << uid);
    purge_pod(deps_, network_, uid, logs);
  }
  for (const std::string& uid : deps_.devices.pods())
    if (!knows(uid)) deps_.devices.release(uid);
  deps_.mirror.drop_unused();
  sweep_volumes_and_addresses();
}

void PodManager::sweep_volumes_and_addresses() {
  std::vector<std::string> known;
  {
    MutexLock lock(mutex_);
    ++sweeps_;
    for (const auto& [uid, entry] : pods_) known.push_back(uid);
  }
  network::PodNetwork* network = network_.get();
  deps_.volumes.retain(known);
  const auto is_gone = [&](const std::string& uid) { return std::ranges::count(known, uid) == 0; };
  if (const Status swept = detach_secondary_networks(deps_.options, is_gone); !swept)
    LOG_WARN("agent", "cannot detach the secondary networks of removed pods: " << swept.error().message);
  if (const Status swept = network ? network->retain(known) : Status(); !swept)
    LOG_WARN("agent", "cannot release the addresses of removed pods: " << swept.error().message);
  MutexLock lock(mutex_);
  assert(sweeps_ > 0);
  --sweeps_;
}

void PodManager::enqueue(const std::string& uid) {
  {
    MutexLock lock(mutex_);
    if (stopped_ || !pods_.contains(uid)) return;
  }
  queue_.enqueue(uid);
}

void PodManager::enqueue_all() {
  for (const PodRecord::Snapshot& record : snapshots()) enqueue(record.pod->meta().uid);
}

void PodManager::refresh_volumes(const std::string& uid) {
  const WorkerPtr worker = find_worker(uid);
  if (!worker) return;
  worker->record().mark_volumes_stale();
  enqueue(uid);
}

void PodManager::host_devices_changed() {
  for (const PodRecord::Snapshot& record : snapshots())
    if (api::corev1::Pod(*record.pod).spec().volumes().find([](const auto& volume) { return volume.host_path(); }))
      enqueue(record.pod->meta().uid);
}

void PodManager::host_resolver_changed() {
  for (const WorkerPtr& worker : all_workers()) worker->record().mark_network_files_stale();
  enqueue_all();
}

void PodManager::set_network(network::PodNetwork* network) {
  // Known addresses are reserved before any pod gets a new one. Diverted pods other than mirror pods are skipped,
  // because their status may show the addresses of the local pods that run in their place.
  for (const api::ObjectPtr& object : deps_.mirror.source(api::kPods).all())
    if (const Json pod = object->json(); network && (knows(object->meta().uid) || !mirrored_uid(pod).empty()))
      reserve_pod_ips(*network, pod);
  network_.set(network);
  enqueue_all();
}

void PodManager::request_stop(const std::string& uid, StopRequest request) {
  const WorkerPtr worker = find_worker(uid);
  if (!worker) return;
  worker->stop_requests().submit(std::move(request));
  enqueue(uid);
}

void PodManager::resume_stopped() {
  {
    MutexLock lock(mutex_);
    if (shutting_down_) return;
    for (const auto& [uid, entry] : pods_) entry.worker->stop_requests().withdraw_temporary();
  }
  enqueue_all();
}

void PodManager::shut_down(bool critical, milliseconds grace) {
  admission_.close();
  {
    MutexLock lock(mutex_);
    shutting_down_ = true;
  }
  const std::set<std::string> running = pods_with_ready_sandbox(deps_.runtime);
  std::vector<WorkerPtr> awaited;
  for (const Summary& summary : summaries()) {
    const std::string& uid = summary.pod->meta().uid;
    const Json pod = summary.pod->json();
    const WorkerPtr worker = find_worker(uid);
    if (!worker || summary.ended || is_critical(pod) != critical) continue;
    request_stop(uid, shutdown_request(pod, running.contains(uid), grace));
    if (running.contains(uid)) awaited.push_back(worker);
  }
  if (!wait_until_stopped(awaited, deps_.clock.mono() + grace + kShutdownKillTime))
    LOG_WARN("agent", "not all pods have stopped in time");
}

bool PodManager::is_shutting_down() const {
  MutexLock lock(mutex_);
  return shutting_down_;
}

bool PodManager::wait_until_stopped(const std::vector<WorkerPtr>& workers, MonoTime deadline) {
  const auto has_stopped = [](const WorkerPtr& worker) {
    return worker->stop_requests().progress() == StopRequests::Progress::kStopped;
  };
  MutexLock lock(mutex_);
  assert(shutting_down_);
  return sync_finished_.wait_until(lock.native(), deadline, [&] { return std::ranges::all_of(workers, has_stopped); });
}

std::vector<Json> PodManager::list() const {
  std::vector<Json> pods;
  for (const PodRecord::Snapshot& record : snapshots()) {
    if (record.removed) continue;
    Json pod = record.pod->json();
    if (record.status)
      if (auto status = json::parse_json(*record.status)) pod["status"] = std::move(*status);
    pods.push_back(std::move(pod));
  }
  return pods;
}

std::optional<Json> PodManager::find(const std::string& ns, const std::string& name) const {
  for (const PodRecord::Snapshot& record : snapshots())
    if (!record.removed && record.pod->meta().ns == ns && record.pod->meta().name == name) return record.pod->json();
  return std::nullopt;
}

api::ObjectPtr PodManager::find_by_uid(const std::string& uid) const {
  const WorkerPtr worker = find_worker(uid);
  return worker ? worker->record().snapshot().pod : nullptr;
}

std::vector<PodManager::Summary> PodManager::summaries() const {
  std::vector<Summary> all;
  for (const WorkerPtr& worker : all_workers()) all.push_back(summarize(*worker));
  return all;
}

PodManager::Summary PodManager::summarize(PodWorker& worker) const {
  const StopRequests::Progress progress = worker.stop_requests().progress();
  const PodRecord::Snapshot record = worker.record().snapshot();
  return {.pod = record.pod,
          .limits_storage = admission_.limits_storage(record.pod->meta().uid),
          .ended = record.terminal || progress == StopRequests::Progress::kStopped,
          .stopping = progress == StopRequests::Progress::kStopping};
}

size_t PodManager::count() const {
  MutexLock lock(mutex_);
  return pods_.size();
}

bool PodManager::is_active(const std::string& uid) const {
  const WorkerPtr worker = find_worker(uid);
  if (!worker) return false;
  const PodRecord::Snapshot record = worker->record().snapshot();
  return !record.terminal && !api::is_pod_terminal(record.pod->json());
}

std::set<std::string> PodManager::images_in_use() const {
  std::set<std::string> used;
  for (const runtime::ContainerInfo& container : deps_.runtime.list_containers())
    used.insert(container.config.image_ref);
  for (const Json& pod : list()) {
    if (api::is_pod_terminal(pod)) continue;
    for (const Json& user : image_users(pod))
      if (auto image = deps_.runtime.find_image(json::str(user, "image")); image && *image) used.insert((*image)->id);
  }
  return used;
}

bool PodManager::knows_all_pods() const { return deps_.mirror.source(api::kPods).synced(); }

PodManager::WorkerPtr PodManager::find_worker(const std::string& uid) const {
  MutexLock lock(mutex_);
  const auto found = pods_.find(uid);
  return found == pods_.end() ? nullptr : found->second.worker;
}

std::vector<PodManager::WorkerPtr> PodManager::all_workers() const {
  std::vector<WorkerPtr> workers;
  MutexLock lock(mutex_);
  for (const auto& [uid, entry] : pods_) workers.push_back(entry.worker);
  return workers;
}

std::vector<PodRecord::Snapshot> PodManager::snapshots() const {
  std::vector<PodRecord::Snapshot> records;
  MutexLock lock(mutex_);
  for (const auto& [uid, entry] : pods_) records.push_back(entry.worker->record().snapshot());
  return records;
}

void PodManager::record_probe_event(const std::string& uid, const std::string& container, const char* reason,
                                    const std::string& message) const {
  if (const WorkerPtr worker = find_worker(uid))
    record_pod_event(deps_.events, worker->record().snapshot().pod->json(), "Warning", reason, message, container);
}

}  // namespace skerry::agent
