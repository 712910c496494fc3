// The sandbox of Skerry's helper processes. A helper opens its descriptors, starts a broker if it will need more
// (broker.h), and enters the sandbox before it reads any input. docs/reference/security.md lists the rights of each.
#pragma once

#include "lib/base/result.h"

namespace skerry::os {

// The values are user and group IDs, from a range that neither distributions nor systemd assign.
enum class Helper { kDns = 65520, kIngress, kVolume, kRender, kWitness };

// Irreversibly gives this process an empty root directory, the helper's user, no capabilities that the helper does not
// need, and a seccomp filter that lets it open no file and no UNIX socket. Call it before a second thread exists.
//
// A process that may not change its root or user keeps them, and a kernel may lack seccomp. Neither is an error.
// Sanitizers need /proc, so their builds confine only rendering.
Status enter_sandbox(Helper helper);

}  // namespace skerry::os
