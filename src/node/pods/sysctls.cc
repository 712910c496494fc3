#include "node/pods/sysctls.h"

#include <algorithm>

#include "lib/base/strings.h"
#include "node/runtime/sysctl.h"

namespace skerry::agent {
namespace {

using runtime::SysctlNamespace;

// Namespaced, and without influence on other pods. All are so on every kernel that Skerry runs on.
constexpr std::string_view kSafeSysctls[] = {"kernel.shm_rmid_forced",           "net.ipv4.ip_local_port_range",
                                             "net.ipv4.ip_local_reserved_ports", "net.ipv4.ip_unprivileged_port_start",
                                             "net.ipv4.ping_group_range",        "net.ipv4.tcp_fin_timeout",
                                             "net.ipv4.tcp_keepalive_intvl",     "net.ipv4.tcp_keepalive_probes",
                                             "net.ipv4.tcp_keepalive_time",      "net.ipv4.tcp_rmem",
                                             "net.ipv4.tcp_syncookies",          "net.ipv4.tcp_wmem"};

bool sysctl_matches(std::string_view name, std::string_view pattern) {
  return ends_with(pattern, "*") ? starts_with(name, pattern.substr(0, pattern.size() - 1)) : name == pattern;
}

}  // namespace

Status check_unsafe_sysctls(const std::vector<std::string>& allowed) {
  for (const std::string& given : allowed) {
    const std::string pattern = runtime::normal_sysctl(given);
    const bool family = pattern == "kernel.shm*" || pattern == "kernel.msg*";
    if (!family && runtime::sysctl_namespace(ends_with(pattern, "*") ? pattern.substr(0, pattern.size() - 1)
                                                                     : pattern) == SysctlNamespace::kNone)
      return Error(Reason::kBadRequest,
                   "allowed-unsafe-sysctls: the sysctls \"" + given + "\" are not known to be namespaced");
  }
  return {};
}

std::optional<PodFailure> refuse_sysctls(const Json& pod, const std::vector<std::string>& allowed_unsafe) {
  const bool host_network = json::boolean(pod, {"spec", "hostNetwork"}),
             host_ipc = json::boolean(pod, {"spec", "hostIPC"});
  for (auto& sysctl : json::array_or_empty(json::find(pod, {"spec", "securityContext", "sysctls"}))) {
    const std::string name = runtime::normal_sysctl(json::str(sysctl, "name"));
    const SysctlNamespace ns = runtime::sysctl_namespace(name);
    const bool allowed = std::find(std::begin(kSafeSysctls), std::end(kSafeSysctls), name) != std::end(kSafeSysctls) ||
                         std::any_of(allowed_unsafe.begin(), allowed_unsafe.end(),
                                     [&](auto& p) { return sysctl_matches(name, runtime::normal_sysctl(p)); });
    std::string why;
    if (!allowed || ns == SysctlNamespace::kNone) why = "not allowlisted";
    else if (ns == SysctlNamespace::kNet && host_network) why = "not allowed with host Net enabled";
    else if (ns == SysctlNamespace::kIpc && host_ipc) why = "not allowed with host IPC enabled";
    if (!why.empty())
      return PodFailure{"SysctlForbidden", "Pod was rejected: forbidden sysctl: \"" + name + "\" " + why};
  }
  return std::nullopt;
}

}  // namespace skerry::agent
