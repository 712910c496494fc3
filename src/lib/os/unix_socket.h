// UNIX sockets whose path may be longer than sockaddr_un allows. `type` is that of socket(2).
#pragma once

#include <string>

#include "lib/base/result.h"
#include "lib/os/fd.h"

namespace skerry::os {

// Replaces the file at `path`, if there is one.
Result<Fd> listen_unix(const std::string& path, int type);
Result<Fd> connect_unix(const std::string& path, int type);

}  // namespace skerry::os
