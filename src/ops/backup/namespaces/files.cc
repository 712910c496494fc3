#include "ops/backup/namespaces/files.h"

#include <fcntl.h>
#include <sys/mman.h>
#include <unistd.h>

#include <cerrno>
#include <cstdlib>
#include <filesystem>

#include "lib/os/file_cipher.h"
#include "lib/os/files.h"

namespace skerry::backup {
namespace {

os::Fd open_unnamed(const std::string& directory) {
  return os::Fd(::open(directory.c_str(), O_TMPFILE | O_RDWR | O_CLOEXEC, 0600));
}

// The gzip trailer has a checksum of the contents.
Status write_and_read_back(const archive::Source& tar, int file, const std::string& path) {
  uint64_t bytes = 0;
  const archive::Source packed = archive::compressed([&]() -> Result<std::string_view> {
    const std::string_view piece = TRY(tar());
    bytes += piece.size();
    return piece;
  });
  for (std::string_view piece; !(piece = TRY(packed())).empty();) TRY(os::write_all(file, piece));
  if (::fsync(file) != 0 || ::lseek(file, 0, SEEK_SET) != 0) return errno_error("write " + path, errno);
  (void)::posix_fadvise(file, 0, 0, POSIX_FADV_DONTNEED);
  const Result<uint64_t> read = archive::drain(archive::decompressed(archive::descriptor_source(file)));
  if (read && *read == bytes) return {};
  return internal_error(path + " was not saved: it does not read back as it was written" +
                        (read ? "" : " (" + read.error().message + ")"));
}

Status save_by_draft(const archive::Source& tar, const std::string& path) {
  const std::string draft = path + ".partial";
  TRY(os::remove_file(draft));
  const os::Fd file(::open(draft.c_str(), O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, 0600));
  if (!file) return errno_error("create " + draft, errno);
  Status saved = write_and_read_back(tar, file.get(), path);
  if (saved) saved = os::exists(path) ? errno_error("create " + path, EEXIST) : os::rename_file(draft, path);
  if (!saved) (void)os::remove_file(draft);
  return saved;
}

}  // namespace

Result<os::Fd> open_scratch_file(const std::string& directory) {
  if (os::has_file_cipher()) {  // The file gets Secrets.
    if (os::Fd file{::memfd_create("skerry-backup", MFD_CLOEXEC)}) return file;
    return errno_error("create a file in memory", errno);
  }
  if (os::Fd file = open_unnamed(directory)) return file;
  std::string name = directory + "/.skerry-backup.XXXXXX";
  os::Fd file(::mkostemp(name.data(), O_CLOEXEC));
  if (!file || ::unlink(name.c_str()) != 0) return errno_error("create a file in " + directory, errno);
  return file;
}

Status save_verified(const archive::Source& tar, const std::string& path) {
  const std::string directory = (std::filesystem::path(".") / path).parent_path();
  const os::Fd file = open_unnamed(directory);
  const std::string unnamed = "/proc/self/fd/" + std::to_string(file.get());
  if (file && os::exists(unnamed)) {
    TRY(write_and_read_back(tar, file.get(), path));
    if (::linkat(AT_FDCWD, unnamed.c_str(), AT_FDCWD, path.c_str(), AT_SYMLINK_FOLLOW) != 0)
      return errno_error("create " + path, errno);
  } else {
    TRY(save_by_draft(tar, path));
  }
  return os::sync_directory(directory);
}

}  // namespace skerry::backup
