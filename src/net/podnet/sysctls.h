// Sysctls: kernel settings of the whole machine that pods need, and what they were before.
//
// What was changed is remembered in a file, "<path> <value before> <boot id>" on each line, because settings are the
// kernel's own again after a reboot.
#pragma once

#include <string>

#include "lib/base/result.h"

namespace skerry::network {

// Best effort, a warning where it cannot be done: the kernel may have the value already, or /proc/sys may be read-only.
// `state_dir` empty: nothing is remembered, for settings that go with their interface.
void set_sysctl(const std::string& path, const std::string& value, const std::string& state_dir = "");

// A setting of one link. Nothing happens where it has that value, or the kernel lacks it.
void set_link_sysctl(bool v4, const std::string& link, const char* name, const char* value);

// A machine that forwards IPv6 no longer listens to routers, and loses its default route, unless a link says that it
// does even so. Those that listened before are told that.
void switch_forwarding_on(bool v4, const std::string& state_dir);

// Gives conntrack kube-proxy's capacity, unless it has more, and its TCP timeouts, unless somebody has set others.
void tune_conntrack(const std::string& state_dir);

// Sets back what set_sysctl() changed since this boot, and forgets it. While
// another instance's bridge is there it may need the same: then nothing is set back.
Status restore_sysctls(const std::string& state_dir);

}  // namespace skerry::network
