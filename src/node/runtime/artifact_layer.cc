// Converts the blobs of an artifact into a layer. A change of the output changes the IDs of images, and then a node
// can no longer repair an image that it has made before.
#include <fcntl.h>
#include <sys/stat.h>

#include <algorithm>
#include <cerrno>
#include <set>

#include "lib/archive/tar_reader.h"
#include "lib/archive/tar_writer.h"
#include "lib/archive/zip_reader.h"
#include "lib/base/disk_info.h"
#include "lib/base/shutdown.h"
#include "lib/base/strings.h"
#include "node/runtime/artifact.h"
#include "node/runtime/decompress.h"
#include "node/runtime/runtime.h"
#include "node/runtime/sparse_write.h"

namespace skerry::runtime {
namespace {

using archive::TarEntry;

constexpr uint64_t kMaxArtifactHeader = 16 << 20;  // It includes the map of a sparse file.
constexpr size_t kZeroPiece = 128 << 10;

// Presents the current entry of a tar with zeros in place of its holes.
ByteSource with_holes_filled(archive::TarReader& tar, int64_t size, std::string_view zeros) {
  return [&tar, size, zeros, position = int64_t{0}, next = int64_t{0},
          piece = std::string_view()]() mutable -> Result<std::string_view> {
    if (piece.empty() && position >= next) {
      piece = TRY(tar.data(next));
      if (piece.empty()) next = size;
    }
    const int64_t hole = std::min(next - position, std::ssize(zeros) + int64_t{0});
    const std::string_view bytes = hole > 0 ? zeros.substr(0, static_cast<size_t>(hole)) : std::exchange(piece, {});
    position += std::ssize(bytes);
    return bytes;
  };
}

Result<ByteSource> open_decompressed(const std::string& path) {
  ByteSource source = TRY(decompress_bzip2_or_lz4(file_source(path)));
  return archive::uncompressed_tar(std::move(source), "the compressed file");
}

// Returns the first pieces of a file, which have at least four bytes unless the file is shorter.
Result<std::string> read_file_start(const ByteSource& content) {
  std::string start;
  for (std::string_view piece; start.size() < 4 && !(piece = TRY(content())).empty();) start += piece;
  return start;
}

// Many tools that make zip files drop the modes, and the pod's user could not restore them.
bool is_start_of_program(std::string_view start) { return start.starts_with("\177ELF") || start.starts_with("#!"); }

class ArtifactLayerWriter {
 public:
  ArtifactLayerWriter(const std::string& directory, const ByteSink& sink) : sink_(sink), bounds_(directory) {
    if (const auto disk = disk_info(directory); disk && disk->total > 0) max_bytes_ = disk->total;
  }

  Status begin() { return sink_(archive::portable_tar_header({root_, "", TarEntry::kDirectory, 0755})); }
  Status add_blob(const ArtifactBlob& blob, const std::string& path);
  Result<std::string> finish();

 private:
  Status add_compressed_file(const std::string& name, const std::string& path);
  Status add_tar(const std::string& path);
  Status add_zip(int fd);
  Status add_entry(const TarEntry& given, const ByteSource& content);
  Status add_content(const TarEntry& entry, std::string_view start, const ByteSource& rest);
  Result<std::string> checked_path(const std::string& name) const;
  Status check_size(uint64_t more) const;

