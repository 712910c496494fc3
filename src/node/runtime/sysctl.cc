#include "node/runtime/sysctl.h"

#include <algorithm>

#include "lib/base/strings.h"

namespace skerry::runtime {

namespace {

void swap_separators(std::string& name) {
  for (char& c : name) c = c == '.' ? '/' : c == '/' ? '.' : c;
}

}  // namespace

std::string normal_sysctl(std::string_view given) {
  std::string name(given);
  size_t first = name.find_first_of("./");
  if (first != std::string::npos && name[first] == '/') swap_separators(name);
  return name;
}

SysctlNamespace sysctl_namespace(std::string_view name) {
  static constexpr std::string_view kIpc[] = {"kernel.sem",    "kernel.shmall",         "kernel.shmmax",
                                              "kernel.shmmni", "kernel.msgmax",         "kernel.msgmnb",
                                              "kernel.msgmni", "kernel.shm_rmid_forced"};
  if (starts_with(name, "net.")) return SysctlNamespace::kNet;
  if (starts_with(name, "fs.mqueue.") || std::find(std::begin(kIpc), std::end(kIpc), name) != std::end(kIpc))
    return SysctlNamespace::kIpc;
  return SysctlNamespace::kNone;
}

Result<std::string> sysctl_file(std::string_view given, bool host_network, bool host_ipc) {
  std::string name = normal_sysctl(given);
  const SysctlNamespace ns = sysctl_namespace(name);
  if (ns == SysctlNamespace::kNone)
    return Error(Reason::kInvalid, "sysctl \"" + name + "\" is not in a namespace of the pod's");
  if (ns == SysctlNamespace::kNet && host_network)
    return Error(Reason::kInvalid, "sysctl \"" + name + "\" is not allowed with hostNetwork");
  if (ns == SysctlNamespace::kIpc && host_ipc)
    return Error(Reason::kInvalid, "sysctl \"" + name + "\" is not allowed with hostIPC");
  std::string file = name;
  swap_separators(file);
  for (std::string_view part : split(file, '/'))
    if (part.empty() || part == "." || part == ".." || part.find('\0') != std::string_view::npos ||
        part.find('=') != std::string_view::npos)
      return Error(Reason::kInvalid, "malformed sysctl \"" + name + "\"");
  return file;
}

}  // namespace skerry::runtime
