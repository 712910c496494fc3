// What a node reports about its storage, in annotations of its Node.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "kube/api/object.h"
#include "kube/api/replication.h"

namespace skerry::api::node_storage {

// The approximate number of free bytes in the storage directory.
inline constexpr const char* kFree = "skerry.io/storage-free";
// "<prefix><volume name>" says why the node has recently failed to mount a synchronous volume. This is not in the
// volume's record, because the copy still receives every write, and because the cause may be common to all copies.
inline constexpr std::string_view kCannotMount = "cannot-mount.skerry.io/";
// The directory of a copy that was set aside, and that no claim reports because its volume has left the node.
inline constexpr const char* kOrphanedCopy = "skerry.io/copy-set-aside";

// The containerRuntimeVersion of a node that reports the state of its copies (replication_reports.h), file systems and
// snapshots. After a rollback, the two differ.
inline constexpr const char* kReportsCopies = "skerry.io/reports-copies";

// Unset if the node has not reported it.
std::optional<int64_t> free_bytes(const Json& node);
std::optional<int64_t> free_bytes(const Object& node);  // It does not parse the node.
bool reports_copies(const Json& node);
// Whether the claim's condition FileSystemFailed is from that node.
bool has_reported_fault(const std::string& node, const Json& claim);

// The start of a node's text as one line of printable ASCII. The output of e2fsck, for example, may contain any name.
std::string printable_cause(std::string_view text, size_t max_bytes = 500);

using MountFailures = std::map<std::string, std::string>;  // By volume name.
MountFailures mount_failures(const Json& node);
// Shows the node's failure, if it has one, as a problem of its copy. The result says where pods can run, and must not
// be stored.
void show_mount_failure(replication::Record& record, const std::string& volume, const std::string& node,
                        const MountFailures& failures);

}  // namespace skerry::api::node_storage
