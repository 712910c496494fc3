// What a node does with its copy of a synchronous volume when the record has replaced it.
#pragma once

#include <string>
#include <vector>

#include "kube/api/replication_reports.h"

namespace skerry::agent {

// The last writes of replaced copies, which the primary has to confirm.
std::vector<std::string> questioned_writes(const api::replication::Reports& reports,
                                           const api::replication::Record& record);

enum class CopyRemoval { kWait, kSetAside, kDelete };
// `own` is the report of the copy's process, which has accepted the record, or null if there is no process.
CopyRemoval plan_copy_removal(const Json& volume, const api::replication::Record& record, const std::string& directory,
                              const api::replication::Report* own);

}  // namespace skerry::agent
