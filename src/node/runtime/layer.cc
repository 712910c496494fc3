#include "node/runtime/layer.h"

#include <archive.h>
#include <archive_entry.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <sys/xattr.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <memory>
#include <optional>

#include "lib/base/strings.h"
#include "lib/crypto/sha256.h"
#include "lib/os/files.h"
#include "node/runtime/rootfs_copy.h"
#include "node/runtime/sparse_write.h"

namespace skerry::runtime {

namespace {

using os::Fd;

struct ReaderDeleter {
  void operator()(archive* a) const { archive_read_free(a); }
};
using Reader = std::unique_ptr<archive, ReaderDeleter>;

std::string problem(archive* a) {
  const char* text = archive_error_string(a);
  return text ? text : "unreadable archive";
}

// The outer reader takes the compression off; the inner one reads the tar and sees every byte pass the hash.
struct Decompressor {
  const ByteSource& source;
  UnpackBounds& bounds;
  uint64_t in = 0, out = 0;
  Reader reader{archive_read_new()};
  crypt::Sha256 sha;
  std::string buffer = std::string(1 << 17, '\0');
  Status status;  // of the source, and of the bounds
  bool ended = false, padded = false;
  RecipeWriter* recipe = nullptr;

  Decompressor(const ByteSource& s, UnpackBounds& b) : source(s), bounds(b) {}

  Status open() {
    archive_read_support_filter_gzip(reader.get());
    archive_read_support_filter_zstd(reader.get());
    archive_read_support_format_raw(reader.get());
    archive_read_support_format_empty(reader.get());
    auto read = [](archive* a, void* self, const void** out) -> la_ssize_t {
      auto* d = static_cast<Decompressor*>(self);
      auto bytes = d->source();
      if (!bytes) {
        d->status = bytes.error();
        archive_set_error(a, EIO, "%s", bytes.error().message.c_str());
        return -1;
      }
      *out = bytes->data();
      d->in += bytes->size();
      return static_cast<la_ssize_t>(bytes->size());
    };
    archive_entry* entry;
    if (archive_read_open(reader.get(), this, nullptr, read, nullptr) != ARCHIVE_OK) return fail();
    int r = archive_read_next_header(reader.get(), &entry);
    if (r == ARCHIVE_EOF) ended = true;
    else if (r != ARCHIVE_OK) return fail();
    return {};
  }
  Error fail() {
    if (!status) return status.error();
    return Error(Reason::kInvalid, "layer: " + problem(reader.get()));
  }
  // Bytes of the tar; 0 at the end, < 0 on failure.
  la_ssize_t next() {
    if (ended) return 0;
    if (recipe) recipe->settle();
    la_ssize_t n = archive_read_data(reader.get(), buffer.data(), buffer.size());
    if (n > 0) {
      sha.add({buffer.data(), static_cast<size_t>(n)});
      if (recipe) recipe->pass({buffer.data(), static_cast<size_t>(n)});
      out += static_cast<uint64_t>(n);
      if (status = bounds.check(in, out); !status) {
        archive_set_error(reader.get(), EIO, "%s", status.error().message.c_str());
        n = -1;
      }
    }
    if (n <= 0) ended = true;
    return n;
  }
  // Some tools end a tar right behind its last file's data, which Go accepts. The digest is of the bytes that came.
  la_ssize_t missing_padding() {
    const size_t size = std::exchange(padded, true) ? 0 : (512 - out % 512) % 512;
    std::fill_n(buffer.begin(), size, '\0');
    return static_cast<la_ssize_t>(size);
  }
};

// Path components. As in containerd, ".." is resolved as text and stops at the root. nullopt if one is too long.
std::optional<std::vector<std::string>> components(std::string_view path) {
  std::vector<std::string> parts;
  for (std::string_view part : split(path, '/')) {
    if (part.size() > 255) return std::nullopt;
    if (part == ".." && !parts.empty()) parts.pop_back();
    if (!part.empty() && part != "." && part != "..") parts.emplace_back(part);
  }
  return parts;
}

class Unpacker {
 public:
  Unpacker(std::string target, const std::vector<std::string>& parents, UnpackBounds& bounds, RecipeWriter* recipe)
      : target_(std::move(target)), parents_(parents), bounds_(bounds), recipe_(recipe) {}

  Status entry(archive* a, archive_entry* e);
  void finish();
  uint64_t size() const { return size_; }

