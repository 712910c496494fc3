// The pod's side of `skerry vm import`: receives one disk (disk_transfer.h) and stores it as disk.img in a volume.
//
// The disk is written under a temporary name, and renamed only when it is complete, checked and durable. The launcher
// calls this before static constructors have run, so it uses no iostreams, OpenSSL or globals with constructors.
#pragma once

#include <string>

#include "lib/base/result.h"

namespace skerry::vm {

// Listens on the loopback interface and serves one sender. Returns the exit code of the process, whose handling of
// SIGTERM, SIGINT and SIGPIPE it replaces.
int receive_disk(const std::string& directory);

// Serves one sender, whose bytes are read from `input`. The replies go to `output`, including any error.
Status receive_disk_from(int input, int output, const std::string& directory);

}  // namespace skerry::vm
