#include "node/volumes/image_copy.h"

#include <fcntl.h>
#include <linux/fs.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>

#include "lib/base/disk_info.h"
#include "lib/base/shutdown.h"
#include "lib/os/files.h"
#include "lib/os/if_present.h"
#include "lib/os/loop_device.h"

namespace skerry::agent {
namespace {

constexpr size_t kImagePieceBytes = 128 << 10;

// `at` and `bytes` must be within the image.
Result<std::string> read_image_piece(int image, int stored, off_t at, size_t bytes) {
  constexpr size_t kBlock = os::kLoopBlockBytes;
  std::string piece(bytes, '\0');
  if (::pread(image, piece.data(), bytes, at) == std::ssize(piece)) return piece;
  for (size_t done = 0; done < bytes; done += kBlock)
    for (const int file : {image, stored}) {
      if (::pread(file, &piece[done], std::min(kBlock, bytes - done), at + static_cast<off_t>(done)) >= 0) break;
      if (errno != EIO) return errno_error("read the image", errno);
    }
  return piece;
}

Status copy_image_blocks(int from, int stored, int to) {
  const off_t size = ::lseek(from, 0, SEEK_END);
  if (size < 0 || ::ftruncate(to, size) != 0) return errno_error("set the size of the copy", errno);
  for (off_t at = 0; at < size; at += static_cast<off_t>(kImagePieceBytes)) {
    TRY(check_not_shutting_down());
    const std::string piece =
        TRY(read_image_piece(from, stored, at, std::min(kImagePieceBytes, static_cast<size_t>(size - at))));
    if (piece.find_first_not_of('\0') == std::string::npos) continue;
    if (::lseek(to, at, SEEK_SET) != at) return errno_error("seek in the copy", errno);
    TRY(os::write_all(to, piece));
  }
  // A synchronous volume that was fenced meanwhile has failed all further reads.
  return ::fsync(from) == 0 ? Status() : errno_error("read the image", errno);
}

Status write_image_copy(const std::string& from, const std::string& stored, const std::string& to) {
  constexpr uint64_t kKeptFreePercent = 6;  // Below five, the node evicts pods.
  const os::Fd source(::open(from.c_str(), O_RDONLY | O_CLOEXEC));
  if (!source) return errno_error("open " + from, errno);
  const os::Fd target(::open(to.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600));
  if (!target) return errno_error("create " + to, errno);
  if (::ioctl(target.get(), FICLONE, source.get()) != 0) {
    constexpr uint64_t kStatBlockBytes = 512;
    const os::Fd raw(::open(stored.c_str(), O_RDONLY | O_CLOEXEC));
    struct stat st {};
    if (!raw || ::fstat(raw.get(), &st) != 0) return errno_error("open " + stored, errno);
    const uint64_t used_bytes = static_cast<uint64_t>(st.st_blocks) * kStatBlockBytes;
    const DiskInfo disk = TRY(disk_info(to));
    if (disk.available < used_bytes + disk.total / 100 * kKeptFreePercent)
      return internal_error("the disk has only " + std::to_string(disk.available >> 20) + "Mi free");
    TRY(copy_image_blocks(source.get(), raw.get(), target.get()));
  }
  return ::fsync(target.get()) == 0 ? Status() : errno_error("sync " + to, errno);
}

}  // namespace

Status copy_image(const std::string& from, const std::string& stored, const std::string& to) {
  if (TRY(os::is_present(to))) return {};
  const std::string directory = to.substr(0, to.rfind('/')), unfinished = to + ".new";
  TRY(os::make_dirs(directory, 0700));
  if (Status written = write_image_copy(from, stored, unfinished); !written) {
    (void)os::remove_file(unfinished);
    return written;
  }
  TRY(os::rename_file(unfinished, to));
  return os::sync_directory(directory);
}

Status remove_temporary_images(const std::string& storage_directory, const std::string& volume) {
  const std::string directory = storage_directory + kImageCopyDirectory;
  for (const std::string& name : os::list_directory(directory).value_or(std::vector<std::string>()))
    if (name.starts_with(volume + "-resize-") || (name.starts_with(volume + "-") && name.ends_with(".new")))
      TRY(os::remove_file(directory + name));
  return {};
}

}  // namespace skerry::agent
