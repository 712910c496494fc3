#include "ops/backup/namespaces/volume_restore.h"

#include <algorithm>
#include <set>

#include "kube/api/pod.h"
#include "kube/api/volume_copy.h"
#include "kube/api/volume_data.h"
#include "kube/api/volume_recovery.h"
#include "lib/base/strings.h"
#include "lib/base/thread.h"
#include "ops/backup/namespaces/objects.h"
#include "ops/backup/namespaces/restore_checks.h"
#include "store/snapshots/s3.h"

namespace skerry::backup {
namespace {

namespace volume_data = api::volume_data;

constexpr const char* kKeepIntactHint =
    ". To restore only the volumes that are lost or empty, add --keep-intact. To give all claims fresh volumes and "
    "retain the old ones, add --replace-volumes";

std::string claim_path(const std::string& ns, const std::string& claim) {
  return core_path(ns, "/persistentvolumeclaims/" + claim);
}

// A pod that waits for a claim's data does not stand in the way of restoring it.
std::string user_of_claim(const Json& pods, const std::string& name, const Json& claim) {
  const bool unavailable = lacks_data(claim) || volume_data::needs_fresh_volume(claim);
  for (const Json& pod : pods)
    if (uses_claim(pod, name) && !is_holder(pod) && !api::is_pod_terminal(pod) &&
        (!unavailable || has_running_container(pod)))
      return name_of(pod);
  return "";
}

// An interrupted run may have given the claim its fresh volume already.
bool has_volume_to_replace(const Json& claim) {
  return json::str(claim, {"status", "phase"}) == "Bound" &&
         (volume_data::awaits_swap(claim) || volume_data::preserved_volume(claim).empty());
}

std::string acceptance_of_incomplete(const Json& claim) {
  const Json& condition = volume_data::unavailability(claim);
  const std::string message = json::str(condition, "message");
  const size_t command = message.find("`kubectl");
  const bool is_incomplete = json::str(condition, "reason") == volume_data::kRestoreIncomplete;
  return is_incomplete && command != std::string::npos ? printable(message.substr(command)) : "";
}

}  // namespace

size_t VolumeRestore::filled() const { return static_cast<size_t>(std::ranges::count(targets_, false, &Target::kept)); }

size_t VolumeRestore::kept() const { return targets_.size() - filled() - skipped().size(); }

std::vector<std::string> VolumeRestore::skipped() const {
  std::vector<std::string> names;
  for (const Target& target : targets_)
    if (target.skipped()) names.push_back(target.name);
  return names;
}

Status VolumeRestore::run(archive::TarReader& backup, const CreateClaim& create) {
  Status restored = restore(backup, create);
  if (!restored) undo();
  return restored;
}

Status VolumeRestore::restore(archive::TarReader& backup, const CreateClaim& create) {
  const Json& volumes = json::list_of(contents_, "volumes");
  if (options_.replaces_volumes) TRY(check_room_for_replacements());
  const Json pods = volumes.empty() ? Json() : TRY(cluster_.list(core_path(ns_, "/pods")));
  for (const Json& volume : volumes) {
    targets_.push_back({.name = json::str(volume, "claim"),
                        .saved_on = json::str(volume, "node"),
                        .saved_bytes = json::integer(volume, "bytes")});
    TRY(prepare(targets_.back(), pods, create));
  }
  std::list<Holder> holders;
  TRY(make_holders(holders));
  archive::TarEntry item;
  for (Target& target : targets_) {
    if (!TRY(backup.next(item)) || item.name != "volumes/" + target.name + ".tar")
      return Error(Reason::kInvalid, "the data of claim " + target.name + " is missing");
    for (Holder& holder : holders)
      if (std::ranges::count(holder.claims(), target.filled_claim()) > 0) TRY(fill(target, holder, backup));
  }
  if (TRY(backup.next(item))) return Error(Reason::kInvalid, "the backup contains more data than it declares");
  if (std::ranges::any_of(targets_, [](const Target& target) { return target.staging != nullptr; })) holders.clear();
  for (Target& target : targets_)
    if (const auto staging = std::move(target.staging)) TRY(staging->swap());  // From here on, undo() must leave it.
  for (Target& target : targets_) {
    if (!target.annotated && !target.created && !target.unfinished) continue;
    Json annotations = {{volume_data::kRestoring, nullptr}};
    if (!target.skipped()) annotations[volume_data::kRestoredFrom] = id_;
    TRY(annotate(target.name, annotations));
    target.created = target.annotated = target.unfinished = false;  // Pods may have it from here on.
  }
  return {};
}

Status VolumeRestore::check_room_for_replacements() {
  const Json& volumes = json::list_of(contents_, "volumes");
  Json swapped;
  TRY(cluster_.for_each(core_path(ns_, "/persistentvolumeclaims"), [&](const Json& claim) {
    const auto is_saved = [&](const Json& volume) { return json::str(volume, "claim") == name_of(claim); };
    if (has_volume_to_replace(claim) && std::ranges::any_of(volumes, is_saved)) swapped.push_back(claim);
    return Status();
  }));
  const Result<std::string> shortage = shortage_for_swap(cluster_, ns_, std::move(swapped), volumes);
  if (shortage) return shortage->empty() ? Status() : Error(Reason::kForbidden, *shortage);
  if (!shortage.error().is(Reason::kForbidden)) return shortage.error();
  options_.tell("cannot check whether fresh volumes fit: " + shortage.error().message);
  return {};
}

// Null if there is none. Deletes the holders that an interrupted restore has left, and waits for a claim that is being
// deleted.
Result<Json> VolumeRestore::read_claim(const std::string& name, const Json& pods) {
  std::vector<std::string> leaving;
  for (const Json& pod : pods)
    if (is_holder(pod) && uses_claim(pod, name) &&
        json::find(pod, {"metadata", "annotations"}).contains(volume_data::kRestoring)) {
      leaving.push_back(core_path(ns_, "/pods/" + name_of(pod)));
      (void)cluster_.ask("DELETE", leaving.back());
    }
  for (const MonoTime end = cluster_.clock().mono() + options_.patience;; sleep_for(milliseconds(50))) {
    std::erase_if(leaving, [&](const std::string& path) { return !cluster_.ask("GET", path); });
    auto claim = cluster_.ask("GET", claim_path(ns_, name));
    if (!claim) return claim.error().is(Reason::kNotFound) ? Result<Json>(Json()) : claim;
    const bool deleting = json::find(*claim, "metadata").contains("deletionTimestamp");
    if (!deleting && leaving.empty()) return claim;
    if (cluster_.clock().mono() >= end)
      return Error(Reason::kTimeout, deleting ? "claim " + name + " is being deleted: delete the pods that use it"
                                              : "a pod of an earlier restore still has claim " + name);
  }
}

Status VolumeRestore::prepare(Target& target, const Json& pods, const CreateClaim& create) {
  if (!is_dns_subdomain(target.name)) return Error(Reason::kInvalid, "a volume has no claim");
  Json claim = TRY(read_claim(target.name, pods));
  if (user_of_claim(pods, target.name, claim).empty()) claim = TRY(probe_replicated(cluster_, options_, claim));
  const bool is_unusable = volume_data::needs_fresh_volume(claim);
  target.preserved = volume_data::awaits_swap(claim);
  const bool is_replaced = options_.replaces_volumes && has_volume_to_replace(claim);
  const bool is_swapped =
      is_unusable || is_replaced || (target.preserved && options_.replacement == Replacement::kSwap);
  if (target.preserved && options_.replacement == Replacement::kNone && !options_.replaces_volumes &&
      (!is_unusable || TRY(has_lost_volume_returned(cluster_, options_, claim))))
    return release_unchanged(claim);
  if (const Status known = volume_data::check_state_is_known(claim); !known)
    return Error(known.error().reason, printable(known.error().message));
  target.node = node_of_claim(claim);
  target.unfinished = volume_data::is_being_restored(claim);
  target.restored_before = json::str(claim, {"metadata", "annotations", volume_data::kRestoredFrom}) == id_;
  if (const std::string user = user_of_claim(pods, target.name, claim); !user.empty()) {
    const bool intact = !volume_data::is_unavailable(claim) && !is_swapped;
    target.kept = intact && (target.restored_before || options_.keep_intact);
    if (target.kept) return {};
    return Error(Reason::kConflict, "pod " + user + " uses claim " + target.name + " in namespace " + ns_ +
                                        (is_swapped ? ": scale its workload to zero first"
                                                    : ": restore into another one, or delete what is there") +
                                        (intact ? kKeepIntactHint : ""));
  }
  if (!claim.is_null() && (is_swapped || lacks_data(claim) || (!options_.keep_intact && !target.restored_before)))
    TRY(check_claim_size(claim, volumes_with_requests(contents_)));
  if (claim.is_null()) {
    TRY(create(target.name));
    target.created = true;
  } else if (!target.unfinished || (is_replaced && !target.preserved)) {
    if (is_swapped) TRY(check_fresh_volume(cluster_, claim));
    if (!target.restored_before) target.acceptance = acceptance_of_incomplete(claim);
    TRY(annotate(target.name,
                 {{volume_data::kRestoring, is_swapped ? volume_data::preserving_mark(claim, id_) : id_}}));
    target.annotated = true;
  }
  return claim.is_null() ? Status() : stage(target, claim, pods, is_swapped);
}

// Always fails, because the claim is not restored.
Status VolumeRestore::release_unchanged(const Json& claim) {
  const Json claims = TRY(cluster_.list(core_path(ns_, "/persistentvolumeclaims")));
  const bool is_own = json::str(claim, {"metadata", "annotations", volume_data::kRestoring}).starts_with(id_);
  if (const Json* swapped = partly_swapped_claim(claims); swapped != nullptr && !is_own)
    return Error(Reason::kServiceUnavailable, "another restore has already replaced the volume of claim " +
                                                  name_of(*swapped) +
                                                  ", and must finish first: see the namespace's BackupSchedule");
  TRY(StagingClaim(cluster_, options_, claim, id_).remove());
  TRY(annotate(name_of(claim), {{volume_data::kRestoring, nullptr}}));
  return Error(Reason::kServiceUnavailable,
               "the volume of claim " + name_of(claim) + " has recovered, and is unchanged");
}

Status VolumeRestore::stage(Target& target, const Json& claim, const Json& pods, bool is_needed) {
  if (!is_needed && !target.unfinished) return {};
  auto staging = std::make_unique<StagingClaim>(cluster_, options_, claim, id_);
  TRY(staging->remove());
  (void)TRY(read_claim(staging->name(), pods));
  if (!is_needed) return {};
  if (volume_data::needs_fresh_volume(claim)) target.node.clear();
  target.staging = std::move(staging);
  return target.staging->create(target.node);
}

// Claims that were on one node may be used together, so they get one holder.
Status VolumeRestore::make_holders(std::list<Holder>& holders) {
  std::set<std::string> with_unbound;
  for (const Target& target : targets_)
    if (target.node.empty()) with_unbound.insert(target.saved_on);
  struct Group {
    std::vector<std::string> claims, filled, unfinished;
  };
  std::map<std::pair<bool, std::string>, Group> groups;  // By whether the scheduler is needed, and a node.
  for (const Target& target : targets_) {
    if (target.kept) continue;
    const bool scheduled = with_unbound.contains(target.saved_on);
    Group& group = groups[{scheduled, scheduled ? target.saved_on : target.node}];
    group.claims.push_back(target.name);
    group.filled.push_back(target.filled_claim());
    if (target.unfinished && !target.preserved) group.unfinished.push_back(target.name);
  }
  for (const auto& [where, group] : groups) {
    const Json placement = where.first ? placement_of(json::list_of(contents_, "objects"), group.claims, where.second)
                                       : placement_on(where.second);
    Json annotations = {{volume_data::kRestoring, join(group.unfinished, ",")}};
    if (options_.replacement == Replacement::kOverwrite) annotations[api::volume_copy::kReplacesFiles] = "true";
    TRY(holders.emplace_back(cluster_, ns_, group.filled, options_.tell).make(placement, annotations));
  }
  const MonoTime end = cluster_.clock().mono() + options_.patience;
  for (Holder& holder : holders) TRY(holder.await(end));
  return {};
}

Status VolumeRestore::fill(Target& target, Holder& holder, archive::TarReader& backup) {
  int64_t offset = 0;
  bool is_readable = true;
  Status filled = holder.restore(target.filled_claim(), [&] {
    Result<std::string_view> piece = backup.data(offset);
    is_readable = piece.has_value();
    return piece;
  });
  target.written = filled || filled.error().message.find(volume_data::kNotEmpty) == std::string::npos;
  // A volume can be larger than its claim: a directory has no limit, and a datastore snapshot forgets an expansion.
  if (!filled && target.written && is_readable) {
    const Json claim = cluster_.ask("GET", claim_path(ns_, target.name)).value_or(Json());
    const std::string advice = advice_to_enlarge(claim, target.saved_bytes);
    filled.error().message += advice;
    if (!advice.empty() && std::exchange(target.created, false)) target.unfinished = true;
  }
  if (!target.written && !target.acceptance.empty())
    return Error(Reason::kConflict, "claim " + target.name +
                                        " has files, but the .restoring file beside its volume marks them as "
                                        "incomplete. If you have put its data back, run " +
                                        target.acceptance + ". Otherwise, delete the claim and restore again");
  target.kept = !target.written && (target.restored_before || options_.keep_intact);
  if (!target.written) filled = Error(Reason::kConflict, filled.error().message + kKeepIntactHint);
  return target.kept ? Status() : filled;
}

Status VolumeRestore::annotate(const std::string& claim, const Json& annotations) {
  Json patch;
  patch["metadata"]["annotations"] = annotations;
  (void)TRY(cluster_.ask("PATCH", claim_path(ns_, claim), patch));
  return {};
}

void VolumeRestore::undo() {
  for (const Target& target : targets_) {
    bool blocked = target.created || target.annotated || target.unfinished;
    if (target.created) blocked = !cluster_.ask("DELETE", claim_path(ns_, target.name));
    if (target.staging) (void)target.staging->remove();
    // A schedule's marks stay for its next attempt, so that no pod runs on volumes of two different times.
    if (options_.replacement == Replacement::kNone && (target.staging || (target.annotated && !target.written)))
      blocked = !annotate(target.name, {{volume_data::kRestoring, nullptr}});
    if (blocked)
      options_.tell("claim " + target.name +
                    " is not restored, and pods cannot mount it until it is: run the restore again");
  }
}

}  // namespace skerry::backup
