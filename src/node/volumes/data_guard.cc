#include "node/volumes/data_guard.h"

#include <algorithm>

#include "kube/api/estate.h"
#include "kube/api/pod.h"
#include "kube/api/volume_recovery.h"
#include "lib/base/strings.h"
#include "node/common/files.h"
#include "node/volumes/filling.h"
#include "node/volumes/uses.h"

namespace skerry::agent {
namespace {

namespace volume_data = api::volume_data;
using volume_data::is_being_restored;
using VolumeState = volume_data::State;

// The values of a volume's note. Older versions write only the first.
constexpr const char *kNoteCreated = "yes", *kNoteMarked = "marked", *kNoteWritten = "written";

std::string note_of_volume(const std::string& path) { return state_keys::kVolumesMade + path; }

WallTime load_notes_since(NodeState& state, const Clock& clock) {
  if (const auto since = parse_rfc3339(state.get(state_keys::kVolumesSince).value_or(""))) return *since;
  const WallTime now = std::chrono::floor<seconds>(clock.now());
  state.put(state_keys::kVolumesSince, format_rfc3339(now));
  return now;
}

// When the claim's condition DataUnavailable began, if it has that reason.
std::optional<WallTime> unavailable_since(const Json& claim, const char* reason) {
  return condition_since(claim, volume_data::kUnavailable, reason);
}

std::string acceptance_command(const Json& claim, WallTime since) {
  const api::Meta meta = api::parse_meta(claim);
  return "`kubectl annotate --overwrite -n " + meta.ns + " pvc " + meta.name + " " + volume_data::kAcceptLoss + "=" +
         occurrence_token(since) + (is_being_restored(claim) ? std::string(" ") + volume_data::kRestoring + "-" : "") +
         "`";
}

// The marker comes first: should the restore never fill the volume, no pod gets it empty.
Status begin_restore_of_lost(const std::string& path) {
  TRY(make_directories(path.substr(0, path.rfind('/', path.rfind('/') - 1) + 1), 0755));
  TRY(make_directories(path.substr(0, path.rfind('/') + 1), 0700));
  return set_restore_stage(path, RestoreStage::kFilling);
}

}  // namespace

bool has_lost_files(const EmptyVolume& volume) {
  switch (volume.mark) {
    case DataMark::kNone:
      return volume.was_marked || volume.state == VolumeState::kWritten;
    case DataMark::kNew:
      return volume.state == VolumeState::kWritten;  // It is a copy from before the first write.
    case DataMark::kHasFiles:
      return !volume.in_use;
    default:
      return false;
  }
}

EmptyVolume empty_volume_at_rest(DataMark mark, const std::string& note) {
  return {.mark = mark,
          .state = note == kNoteWritten ? VolumeState::kWritten : VolumeState::kCreated,
          .was_marked = note == kNoteMarked};
}

DataGuard::DataGuard(std::string node_name, Mirror& mirror, NodeState& state, client::EventRecorder& events,
                     client::Client& uplink, Executor& uplink_work)
    : node_name_(std::move(node_name)),
      mirror_(mirror),
      state_(state),
      events_(events),
      clock_(uplink_work.clock()),
      notes_since_(load_notes_since(state, clock_)),
      conditions_(uplink, uplink_work) {}

Status DataGuard::check_restore(const VolumeUse& use, const std::string& path) {
  if (is_for_restore(use)) return {};
  const Json claim = newest(api::kPersistentVolumeClaims, use.claim);
  if (is_being_restored(claim) && volume_data::has_file_system_fault(claim))
    return Error(Reason::kGone, "a restore is replacing the volume of claim " + json::str(claim, {"metadata", "name"}));
  const RestoreStage stage = TRY(restore_stage(path));
  if (waits_for_restore(use, claim) ||
      (stage == RestoreStage::kFilling && !is_accepted(use, volume_data::kRestoreIncomplete))) {
    const WallTime since = begin_refusal(claim, path, volume_data::kRestoreIncomplete);
    return refuse(claim, volume_data::kRestoreIncomplete, since,
                  "its restore has not finished. If `skerry backup restore` has exited, run it again, or accept "
                  "incomplete data: " +
                      acceptance_command(claim, since));
  }
  if (stage == RestoreStage::kNone || is_for_backup(use)) return {};
  return set_restore_stage(path, RestoreStage::kNone);
}

Status DataGuard::check_creation(const VolumeUse& use, const std::string& path, const std::string& found_in) {
  if (TRY(is_new(use, path))) return {};
  if (is_for_restore(use)) return begin_restore_of_lost(path);
  if (is_accepted(use, volume_data::kLost) || is_accepted(use, volume_data::kRestoreIncomplete)) return {};
  if (found_in.empty()) return lost(use, path, "does not exist: is its disk mounted?");
  const Json claim = newest(api::kPersistentVolumeClaims, use.claim);
  const std::string folder = clean_path(path + "/..");
  return refuse(claim, volume_data::kLost, begin_refusal(claim, path, volume_data::kLost),
                "its data is in " + found_in + " on node " + node_name_ + ", but its volume names " + folder +
                    ". If you have moved it, run there: `mkdir -p '" + clean_path(folder + "/..") + "' && ln -sT '" +
                    found_in + "' '" + folder + "'`. Otherwise mount the disk of that path, or remove the copy");
}

Status DataGuard::created(const VolumeUse& use, const std::string& path, const std::string& root) {
  const bool replaces = !TRY(is_new(use, path));
  const os::Fd directory = TRY(open_volume_root(root));
  (void)set_data_mark(directory.get(), replaces ? DataMark::kAccepted : DataMark::kNew);
  if (replaces && !is_for_restore(use))
    events_.record(event_subject("PersistentVolumeClaim", use.claim), "Warning", "DataLossAccepted",
                   "The claim has a new, empty volume on node " + node_name_);
  record(use, path, data_mark(directory.get()));
  return {};
}

Result<bool> DataGuard::has_lost_its_files(const VolumeUse& use, const std::string& path, DataMark mark,
                                           bool in_use) const {
  const Note note = TRY(state_.read(note_of_volume(path)));
  return has_lost_files(
      {.mark = mark, .state = state_of(use, note), .was_marked = note == kNoteMarked, .in_use = in_use});
}

Result<bool> DataGuard::check_files(const VolumeUse& use, const std::string& path, const std::string& root,
                                    bool in_use) {
  const RestoreStage stage = TRY(restore_stage(path));
  if (stage == RestoreStage::kFilling) return false;
  const Result<os::Fd> opened = open_volume_root(root);
  if (!opened) return opened.error();
  const os::Fd& directory = *opened;
  if (!is_for_backup(use)) (void)set_restore_stage_in(root, RestoreStage::kNone);
  const DataMark mark = data_mark(directory.get());
  DataMark next = mark;
  if (!TRY(is_empty_volume(directory.get()))) {
    if (mark != DataMark::kUnsupported && mark != DataMark::kEmptiedByPod) next = DataMark::kHasFiles;
  } else if (TRY(has_lost_its_files(use, path, mark, in_use))) {
    if (is_for_restore(use)) {
      TRY(begin_restore_of_lost(path));
      return false;
    }
    if (!is_accepted(use, volume_data::kLost) && !is_accepted(use, volume_data::kRestoreIncomplete))
      return lost(use, path, "is empty, but had files.");
    next = DataMark::kAccepted;
  } else if (mark == DataMark::kHasFiles) {
    next = DataMark::kEmptiedByPod;
    events_.record(event_subject("PersistentVolumeClaim", use.claim), "Warning", "VolumeEmptied",
                   "All files of the volume were deleted while a pod had it. Pods will start on it when it is empty");
  } else if (mark == DataMark::kNone) {
    next = DataMark::kNew;
  }
  // A read-only or full volume cannot be marked, and its pods start nonetheless.
  const DataMark now = next == mark || set_data_mark(directory.get(), next) ? next : mark;
  record(use, path, now);
  if (!is_for_restore(use) || stage == RestoreStage::kFilled) end_refusal(use, path);
  return now == DataMark::kHasFiles || now == DataMark::kEmptiedByPod;
}

Error DataGuard::detached(const VolumeUse& use, const std::string& path) {
  const Json claim = newest(api::kPersistentVolumeClaims, use.claim);
  return refuse(claim, volume_data::kLost, begin_refusal(claim, path, volume_data::kLost),
                "its data was deleted, replaced or unmounted on node " + node_name_ +
                    " while pods had it. Copy out what they can still read, then delete them. The data was at " + path +
                    ": is its disk mounted?");
}

Result<bool> DataGuard::is_new(const VolumeUse& use, const std::string& path) const {
  const Note note = TRY(state_.read(note_of_volume(path)));
  return state_of(use, note) == VolumeState::kNew;
}

Result<bool> DataGuard::was_created_here(const std::string& path) const {
  return TRY(state_.read(note_of_volume(path))).has_value();
}

void DataGuard::forget(const std::string& path) {
  state_.erase(note_of_volume(path));
  refusals_.lock()->erase(path);
}

Json DataGuard::newest(const api::Gvr& gvr, const Json& known) const {
  const api::Meta meta = api::parse_meta(known);
  const auto mirrored = mirror_.lookup({gvr, meta.ns, meta.name});
  return mirrored && (*mirrored)->meta().uid == meta.uid ? (*mirrored)->json() : known;
}

VolumeState DataGuard::state_of(const VolumeUse& use, const Note& note) const {
  const VolumeState noted = !note                  ? VolumeState::kNew
                            : note == kNoteWritten ? VolumeState::kWritten
                                                   : VolumeState::kCreated;
  const auto recorded = volume_data::recorded_state(newest(api::kPersistentVolumes, use.volume),
                                                    newest(api::kPersistentVolumeClaims, use.claim));
  if (recorded) return std::max(noted, *recorded);
  // An older server provisioned it. If it is older than this disk's notes, it may have been on another disk.
  const auto provisioned = parse_rfc3339(json::str(use.volume, {"metadata", "creationTimestamp"}));
  return std::max(noted, provisioned && *provisioned < notes_since_ ? VolumeState::kCreated : VolumeState::kNew);
}

void DataGuard::record(const VolumeUse& use, const std::string& path, DataMark mark) {
  const Result<Note> read = state_.read(note_of_volume(path));
  const Note before = read.value_or(std::nullopt);
  const bool written = before == kNoteWritten || mark == DataMark::kHasFiles || mark == DataMark::kEmptiedByPod;
  const bool marked = mark != DataMark::kNone && mark != DataMark::kUnsupported;
  const char* note = written ? kNoteWritten : marked ? kNoteMarked : kNoteCreated;
  // A note that cannot be read may say that the volume has had files.
  if (before != note && (read || written)) state_.put(note_of_volume(path), note);

  const VolumeState state = written ? VolumeState::kWritten : VolumeState::kCreated;
  const Json claim = newest(api::kPersistentVolumeClaims, use.claim);
  const Json volume = newest(api::kPersistentVolumes, use.volume);
  // A server that gives volumes no state would leave the condition on the claim.
  if (volume_data::state_of_volume(volume) && volume_data::recorded_state(volume, claim) < state)
    conditions_.report(claim, volume_data::kInitialized,
                       true_condition(volume_data::kInitialized, volume_data::state_name(state), clock_.now()));
}

bool DataGuard::is_accepted(const VolumeUse& use, const char* reason) const {
  const Json claim = newest(api::kPersistentVolumeClaims, use.claim);
  const auto since = unavailable_since(claim, reason);
  return since && json::str(claim, {"metadata", "annotations", volume_data::kAcceptLoss}) == occurrence_token(*since);
}

// The remedies come before the path, because a hub shows only the start of a message.
Error DataGuard::lost(const VolumeUse& use, const std::string& path, const std::string& cause) {
  const Json claim = newest(api::kPersistentVolumeClaims, use.claim);
  const WallTime since = begin_refusal(claim, path, volume_data::kLost);
  const bool is_replicated = json::str(use.volume, {"metadata", "annotations", api::estate::kReplicated}) == "true";
  const char* copies = is_replicated ? " Other nodes may have a copy (`skerry replace status` on that node), which "
                                       "accepting the loss deletes"
                                     : "";
  return refuse(claim, volume_data::kLost, since,
                "its data is gone. Put it back, run `skerry backup restore`, or accept the loss: " +
                    acceptance_command(claim, since) + ". On node " + node_name_ + ", " + path + " " + cause + copies);
}

WallTime DataGuard::begin_refusal(const Json& claim, const std::string& path, const char* reason) {
  auto refusals = refusals_.lock();
  auto& refusal = (*refusals)[path];
  if (refusal.first != reason) refusal = {reason, unavailable_since(claim, reason).value_or(clock_.now())};
  return refusal.second;
}

Error DataGuard::refuse(const Json& claim, const char* reason, WallTime since, const std::string& message) {
  const Json& shown = api::find_condition(claim, volume_data::kUnavailable);
  if (json::str(shown, "message") == message) {
    conditions_.withdraw(claim, volume_data::kUnavailable);
  } else {
    conditions_.report(claim, volume_data::kUnavailable,
                       true_condition(volume_data::kUnavailable, reason, since, message));
    events_.record(event_subject("PersistentVolumeClaim", claim), "Warning", reason, message);
  }
  return Error(Reason::kGone, "claim " + json::str(claim, {"metadata", "name"}) + ": " + message);
}

void DataGuard::end_refusal(const VolumeUse& use, const std::string& path) {
  const Json claim = newest(api::kPersistentVolumeClaims, use.claim);
  // Other pods are refused until the whole restore has finished.
  if (is_being_restored(claim) && !unavailable_since(claim, volume_data::kLost)) return;
  const bool refused = refusals_.lock()->erase(path) > 0;
  if (refused || unavailable_since(claim, volume_data::kLost) ||
      unavailable_since(claim, volume_data::kRestoreIncomplete))
    conditions_.report(claim, volume_data::kUnavailable, Json());
}

}  // namespace skerry::agent
