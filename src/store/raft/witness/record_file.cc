#include "store/raft/witness/record_file.h"

#include <fcntl.h>
#include <unistd.h>

#include <cerrno>
#include <optional>

#include "lib/base/strings.h"
#include "lib/base/thread.h"
#include "lib/os/files.h"
#include "store/raft/witness/forms.h"

namespace skerry::raft::witness {
namespace {

constexpr off_t kCopyDistance = 4096;
// Behind the data, as SMB lets nobody read what is locked.
constexpr off_t kLockedByte = 2 * kCopyDistance;

// Of the open file, not of the process; it ends when that is closed, or its holder dies.
Status lock_byte(int fd, off_t byte, const std::string& path) {
  struct flock range {};
  range.l_type = F_WRLCK;
  range.l_whence = SEEK_SET;
  range.l_start = byte;
  range.l_len = 1;
  for (int tries = 0; ::fcntl(fd, F_OFD_SETLK, &range) != 0; ++tries) {
    if (errno != EAGAIN && errno != EACCES && errno != EINTR) return errno_error("lock " + path, errno);
    if (tries == 100) return Error(Reason::kTimeout, path + " is still locked by another process");
    sleep_for(milliseconds(10));
  }
  return {};
}

Result<std::optional<Copy>> read_copy(int fd, int which, const std::string& path) {
  std::string bytes(kCopyBytes, '\0');
  if (::pread(fd, bytes.data(), bytes.size(), which * kCopyDistance) < 0) return errno_error("read " + path, errno);
  return decode_copy(bytes);
}

Status sync_record(int fd, const std::string& path) {
  if (::fdatasync(fd) != 0) return errno_error("sync " + path, errno);
  return {};
}

Status write_copies(int fd, int first, const Copy& copy, const std::string& path) {
  const std::string bytes = encode_copy(copy);
  for (const int which : {first, 1 - first}) {
    const ssize_t written = ::pwrite(fd, bytes.data(), bytes.size(), which * kCopyDistance);
    if (written != static_cast<ssize_t>(bytes.size()))
      return errno_error("write " + path, written < 0 ? errno : ENOSPC);
    TRY(sync_record(fd, path));
  }
  return {};
}

Result<Answer> create_record(const std::string& folder, const std::string& path, const Request& request) {
  const os::Fd file(::open(path.c_str(), O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, 0600));
  if (!file) return errno_error("create " + path, errno);
  TRY(lock_byte(file.get(), kLockedByte, path));
  TRY(write_copies(file.get(), 0, {request.cluster, request.witness, 1, {}}, path));
  (void)os::sync_directory(folder);  // not every share can, and none needs to
  return Answer{true, {}};
}

const os::MountEntry* mount_holding(const std::string& folder, const std::vector<os::MountEntry>& mounts) {
  const os::MountEntry* holder = nullptr;
  for (const os::MountEntry& mount : mounts)
    if ((mount.mount_point == "/" || starts_with(folder + "/", mount.mount_point + "/")) &&
        (!holder || mount.mount_point.size() >= holder->mount_point.size()))
      holder = &mount;
  return holder;
}

Error keeps_locks_local(const os::MountEntry& mount, std::string_view how) {
  return {Reason::kInvalid,
          mount.mount_point + " is mounted with " + std::string(how) + ": other machines would not see its locks"};
}

}  // namespace

std::string record_path(const std::string& folder, MemberId witness) {
  return folder + "/witness-" + hex_encode(number_bytes(witness));
}

Result<Answer> answer_from_file(const std::string& folder, const Request& request) {
  const std::string path = record_path(folder, request.witness);
  if (request.ask == Ask::kCreate) return create_record(folder, path, request);
  // Opened anew each time: the share may have been mounted again, and is not kept busy.
  const os::Fd file(::open(path.c_str(), O_RDWR | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC));
  if (!file && errno == ENOENT) return Error(Reason::kNotFound, path + " is missing: not mounted, or lost");
  if (!file) return errno_error("open " + path, errno);

  // A share keeps the lock of a machine that has died for a minute or so. Who only looks, as all do every few seconds,
  // therefore tries a lock that nobody else wants.
  const bool binds = request.ask == Ask::kVote || request.ask == Ask::kAlone;
  TRY(lock_byte(file.get(), kLockedByte + (binds ? 0 : 1 + static_cast<off_t>(request.from % (1 << 30))), path));
  if (binds) TRY(sync_record(file.get(), path));  // the last holder may have died before he could

  const std::optional<Copy> first = TRY(read_copy(file.get(), 0, path));
  const std::optional<Copy> second = TRY(read_copy(file.get(), 1, path));
  if (!first && !second) return internal_error(path + " is empty or damaged");
  const bool first_is_newest = first && (!second || first->sequence >= second->sequence);
  const Copy newest = first_is_newest ? *first : *second;
  if (newest.cluster != request.cluster || newest.witness != request.witness)
    return internal_error(path + " is the record of another cluster");

  const Answer answer = decide(newest.record, request);
  if (binds && (answer.record != newest.record || first != second))
    TRY(write_copies(file.get(), first_is_newest ? 1 : 0,
                     {newest.cluster, newest.witness, newest.sequence + 1, answer.record}, path));
  return answer;
}

Status check_locks_are_shared(const std::string& folder, const std::vector<os::MountEntry>& mounts) {
  const os::MountEntry* holder = mount_holding(folder, mounts);
  if (!holder) return {};
  // Of programs behind FUSE few pass locks on, and the kernel does not tell which.
  if (starts_with(holder->type, "fuse") && holder->type != "fuse.glusterfs" && holder->type != "fuse.ceph-fuse")
    return keeps_locks_local(*holder, holder->type);
  for (const std::string_view option : split(holder->options, ','))
    for (const std::string_view local : {"nolock", "local_lock=all", "local_lock=posix", "nobrl", "cache=loose"})
      if (option == local) return keeps_locks_local(*holder, option);
  return {};
}

Status check_mount_is_advisable(const std::string& folder, const std::vector<os::MountEntry>& mounts) {
  const os::MountEntry* holder = mount_holding(folder, mounts);
  if (!holder) return {};
  for (const std::string_view within_guest : {"virtiofs", "9p", "vboxsf"})
    if (holder->type == within_guest) return keeps_locks_local(*holder, holder->type);
  for (const std::string_view option : split(holder->options, ',')) {
    if (option == "cache=singleclient") return keeps_locks_local(*holder, option);
    if (option == "nostrictsync")
      return Error(Reason::kInvalid,
                   holder->mount_point + " is mounted with nostrictsync: a power cut could undo a vote");
  }
  return {};
}

}  // namespace skerry::raft::witness
