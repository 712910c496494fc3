#include "node/runtime/archive_files.h"

#include <fcntl.h>

#include <cerrno>
#include <utility>

#include "lib/archive/tar_reader.h"
#include "lib/base/strings.h"
#include "lib/os/files.h"
#include "node/runtime/decompress.h"
#include "node/runtime/sparse_write.h"
#include "node/runtime/unpack_bounds.h"

namespace skerry::runtime {
namespace {

constexpr size_t kMaxMetadata = 16 << 20, kMaxArchiveEntries = 100'000;

std::string member_name(const std::string& path) { return clean_path("/" + path).substr(1); }

// `packed_bytes` grows while `tar` is read. A full disk is an internal error, not a fault of the archive.
Status save_member(archive::TarReader& tar, int64_t size, const std::string& path, UnpackBounds& bounds,
                   const uint64_t& packed_bytes) {
  const os::Fd fd(::open(path.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600));
  if (!fd) return errno_error("create " + path, errno);
  TRY(bounds.entry(static_cast<uint64_t>(size), 0));
  const auto cannot_write = [&] { return internal_error(errno_error("write " + path, errno).message); };
  int64_t offset = 0;
  for (std::string_view piece; !(piece = TRY(tar.data(offset))).empty();) {
    TRY(bounds.check(packed_bytes, tar.position()));
    if (!write_sparse(fd.get(), piece, offset)) return cannot_write();
  }
  if (ftruncate(fd.get(), size) != 0) return cannot_write();
  return {};
}

}  // namespace

Result<ArchiveFiles> ArchiveFiles::extract(const ByteSource& source, const std::string& directory) {
  UnpackBounds bounds(directory);
  uint64_t packed_bytes = 0;
  ByteSource input = TRY(decompress_bzip2_or_lz4([&] {
    Result<std::string_view> bytes = source();
    packed_bytes += bytes ? bytes->size() : 0;
    return bytes;
  }));
  archive::TarReader tar(std::move(input), {.compression = archive::TarOptions::kGzipOrZstd, .drain_source = false});
  ArchiveFiles files;
  for (size_t number = 0; number < kMaxArchiveEntries; ++number) {
    archive::TarEntry entry;
    if (!TRY(tar.next(entry))) return files;
    const std::string name = member_name(entry.name);
    if (entry.type == archive::TarEntry::kHardLink) {
      files.links_[name] = member_name(entry.link);
    } else if (entry.type == archive::TarEntry::kSymlink) {
      files.links_[name] = member_name(name + "/../" + entry.link);
    } else if (entry.type == archive::TarEntry::kFile) {
      files.files_[name] = directory + "/" + std::to_string(number);
      TRY(save_member(tar, entry.size, files.files_[name], bounds, packed_bytes));
    }
  }
  return Error(Reason::kInvalid, "the archive has more than " + std::to_string(kMaxArchiveEntries) + " entries");
}

std::string ArchiveFiles::path(const std::string& name) const {
  std::string current = member_name(name);
  for (int hops = 0; hops < 8; ++hops) {
    if (const auto file = files_.find(current); file != files_.end()) return file->second;
    const auto link = links_.find(current);
    if (link == links_.end()) break;
    current = link->second;
  }
  return "";
}

Result<std::string> ArchiveFiles::read(const std::string& name) const {
  const std::string file = path(name);
  if (file.empty()) return Error(Reason::kNotFound, name + " is missing");
  return os::read_file(file, kMaxMetadata);
}

}  // namespace skerry::runtime
