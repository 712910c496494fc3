#include "lib/tree/tar.h"

#include <archive.h>
#include <archive_entry.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>

#include "lib/archive/deflate.h"
#include "lib/base/strings.h"
#include "lib/tree/builder.h"

namespace skerry::tree {

namespace {

constexpr size_t kTarBlock = 512;
using TarReader = std::unique_ptr<archive, int (*)(archive*)>;

TarReader new_tar_reader() {
  TarReader reader(archive_read_new(), archive_read_free);
  archive_read_support_filter_gzip(reader.get());
  archive_read_support_format_tar(reader.get());
  return reader;
}

Error tar_error(archive* reader) {
  const char* said = archive_error_string(reader);
  return Error(Reason::kInvalid,
               std::string("not a whole tar or tar.gz archive") + (said ? std::string(": ") + said : ""));
}

Status add_member(archive* reader, archive_entry* entry, Builder& builder, const Bounds& bounds) {
  const char* name = archive_entry_pathname(entry);
  if (!name) return tar_error(reader);
  const std::string path = clean_path(std::string("./") + name);
  const auto size = static_cast<uint64_t>(archive_entry_size(entry));
  if (const char* target = archive_entry_hardlink(entry); target && size == 0) {
    std::string to_top;
    for (auto depth = std::count(path.begin(), path.end(), '/'); depth > 0; --depth) to_top += "../";
    return builder.link(path, to_top + target);
  }
  if (const char* target = archive_entry_symlink(entry); target && size == 0) return builder.link(path, target);
  if (archive_entry_filetype(entry) != AE_IFREG || size > bounds.file_bytes) return builder.count(path, size);
  std::string content(size, '\0');
  if (archive_read_data(reader, content.data(), size) != static_cast<la_ssize_t>(size)) return tar_error(reader);
  return builder.add(path, std::move(content));
}

Result<Tree> read_members(archive* reader, Store* store, const Bounds& bounds) {
  if (archive_filter_count(reader) > 2) return Error(Reason::kInvalid, "the archive is compressed more than once");
  Builder builder(store, bounds);
  for (archive_entry* entry = nullptr;;) {
    const int code = archive_read_next_header(reader, &entry);
    const la_int64_t position = archive_filter_bytes(reader, 0);
    // libarchive does not miss the blocks that end an archive; without them, members may be missing too.
    if (code == ARCHIVE_EOF && position > archive_read_header_position(reader)) return builder.finish();
    if (code != ARCHIVE_OK && code != ARCHIVE_WARN) return tar_error(reader);
    if (static_cast<uint64_t>(position) / 2 > bounds.bytes + bounds.files * 2 * kTarBlock)
      return Error(Reason::kRequestEntityTooLarge, "the headers of the archive are too large");
    TRY(add_member(reader, entry, builder, bounds));
  }
}

// In GNU's format. libarchive's writer is not in the executable.
void write_member(std::string& out, std::string_view name, char type, std::string_view content) {
  char header[kTarBlock] = {};
  name.copy(header, 100);
  std::snprintf(header + 100, 64, "0000644 0000000 0000000 %011o 00000000000         %c",
                static_cast<unsigned>(content.size()), type);
  std::string_view("ustar  ").copy(header + 257, 7);
  unsigned sum = 0;
  for (const unsigned char c : header) sum += c;
  std::snprintf(header + 148, 7, "%06o", sum & 0777777);
  out.append(header, kTarBlock).append(content).append(-content.size() % kTarBlock, '\0');
}

}  // namespace

Result<Tree> from_tar(std::string_view bytes, const Bounds& bounds) {
  const TarReader reader = new_tar_reader();
  if (archive_read_open_memory(reader.get(), bytes.data(), bytes.size()) != ARCHIVE_OK) return tar_error(reader.get());
  return read_members(reader.get(), nullptr, bounds);
}

Result<Tree> from_tar(int fd, Store& store, const Bounds& bounds) {
  if (lseek(fd, 0, SEEK_SET) != 0) return errno_error("rewind an archive", errno);
  const TarReader reader = new_tar_reader();
  if (archive_read_open_fd(reader.get(), fd, 16384) != ARCHIVE_OK) return tar_error(reader.get());
  return read_members(reader.get(), &store, bounds);
}

Result<std::string> to_tar_gz(const Tree& tree) {
  std::string out;
  for (const File& file : tree.files()) {
    if (file.path.size() > 100) write_member(out, "././@LongLink", 'L', file.path + '\0');
    const std::string content = TRY(tree.read(file.path));
    write_member(out, file.path, '0', content);
  }
  return compress(out.append(2 * kTarBlock, '\0'), Wrapping::kGzip);
}

}  // namespace skerry::tree
