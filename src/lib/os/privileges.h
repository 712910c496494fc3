// Giving up what a process does not need. Capabilities belong to threads: call these before the first one is started.
#pragma once

#include <cstdint>
#include <initializer_list>

#include "lib/base/result.h"

namespace skerry::os {

// Files are made with the modes that the code says, whatever the umask was; and who is root without all of root's
// rights (in a container that sees the host's processes) can neither trace this process nor read its memory.
void protect_process();

// For this process and all that it will ever start: no other capabilities than these (CAP_*), nor any by way of set-id
// programs.
Status keep_capabilities(std::initializer_list<int> capabilities);

// For a process that strangers may look into: an empty root directory, no user of the machine's, no rights.
Status leave_everything();

}  // namespace skerry::os
