#include "control/controllers/storage/restored_record.h"

namespace skerry::controllers {
namespace {

namespace replication = api::replication;

// They put the record above all that a copy which returns later may have seen.
constexpr int64_t kVersionsSkipped = 1'000'000, kTermsSkipped = 10'000;

replication::Reports answers_to_restore(const Json& volume, const replication::Record& record) {
  replication::Reports reports = replication::reports_of(volume);
  std::erase_if(reports, [&](const auto& entry) {
    return entry.second.restored != replication::restore_of(volume) || !entry.second.record ||
           record.find(entry.first) == nullptr;
  });
  return reports;
}

}  // namespace

std::vector<std::string> awaited_copies(const Json& volume, const replication::Record& record) {
  if (replication::restore_of(volume).empty()) return {};
  const replication::Reports answers = answers_to_restore(volume, record);
  std::vector<std::string> silent;
  // Only a copy that was in sync can have continued the volume, so if all of those answer, the others do not matter.
  bool is_certain = record.count_in_sync() > 0;
  for (const replication::Copy& copy : record.copies) {
    const auto answer = answers.find(copy.node);
    if (answer == answers.end() && !copy.removing) silent.push_back(copy.node);
    const bool is_intact = answer != answers.end() && (answer->second.id.empty() || answer->second.id == copy.id);
    if (copy.in_sync && !is_intact) is_certain = false;
  }
  return is_certain ? std::vector<std::string>() : silent;
}

Json confirm_restored_record(Json volume, replication::Record record, bool is_decided) {
  const replication::Reports answers = answers_to_restore(volume, record);
  for (const auto& [node, answer] : answers) {
    if (answer.record->version <= record.version) continue;
    replication::set_record(volume, *answer.record);  // It may name further nodes to wait for.
    return volume;
  }
  if (!awaited_copies(volume, record).empty()) {
    if (!is_decided) return volume;
    record.revoke_primary();
    record.term += kTermsSkipped;
    ++record.lineage;
  }
  record.version += kVersionsSkipped;
  replication::set_record(volume, record);
  volume["metadata"]["annotations"].erase(replication::kRestored);
  return volume;
}

}  // namespace skerry::controllers
