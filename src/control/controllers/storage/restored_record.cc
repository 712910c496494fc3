#include "control/controllers/storage/restored_record.h"

#include <algorithm>

#include "lib/base/strings.h"

namespace skerry::controllers {
namespace {

namespace replication = api::replication;

// They put the record above all that a copy which returns later may have seen.
constexpr int64_t kVersionsSkipped = 1'000'000, kTermsSkipped = 10'000;
// A snapshot calls nodes ready that are off now.
constexpr int64_t kSecondsUntilNodesAreKnown = 120;

replication::Reports answers_to_restore(const Json& volume, const replication::Record& record) {
  replication::Reports reports = replication::reports_of(volume);
  std::erase_if(reports, [&](const auto& entry) {
    return entry.second.restored != replication::restore_of(volume) || !entry.second.record ||
           record.find(entry.first) == nullptr;
  });
  return reports;
}

// Such a copy still has its data, but cannot tell whether the volume continued on it after the restored record.
bool has_copy_without_state(const replication::Reports& answers, const replication::Record& record) {
  return std::ranges::any_of(answers, [&](const auto& entry) {
    const replication::Copy& copy = *record.find(entry.first);
    return copy.in_sync && !entry.second.is_blank && !entry.second.id.empty() && entry.second.id != copy.id;
  });
}

}  // namespace

std::vector<std::string> awaited_copies(const Json& volume, const replication::Record& record) {
  if (replication::restore_of(volume).empty()) return {};
  const replication::Reports answers = answers_to_restore(volume, record);
  std::vector<std::string> silent;
  // Only a copy that was in sync can have continued the volume, so if all of those answer, the others do not matter.
  // Otherwise a replaced copy matters too, because its removal may have been cancelled.
  bool is_certain = record.count_in_sync() > 0;
  for (const replication::Copy& copy : record.copies) {
    const auto answer = answers.find(copy.node);
    if (answer == answers.end()) silent.push_back(copy.node);
    const bool is_intact = answer != answers.end() &&
                           (answer->second.id.empty() ? !answer->second.is_blank : answer->second.id == copy.id);
    if (copy.in_sync && !is_intact) is_certain = false;
  }
  return is_certain ? std::vector<std::string>() : silent;
}

bool awaits_only_earlier_versions(const Json& volume, const replication::Record& record, const CopyHosts& hosts,
                                  WallTime now) {
  const replication::Reports reports = replication::reports_of(volume);
  return now.time_since_epoch() / seconds(1) - kSecondsUntilNodesAreKnown >
             parse_int(replication::restore_of(volume)).value_or(0) &&
         std::ranges::all_of(awaited_copies(volume, record), [&](const std::string& node) {
           return !reports.contains(node) && hosts.contains(node) && hosts.at(node).ready &&
                  !hosts.at(node).reports_copies;
         });
}

Json confirm_restored_record(Json volume, replication::Record record, RestoreWait wait) {
  const replication::Reports answers = answers_to_restore(volume, record);
  for (const auto& [node, answer] : answers) {
    if (answer.record->version <= record.version) continue;
    replication::set_record(volume, *answer.record);  // It may name further nodes to wait for.
    return volume;
  }
  const std::vector<std::string> awaited = awaited_copies(volume, record);
  if (!awaited.empty() && wait == RestoreWait::kContinues) return volume;
  replication::set_restore(volume, "");
  // A node of an earlier version cannot set its copy aside, so it must still see that the record is older than its own.
  const replication::Reports reports = replication::reports_of(volume);
  const bool skips = std::ranges::all_of(awaited, [&](const std::string& node) { return reports.contains(node); });
  if (!awaited.empty() && wait == RestoreWait::kLeftToNodes) return volume;
  // The new lineage makes those copies set their data aside.
  if (!awaited.empty() || has_copy_without_state(answers, record)) {
    record.revoke_primary();
    if (skips) record.term += kTermsSkipped;
    ++record.lineage;
  }
  record.version += skips ? kVersionsSkipped : 1;
  replication::set_record(volume, record);
  return volume;
}

}  // namespace skerry::controllers
