#include "lib/archive/tar.h"

#include <archive.h>
#include <archive_entry.h>

#include <algorithm>
#include <cstdio>
#include <numeric>

#include "lib/base/strings.h"

namespace skerry::backup {
namespace {

constexpr int64_t kTarBlock = 512;

// "<length> <key>=<value>\n", where the length counts itself.
std::string pax_record(const std::string& key, const std::string& value) {
  const std::string rest = " " + key + "=" + value + "\n";
  size_t length = rest.size();
  while (length != rest.size() + std::to_string(length).size()) ++length;
  return std::to_string(length) + rest;
}

// What has no room here stands in a record.
std::string ustar_block(const TarItem& item, char type, int64_t size) {
  std::string block(kTarBlock, '\0');
  const auto number = [&](size_t at, int digits, int64_t value) {
    const bool fits = value >= 0 && value < int64_t{1} << 3 * digits;
    std::snprintf(&block[at], 24, "%0*llo", digits, static_cast<unsigned long long>(fits ? value : 0));
  };
  item.name.copy(&block[0], 100);
  number(100, 7, item.mode), number(108, 7, item.uid), number(116, 7, item.gid);
  number(124, 11, size), number(136, 11, item.time_s);
  block.replace(148, 9, std::string(8, ' ') + type);
  item.link.copy(&block[157], 100);
  block.replace(257, 5, "ustar").replace(263, 2, "00");
  number(148, 6, std::accumulate(block.begin(), block.end(), 0, [](int sum, unsigned char c) { return sum + c; }));
  return block;
}

}  // namespace

std::string tar_fill(int64_t bytes) { return std::string(static_cast<size_t>(-bytes & (kTarBlock - 1)), '\0'); }

std::string tar_head(const TarItem& item, const std::vector<Extent>* extents) {
  std::string records, map;
  int64_t size = item.size;
  // Names are bytes, whatever they look like.
  if (std::ranges::any_of(item.name + item.link, [](unsigned char c) { return c > 127; }))
    records += pax_record("hdrcharset", "BINARY");
  if (extents) {
    size = 0;
    map = std::to_string(extents->size() + 1) + "\n";
    for (const Extent& extent : *extents) {
      map += std::to_string(extent.offset) + "\n" + std::to_string(extent.bytes) + "\n";
      size += extent.bytes;
    }
    map += std::to_string(item.size) + "\n0\n";
    map += tar_fill(static_cast<int64_t>(map.size()));
    size += static_cast<int64_t>(map.size());
    records += pax_record("GNU.sparse.major", "1") + pax_record("GNU.sparse.minor", "0") +
               pax_record("GNU.sparse.name", item.name) + pax_record("GNU.sparse.realsize", std::to_string(item.size));
  } else {
    records += pax_record("path", item.name);
  }
  if (!item.link.empty()) records += pax_record("linkpath", item.link);
  if (size >> 33) records += pax_record("size", std::to_string(size));
  records += pax_record("uid", std::to_string(item.uid)) + pax_record("gid", std::to_string(item.gid));
  records +=
      pax_record("mtime", std::to_string(item.time_s) + "." + std::to_string(1'000'000'000 + item.time_ns).substr(1));
  for (const auto& [name, value] : item.xattrs)
    records += name == url_encode(name) ? pax_record("SCHILY.xattr." + name, value)
                                        : pax_record("LIBARCHIVE.xattr." + url_encode(name), base64_encode(value));
  const auto length = static_cast<int64_t>(records.size());
  return ustar_block({.name = "pax"}, 'x', length) + records + tar_fill(length) + ustar_block(item, item.type, size) +
         map;
}

TarReader::TarReader(Source source) : source_(std::move(source)), archive_(archive_read_new()) {
  archive_read_support_format_tar(archive_);
}

TarReader::~TarReader() { archive_read_free(archive_); }

Error TarReader::failure() const {
  if (!source_status_) return source_status_.error();
  const char* why = archive_error_string(archive_);
  return Error(Reason::kInvalid, std::string("the archive is damaged: ") + (why ? why : "it is cut"));
}

Result<bool> TarReader::next(TarItem& item) {
  const auto read = [](archive*, void* data, const void** bytes) -> la_ssize_t {
    auto& self = *static_cast<TarReader*>(data);
    const auto piece = self.source_();
    if (!piece) return self.source_status_ = piece.error(), -1;
    *bytes = piece->data();
    return static_cast<la_ssize_t>(piece->size());
  };
  if (!std::exchange(opened_, true) && archive_read_open(archive_, this, nullptr, read, nullptr) != ARCHIVE_OK)
    return failure();
  archive_entry* entry = nullptr;
  const int code = archive_read_next_header(archive_, &entry);
  if (code == ARCHIVE_EOF) {
    TRY(source_status_);
    // libarchive also reports EOF where the input ends between two members, without the blocks that end an archive.
    if (archive_filter_bytes(archive_, 0) <= archive_read_header_position(archive_))
      return Error(Reason::kInvalid, "the archive is cut short: its end is missing");
    (void)TRY(drain(source_));
    return false;
  }
  // It warns of names that are not in the machine's encoding, and leaves them as they are.
  if ((code != ARCHIVE_OK && code != ARCHIVE_WARN) || archive_entry_pathname(entry) == nullptr) return failure();
  const char *hard = archive_entry_hardlink(entry), *soft = archive_entry_symlink(entry);
  const mode_t kind = archive_entry_filetype(entry);
  item = {.name = archive_entry_pathname(entry),
          .link = hard   ? hard
                  : soft ? soft
                         : "",
          .type = hard                                                 ? TarItem::kHardLink
                  : kind == AE_IFREG                                   ? TarItem::kFile
                  : kind == AE_IFDIR                                   ? TarItem::kFolder
                  : kind == AE_IFLNK                                   ? TarItem::kLink
                  : kind == AE_IFIFO                                   ? TarItem::kPipe
                  : kind == AE_IFCHR && archive_entry_rdev(entry) == 0 ? TarItem::kWhiteout
                                                                       : TarItem::kOther,
          .mode = archive_entry_perm(entry) & 07777,
          .uid = archive_entry_uid(entry),
          .gid = archive_entry_gid(entry),
          .size = archive_entry_size(entry),
          .time_s = archive_entry_mtime(entry),
          .time_ns = archive_entry_mtime_nsec(entry)};
  const char* name;
  const void* value;
  size_t size;
  for (archive_entry_xattr_reset(entry); archive_entry_xattr_next(entry, &name, &value, &size) == ARCHIVE_OK;)
    item.xattrs.emplace_back(name, size ? std::string(static_cast<const char*>(value), size) : "");
  return true;
}

Result<std::string_view> TarReader::data(int64_t& offset) {
  const void* bytes = nullptr;
  for (size_t size = 0;;) {
    la_int64_t at = 0;
    const int code = archive_read_data_block(archive_, &bytes, &size, &at);
    if (code == ARCHIVE_EOF) return std::string_view();
    if (code != ARCHIVE_OK) return failure();
    offset = at;
    if (size > 0) return std::string_view(static_cast<const char*>(bytes), size);
  }
}

}  // namespace skerry::backup
