#include "node/volumes/synchronous_copies.h"

#include <sys/mount.h>

#include <algorithm>
#include <utility>

#include "kube/client/urgent_request.h"
#include "lib/base/log.h"
#include "node/common/files.h"
#include "node/replication/pod_killer.h"
#include "node/replication/record_changes.h"
#include "node/replication/set_aside.h"
#include "node/volumes/directories.h"
#include "node/volumes/image_copy.h"
#include "node/volumes/swap_records.h"

namespace skerry::agent {
namespace {

constexpr const char* kWatchVolumesKey = "/";  // No volume has this name.
constexpr int kUrgentAttempts = 6, kFailuresToReport = 4;
constexpr milliseconds kCopyRecheckInterval{10'000};

std::string describe_record(const api::replication::Record& record) {
  std::string text = "term " + std::to_string(record.term) + ", primary " +
                     (record.primary.empty() ? "none" : record.primary) + (record.attached ? " (attached)" : "") +
                     ", in sync:";
  for (const auto& copy : record.copies)
    if (copy.in_sync) text += " " + copy.node;
  return text;
}

}  // namespace

SynchronousCopies::SynchronousCopies(Parts parts)
    : parts_(parts),
      queue_("volume-copies", *this, parts_.work, kThreads),
      processes_(parts_.options, [this](const std::string& volume) { on_process(volume); }) {
  parts_.mirror.source(api::kNodes).add_handler([this](const api::ObjectPtr&, const api::ObjectPtr& node) {
    if (node && node->meta().name == parts_.options.node_name) on_node(*node);
  });
  parts_.mirror.on_estrangement([this](const Estrangement& now) {
    if (now.why == Likeness::kOlderState) queue_.enqueue(kWatchVolumesKey);
  });
  on_return_.emplace(parts_.uplink, [this] {
    const auto compared = std::exchange(*compared_.lock(), {});
    for (const std::string& volume : compared) queue_.enqueue(volume);
  });
  queue_.start();
}

void SynchronousCopies::stop() {
  on_return_.reset();
  processes_.stop();
  queue_.stop();
}

void SynchronousCopies::shut_down() {
  queue_.stop();
  for (const std::string& volume : list_directory(processes_.root())) (void)processes_.end(volume);
}

std::vector<VolumeUse> SynchronousCopies::uses_of(const std::string& volume) const {
  std::vector<VolumeUse> uses = parts_.volumes.uses(kSynchronousKind);
  std::erase_if(uses, [&](const VolumeUse& use) { return json::str(use.volume, {"metadata", "name"}) != volume; });
  return uses;
}

std::vector<std::string> SynchronousCopies::pods_of(const std::string& volume) const {
  std::vector<std::string> pods;
  for (const VolumeUse& use : uses_of(volume)) pods.push_back(use.pod_uid);
  return pods;
}

void SynchronousCopies::kill_pods_of(const std::string& volume) const {
  if (const auto cgroups = os::Cgroups::detect(parts_.options.root_cgroup))
    replication::kill_pods(*cgroups, pods_of(volume));
}

// A container cannot exit while it waits for the process, and until then its pod holds its other volumes on this node.
// A forced unmount fails all open requests.
void SynchronousCopies::fence_hung_process(const std::string& volume) const {
  const std::vector<VolumeUse> uses = uses_of(volume);
  if (uses.empty()) return;
  kill_pods_of(volume);
  if (::umount2(device_file_of(uses[0]).c_str(), MNT_FORCE | MNT_DETACH | UMOUNT_NOFOLLOW) == 0)
    LOG_WARN("volumes", "fenced " << volume << " and killed its pods: the process of its copy does not answer");
}

void SynchronousCopies::on_node(const api::Object& node) {
  std::set<std::string> volumes;
  const Json value = node.json();
  for (const auto& [key, unused] : json::object_or_empty(json::find(value, {"metadata", "annotations"})).items())
    if (key.starts_with(api::replication::kHasCopy)) volumes.insert(key.substr(api::replication::kHasCopy.size()));
  const auto before = std::exchange(*placed_.lock(), volumes);
  // The first time, this also finds the processes of copies that were removed while Skerry was not running.
  if (before ? !volumes.empty() || !before->empty() : !volumes.empty() || exists(processes_.root()))
    queue_.enqueue(kWatchVolumesKey);
}

void SynchronousCopies::on_process(const std::string& volume) {
  queue_.enqueue(volume);
  for (const VolumeUse& use : uses_of(volume)) parts_.volumes.try_again(use.pod_uid);
}

void SynchronousCopies::watch_volumes() {
  const std::set<std::string> volumes = placed_.lock()->value_or(std::set<std::string>());
  // After a power cut without the server, only the mirrored Node says that a new copy must run.
  if (std::ranges::any_of(volumes, [&](const std::string& volume) { return !exists(directory_of(volume)); }))
    (void)parts_.mirror.sync();
  std::set<Reference> references;
  for (const std::string& volume : volumes) references.insert({api::kPersistentVolumes, "", volume});
  const auto enqueue_all = [this, volumes] {
    for (const std::string& volume : volumes) queue_.enqueue(volume);
  };
  parts_.mirror.keep("volume copies", std::move(references), enqueue_all);
  enqueue_all();
  for (const std::string& volume : list_directory(processes_.root())) queue_.enqueue(volume);
}

Result<client::Outcome> SynchronousCopies::reconcile(const client::Key& key) {
  if (key == kWatchVolumesKey) {
    watch_volumes();
    return client::Outcome{};
  }
  // The mirror is then frozen, and does not show that the server waits for this copy's report.
  const bool polls = parts_.mirror.is_ahead_of_server();
  if (polls) compared_.lock()->erase(key);
  const Status done = sync(key);
  const bool is_waiting = is_removal_pending(key);
  const auto set_aside = replication::copies_set_aside(directory_of(key));
  const bool has_set_aside =
      !set_aside || !set_aside->empty() || exists(replication::replaced_blocks_directory(directory_of(key)));
  auto retries = retries_.lock();
  if (done) {
    retries->erase(key);
    return client::Outcome{.requeue_after =
                               has_set_aside || is_waiting || polls ? kCopyRecheckInterval : milliseconds(0)};
  }
  // Writes to the volume may be waiting for this, so the back-off stays short.
  Backoff& retry = retries->try_emplace(key, Backoff{milliseconds(50), seconds(2)}).first->second;
  if (retry.failures() == kFailuresToReport)
    LOG_WARN("volumes", "cannot update the copy of " << key << ": " << done.error().message);
  return client::Outcome{.requeue_after = retry.next()};
}

bool SynchronousCopies::is_removal_pending(const std::string& volume) const {
  const api::ObjectPtr mirrored = parts_.mirror.lookup({api::kPersistentVolumes, "", volume}).value_or(nullptr);
  const Result<Record> record = api::replication::record_of(mirrored ? mirrored->json() : Json());
  const replication::Copy* own = record ? record->find(parts_.options.node_name) : nullptr;
  return own != nullptr && own->removing;
}

Status SynchronousCopies::sync(const std::string& volume) {
  const auto placed = *placed_.lock();
  if (!placed) return {};
  // The data stays, because nobody has said that it may go.
  if (!placed->contains(volume) && uses_of(volume).empty()) {
    compared_.lock()->erase(volume);
    questions_.lock()->forget(volume);
    return processes_.end(volume);
  }

  const api::ObjectPtr mirrored = parts_.mirror.lookup({api::kPersistentVolumes, "", volume}).value_or(nullptr);
  replication::Command command;
  const Json value = mirrored ? mirrored->json() : Json();
  command.has_periodic_steps =
      json::str(value, {"metadata", "annotations", api::replication::kRestoreDetection}) == "periodic";
  command.scrub = json::str(value, {"metadata", "annotations", api::replication::kScrub});
  if (auto record = api::replication::record_of(value)) command.record = *record;
  api::replication::Reports reports = api::replication::reports_of(value);
  if (command.record) command.questioned_writes = questioned_writes(reports, *command.record);
  const replication::Copy* own = command.record ? command.record->find(parts_.options.node_name) : nullptr;
  const bool is_removing = own != nullptr && own->removing;
  if ((own == nullptr || is_removing) && !exists(directory_of(volume)))
    return is_removing ? exchange_records(volume) : Status();

  const auto state = processes_.send(volume, command);
  const bool is_hung = !state && state.error().is(Reason::kTimeout);
  if (is_hung && command.record && command.record->primary != parts_.options.node_name) fence_hung_process(volume);
  if (!state && is_removing) return exchange_records(volume);
  if (!state) return command.record ? report_problem(volume, *command.record, state.error()) : state.error();
  // The primary has saved it before a pod started, and writes may be waiting for a proposal.
  if (own != nullptr && !is_removing && !state->proposal) (void)SwapRecords(parts_.options).save(value);
  const bool is_outdated = state->executable != replication::executable_identity();
  const bool has_news = own != nullptr && reports[own->node] != report_for(value, &*state);
  if (state->proposal || is_removing || (command.record && *command.record != state->record))
    return exchange_records(volume);
  // A server that returns may have been rolled back, which the mirror does not show. If it is still away, its return
  // leads here again.
  if (compared_.lock()->insert(volume).second) (void)exchange_records(volume);
  // A process from before an upgrade is replaced as soon as that interrupts no pod. Its exit enqueues the volume.
  if (is_outdated && state->attachment == replication::Attachment::kDetached) return processes_.end(volume);
  return has_news ? exchange_records(volume) : Status();
}

Status SynchronousCopies::exchange_records(const std::string& name) {
  Json volume = TRY(ask_server(name, Json()));
  const Record stored = TRY(api::replication::record_of(volume));
  auto state = processes_.send(name, {.record = stored}, CopyProcesses::IfAbsent::kNotFound);
  if (state && !state->report.last_write.empty())
    state->report.last_write =
        questions_.lock()->question_for(volume, stored, state->report.last_write, parts_.work.clock());
  std::optional<Record> next = state ? state->proposal : std::nullopt;
  // Writes may be waiting for a proposal, so that goes first.
  if (state && (!next || !api::replication::restore_of(volume).empty()))
    volume = TRY(store_report(std::move(volume), &*state));
  if (state && state->record.version < stored.version) return internal_error("its copy is not set aside yet");
  if (state && state->record != stored) {
    // If the server's answer was merely out of date, its resourceVersion makes the update fail.
    next = replication::restored_record(stored, state->record);
    if (!next) return internal_error("the server has an older record than this node, with other nodes in it");
  } else if (const auto* own = stored.find(parts_.options.node_name); own != nullptr && own->removing) {
    if (!state && exists(directory_of(name)) && failures_of(name) < kFailuresToReport) return state.error();
    return remove_copy(volume, stored, state ? &state->report : nullptr);
  }
  if (!next) return {};
  TRY(store(volume, *next));
  (void)processes_.send(name, {.record = next}, CopyProcesses::IfAbsent::kNotFound);
  return {};
}

// `state` is null if the copy has no process.
api::replication::Report SynchronousCopies::report_for(const Json& volume,
                                                       const replication::ProcessState* state) const {
  api::replication::Report report = state != nullptr ? state->report : api::replication::Report();
  const std::string directory = directory_of(json::str(volume, {"metadata", "name"}));
  auto set_aside = replication::copies_set_aside(directory);
  report.set_aside =
      set_aside ? std::move(*set_aside) : api::replication::reports_of(volume)[parts_.options.node_name].set_aside;
  if (std::string saved = replication::replaced_blocks_directory(directory); exists(saved))
    report.replaced_blocks = std::move(saved);
  if (state != nullptr || !exists(directory)) report.restored = api::replication::restore_of(volume);
  if (report.restored.empty()) return report;
  // A replaced copy that is already gone knows no newer record.
  report.is_blank |= state == nullptr;
  report.record = state != nullptr ? state->record : api::replication::record_of(volume).value_or(Record());
  return report;
}

// Returns the volume as it is afterwards.
Result<Json> SynchronousCopies::store_report(Json volume, const replication::ProcessState* state) {
  api::replication::Reports reports = api::replication::reports_of(volume);
  const api::replication::Report report = report_for(volume, state);
  if (std::exchange(reports[parts_.options.node_name], report) == report) return volume;
  Json patch;
  patch["metadata"]["resourceVersion"] = json::str(volume, {"metadata", "resourceVersion"});
  api::replication::set_reports(patch, reports);
  Result<Json> stored = ask_server(json::str(volume, {"metadata", "name"}), std::move(patch));
  if (!stored && stored.error().is(Reason::kForbidden)) return volume;  // The server is of an earlier version.
  return stored;
}

// A process that cannot start or hangs cannot say so, so the node does. Returns the problem, to be tried again.
Status SynchronousCopies::report_problem(const std::string& name, const Record& known, const Error& problem) {
  const bool is_hung = problem.is(Reason::kTimeout);
  const bool cannot_start = problem.is(Reason::kInternalError) && failures_of(name) >= kFailuresToReport;
  const auto with_problem = [&](const Record& record) -> std::optional<Record> {
    const replication::Copy* own = record.find(parts_.options.node_name);
    // The other copies drop one that hangs. If there are none, it is better to wait for it.
    if (own == nullptr || (is_hung && own->in_sync)) return std::nullopt;
    return replication::next_record(
        record, {.node = own->node, .id = own->id, .address = own->address, .problem = problem.message});
  };
  if ((!is_hung && !cannot_start) || !with_problem(known)) return problem;
  const Json volume = TRY(ask_server(name, Json()));
  const Record stored = TRY(api::replication::record_of(volume));
  if (const auto next = with_problem(stored)) TRY(store(volume, *next));
  return problem;
}

// `report` is null if the copy has no process.
Status SynchronousCopies::remove_copy(const Json& volume, Record record, const api::replication::Report* report) {
  const bool is_deleted = std::ranges::all_of(record.copies, &replication::Copy::removing);
  const std::string name = json::str(volume, {"metadata", "name"}), directory = directory_of(name);
  if (!uses_of(name).empty()) return Error(Reason::kServiceUnavailable, "a pod still has the volume");
  const SwapRecords swaps(parts_.options);
  if (is_deleted) TRY(swaps.check_deletion(volume));
  const CopyRemoval removal = is_deleted ? CopyRemoval::kDelete : plan_copy_removal(volume, record, directory, report);
  if (removal == CopyRemoval::kWait) return {};
  TRY(processes_.end(name));
  if (exists(directory) && removal == CopyRemoval::kSetAside) {
    TRY(replication::set_copy_aside(directory, parts_.work.clock().now()));
  } else if (exists(directory)) {
    TRY(remove_tree(directory));
    TRY(os::sync_directory(processes_.root()));
    LOG_INFO("volumes", "deleted this node's copy of " << name);
  }
  TRY(swaps.forget(volume));
  if (is_deleted) TRY(remove_temporary_images(storage_directory_of(parts_.options), name));
  // The entry stays for as long as it has something to report.
  const std::vector<std::string> set_aside = TRY(replication::copies_set_aside(directory));
  const bool has_report = !set_aside.empty() && !is_deleted;
  if (has_report || !api::replication::restore_of(volume).empty()) {
    TRY(store_report(volume, nullptr));
    return {};
  }
  for (const std::string& path : set_aside)
    LOG_WARN("volumes", name << " is deleted, but a copy that was set aside stays in " << path);
  std::erase_if(record.copies, [&](const auto& copy) { return copy.node == parts_.options.node_name; });
  ++record.version;
  return store(volume, record);
}

// Reads the PersistentVolume, or patches it. The first attempts are urgent, because writes to the volume may be waiting
// for them while the server that this node uses has died together with another copy.
Result<Json> SynchronousCopies::ask_server(const std::string& name, Json patch) {
  api::Request request;
  request.gvr = api::kPersistentVolumes;
  request.name = name;
  if (!patch.is_null()) {
    request.verb = api::Verb::kPatch;
    request.patch_type = api::PatchType::kMerge;
    request.body = std::move(patch);
  }
  const auto response = failures_of(name) < kUrgentAttempts
                            ? client::send_urgently(parts_.uplink, std::move(request), parts_.work.clock(), seconds(2))
                            : parts_.uplink.send(std::move(request));
  if (!response) return response.error();
  return response->object ? Result<Json>(response->object->json()) : internal_error("the server sent no object");
}

int SynchronousCopies::failures_of(const std::string& volume) const {
  auto retries = retries_.lock();
  return retries->contains(volume) ? static_cast<int>(retries->at(volume).failures()) : 0;
}

Status SynchronousCopies::store(const Json& volume, const Record& record) {
  const std::string name = json::str(volume, {"metadata", "name"});
  Json patch;
  patch["metadata"]["resourceVersion"] = json::str(volume, {"metadata", "resourceVersion"});
  api::replication::set_record(patch, record);
  TRY(ask_server(name, std::move(patch)));
  LOG_INFO("volumes", name << " now has " << describe_record(record));
  return {};
}

}  // namespace skerry::agent
