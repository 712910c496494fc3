#include "node/volumes/swap_records.h"

#include <algorithm>

#include "kube/api/pod.h"
#include "kube/api/volume_recovery.h"
#include "lib/os/files.h"
#include "lib/os/if_present.h"
#include "node/volumes/directories.h"

namespace skerry::agent {
namespace {

namespace volume_generation = api::volume_generation;
using volume_generation::generation_of;
using volume_generation::returns_to;
using volume_generation::SavedVolume;

constexpr std::string_view kSwapRecordSuffix = ".record";

std::string swapped_name(const Json& volume) { return json::str(volume, {"metadata", "name"}); }
std::string bound_claim_uid(const Json& volume) { return json::str(volume, {"spec", "claimRef", "uid"}); }

bool is_trusted_record(const Json& volume, const SavedVolume& saved) {
  return saved.node.empty() || saved.proof == volume_generation::proof_for(volume, saved, saved.node);
}

}  // namespace

SwapRecords::SwapRecords(const AgentOptions& options)
    : directory_(storage_directory_of(options) + "/swapped/"), node_name_(options.node_name) {}

std::string SwapRecords::file_of(const std::string& volume) const {
  return directory_ + volume + std::string(kSwapRecordSuffix);
}

Result<std::optional<SavedVolume>> SwapRecords::read(const std::string& volume) const {
  return SavedVolume::parse(volume, TRY(os::read_if_present(file_of(volume))));
}

Status SwapRecords::write(const SavedVolume& saved) const {
  TRY(os::make_dirs(directory_, 0700));
  TRY(os::write_file_atomic(file_of(saved.name), saved.text(), 0600));
  return os::sync_directory(directory_ + "..");
}

Result<std::vector<SavedVolume>> SwapRecords::list() const {
  std::vector<SavedVolume> saved;
  for (const std::string& name : TRY(os::list_if_present(directory_)))
    if (name.ends_with(kSwapRecordSuffix))
      if (const auto one = TRY(read(name.substr(0, name.size() - kSwapRecordSuffix.size())))) saved.push_back(*one);
  return saved;
}

Status SwapRecords::save(const Json& volume) const {
  const std::string claim = bound_claim_uid(volume);
  const bool is_released = claim.empty() || !returns_to(volume).empty() ||
                           claim == json::str(volume, {"metadata", "annotations", api::volume_data::kReplacedBy});
  if (generation_of(volume) == 0 || is_released) return {};
  SavedVolume saved{swapped_name(volume), claim, generation_of(volume)};
  saved.proof = volume_generation::proof_for(volume, saved, node_name_);
  const auto before = TRY(read(saved.name));
  if (!before || !is_trusted_record(volume, *before)) return write(saved);
  return *before == saved || before->generation > saved.generation ? Status() : write(saved);
}

Status SwapRecords::save_successors(const std::vector<SavedVolume>& elsewhere,
                                    const std::function<bool(const std::string&)>& has_volume_of) const {
  std::vector<SavedVolume> known = TRY(list());
  const auto is_needed = [&](const SavedVolume& successor) {
    bool has_older = has_volume_of(successor.claim_uid);
    for (const SavedVolume& other : known) {
      if (other.name == successor.name && other.node.empty()) return false;
      if (&other == &successor || other.claim_uid != successor.claim_uid) continue;
      // One node's report, which may be false, does not displace that of another.
      const bool is_comparable = other.node.empty() || other.node == successor.node || other.name == successor.name;
      if (is_comparable && other.generation >= successor.generation) return false;
      has_older = has_older || other.node.empty();
    }
    return has_older;
  };
  for (const SavedVolume& successor : elsewhere) {
    if (!is_needed(successor)) continue;
    TRY(write(successor));
    std::erase_if(known, [&](const SavedVolume& other) { return other.name == successor.name; });
    known.push_back(successor);
  }
  for (const SavedVolume& saved : known)
    if (!saved.node.empty() && !is_needed(saved)) TRY(os::remove_file(file_of(saved.name)));
  return {};
}

Status SwapRecords::admit(const Json& volume, const Json& claim) const {
  if (const Json& shown = api::find_condition(claim, volume_generation::kSuperseded); !shown.is_null())
    return Error(Reason::kGone, json::str(shown, "message"));
  auto saved = TRY(list());
  std::erase_if(saved, [&](const SavedVolume& one) { return !is_trusted_record(volume, one); });
  if (const auto* newer = volume_generation::successor_of(volume, saved))
    return Error(Reason::kGone, "the newer volume " + newer->name + " has replaced it. Follow the claim's condition " +
                                    volume_generation::kSuperseded + ", or create the pod again if it has none");
  TRY(check_owner(volume));
  return save(volume);
}

Status SwapRecords::check_owner(const Json& volume) const {
  const auto saved = TRY(read(swapped_name(volume)));
  if (!saved || !is_trusted_record(volume, *saved) ||
      json::str(volume, {"spec", "claimRef", "name"}) != api::volume_data::staging_claim_name(saved->claim_uid))
    return {};
  return Error(Reason::kGone, "the claim with the UID " + saved->claim_uid +
                                  " had this volume before the datastore was restored, as " + file_of(saved->name) +
                                  " shows");
}

Status SwapRecords::check_deletion(const Json& volume) const {
  const std::string file = file_of(swapped_name(volume));
  if (!TRY(os::is_present(file))) return {};
  // A synchronous volume's record still orders the deletion after the volume has returned.
  if (!api::local_path::is_to_be_deleted(volume)) return Error(Reason::kConflict, "the volume is retained");
  if (!TRY(read(swapped_name(volume))))
    return Error(Reason::kConflict,
                 file + " is damaged, and a claim may still need this volume. If none does, delete that file");
  return check_owner(volume);
}

Status SwapRecords::forget(const Json& volume) const { return os::remove_file(file_of(swapped_name(volume))); }

}  // namespace skerry::agent
