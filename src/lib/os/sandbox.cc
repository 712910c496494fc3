#include "lib/os/sandbox.h"

#include <grp.h>
#include <linux/capability.h>
#include <sys/prctl.h>
#include <unistd.h>

#include <cerrno>
#include <csignal>

#include "lib/base/sanitized.h"
#include "lib/os/privileges.h"
#include "lib/os/system_call_filter.h"

namespace skerry::os {
namespace {

// EINVAL means that the user namespace does not map the ID.
Status unless_withheld(int result, const char* what) {
  return result == 0 || errno == EPERM || errno == EACCES || errno == EINVAL ? Status() : errno_error(what, errno);
}

Status leave_root_and_user(id_t id) {
  // This directory only describes the process' own descriptors, and nothing can be created in it.
  TRY(unless_withheld(::chroot("/proc/self/fdinfo"), "change the root directory"));
  TRY(unless_withheld(::chdir("/"), "change the directory"));
  TRY(unless_withheld(::prctl(PR_SET_KEEPCAPS, 1), "keep capabilities"));
  TRY(unless_withheld(::setgroups(0, nullptr), "drop groups"));
  TRY(unless_withheld(::setresgid(id, id, id), "change the group"));
  return unless_withheld(::setresuid(id, id, id), "change the user");
}

}  // namespace

Status enter_sandbox(Helper helper) {
  if (kSanitized && helper != Helper::kRender) return {};
  if (!kSanitized) TRY(leave_root_and_user(static_cast<id_t>(helper)));
  // A copy of a volume locks its memory, and may write to the blocks that a file system reserves for root.
  TRY(helper == Helper::kVolume ? keep_capabilities({CAP_IPC_LOCK, CAP_SYS_RESOURCE}) : keep_capabilities({}));
  protect_process();
  // The other helpers outlive their parent. A change of user clears this setting.
  if (helper == Helper::kRender && ::prctl(PR_SET_PDEATHSIG, SIGKILL) != 0) return errno_error("prctl", errno);
  return filter_system_calls(helper);
}

}  // namespace skerry::os
