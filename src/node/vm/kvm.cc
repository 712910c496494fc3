#include "node/vm/kvm.h"

#include <fcntl.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include <cerrno>
#include <filesystem>

#include "lib/base/architecture.h"
#include "lib/os/fd.h"
#include "lib/os/tools.h"

#if defined(__x86_64__)
#include <cpuid.h>
#endif

namespace skerry::vm {
namespace {

// From <linux/kvm.h>, which cannot be included on 32-bit ARM.
constexpr unsigned long kGetKvmApiVersion = _IO(0xAE, 0x00);
constexpr int kKvmApiVersion = 12;

// Some cloud hosts offer a /dev/kvm without hardware support. It runs only specially built guests, and others hang.
bool has_virtualization_extensions() {
#if defined(__x86_64__)
  unsigned eax = 0, ebx = 0, ecx = 0, edx = 0;
  constexpr unsigned kVmx = 1U << 5, kSvm = 1U << 2;
  if (__get_cpuid(1, &eax, &ebx, &ecx, &edx) != 0 && (ecx & kVmx) != 0) return true;
  return __get_cpuid(0x80000001, &eax, &ebx, &ecx, &edx) != 0 && (ecx & kSvm) != 0;
#else
  return true;
#endif
}

}  // namespace

Status check_kvm() {
  if (!has_virtualization_extensions())
    return Error(Reason::kInvalid,
                 "the CPU offers neither VT-x nor AMD-V (enable it in the firmware, or enable nested virtualization)");
  const os::Fd kvm(open("/dev/kvm", O_RDWR | O_CLOEXEC));
  if (!kvm) return errno_error("open /dev/kvm", errno);
  if (ioctl(kvm.get(), kGetKvmApiVersion, 0) != kKvmApiVersion)
    return Error(Reason::kInvalid, "/dev/kvm is not a KVM device of a known version");
  return {};
}

Result<std::string> find_qemu() {
  const bool is_x86 = kArchitecture == "amd64";
  if (!is_x86 && kArchitecture != "arm64")
    return Error(Reason::kInvalid, "virtual machines need an amd64 or arm64 node");
  const std::string name = is_x86 ? "qemu-system-x86_64" : "qemu-system-aarch64";
  for (const std::string& candidate :
       {os::path_of_tool(name), "/usr/bin/" + name, std::string("/usr/libexec/qemu-kvm")}) {
    std::error_code missing;
    const std::string path = std::filesystem::canonical(candidate, missing);
    // The machine's container sees nothing else of the node.
    if (!missing && path.starts_with("/usr/") && access(path.c_str(), X_OK) == 0) return path;
  }
  return Error(Reason::kInvalid, name + " is not installed under /usr on this node. Install the package " +
                                     (is_x86 ? "qemu-system-x86" : "qemu-system-arm") + " or qemu-kvm");
}

}  // namespace skerry::vm
