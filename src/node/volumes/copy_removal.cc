#include "node/volumes/copy_removal.h"

#include <algorithm>
#include <filesystem>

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

}  // namespace

std::vector<std::string> questioned_writes(const Json& volume, const api::replication::Record& record) {
  std::vector<std::string> writes;
  for (const auto& [node, report] : api::replication::reports_of(volume))
    if (const auto* copy = record.find(node); copy != nullptr && copy->removing && !report.last_write.empty())
      writes.push_back(report.last_write);
  return writes;
}

CopyRemoval plan_copy_removal(const Json& volume, const api::replication::Record& record, const std::string& directory,
                              const api::replication::Report* own) {
  if (exists(replication::replaced_blocks_directory(directory))) return CopyRemoval::kSetAside;
  if (own == nullptr) return may_have_image(directory) ? CopyRemoval::kSetAside : CopyRemoval::kDelete;
  // A process of an earlier version does not notice a forced promotion.
  if (own->id.empty() && record.lineage > 1) return CopyRemoval::kSetAside;
  const bool has_lost_its_state = !own->id.empty() && std::ranges::count(record.copies, own->id, &Copy::id) == 0;
  if (has_lost_its_state && !own->is_blank && record.formatted) return CopyRemoval::kSetAside;
  if (own->last_write.empty()) return CopyRemoval::kDelete;
  const api::replication::Report primary = api::replication::reports_of(volume)[record.primary];
  const auto answer = primary.has_writes.find(own->last_write);
  if (answer == primary.has_writes.end() || awaits_new_copy(record)) return CopyRemoval::kWait;
  return answer->second ? CopyRemoval::kDelete : CopyRemoval::kSetAside;
}

}  // namespace skerry::agent
