#include "node/volumes/copy_removal.h"

#include <algorithm>
#include <filesystem>

#include "lib/base/random.h"
#include "lib/os/if_present.h"
#include "node/common/files.h"
#include "node/replication/set_aside.h"

namespace skerry::agent {
namespace {

using api::replication::Copy;

bool may_have_image(const std::string& directory) {
  std::error_code error;
  const auto size = std::filesystem::file_size(directory + "/data.img", error);
  return error ? error != std::errc::no_such_file_or_directory : size > 0;
}

// Filling it shows whether the primary can read all its blocks.
bool awaits_new_copy(const api::replication::Record& record) {
  return std::ranges::any_of(record.copies, [&](const Copy& copy) {
    return copy.syncing || (record.count_in_sync() < 2 && !copy.in_sync && !copy.removing && copy.problem.empty());
  });
}

CopyRemoval removal_by_answer(const Json& volume, const api::replication::Record& record, const std::string& question) {
  const api::replication::Report primary = api::replication::reports_of(volume)[record.primary];
  const auto answer = primary.has_writes.find(question);
  if (answer == primary.has_writes.end() || awaits_new_copy(record)) return CopyRemoval::kWait;
  return answer->second && record.count_in_sync() >= 2 ? CopyRemoval::kDelete : CopyRemoval::kSetAside;
}

}  // namespace

std::vector<std::string> questioned_writes(const api::replication::Reports& reports,
                                           const api::replication::Record& record) {
  std::vector<std::string> writes;
  for (const auto& [node, report] : reports)
    if (const auto* copy = record.find(node); copy != nullptr && copy->removing && !report.last_write.empty())
      writes.push_back(report.last_write);
  return writes;
}

std::string RemovalQuestions::question_for(const Json& volume, const api::replication::Record& record,
                                           const std::string& last_write, const Clock& clock) {
  Question& asked = asked_[json::str(volume, {"metadata", "name"})];
  const std::string prefix = last_write + api::replication::kNonceSeparator;
  const bool would_delete = removal_by_answer(volume, record, asked.text) == CopyRemoval::kDelete;
  const bool is_late = std::max(clock.mono() - asked.mono, clock.now() - asked.wall) > kLongestDelay;
  if (!asked.text.starts_with(prefix) || asked.record_version != record.version || (would_delete && is_late))
    asked = {prefix + std::to_string(SystemRandom().next()), record.version, clock.mono(), clock.now()};
  return asked.text;
}

CopyRemoval plan_copy_removal(const Json& volume, const api::replication::Record& record, const std::string& directory,
                              const api::replication::Report* own) {
  if (os::is_present(replication::replaced_blocks_directory(directory)).value_or(true)) return CopyRemoval::kSetAside;
  // A process of an earlier version reports nothing.
  if (own == nullptr || own->id.empty())
    return may_have_image(directory) ? CopyRemoval::kSetAside : CopyRemoval::kDelete;
  if (own->is_blank || !record.formatted) return CopyRemoval::kDelete;
  const bool has_lost_its_state = std::ranges::count(record.copies, own->id, &Copy::id) == 0;
  if (has_lost_its_state) return CopyRemoval::kSetAside;
  // Any other copy without a history was last written by a primary of an earlier version.
  const bool was_never_filled = own->is_partial && own->in_sync_version == 0 && own->checkpoint == 0;
  if (own->last_write.empty()) return was_never_filled ? CopyRemoval::kDelete : CopyRemoval::kSetAside;
  return removal_by_answer(volume, record, own->last_write);
}

}  // namespace skerry::agent
