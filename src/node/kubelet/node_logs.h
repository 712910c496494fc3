// The files of the node's log directory, for /logs/ of the kubelet API.
#pragma once

#include <span>
#include <string>

#include "lib/base/result.h"
#include "lib/os/fd.h"
#include "node/kubelet/log_reader.h"

namespace skerry::agent {

struct NodeLog {
  os::Fd file;          // Not open for a directory.
  std::string listing;  // The entries of a directory, as HTML.
};

// NotFound for anything but a directory or a regular file inside `directory`. Symbolic links are followed only while
// they stay inside, because pods can write there through hostPath volumes.
Result<NodeLog> open_node_log(const std::string& directory, std::span<const std::string> path);

// Writes as much as the file has now. Returns false if it could not be read, or if the sink refused.
bool copy_node_log(const os::Fd& file, const LogSink& sink);

}  // namespace skerry::agent
