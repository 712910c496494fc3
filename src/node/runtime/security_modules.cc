#include "node/runtime/security_modules.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <sys/xattr.h>

#include <algorithm>
#include <cctype>
#include <cerrno>

#include "lib/base/strings.h"
#include "lib/crypto/sha256.h"
#include "lib/os/each_name.h"
#include "lib/os/files.h"
#include "lib/os/tools.h"

namespace skerry::runtime {
namespace {

// Everything but mounting, changing the kernel through /proc and /sys, and reaching processes that are no containers.
// Some kernels stack another label on the processes of `kubectl exec`.
constexpr const char* kAppArmorRules = R"( flags=(attach_disconnected,mediate_deleted) {
  capability,
  file,
  network,
  unix,
  umount,
  signal (receive),
  signal (send) peer=@{profile_name},
  signal (send) peer=@{profile_name}//&*,
  ptrace (readby,tracedby),
  ptrace (read,trace) peer=@{profile_name},
  ptrace (read,trace) peer=@{profile_name}//&*,
  deny mount,
  deny /proc/{kcore,sysrq-trigger} rw,
  deny /proc/{acpi,bus,fs,irq,scsi}/** w,
  deny /proc/sys/{abi,debug,dev,fs,kernel,user,vm}/** w,
  deny /sys/{block,bus,class,dev,devices,kernel,module,power}/** w,
  deny /sys/{firmware,kernel/security,devices/virtual/powercap}/** rw,
}
)";

constexpr int kDeepestRelabel = 256;

// By descriptors: the pod's other containers may put links in the way meanwhile.
Status relabel_at(int parent, const std::string& name, const std::string& label, dev_t device, int depth) {
  const os::Fd fd(openat(parent, name.c_str(), O_PATH | O_NOFOLLOW | O_CLOEXEC));
  struct stat st {};
  if (!fd || fstat(fd.get(), &st) != 0) return errno == ENOENT ? Status() : errno_error("relabel " + name, errno);
  if (depth > 0 && st.st_dev != device) return {};
  const std::string self = "/proc/self/fd/" + std::to_string(fd.get());
  if (setxattr(self.c_str(), "security.selinux", label.c_str(), label.size() + 1, 0) != 0)
    return errno == EOPNOTSUPP || errno == EROFS ? Status() : errno_error("relabel " + name, errno);
  if (!S_ISDIR(st.st_mode) || depth == kDeepestRelabel) return {};
  return os::for_each_name(self + "/.",
                           [&](auto& entry) { return relabel_at(fd.get(), entry, label, st.st_dev, depth + 1); });
}

}  // namespace

bool has_apparmor() {
  return os::read_file("/sys/module/apparmor/parameters/enabled", 16).value_or("").starts_with('Y') &&
         os::exists("/sys/kernel/security/apparmor");
}

Status need_apparmor_profile(const std::string& name, const std::string& scratch) {
  if (!has_apparmor()) return Error(Reason::kInvalid, "Cannot enforce AppArmor: AppArmor is not enabled on the host");
  const std::string loaded = TRY(os::read_file("/sys/kernel/security/apparmor/profiles"));  // "name (enforce)"
  for (std::string_view line : split(loaded, '\n'))
    if (line.substr(0, line.rfind(" (")) == name) return {};
  if (name != kDefaultAppArmorProfile) return Error(Reason::kInvalid, "apparmor profile not found " + name);
  const std::string file = scratch + "/apparmor";
  TRY(os::write_file_atomic(file, "profile " + name + kAppArmorRules, 0600, os::Durability::kProcess));
  return os::run_tool({"apparmor_parser", "--replace", "--skip-cache", file}, seconds(30));
}

Result<SeLinuxLabels> selinux_labels(const SeLinux& wanted, std::string_view pod_uid) {
  // They become an option of a mount.
  const auto part = [](const std::string& given, std::string usual, std::string_view signs) -> Result<std::string> {
    const auto fits = [&](char c) {
      return std::isalnum(static_cast<unsigned char>(c)) || signs.find(c) != signs.npos;
    };
    if (given.size() <= 200 && std::ranges::all_of(given, fits)) return given.empty() ? usual : given;
    return Error(Reason::kInvalid, "seLinuxOptions: " + in_quotes(given) + " cannot be a part of a label");
  };
  const unsigned long hash = std::stoul(crypt::sha256_digest(pod_uid).substr(7, 7), nullptr, 16);
  const std::string own_level = "s0:c" + std::to_string(hash % 512) + ",c" + std::to_string(512 + hash / 512 % 512);
  const std::string user = TRY(part(wanted.user, "system_u", "_.-"));
  const std::string role = TRY(part(wanted.role, "system_r", "_.-"));
  const std::string type = TRY(part(wanted.type, "container_t", "_.-"));
  const std::string level = TRY(part(wanted.level, own_level, ":,.-"));
  return SeLinuxLabels{join({user, role, type, level}, ":"), user + ":object_r:container_file_t:" + level};
}

Result<SeLinuxLabels> selinux_labels_here(const ContainerConfig& container, std::string_view pod_uid) {
  if (container.selinux == SeLinux() || container.privileged || !os::exists("/sys/fs/selinux/class/process"))
    return SeLinuxLabels();
  SeLinuxLabels labels = TRY(selinux_labels(container.selinux, pod_uid));
  for (const std::string& label : {labels.process, labels.files})
    if (!os::write_existing("/sys/fs/selinux/context", label))
      return Error(Reason::kInvalid,
                   "this machine's SELinux policy has no " + label + ": check that container-selinux is installed");
  return labels;
}

Status relabel(const std::string& path, const std::string& label) { return relabel_at(AT_FDCWD, path, label, 0, 0); }

}  // namespace skerry::runtime
