// Kernel settings that a pod has of its own: those of its network and IPC namespaces. Everything else below /proc/sys
// is the machine's. Pure.
#pragma once

#include <string>
#include <string_view>

#include "lib/base/result.h"

namespace skerry::runtime {

enum class SysctlNamespace { kNone, kIpc, kNet };  // kNone: none that a pod has, or not known to be in one

// With dots between its parts, as Kubernetes compares names: "net/ipv4/conf/eth0.1/forwarding" is
// "net.ipv4.conf.eth0/1.forwarding".
std::string normal_sysctl(std::string_view name);
SysctlNamespace sysctl_namespace(std::string_view normal_name);

// The file below /proc/sys/, for a pod that shares these namespaces with the host. Invalid if the setting is not the
// pod's own, or if its name would lead elsewhere.
Result<std::string> sysctl_file(std::string_view name, bool host_network, bool host_ipc);

}  // namespace skerry::runtime
