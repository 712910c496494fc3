#include "node/runtime/layer.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <sys/xattr.h>
#include <unistd.h>

#include <cerrno>
#include <memory>
#include <optional>
#include <utility>

#include "lib/archive/tar_reader.h"
#include "lib/archive/tar_writer.h"
#include "lib/base/strings.h"
#include "lib/crypto/sha256.h"
#include "lib/os/files.h"
#include "node/runtime/rootfs_copy.h"
#include "node/runtime/sparse_write.h"

namespace skerry::runtime {

namespace {

using archive::TarEntry;
using archive::TarReader;
using os::Fd;

constexpr const char* kLayerDescription = "an image layer";

// The uncompressed bytes of a layer. Each passes the hash, the limits and the recipe, if there is one.
class LayerStream {
 public:
  LayerStream(UnpackBounds& bounds, RecipeWriter* recipe) : bounds_(bounds), recipe_(recipe) {}

  Status open(const ByteSource& source) {
    const auto counted = [this, &source] {
      Result<std::string_view> bytes = source();
      packed_bytes_ += bytes ? bytes->size() : 0;
      return bytes;
    };
    tar_ = TRY(archive::uncompressed_tar(counted, kLayerDescription));
    return {};
  }

  Result<std::string_view> next() {
    if (recipe_) recipe_->settle();
    const std::string_view bytes = TRY(tar_());
    if (bytes.empty()) return bytes;
    hash_.add(bytes);
    if (recipe_) recipe_->pass(bytes);
    tar_bytes_ += bytes.size();
    TRY(bounds_.check(packed_bytes_, tar_bytes_));
    return bytes;
  }

  // Some tools end a tar right after its last file's data, which Go accepts. The added padding is not hashed.
  Result<std::string_view> next_padded() {
    const std::string_view bytes = TRY(next());
    if (!bytes.empty() || padding_) return bytes;
    padding_ = archive::tar_padding(static_cast<int64_t>(tar_bytes_));
    return std::string_view(*padding_);
  }

  std::string digest() const { return hash_.digest(); }

 private:
  UnpackBounds& bounds_;
  RecipeWriter* const recipe_;
  ByteSource tar_;
  crypt::Sha256 hash_;
  uint64_t packed_bytes_ = 0, tar_bytes_ = 0;
  std::optional<std::string> padding_;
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

timespec modification_time(const TarEntry& entry) {
  return {static_cast<time_t>(entry.time_s), static_cast<long>(entry.time_ns)};
}

class Unpacker {
 public:
  Unpacker(std::string target, const std::vector<std::string>& parents, UnpackBounds& bounds, RecipeWriter* recipe)
      : target_(std::move(target)), parents_(parents), bounds_(bounds), recipe_(recipe) {}

  Status entry(TarReader& tar, const TarEntry& e);
  void finish();
  uint64_t size() const { return size_; }