 private:
  Result<Fd> open_parent(const std::vector<std::string>& parts);
  void inherit(int parent, const char* name, const std::string& path);
  Status clear(int parent, const char* name, bool directory);
  Status whiteout(int parent, const std::vector<std::string>& parts, std::string_view name);
  Status keep_whiteout_file(int parent, std::string_view name);
  Status regular(archive* a, archive_entry* e, int parent, const char* name, const std::string& path);
  Status hard_link(archive_entry* e, int parent, const char* name);
  Status metadata(archive_entry* e, int parent, const char* name);
  Error fail(std::string_view what, archive_entry* e) const {
    return errno_error(
        "unpack layer: " + std::string(what) + " " + (archive_entry_pathname(e) ? archive_entry_pathname(e) : "?"),
        errno);
  }

  struct DirectoryTime {
    std::string path;
    timespec times[2];
  };
  const std::string target_;
  const std::vector<std::string>& parents_;
  UnpackBounds& bounds_;
  RecipeWriter* const recipe_;  // may be null
  std::vector<DirectoryTime> directory_times_;
  uint64_t size_ = 0;
};

// An implied directory looks as it does in the topmost layer that has the name, and never depends on the umask.
void Unpacker::inherit(int parent, const char* name, const std::string& path) {
  mode_t mode = 0755;
  for (const std::string& lower : parents_) {
    auto fd = os::open_in_root(lower, path, O_PATH);
    struct stat st;
    if (!fd || fstat(fd->get(), &st) != 0) continue;
    if (!S_ISDIR(st.st_mode)) break;  // deleted or replaced there
    (void)!fchownat(parent, name, st.st_uid, st.st_gid, AT_SYMLINK_NOFOLLOW);
    mode = st.st_mode & 07777;
    break;
  }
  (void)!fchmodat(parent, name, mode, 0);
}

// Opens the directory that holds the entry, making what is missing.
Result<Fd> Unpacker::open_parent(const std::vector<std::string>& parts) {
  std::string path;
  for (size_t i = 0; i + 1 < parts.size(); ++i) path += "/" + parts[i];
  auto existing = os::open_in_root(target_, path, O_PATH | O_DIRECTORY);
  if (existing || existing.error().reason != Reason::kNotFound) return existing;
  path.clear();
  for (size_t i = 0; i + 1 < parts.size(); ++i) {
    Fd above = TRY(os::open_in_root(target_, path, O_PATH | O_DIRECTORY));
    path += "/" + parts[i];
    if (mkdirat(above.get(), parts[i].c_str(), 0755) != 0) {
      if (errno == EEXIST) continue;
      return errno_error("unpack layer: mkdir " + path, errno);
    }
    TRY(bounds_.entry(0, 0));  // one short entry may imply thousands of them
    inherit(above.get(), parts[i].c_str(), path);
  }
  return os::open_in_root(target_, path, O_PATH | O_DIRECTORY);
}

// Makes room for a new entry; a directory may stay where a directory comes.
Status Unpacker::clear(int parent, const char* name, bool directory) {
  struct stat st;
  if (fstatat(parent, name, &st, AT_SYMLINK_NOFOLLOW) != 0) return {};
  if (S_ISDIR(st.st_mode)) {
    if (directory) return {};
    return os::remove_tree("/proc/self/fd/" + std::to_string(parent) + "/" + name);
  }
  if (unlinkat(parent, name, 0) != 0) return errno_error(std::string("unpack layer: replace ") + name, errno);
  return {};
}

Status Unpacker::whiteout(int parent, const std::vector<std::string>& parts, std::string_view name) {
  if (name == ".wh..wh..opq") {
    std::string path = "/proc/self/fd/" + std::to_string(parent);
    if (setxattr(path.c_str(), "trusted.overlay.opaque", "y", 1, 0) == 0) return {};
    if (errno == EPERM || errno == ENOTSUP) return keep_whiteout_file(parent, name);
    return errno_error("unpack layer: mark opaque " + parts.back(), errno);
  }
  if (starts_with(name, ".wh..wh.")) return {};  // aufs' own files
  std::string hidden(name.substr(4));
  if (hidden.empty() || hidden == "." || hidden == "..")
    return Error(Reason::kInvalid, "unpack layer: malformed whiteout");
  if (faccessat(parent, hidden.c_str(), F_OK, AT_SYMLINK_NOFOLLOW) == 0) return {};
  if (mknodat(parent, hidden.c_str(), S_IFCHR | 0600, makedev(0, 0)) == 0) return {};
  if (errno == EPERM || errno == ENOTSUP) return keep_whiteout_file(parent, name);
  return errno_error("unpack layer: whiteout " + hidden, errno);
}

// See kWhiteoutFilesMark.
Status Unpacker::keep_whiteout_file(int parent, std::string_view name) {
  const auto create = [](int directory, const std::string& file) -> Status {
    if (mknodat(directory, file.c_str(), S_IFREG | 0600, 0) == 0 || errno == EEXIST) return {};
    return errno_error("unpack layer: create " + file, errno);
  };
  TRY(create(parent, std::string(name)));
  return create(AT_FDCWD, target_ + "/" + kWhiteoutFilesMark);
}

Status Unpacker::regular(archive* a, archive_entry* e, int parent, const char* name, const std::string& path) {
  Fd fd(openat(parent, name, O_WRONLY | O_CREAT | O_EXCL | O_NOFOLLOW | O_CLOEXEC, 0600));
  if (!fd) return fail("create", e);
  if (recipe_ && archive_entry_sparse_count(e) == 0)
    recipe_->file(static_cast<uint64_t>(archive_filter_bytes(a, 0)), static_cast<uint64_t>(archive_entry_size(e)),
                  path);
  const void* data;
  size_t size;
  la_int64_t offset;
  for (;;) {
    int r = archive_read_data_block(a, &data, &size, &offset);
    if (r == ARCHIVE_EOF) break;
    if (r != ARCHIVE_OK) return Error(Reason::kInvalid, "unpack layer: " + problem(a));
    if (!write_sparse(fd.get(), {static_cast<const char*>(data), size}, offset)) return fail("write", e);
    size_ += size;
  }
  if (archive_entry_size_is_set(e) && ftruncate(fd.get(), archive_entry_size(e)) != 0) return fail("truncate", e);
  return {};
}

Status Unpacker::hard_link(archive_entry* e, int parent, const char* name) {
  auto parts = components(archive_entry_hardlink(e));
  if (!parts || parts->empty()) return Error(Reason::kInvalid, "unpack layer: a hard link has no valid target");
  std::string directory;
  for (size_t i = 0; i + 1 < parts->size(); ++i) directory += "/" + (*parts)[i];
  Fd from = TRY(os::open_in_root(target_, directory, O_PATH | O_DIRECTORY));
  if (linkat(from.get(), parts->back().c_str(), parent, name, 0) != 0) return fail("hard link", e);
  return {};
}

Status Unpacker::metadata(archive_entry* e, int parent, const char* name) {
  mode_t type = archive_entry_filetype(e);
  if (fchownat(parent, name, static_cast<uid_t>(archive_entry_uid(e)), static_cast<gid_t>(archive_entry_gid(e)),
               AT_SYMLINK_NOFOLLOW) != 0)
    return fail("chown", e);
  if (type != AE_IFLNK && fchmodat(parent, name, archive_entry_perm(e) & 07777, 0) != 0) return fail("chmod", e);
  const char* attribute;
  const void* value;
  size_t size;
  archive_entry_xattr_reset(e);
  std::string path = "/proc/self/fd/" + std::to_string(parent) + "/" + name;
  while (archive_entry_xattr_next(e, &attribute, &value, &size) == ARCHIVE_OK) {
    // overlayfs' own marks must come from whiteouts alone.
    if (starts_with(attribute, "trusted.")) continue;
    if (lsetxattr(path.c_str(), attribute, value, size, 0) != 0 && errno != ENOTSUP && errno != EPERM)
      return fail("set attributes of", e);
  }
  timespec times[2] = {{archive_entry_mtime(e), archive_entry_mtime_nsec(e)},
                       {archive_entry_mtime(e), archive_entry_mtime_nsec(e)}};
  if (!archive_entry_mtime_is_set(e)) return {};
  (void)utimensat(parent, name, times, AT_SYMLINK_NOFOLLOW);
  return {};
}

Status Unpacker::entry(archive* a, archive_entry* e) {
  const char* raw = archive_entry_pathname(e);
  if (!raw) return Error(Reason::kInvalid, "unpack layer: an entry without a name");
  auto parts = components(raw);
  if (!parts) return Error(Reason::kInvalid, std::string("unpack layer: name too long: ") + raw);
  mode_t type = archive_entry_filetype(e);
  TRY(bounds_.entry(type == AE_IFREG && archive_entry_size(e) > 0 ? static_cast<uint64_t>(archive_entry_size(e)) : 0,
                    type == AE_IFDIR ? strlen(raw) : 0));
  // The root's mode is ignored, as in containerd: it is often that of a private build directory.
  if (parts->empty()) return {};
  Fd parent = TRY(open_parent(*parts));
  const std::string& name = parts->back();
  if (starts_with(name, ".wh.")) return whiteout(parent.get(), *parts, name);
  if (archive_entry_hardlink(e)) {
    TRY(clear(parent.get(), name.c_str(), false));
    return hard_link(e, parent.get(), name.c_str());
  }
  TRY(clear(parent.get(), name.c_str(), type == AE_IFDIR));
  switch (type) {
    case AE_IFDIR:
      if (mkdirat(parent.get(), name.c_str(), 0755) != 0 && errno != EEXIST) return fail("mkdir", e);
      break;
    case AE_IFREG:
      TRY(regular(a, e, parent.get(), name.c_str(), join(*parts, "/")));
      break;
    case AE_IFLNK:
      if (symlinkat(archive_entry_symlink(e) ? archive_entry_symlink(e) : "", parent.get(), name.c_str()) != 0)
        return fail("symlink", e);
      break;
    case AE_IFCHR:
    case AE_IFBLK:
    case AE_IFIFO:
      if (mknodat(parent.get(), name.c_str(), type | 0600,
                  type == AE_IFIFO ? 0 : makedev(archive_entry_rdevmajor(e), archive_entry_rdevminor(e))) != 0)
        return fail("make device", e);
      break;
    default:
      return {};  // sockets and the like are not kept in images
  }
  TRY(metadata(e, parent.get(), name.c_str()));
  if (type == AE_IFDIR && archive_entry_mtime_is_set(e)) {
    timespec t{archive_entry_mtime(e), archive_entry_mtime_nsec(e)};
    directory_times_.push_back({join(*parts, "/"), {t, t}});
  }
  return {};
}

// What was put into a directory changed its time.
void Unpacker::finish() {
  for (auto it = directory_times_.rbegin(); it != directory_times_.rend(); ++it)
    if (auto fd = os::open_in_root(target_, it->path, O_RDONLY | O_DIRECTORY | O_NOFOLLOW))
      (void)futimens(fd->get(), it->times);
}

}  // namespace

ByteSource descriptor_source(int fd) {
  return [fd, buffer = std::make_shared<std::string>(1 << 17, '\0')]() -> Result<std::string_view> {
    for (;;) {
      ssize_t n = read(fd, buffer->data(), buffer->size());
      if (n < 0 && errno == EINTR) continue;
      if (n < 0) return errno_error("read", errno);
      return std::string_view(buffer->data(), n);
    }
  };
}

ByteSource file_source(const std::string& path) {
  const int opened = open(path.c_str(), O_RDONLY | O_CLOEXEC), error = errno;
  return [path, error, fd = std::make_shared<Fd>(opened), source = descriptor_source(opened)] {
    Result<std::string_view> bytes = *fd ? source() : errno_error("open", error);
    if (!bytes) bytes.error().message.insert(0, path + ": ");
    return bytes;
  };
}

Result<UnpackedLayer> unpack_layer(const ByteSource& source, const std::string& target,
                                   const std::vector<std::string>& parents, const UnpackLimits& limits,
                                   const std::string& recipe) {
  UnpackBounds bounds(target, limits);
  Decompressor input(source, bounds);
  std::optional<RecipeWriter> writer;
  if (!recipe.empty()) input.recipe = &writer.emplace(recipe);
  TRY(input.open());
  Reader tar(archive_read_new());
  archive_read_support_format_tar(tar.get());
  archive_read_support_format_empty(tar.get());
  auto read = [](archive* a, void* self, const void** out) -> la_ssize_t {
    auto* d = static_cast<Decompressor*>(self);
    la_ssize_t n = d->next();
    if (n < 0) archive_set_error(a, EIO, "%s", problem(d->reader.get()).c_str());
    if (n == 0) n = d->missing_padding();
    *out = d->buffer.data();
    return n;
  };
  if (archive_read_open(tar.get(), &input, nullptr, read, nullptr) != ARCHIVE_OK) {
    if (!input.status) return input.status.error();
    return Error(Reason::kInvalid, "unpack layer: " + problem(tar.get()));
  }
  Unpacker unpacker(target, parents, bounds, input.recipe);
  for (;;) {
    archive_entry* entry;
    int r = archive_read_next_header(tar.get(), &entry);
    if (r == ARCHIVE_EOF) break;
    if (r == ARCHIVE_RETRY) continue;
    if (r != ARCHIVE_OK && r != ARCHIVE_WARN) {
      if (!input.status) return input.status.error();
      return Error(Reason::kInvalid, "unpack layer: " + problem(tar.get()));
    }
    if (Status done = unpacker.entry(tar.get(), entry); !done)
      return input.status ? done.error() : input.status.error();
  }
  unpacker.finish();
  for (la_ssize_t n; (n = input.next()) != 0;)
    if (n < 0) return input.fail();
  if (writer) TRY(writer->finish());
  return UnpackedLayer{input.sha.digest(), unpacker.size()};
}

Result<std::string> decompress_layer(const ByteSource& source, const std::string& directory, const ByteSink& sink) {
  UnpackBounds bounds(directory);
  Decompressor input(source, bounds);
  TRY(input.open());
  for (la_ssize_t n; (n = input.next()) != 0;) {
    if (n < 0) return input.fail();
    TRY(sink({input.buffer.data(), static_cast<size_t>(n)}));
  }
  return input.sha.digest();
}

}  // namespace skerry::runtime
