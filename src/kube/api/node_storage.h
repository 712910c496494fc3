// What a node reports about its storage, in annotations of its Node.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "kube/api/replication.h"

namespace skerry::api::node_storage {

// The approximate number of free bytes in the storage directory.
inline constexpr const char* kFree = "skerry.io/storage-free";
// "<prefix><volume name>" says why the node has recently failed to mount a synchronous volume. This is not in the
// volume's record, because the copy still receives every write, and because the cause may be common to all copies.
inline constexpr std::string_view kCannotMount = "cannot-mount.skerry.io/";

// Unset for a node of an earlier release.
std::optional<int64_t> free_bytes(const Json& node);

using MountFailures = std::map<std::string, std::string>;  // By volume name.
MountFailures mount_failures(const Json& node);
// Shows the node's failure, if it has one, as a problem of its copy. The result says where pods can run, and must not
// be stored.
void show_mount_failure(replication::Record& record, const std::string& volume, const std::string& node,
                        const MountFailures& failures);

}  // namespace skerry::api::node_storage