 private:
  Result<Fd> open_parent(const std::vector<std::string>& parts);
  void inherit(int parent, const char* name, const std::string& path);
  Status clear(int parent, const char* name, bool directory);
  bool is_in_unmerged_directory(const std::vector<std::string>& parts) const;
  bool is_below_non_directory(const std::vector<std::string>& parts) const;
  Status whiteout(int parent, const std::vector<std::string>& parts, std::string_view name);
  Status keep_whiteout_file(int parent, std::string_view name);
  Status regular(TarReader& tar, const TarEntry& e, int parent, const char* name, const std::string& path);
  Status hard_link(const TarEntry& e, int parent, const char* name);
  Status metadata(const TarEntry& e, int parent, const char* name);
  Error fail(std::string_view what, const TarEntry& e) const {
    return errno_error("unpack layer: " + std::string(what) + " " + e.name, errno);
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

// Whether it is certain that overlayfs merges no lower directory with that of the entry. A whiteout there hides
// nothing, and overlayfs would list it as a file that cannot be opened.
bool Unpacker::is_in_unmerged_directory(const std::vector<std::string>& parts) const {
  constexpr size_t kMaxDepth = 32;  // It bounds the work for one entry.
  if (parents_.empty() || parts.size() > kMaxDepth) return false;
  for (size_t layer = 0; layer <= parents_.size(); ++layer) {
    const bool is_own = layer == 0;
    std::string path = is_own ? target_ : parents_[layer - 1];
    bool has_directory = true, is_opaque = false;
    for (size_t i = 0; i + 1 < parts.size() && has_directory; ++i) {
      path += "/" + parts[i];
      struct stat st;
      has_directory = lstat(path.c_str(), &st) == 0;
      if (!has_directory && errno != ENOENT) return false;
      // In this layer, it is a link, so the entry is in another directory than its name says.
      if (has_directory && !S_ISDIR(st.st_mode)) return !is_own;
      char mark = 0;
      is_opaque |= lgetxattr(path.c_str(), "trusted.overlay.opaque", &mark, 1) == 1 && mark == 'y';
    }
    if (has_directory && !is_own) return false;
    if (is_opaque) break;
  }
  return true;
}

// Whether this layer has deleted one of the entry's directories, or replaced it with a file or a link.
bool Unpacker::is_below_non_directory(const std::vector<std::string>& parts) const {
  std::string path = target_;
  for (size_t i = 0; i + 1 < parts.size(); ++i) {
    path += "/" + parts[i];
    struct stat st;
    if (lstat(path.c_str(), &st) != 0) return false;
    if (!S_ISDIR(st.st_mode)) return true;
  }
  return false;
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
  if (is_in_unmerged_directory(parts)) return {};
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

Status Unpacker::regular(TarReader& tar, const TarEntry& e, int parent, const char* name, const std::string& path) {
  Fd fd(openat(parent, name, O_WRONLY | O_CREAT | O_EXCL | O_NOFOLLOW | O_CLOEXEC, 0600));
  if (!fd) return fail("create", e);
  if (recipe_ && !e.sparse) recipe_->file(tar.position(), static_cast<uint64_t>(e.size), path);
  int64_t offset = 0;
  for (std::string_view piece; !(piece = TRY(tar.data(offset))).empty();) {
    if (!write_sparse(fd.get(), piece, offset)) return fail("write", e);
    size_ += piece.size();
  }
  if (ftruncate(fd.get(), e.size) != 0) return fail("truncate", e);
  return {};
}

Status Unpacker::hard_link(const TarEntry& e, int parent, const char* name) {
  auto parts = components(e.link);
  if (!parts || parts->empty()) return Error(Reason::kInvalid, "unpack layer: a hard link has no valid target");
  std::string directory;
  for (size_t i = 0; i + 1 < parts->size(); ++i) directory += "/" + (*parts)[i];
  Fd from = TRY(os::open_in_root(target_, directory, O_PATH | O_DIRECTORY));
  if (linkat(from.get(), parts->back().c_str(), parent, name, 0) != 0) return fail("hard link", e);
  return {};
}

Status Unpacker::metadata(const TarEntry& e, int parent, const char* name) {
  if (fchownat(parent, name, static_cast<uid_t>(e.uid), static_cast<gid_t>(e.gid), AT_SYMLINK_NOFOLLOW) != 0)
    return fail("chown", e);
  if (e.type != TarEntry::kSymlink && fchmodat(parent, name, e.mode, 0) != 0) return fail("chmod", e);
  std::string path = "/proc/self/fd/" + std::to_string(parent) + "/" + name;
  for (const auto& [attribute, value] : e.xattrs) {
    // overlayfs' own marks must come from whiteouts alone.
    if (starts_with(attribute, "trusted.")) continue;
    if (lsetxattr(path.c_str(), attribute.c_str(), value.data(), value.size(), 0) != 0 && errno != ENOTSUP &&
        errno != EPERM)
      return fail("set attributes of", e);
  }
  const timespec times[2] = {modification_time(e), modification_time(e)};
  (void)utimensat(parent, name, times, AT_SYMLINK_NOFOLLOW);
  return {};
}

Status Unpacker::entry(TarReader& tar, const TarEntry& e) {
  auto parts = components(e.name);
  if (!parts) return Error(Reason::kInvalid, "unpack layer: name too long: " + e.name);
  const bool is_directory = e.type == TarEntry::kDirectory;
  TRY(bounds_.entry(e.type == TarEntry::kFile && e.size > 0 ? static_cast<uint64_t>(e.size) : 0,
                    is_directory ? e.name.size() : 0));
  // The root's mode is ignored, as in containerd: it is often that of a private build directory.
  if (parts->empty()) return {};
  const std::string& name = parts->back();
  Result<Fd> opened = open_parent(*parts);
  // kaniko also writes whiteouts for the contents of such a directory, which are already hidden.
  if (!opened && starts_with(name, ".wh.") && is_below_non_directory(*parts)) return {};
  Fd parent = TRY(std::move(opened));
  if (starts_with(name, ".wh.")) return whiteout(parent.get(), *parts, name);
  if (e.type == TarEntry::kHardLink) {
    TRY(clear(parent.get(), name.c_str(), false));
    return hard_link(e, parent.get(), name.c_str());
  }
  TRY(clear(parent.get(), name.c_str(), is_directory));
  switch (e.type) {
    case TarEntry::kDirectory:
      if (mkdirat(parent.get(), name.c_str(), 0755) != 0 && errno != EEXIST) return fail("mkdir", e);
      break;
    case TarEntry::kFile:
      TRY(regular(tar, e, parent.get(), name.c_str(), join(*parts, "/")));
      break;
    case TarEntry::kSymlink:
      if (symlinkat(e.link.c_str(), parent.get(), name.c_str()) != 0) return fail("symlink", e);
      break;
    case TarEntry::kCharDevice:
    case TarEntry::kBlockDevice:
      if (mknodat(parent.get(), name.c_str(), (e.type == TarEntry::kCharDevice ? S_IFCHR : S_IFBLK) | 0600, e.device) !=
          0)
        return fail("make device", e);
      break;
    case TarEntry::kFifo:
      if (mkfifoat(parent.get(), name.c_str(), 0600) != 0) return fail("mkfifo", e);
      break;
    default:
      return {};  // sockets and the like are not kept in images
  }
  TRY(metadata(e, parent.get(), name.c_str()));
  if (is_directory) directory_times_.push_back({join(*parts, "/"), {modification_time(e), modification_time(e)}});
  return {};
}

// What was put into a directory changed its time.
void Unpacker::finish() {
  for (auto it = directory_times_.rbegin(); it != directory_times_.rend(); ++it)
    if (auto fd = os::open_in_root(target_, it->path, O_RDONLY | O_DIRECTORY | O_NOFOLLOW))
      (void)futimens(fd->get(), it->times);
}

}  // namespace

ByteSource descriptor_source(int fd) { return archive::descriptor_source(fd); }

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
  std::optional<RecipeWriter> writer;
  RecipeWriter* const recipe_writer = recipe.empty() ? nullptr : &writer.emplace(recipe);
  LayerStream input(bounds, recipe_writer);
  TRY(input.open(source));
  // The digest includes whatever follows the end blocks.
  TarReader tar([&] { return input.next_padded(); },
                {.strictness = archive::TarOptions::kLenient, .drain_source = true, .description = kLayerDescription});
  Unpacker unpacker(target, parents, bounds, recipe_writer);
  for (TarEntry entry; TRY(tar.next(entry));) TRY(unpacker.entry(tar, entry));
  unpacker.finish();
  if (writer) TRY(writer->finish());
  return UnpackedLayer{input.digest(), unpacker.size()};
}

Result<std::string> decompress_layer(const ByteSource& source, const std::string& directory, const ByteSink& sink) {
  UnpackBounds bounds(directory);
  LayerStream input(bounds, nullptr);
  TRY(input.open(source));
  for (std::string_view piece; !(piece = TRY(input.next())).empty();) TRY(sink(piece));
  return input.digest();
}

}  // namespace skerry::runtime
