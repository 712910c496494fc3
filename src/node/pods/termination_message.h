// What a container has said about its end, as kubelet takes it: the end of its message file or, where the pod wants
// that, the end of its log.
#pragma once

#include <cstddef>
#include <string>

#include "lib/json/json.h"

namespace skerry::agent {

struct TerminationFiles {
  std::string message;  // what was mounted at terminationMessagePath
  std::string log;      // in the log format; empty: not asked
};
// Of the message file the last 4096 bytes; if it is empty, of the log the last 80 lines and 2048 bytes. Cut to `share`
// bytes.
std::string termination_message(const TerminationFiles& files, size_t share);
// A container that shares `dev` with the host writes its message there, as nothing is mounted in it. The first call
// after its exit moves that to a file beside `message`. Returns the path of that file.
std::string take_shared_termination_log(const std::string& dev, const std::string& message);
// All messages of a pod have 12 KiB together, each container the same part of it.
size_t termination_share(const Json& pod);

}  // namespace skerry::agent