  const ByteSink& sink_;
  const std::string root_ = std::string(kArtifactDirectory).substr(1) + "/";
  UnpackBounds bounds_;
  uint64_t max_bytes_ = uint64_t{1} << 40;
  uint64_t blob_bytes_ = 0, file_bytes_ = 0;
  uint64_t stored_bytes_ = 0;  // without the zeros that become holes
  uint64_t files_ = 0;         // with links
  std::string last_file_;
  std::set<std::string, std::less<>> symlinks_;
};

// A path through a link could end outside the artifact's directory.
Result<std::string> ArtifactLayerWriter::checked_path(const std::string& name) const {
  std::string path = TRY(artifact_path(name));
  for (size_t slash = path.find('/'); slash != std::string::npos; slash = path.find('/', slash + 1))
    if (symlinks_.contains(std::string_view(path).substr(0, slash)))
      return Error(Reason::kInvalid, "the file name " + in_quotes(path) + " leads through a symbolic link");
  return path;
}

Status ArtifactLayerWriter::check_size(uint64_t more) const {
  if (more <= max_bytes_ - file_bytes_) return check_not_shutting_down();
  return Error(Reason::kInvalid,
               "its files are larger than the whole disk, which has " + std::to_string(max_bytes_ >> 20) + " MiB");
}

Status ArtifactLayerWriter::add_content(const TarEntry& entry, std::string_view start, const ByteSource& rest) {
  int64_t left = entry.size;
  for (std::string_view piece = start; !piece.empty();) {
    left -= std::ssize(piece);
    if (left < 0) break;
    if (!becomes_hole(piece)) stored_bytes_ += piece.size();
    TRY(bounds_.check(blob_bytes_, stored_bytes_));
    TRY(sink_(piece));
    piece = TRY(rest());
  }
  if (left != 0) return Error(Reason::kInvalid, in_quotes(entry.name) + " does not have the size that it declares");
  return sink_(archive::tar_padding(entry.size));
}

Status ArtifactLayerWriter::add_entry(const TarEntry& given, const ByteSource& content) {
  const bool is_file = given.type == TarEntry::kFile, is_directory = given.type == TarEntry::kDirectory;
  const bool is_link = given.type == TarEntry::kSymlink || given.type == TarEntry::kHardLink;
  const std::string path = TRY(checked_path(given.name));
  TarEntry entry{.name = root_ + path,
                 .type = given.type,
                 .mode = is_directory || (given.mode & 0111) != 0 ? 0755U : 0644U,
                 .size = is_file ? given.size : 0,
                 .time_s = std::max<int64_t>(given.time_s, 0)};
  TRY(check_size(static_cast<uint64_t>(entry.size)));
  TRY(bounds_.entry(0, is_file ? 0 : path.size()));
  if (path.empty() || !(is_file || is_directory || is_link)) return {};  // Devices and pipes are left out.
  if (given.type == TarEntry::kHardLink) {
    const std::string target = TRY(checked_path(given.link));
    if (symlinks_.contains(target)) symlinks_.insert(path);
    entry.link = root_ + target;
  } else if (is_link) {
    symlinks_.insert(path);
    entry.link = given.link;
  }
  if (!is_directory) ++files_;
  if (is_file) last_file_ = path;
  file_bytes_ += static_cast<uint64_t>(entry.size);
  const std::string start = is_file ? TRY(read_file_start(content)) : "";
  if (is_start_of_program(start)) entry.mode = 0755;
  TRY(sink_(archive::portable_tar_header(entry)));
  return is_file ? add_content(entry, start, content) : Status();
}

// The header needs the size, so the file is decompressed twice. That takes no temporary disk space.
Status ArtifactLayerWriter::add_compressed_file(const std::string& name, const std::string& path) {
  uint64_t size = 0;
  for (const ByteSource plain = TRY(open_decompressed(path)); const size_t more = TRY(plain()).size();)
    TRY(check_size(size += more));
  const ByteSource plain = TRY(open_decompressed(path));
  return add_entry({.name = name, .mode = 0755, .size = static_cast<int64_t>(size)}, plain);
}

Status ArtifactLayerWriter::add_tar(const std::string& path) {
  const std::string zeros(kZeroPiece, '\0');
  archive::TarReader tar(TRY(open_decompressed(path)), {.drain_source = false, .max_header_bytes = kMaxArtifactHeader});
  for (TarEntry entry; TRY(tar.next(entry));) TRY(add_entry(entry, with_holes_filled(tar, entry.size, zeros)));
  return {};
}

Status ArtifactLayerWriter::add_zip(int fd) {
  archive::ZipReader zip = TRY(archive::ZipReader::open(fd));
  for (TarEntry entry; TRY(zip.next(entry));) {
    if (entry.name.starts_with("__MACOSX/")) continue;  // The Finder stores extended attributes there.
    const ByteSource content = entry.type == TarEntry::kFile ? TRY(zip.data()) : ByteSource();
    TRY(add_entry(entry, content));
  }
  return {};
}

Status ArtifactLayerWriter::add_blob(const ArtifactBlob& blob, const std::string& path) {
  const os::Fd fd(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
  struct stat info {};
  if (!fd || ::fstat(fd.get(), &info) != 0) return errno_error("open " + path, errno);
  blob_bytes_ += static_cast<uint64_t>(info.st_size);
  if (blob.format == ArtifactBlob::kCompressedFile) return add_compressed_file(blob.name, path);
  if (blob.format == ArtifactBlob::kTar) return add_tar(path);
  if (blob.format == ArtifactBlob::kZip) return add_zip(fd.get());
  return add_entry({.name = blob.name, .mode = 0755, .size = info.st_size}, descriptor_source(fd.get()));
}

Result<std::string> ArtifactLayerWriter::finish() {
  if (files_ == 0) return Error(Reason::kInvalid, "the archive contains no files");
  TRY(sink_(archive::tar_end()));
  return files_ == 1 ? last_file_ : "";
}

}  // namespace

Result<std::string> write_artifact_layer(const std::vector<ArtifactBlob>& blobs, const std::string& directory,
                                         const ByteSink& sink) {
  ArtifactLayerWriter writer(directory, sink);
  TRY(writer.begin());
  for (const ArtifactBlob& blob : blobs) TRY(writer.add_blob(blob, directory + "/" + blob.digest.substr(7)));
  return writer.finish();
}

}  // namespace skerry::runtime
