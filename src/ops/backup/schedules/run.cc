#include "ops/backup/schedules/run.h"

#include <algorithm>

#include "kube/health/left_out.h"
#include "lib/base/strings.h"
#include "ops/backup/incremental/verifier.h"
#include "store/snapshots/s3.h"

namespace skerry::backup {
namespace {

constexpr size_t kListedBackups = 10, kLongestScheduleMessage = 1000, kMostPartlyDeleted = 1000;

std::string restore_remedy(const StoredBackup& backup) {
  return std::string("annotate it with ") + kRestoreRequest + "=" + backup.name() + " to replace the data";
}

std::string recovery_remedy(const UnavailableClaim& claim, const StoredBackup& backup) {
  if (!claim.is_in_backup)
    return "follow the message in `kubectl -n " + backup.ns + " describe pvc " + claim.name +
           "`, or delete that claim. It lacks its data, which the last backup does not have";
  std::string lack = ". Claim " + claim.name + " lacks its data";
  if (!claim.damaged.empty()) lack += ", and the damaged " + join(claim.damaged, ", ") + " would be replaced too";
  if (claim.intact.empty()) return restore_remedy(backup) + lack;
  return "run `skerry backup restore " + backup.name() + " --keep-intact`" + lack +
         ". That command also creates deleted objects again. To return " + join(claim.intact, ", ") +
         " to that backup too, " + restore_remedy(backup);
}

// That of the last state, unless it is known to be damaged and another is not. There must be one.
StoredBackup best_backup(NamespaceBackups& backups) {
  if (const Result<StoredBackup> last = backups.last_state(); last && !last->is_damaged) return *last;
  const StoredBackups& stored = backups.stored();
  StoredBackups intact = stored;
  std::erase_if(intact, [](const StoredBackup& backup) { return backup.is_damaged || backup.is_replaced; });
  return intact.empty() ? *newest_backup(stored) : intact.back();
}

}  // namespace

ScheduleStatus::ScheduleStatus(const Json& object, const Clock& clock, std::function<Status(Json)> write)
    : clock_(clock), write_(std::move(write)), fields_(json::object_or_empty(json::find(object, "status"))) {
  fields_.erase("stale");  // It has its own writer.
  written_ = fields_;
  fields_["observedGeneration"] = json::integer(object, {"metadata", "generation"});
}

void ScheduleStatus::set(const char* key, const std::string& text) {
  if (text.empty()) fields_.erase(key);
  else fields_[key] = text;
}

void ScheduleStatus::set_list(const char* key, const std::vector<std::string>& items) {
  if (items.empty()) fields_.erase(key);
  else fields_[key] = items;
}

std::string ScheduleStatus::shortcomings() const {
  std::vector<std::string> parts;
  if (const std::string lost = text("lostBackup"); !lost.empty())
    parts.push_back(lost + " is gone, and no backup has been verified since");
  else if (!list("missingBackups").empty()) parts.emplace_back("the backups in status.missingBackups are gone");
  if (const std::string error = text("verificationError"); !error.empty())
    parts.push_back("cannot verify the newest backup: " + error);
  if (const std::string error = text("pruneError"); !error.empty())
    parts.push_back("cannot delete expired backups: " + error);
  if (const size_t count = list("damagedBackups").size(); count > 0)
    parts.push_back(std::to_string(count) + " of the backups failed verification");
  for (const std::string& claim : list("claimsLeftOut"))
    parts.push_back("the data of " + health::left_out_label(claim) + " is left out");
  return join(parts, "; ");
}

void ScheduleStatus::set_backups(const StoredBackups& stored, const std::string& schedule) {
  Json names = Json::array();
  int64_t count = 0;
  for (auto backup = stored.rbegin(); backup != stored.rend(); ++backup)
    if (backup->schedule == schedule && ++count <= static_cast<int64_t>(kListedBackups))
      names.push_back(backup->name());
  fields_["backups"] = std::move(names);
  fields_["backupCount"] = count_retained(stored, schedule);
  StoredBackups intact;
  std::vector<std::string> damaged;
  for (const StoredBackup& backup : stored) {
    if (!backup.is_damaged) intact.push_back(backup);
    else if (backup.schedule == schedule) damaged.push_back(backup.name());
  }
  set_list("damagedBackups", damaged);
  if (std::ranges::count(intact, text("lastVerifiedBackup"), &StoredBackup::name) == 0) {
    set("lastVerifiedBackup", "");
    set("lastVerifiedTime", "");
  }
  const StoredBackup* newest = newest_backup(intact, schedule);
  set("lastSuccessTime", newest != nullptr ? format_rfc3339(newest->taken) : "");
}

Json ScheduleStatus::condition(const char* type, bool holds) const {
  Json made;
  made["type"] = type;
  made["status"] = holds ? "True" : "False";
  made["reason"] = text("state");
  made["message"] = text("message");
  made["lastTransitionTime"] = format_rfc3339(clock_.now());
  for (const Json& before : json::list_of(written_, "conditions"))
    if (json::str(before, "type") == type && json::find(before, "status") == made["status"])
      made["lastTransitionTime"] = json::find(before, "lastTransitionTime");
  return made;
}

int64_t ScheduleStatus::count_retained(const StoredBackups& stored, const std::string& schedule) const {
  const std::vector<std::string> pruned = list("partlyDeletedBackups");
  return std::ranges::count_if(stored, [&](const StoredBackup& backup) {
    return backup.schedule == schedule && std::ranges::count(pruned, backup.name()) == 0;
  });
}

Status ScheduleStatus::begin_pruning(const std::vector<std::string>& names, const StoredBackups& stored,
                                     const std::string& schedule) {
  if (names.empty()) return {};
  set_list("partlyDeletedBackups", names);
  const Json patch = {{"partlyDeletedBackups", names}, {"backupCount", count_retained(stored, schedule)}};
  TRY(write_(patch));
  written_.update(patch);
  return {};
}

Status ScheduleStatus::publish(const char* state, const std::string& message) {
  set("state", state);
  set("message", printable(message.substr(0, kLongestScheduleMessage)));
  const bool is_invalid = text("state") == schedule_state::kInvalid;
  const bool is_ready =
      has_checked() && !is_invalid && text("state") != schedule_state::kRestoring && text("lostBackup").empty();
  Json conditions = Json::array();
  conditions.push_back(condition("Ready", is_ready));
  if (is_invalid) conditions.push_back(condition("Stalled", true));
  fields_["conditions"] = std::move(conditions);

  Json patch = Json::object();
  for (const auto& field : written_.items())
    if (!fields_.contains(field.key())) patch[field.key()] = nullptr;
  for (const auto& field : fields_.items())
    if (json::find(written_, field.key()) != field.value()) patch[field.key()] = field.value();
  if (!patch.empty()) TRY(write_(std::move(patch)));
  written_ = fields_;
  return {};
}

Status ScheduleRun::run(const Schedule& schedule, const std::string& request, bool is_due) {
  if (const Status loaded = backups_.load(status_.list("damagedBackups")); !loaded) {
    if (status_.text("unreachableSince").empty()) status_.set("unreachableSince", format_rfc3339(backups_.now()));
    return fail(schedule_state::kRetrying, "cannot list the backups: " + loaded.error().message);
  }
  status_.set("unreachableSince", "");
  if (is_due) expire_missing(schedule);
  report_vanished();
  if (!is_due && status_.has_checked()) report_lost_packs();
  status_.set_backups(backups_.stored(), name_);
  if (!request.empty()) TRY(handle_request(request));
  TRY(restore_if_blank());
  status_.set_checked();
  return is_due ? back_up(schedule) : Status();
}

void ScheduleRun::report_vanished() {
  const std::string verified = status_.text("lastVerifiedBackup");
  const std::vector<std::string> listed = status_.list("backups");
  std::vector<std::string> vanished = listed, missing = status_.list("missingBackups");
  if (!verified.empty() && std::ranges::count(listed, verified) == 0) vanished.push_back(verified);
  for (const StoredBackup& backup : backups_.stored()) {
    std::erase(vanished, backup.name());
    std::erase(missing, backup.name());
  }
  for (const std::string& name : status_.list("partlyDeletedBackups")) std::erase(vanished, name);
  // A repository that was only unmounted has its backups again.
  if (const auto found = std::ranges::find(backups_.stored(), status_.text("lostBackup"), &StoredBackup::name);
      found != backups_.stored().end() && !found->is_damaged) {
    const auto newer = std::ranges::find_if(missing, [&](const std::string& name) {
      const auto backup = StoredBackup::parse(name);
      return backup && backup->taken > found->taken;
    });
    status_.set("lostBackup", newer == missing.end() ? "" : *newer);
  }
  for (const std::string& name : vanished) {
    const auto backup = StoredBackup::parse(name);
    if (name != verified && name != listed.front() &&
        !(backup && format_rfc3339(backup->taken) == status_.text("lastSuccessTime")))
      continue;
    status_.set("lostBackup", name);
    break;
  }
  const int64_t unlisted =
      status_.number("backupCount") - std::ssize(vanished) - status_.count_retained(backups_.stored(), name_);
  if (unlisted > 0) vanished.push_back(std::to_string(unlisted) + " older");
  if (!vanished.empty())
    record_("Warning", "BackupWarning", "Backups that the schedule has not pruned are gone: " + join(vanished, ", "));
  missing.insert(missing.begin(), vanished.begin(), vanished.end());
  missing.resize(std::min(missing.size(), 2 * kListedBackups));
  status_.set_list("missingBackups", missing);
  backups_.note_missing(missing);
}

void ScheduleRun::report_lost_packs() {
  if (status_.checked_pack_bytes == backups_.pack_bytes()) return;
  const Result<std::string> error = backups_.find_lost_packs(name_);
  if (!error || backups_.is_interrupted()) return;
  status_.checked_pack_bytes = backups_.pack_bytes();
  if (!error->empty()) status_.set("verificationError", printable(error->substr(0, kLongestScheduleMessage)));
}

// They are listed until the schedule has as many backups as it retains.
void ScheduleRun::expire_missing(const Schedule& schedule) {
  if (status_.text("lostBackup").empty() && status_.number("backupCount") >= static_cast<int64_t>(schedule.keep.count))
    status_.set_list("missingBackups", {});
}

Status ScheduleRun::handle_request(const std::string& request) {
  if (request == kNoRestore) {
    if (const Status noted = backups_.decline_restore(); !noted)
      return fail(noted.error().is(Reason::kConflict) ? schedule_state::kRestoreRequired : schedule_state::kRetrying,
                  noted.error().message);
  } else {
    const StoredBackups stored = backups_.stored();
    const bool overwrites = request.ends_with(kOverwriteSuffix);
    const std::string name = request.substr(0, request.size() - (overwrites ? kOverwriteSuffix.size() : 0));
    const auto backup = std::ranges::find(stored, name, &StoredBackup::name);
    if (backup == stored.end())
      return fail(schedule_state::kRestoreRequired, std::string("correct or remove the annotation ") + kRestoreRequest +
                                                        ", because this namespace has no backup named " +
                                                        in_quotes(name));
    // If this fails, it can be given up with the first request, or be carried out with the second.
    const std::string handled = status_.text("handledRestore");
    if (handled == kNoRestore || handled == name + std::string(kOverwriteSuffix)) status_.set("handledRestore", "");
    TRY(restore(*backup, overwrites ? Replacement::kOverwrite : Replacement::kSwap));
  }
  status_.set("handledRestore", request);
  return {};
}

Status ScheduleRun::restore_if_blank() {
  const Lineage lineage = backups_.lineage();
  if (lineage == Lineage::kCurrent) return {};
  const Result<StoredBackup> last = backups_.last_state();
  if (!last && !last.error().is(Reason::kInvalid))
    return fail(schedule_state::kRetrying, "cannot read the backups: " + last.error().message);
  if (!last)
    return fail(schedule_state::kRestoreRequired,
                restore_remedy(best_backup(backups_)) +
                    ". It is unknown which backup has the last state: " + last.error().message);
  const StoredBackup& newest = *last;
  // The schedule has come with `skerry backup restore`, whose user has chosen the data.
  if (lineage == Lineage::kBlank && status_.text("state").empty() &&
      backups_.has_restored_other_than(newest).value_or(false) && backups_.decline_restore()) {
    record_("Warning", "BackupWarning",
            newest.name() + " is not restored, because the claims were restored from another backup");
    return {};
  }
  const std::string remedy = restore_remedy(best_backup(backups_));
  if (lineage == Lineage::kBlank && newest.is_damaged)
    return fail(schedule_state::kRestoreRequired,
                remedy + ", or with =none to keep it. The newest backup, " + newest.name() + ", is damaged");
  if (lineage == Lineage::kBlank) return restore(newest, Replacement::kNone);
  return fail(schedule_state::kRestoreRequired, "another machine has made a backup as this site. Stop that one, and " +
                                                    remedy + ", or with =none to keep it");
}

Status ScheduleRun::restore(const StoredBackup& backup, Replacement how) {
  const bool replaces = how != Replacement::kNone;
  // Repeated attempts keep the last failure on display.
  if (replaces || status_.text("state") != schedule_state::kRestoreRequired)
    TRY(status_.publish(schedule_state::kRestoring, "restoring " + backup.name()));
  const auto restored = replaces ? backups_.replace(backup, name_, how) : backups_.restore(backup);
  status_.set_backups(backups_.stored(), name_);
  if (restored) {
    status_.set("restoredFrom", backup.name());
    record_("Normal", "Restored", "Restored " + *restored);
    return {};
  }
  // A hub shows only the start of a message, so the remedy comes first.
  if (!replaces && restored.error().is(Reason::kConflict))
    return fail(schedule_state::kRestoreRequired,
                restore_remedy(backup) +
                    ", or with =none to keep it. Pods started before the restore, or a volume has other data");
  const std::string remedy = backups_.can_release_volumes()
                                 ? std::string("annotate it with ") + kRestoreRequest +
                                       "=none to give up, and to let pods use the present volumes. It "
                                 : "";
  return fail(schedule_state::kRestoreRequired,
              remedy + "cannot restore " + backup.name() + ": " + restored.error().message);
}

Status ScheduleRun::back_up(const Schedule& schedule) {
  std::optional<StoredBackup> best;
  if (newest_backup(backups_.stored()) != nullptr) best = best_backup(backups_);
  const auto claim = backups_.unavailable_claim(best ? &*best : nullptr);
  if (!claim) return fail(schedule_state::kRetrying, "the backup failed: " + claim.error().message);
  status_.awaited_claim = claim->name;
  if (best && !claim->name.empty()) return fail(schedule_state::kRestoreRequired, recovery_remedy(*claim, *best));
  if (status_.text("state") != schedule_state::kRetrying) TRY(status_.publish(schedule_state::kBackingUp, ""));
  const auto saved = backups_.back_up(name_);
  // The backup stays due, and the schedule shows what it waits for.
  if (!saved && saved.error().is(Reason::kTooManyRequests) && backups_.uplink_pause()) return {};
  if (!saved && saved.error().code == kRepositoryFull) free_space(schedule);
  if (!saved) return fail(schedule_state::kRetrying, "the backup failed: " + saved.error().message);
  const std::string previous_run = status_.text("lastScheduleTime");
  status_.set("lastScheduleTime", format_rfc3339(backups_.stored().back().taken));
  status_.set_list("claimsLeftOut", saved->claims_left_out);
  if (!status_.text("verificationError").empty() || !status_.text("lostBackup").empty() ||
      plan(schedule).is_due(schedule.verify_interval, backups_.pack_bytes()))
    verify();
  if (backups_.stored().back().is_damaged) {
    status_.set("lastScheduleTime", previous_run);
    status_.set_backups(backups_.stored(), name_);
    return fail(schedule_state::kRetrying,
                "the backup failed verification, and the damaged data will be uploaded again");
  }
  if (status_.text("lastVerifiedBackup") == backups_.stored().back().name()) status_.set("lostBackup", "");
  record_("Normal", "BackupSaved", "Saved " + saved->summary);
  prune(schedule, false);
  return {};
}

// Backups that only wait for a verification must not keep the repository full.
void ScheduleRun::free_space(const Schedule& schedule) {
  const VerificationPlan before = plan(schedule);
  const size_t prunable = status_.text("verificationError").empty() ? before.prunable().size() : 0;
  if (prunable < before.expired().size() && !before.backups.back().is_damaged) verify();
  prune(schedule, true);
}

// After a failed backup, the namespace's last state may be an older backup to which a user has returned.
StoredBackups ScheduleRun::prunable(const Schedule& schedule, bool backup_has_failed) {
  StoredBackups backups = plan(schedule).prunable();
  if (!backup_has_failed || backups.empty() || newest_backup(backups_.stored()) == nullptr) return backups;
  const Result<StoredBackup> last = backups_.last_state();
  if (!last && !last.error().is(Reason::kInvalid)) return {};
  // A full repository may have refused the note of that return.
  std::erase_if(backups, [&](const StoredBackup& backup) {
    return (last && backup.name() == last->name()) || backup.name() == status_.text("restoredFrom");
  });
  return backups;
}

void ScheduleRun::prune(const Schedule& schedule, bool is_full) {
  // The next backup prunes again.
  if (status_.text("verificationError").empty()) {
    // The repository cannot tell these from backups that are being uploaded. A tenant may have written the status.
    std::vector<std::string> names = status_.list("partlyDeletedBackups");
    std::erase_if(names, [this](const std::string& name) {
      const auto backup = StoredBackup::parse(name);
      return !backup || backup->ns != backups_.ns() || backup->schedule != name_ ||
             std::ranges::count(backups_.stored(), name, &StoredBackup::name) > 0;
    });
    // After a week, the repository finds the older ones by itself.
    if (names.size() > kMostPartlyDeleted) names.erase(names.begin(), names.end() - kMostPartlyDeleted);
    for (const StoredBackup& backup : prunable(schedule, is_full)) names.push_back(backup.name());
    const bool is_needed = is_full || !names.empty() || !status_.text("pruneError").empty();
    // This lets it resume after a power cut. A full disk may refuse the write, and needs the pruning most.
    (void)status_.begin_pruning(names, backups_.stored(), name_);
    const Status pruned = is_needed ? backups_.prune(names) : Status();
    status_.set_list("partlyDeletedBackups", pruned ? std::vector<std::string>() : names);
    if (!pruned) record_("Warning", "PruneFailed", "Cannot delete an expired backup: " + pruned.error().message);
    if (!backups_.is_interrupted())
      status_.set("pruneError", pruned ? "" : printable(pruned.error().message.substr(0, kLongestScheduleMessage)));
  }
  status_.set_backups(backups_.stored(), name_);
}

VerificationPlan ScheduleRun::plan(const Schedule& schedule) const {
  StoredBackups own = backups_.stored();
  std::erase_if(own, [&](const StoredBackup& backup) { return backup.schedule != name_; });
  return {.backups = std::move(own),
          .keep = schedule.keep,
          .now = backups_.now(),
          .verified = {status_.text("lastVerifiedBackup"),
                       parse_rfc3339(status_.text("lastVerifiedTime")).value_or(WallTime())}};
}

void ScheduleRun::verify() {
  if (const auto pause = backups_.uplink_pause(); pause && backups_.pack_bytes() > kLongDownloadBytes) {
    status_.set("verificationError", "it is postponed to the next backup, because " + pause->message);
    return;
  }
  // This also stores lastScheduleTime, so that a long download does not make the schedule stale. Retries keep it back,
  // so that backups that keep failing verification do.
  if (backups_.pack_bytes() > kLongDownloadBytes && status_.text("state") != schedule_state::kRetrying)
    (void)status_.publish(schedule_state::kBackingUp, "verifying the backups");
  const Status read = backups_.verify(name_);
  // A shutdown is no failure. The verification is still due after the next backup.
  status_.set("verificationError", read || backups_.is_interrupted()
                                       ? ""
                                       : printable(read.error().message.substr(0, kLongestScheduleMessage)));
  const StoredBackups& stored = backups_.stored();
  const auto newest = std::ranges::find(stored.rbegin(), stored.rend(), name_, &StoredBackup::schedule);
  if (!read || newest->is_damaged) return;
  status_.set("lastVerifiedBackup", newest->name());
  status_.set("lastVerifiedTime", format_rfc3339(backups_.now()));
}

Status ScheduleRun::fail(const char* state, const std::string& message) {
  record_("Warning", std::string_view(state) == schedule_state::kRetrying ? "BackupFailed" : state, message);
  TRY(status_.publish(state, message));
  return internal_error(message);
}

}  // namespace skerry::backup
