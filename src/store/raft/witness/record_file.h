// A witness' record in a file: on a share that the servers lock in turn, or on the disk of `skerry witness`.
//
// The file holds the record twice, in blocks of their own, written one after the other. So a write that is torn leaves
// one whole, and what was answered is in both: one that rots later takes nothing back.
#pragma once

#include <string>
#include <vector>

#include "lib/base/result.h"
#include "lib/os/mounts.h"
#include "store/raft/witness/rules.h"

namespace skerry::raft::witness {

// Each witness that was ever added has a file of its own, so nothing is overwritten and clusters may share a folder.
std::string record_path(const std::string& folder, MemberId witness);

// Decides under the file's lock, and returns when the outcome is on disk. Blocks for as long as the share does, and for
// a second at most on another's lock. Only kCreate makes a file: one that is missing (NotFound), empty or damaged is no
// new witness, but one that has forgotten what it promised.
Result<Answer> answer_from_file(const std::string& folder, const Request& request);

// Invalid if `folder`, a path without links, is mounted so that other machines would not see its locks.
Status check_locks_are_shared(const std::string& folder, const std::vector<os::MountEntry>& mounts);
// Likewise for unsafe mounts that earlier releases have accepted. A witness that exists there keeps working.
Status check_mount_is_advisable(const std::string& folder, const std::vector<os::MountEntry>& mounts);

}  // namespace skerry::raft::witness
