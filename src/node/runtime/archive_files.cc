#include "node/runtime/archive_files.h"

#include <archive.h>
#include <archive_entry.h>
#include <fcntl.h>

#include <memory>

#include "lib/base/strings.h"
#include "lib/os/files.h"
#include "node/runtime/decompress.h"
#include "node/runtime/sparse_write.h"
#include "node/runtime/unpack_bounds.h"

namespace skerry::runtime {
namespace {

constexpr size_t kMaxMetadata = 16 << 20, kMaxArchiveEntries = 100'000;

std::string member_name(const std::string& path) { return clean_path("/" + path).substr(1); }

class ArchiveReader {
 public:
  explicit ArchiveReader(const std::string& directory) : bounds_(directory) {}
  ArchiveReader(const ArchiveReader&) = delete;
  ArchiveReader& operator=(const ArchiveReader&) = delete;
  ~ArchiveReader() { archive_read_free(archive_); }

  Status open(const ByteSource& source) {
    source_ = TRY(decompress_bzip2_or_lz4([this, source] {
      Result<std::string_view> bytes = source();
      packed_ += bytes ? bytes->size() : 0;
      return bytes;
    }));
    archive_read_support_filter_gzip(archive_);
    archive_read_support_filter_zstd(archive_);
    archive_read_support_format_tar(archive_);
    if (archive_read_open(archive_, this, nullptr, read, nullptr) != ARCHIVE_OK) return failure();
    return {};
  }

  // Null at the end.
  Result<archive_entry*> next() {
    archive_entry* entry = nullptr;
    const int result = archive_read_next_header(archive_, &entry);
    if (result == ARCHIVE_OK || result == ARCHIVE_WARN) return entry;
    if (result != ARCHIVE_EOF) return failure();
    // libarchive also reports EOF between two members. What is missing may be the file that names the images.
    if (archive_filter_bytes(archive_, 0) <= archive_read_header_position(archive_))
      return Error(Reason::kInvalid, "the archive is cut short: its end is missing");
    return static_cast<archive_entry*>(nullptr);
  }

  // A full disk is an internal error, not a fault of the archive.
  Status save(archive_entry* entry, const std::string& path) {
    const os::Fd fd(::open(path.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600));
    if (!fd) return errno_error("create " + path, errno);
    TRY(bounds_.entry(static_cast<uint64_t>(archive_entry_size(entry)), 0));
    const auto cannot_write = [&] { return internal_error(errno_error("write " + path, errno).message); };
    for (;;) {
      const void* data = nullptr;
      size_t size = 0;
      la_int64_t offset = 0;
      const int result = archive_read_data_block(archive_, &data, &size, &offset);
      if (result == ARCHIVE_EOF) break;
      if (result != ARCHIVE_OK) return failure();
      TRY(bounds_.check(packed_, static_cast<uint64_t>(archive_filter_bytes(archive_, 0))));
      if (!write_sparse(fd.get(), {static_cast<const char*>(data), size}, offset)) return cannot_write();
    }
    if (ftruncate(fd.get(), archive_entry_size(entry)) != 0) return cannot_write();
    return {};
  }

 private:
  static la_ssize_t read(archive* /*unused*/, void* self, const void** out) {
    auto& reader = *static_cast<ArchiveReader*>(self);
    const Result<std::string_view> bytes = reader.source_();
    if (!bytes) {
      reader.status_ = bytes.error();
      return -1;
    }
    *out = bytes->data();
    return static_cast<la_ssize_t>(bytes->size());
  }

  Error failure() const {
    if (!status_) return status_.error();
    const char* text = archive_error_string(archive_);
    return {Reason::kInvalid, text != nullptr ? text : "unreadable archive"};
  }

  archive* archive_ = archive_read_new();
  ByteSource source_;
  UnpackBounds bounds_;
  uint64_t packed_ = 0;
  Status status_;  // of the source
};

}  // namespace

Result<ArchiveFiles> ArchiveFiles::extract(const ByteSource& source, const std::string& directory) {
  ArchiveReader reader(directory);
  TRY(reader.open(source));
  ArchiveFiles files;
  for (size_t number = 0; number < kMaxArchiveEntries; ++number) {
    archive_entry* entry = TRY(reader.next());
    if (entry == nullptr) return files;
    if (archive_entry_pathname(entry) == nullptr) continue;
    const std::string name = member_name(archive_entry_pathname(entry));
    if (const char* same = archive_entry_hardlink(entry)) {
      files.links_[name] = member_name(same);
    } else if (const char* target = archive_entry_symlink(entry)) {
      files.links_[name] = member_name(name + "/../" + target);
    } else if (archive_entry_filetype(entry) == AE_IFREG) {
      TRY(reader.save(entry, files.files_[name] = directory + "/" + std::to_string(number)));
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
