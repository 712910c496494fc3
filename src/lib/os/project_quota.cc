#include "lib/os/project_quota.h"

#include <fcntl.h>
#include <linux/dqblk_xfs.h>
#include <linux/fs.h>
#include <linux/quota.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/xattr.h>

#include <algorithm>
#include <cerrno>

#include "lib/os/fd.h"

namespace skerry::os {
namespace {

constexpr uint32_t kFirstProject = 1u << 30;  // far from those that people number by hand
// The owner of a directory can give it another project's number, but cannot write this.
constexpr const char* kProjectAttribute = "trusted.skerry.project";

Fd open_project(const std::string& directory) {
  return Fd(::open(directory.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
}

bool quota_call(const Fd& fd, unsigned command, uint32_t project, void* data) {
  return ::syscall(SYS_quotactl_fd, fd.get(), QCMD(command, PRJQUOTA), project, data) == 0;
}

bool is_project_taken(const Fd& fd, uint32_t project) {
  if_dqblk quota{};
  return quota_call(fd, Q_GETQUOTA, project, &quota) && (quota.dqb_curinodes > 0 || quota.dqb_bhardlimit > 0);
}

}  // namespace

bool has_project_quotas(const std::string& directory) {
  fs_quota_statv state{};
  state.qs_version = FS_QSTATV_VERSION1;
  return quota_call(open_project(directory), Q_XGETQSTATV, 0, &state) && (state.qs_flags & FS_QUOTA_PDQ_ENFD) != 0;
}

Status begin_project(const std::string& directory) {
  const Fd fd = open_project(directory);
  struct stat st {};
  fsxattr attributes{};
  if (!fd || ::fstat(fd.get(), &st) != 0 || ::ioctl(fd.get(), FS_IOC_FSGETXATTR, &attributes) != 0)
    return errno_error("the project of " + directory, errno);
  // By the inode, so that directories which are made at the same time do not go for the same number.
  uint32_t project = kFirstProject + static_cast<uint32_t>(st.st_ino % kFirstProject);
  while (is_project_taken(fd, project)) ++project;
  attributes.fsx_projid = project;
  attributes.fsx_xflags |= FS_XFLAG_PROJINHERIT;
  if (::ioctl(fd.get(), FS_IOC_FSSETXATTR, &attributes) != 0 ||
      ::fsetxattr(fd.get(), kProjectAttribute, &project, sizeof project, 0) != 0)
    return errno_error("a project for " + directory, errno);
  return {};
}

Status limit_project(const std::string& directory, int64_t bytes) {
  const Fd fd = open_project(directory);
  uint32_t project = 0;
  if (::fgetxattr(fd.get(), kProjectAttribute, &project, sizeof project) != sizeof project)
    return Error(Reason::kNotFound, directory + " is no project");
  constexpr uint64_t kLargestQuota = uint64_t{1} << 62;  // The kernel refuses 8Ei.
  if_dqblk quota{};
  quota.dqb_bhardlimit = (std::min(static_cast<uint64_t>(bytes), kLargestQuota) + QIF_DQBLKSIZE - 1) / QIF_DQBLKSIZE;
  quota.dqb_ihardlimit = quota.dqb_bhardlimit / 4;  // empty files take no blocks, but everybody's inodes
  quota.dqb_valid = QIF_LIMITS;
  return quota_call(fd, Q_SETQUOTA, project, &quota) ? Status() : errno_error("the quota of " + directory, errno);
}

}  // namespace skerry::os
