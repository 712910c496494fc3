#include "lib/tree/tar.h"

#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <utility>

#include "lib/archive/deflate.h"
#include "lib/archive/tar_reader.h"
#include "lib/archive/tar_writer.h"
#include "lib/base/strings.h"
#include "lib/tree/builder.h"

namespace skerry::tree {
namespace {

using archive::TarEntry;

// Holes become zeros.
Result<std::string> read_member(archive::TarReader& tar, const TarEntry& entry) {
  std::string content;
  content.reserve(static_cast<size_t>(entry.size));
  int64_t offset = 0;
  for (std::string_view piece; !(piece = TRY(tar.data(offset))).empty();) {
    if (offset < std::ssize(content) || offset > entry.size - std::ssize(piece))
      return Error(Reason::kInvalid, "a file in the tar archive has an invalid sparse map");
    content.resize(static_cast<size_t>(offset));
    content += piece;
  }
  content.resize(static_cast<size_t>(entry.size));
  return content;
}

Status add_member(archive::TarReader& tar, const TarEntry& entry, Builder& builder, const Bounds& bounds) {
  const std::string path = clean_path("./" + entry.name);
  const auto size = static_cast<uint64_t>(entry.size);
  if (entry.type == TarEntry::kHardLink && size == 0) {
    std::string to_top;
    for (auto depth = std::count(path.begin(), path.end(), '/'); depth > 0; --depth) to_top += "../";
    return builder.link(path, to_top + entry.link);
  }
  if (entry.type == TarEntry::kSymlink && size == 0) return builder.link(path, entry.link);
  const bool has_content = entry.type == TarEntry::kFile || entry.type == TarEntry::kHardLink;
  if (!has_content || size > bounds.file_bytes) return builder.count(path, size);
  return builder.add(path, TRY(read_member(tar, entry)));
}

Result<Tree> read_members(archive::Source source, Store* store, const Bounds& bounds) {
  archive::TarReader tar(std::move(source), {.compression = archive::TarOptions::kGzipOnce, .drain_source = false});
  Builder builder(store, bounds);
  for (TarEntry entry; TRY(tar.next(entry));) {
    if (tar.position() / 2 > bounds.bytes + bounds.files * 2 * archive::kTarBlock)
      return Error(Reason::kRequestEntityTooLarge, "the headers of the archive are too large");
    TRY(add_member(tar, entry, builder, bounds));
  }
  return builder.finish();
}

}  // namespace

Result<Tree> from_tar(std::string_view bytes, const Bounds& bounds) {
  return read_members([&]() -> Result<std::string_view> { return std::exchange(bytes, {}); }, nullptr, bounds);
}

Result<Tree> from_tar(int fd, Store& store, const Bounds& bounds) {
  if (lseek(fd, 0, SEEK_SET) != 0) return errno_error("rewind an archive", errno);
  return read_members(archive::descriptor_source(fd), &store, bounds);
}

Result<std::string> to_tar_gz(const Tree& tree) {
  std::string tar;
  for (const File& file : tree.files()) {
    const std::string content = TRY(tree.read(file.path));
    tar += archive::portable_tar_header({.name = file.path, .mode = 0644, .size = std::ssize(content)});
    tar += content;
    tar += archive::tar_padding(std::ssize(content));
  }
  tar += archive::tar_end();
  return archive::compress(tar, archive::Format::kGzip);
}

}  // namespace skerry::tree
