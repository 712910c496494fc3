// An executable that the Debian package installed belongs to dpkg: Skerry neither replaces nor removes it.
#pragma once

#include <string>

#include "lib/base/result.h"
#include "lib/os/files.h"

namespace skerry::upgrade {

inline bool is_packaged(const std::string& executable) {
  return executable == "/usr/bin/skerry" && os::exists("/usr/share/skerry/install.sh");
}

// Conflict, with the commands to use instead, for the package's executable.
inline Status check_not_packaged(const std::string& executable) {
  if (!is_packaged(executable)) return {};
  return Error(Reason::kConflict, executable +
                                      " belongs to the package skerry: upgrade it with `apt install ./skerry_*.deb`. "
                                      "That restarts the service, and pods keep running");
}

}  // namespace skerry::upgrade
