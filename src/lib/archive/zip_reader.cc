#include "lib/archive/zip_reader.h"

#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <chrono>

namespace skerry::archive {
namespace {

constexpr size_t kZipEndSize = 22, kZip64LocatorSize = 20, kZip64EndSize = 56, kZipCentralSize = 46, kZipLocalSize = 30;
constexpr size_t kZipMaxComment = 65535, kZipMaxLink = 4096, kZipPiece = 128 << 10;
constexpr uint64_t kZipStored = 0, kZipDeflated = 8, kZipEncrypted = 1, kZipMadeOnUnix = 3, kZipMadeOnMacOs = 19;
constexpr uint64_t kZipSeeZip64 = 0xffffffff, kZipMaxNumber = uint64_t{1} << 60;

Error damaged_zip(const std::string& why) { return {Reason::kInvalid, "the zip archive is damaged: " + why}; }

// A little-endian number. It is capped, so that sums of a few cannot overflow.
uint64_t zip_number(std::string_view bytes, size_t offset, size_t size) {
  uint64_t number = 0;
  for (size_t i = size; i > 0; --i) number = number << 8 | static_cast<uint8_t>(bytes[offset + i - 1]);
  return std::min(number, kZipMaxNumber);
}

// Converts the date and time of MS-DOS. An invalid date gives 0.
int64_t zip_time(uint64_t date, uint64_t time) {
  const std::chrono::year_month_day day(std::chrono::year(1980 + static_cast<int>(date >> 9)),
                                        std::chrono::month(static_cast<unsigned>(date >> 5 & 15)),
                                        std::chrono::day(static_cast<unsigned>(date & 31)));
  if (!day.ok()) return 0;
  const std::chrono::sys_seconds midnight = std::chrono::sys_days(day);
  return midnight.time_since_epoch().count() +
         static_cast<int64_t>((time >> 11) * 3600 + (time >> 5 & 63) * 60 + (time & 31) * 2);
}

Result<std::string> read_zip_range(int fd, uint64_t offset, size_t size) {
  std::string bytes(size, '\0');
  const ssize_t got = TEMP_FAILURE_RETRY(::pread(fd, bytes.data(), size, static_cast<off_t>(offset)));
  if (got < 0) return errno_error("read the zip archive", errno);
  if (static_cast<size_t>(got) != size) return damaged_zip("it is cut short");
  return bytes;
}

Source zip_range_source(int fd, uint64_t offset, uint64_t size) {
  return [fd, offset, size, piece = std::string()]() mutable -> Result<std::string_view> {
    piece = TRY(read_zip_range(fd, offset, static_cast<size_t>(std::min<uint64_t>(size, kZipPiece))));
    offset += piece.size();
    size -= piece.size();
    return std::string_view(piece);
  };
}

// gzip is deflate between a header and the same checksum and size that zip has, so its reader verifies both.
Source inflate_zip_member(Source deflated, uint64_t crc, uint64_t size) {
  std::string trailer;
  for (const uint64_t number : {crc, size})
    for (int shift = 0; shift < 32; shift += 8) trailer += static_cast<char>(number >> shift);
  const std::string header("\x1f\x8b\x08\0\0\0\0\0\0\x03", 10);
  return decompressed(one_after_another({text_source(header), std::move(deflated), text_source(trailer)}));
}

}  // namespace

Result<ZipReader> ZipReader::open(int fd) {
  struct stat info {};
  if (::fstat(fd, &info) != 0) return errno_error("stat the zip archive", errno);
  const auto file_size = static_cast<uint64_t>(info.st_size);
  const auto tail_size =
      static_cast<size_t>(std::min<uint64_t>(file_size, kZip64LocatorSize + kZipEndSize + kZipMaxComment));
  const std::string tail = TRY(read_zip_range(fd, file_size - tail_size, tail_size));
  const size_t end = tail_size < kZipEndSize ? std::string::npos : tail.rfind("PK\5\6", tail_size - kZipEndSize);
  if (end == std::string::npos) return Error(Reason::kInvalid, "it is not a zip archive, or it is cut short");
  uint64_t size = zip_number(tail, end + 12, 4), offset = zip_number(tail, end + 16, 4);
  if (end >= kZip64LocatorSize && tail.compare(end - kZip64LocatorSize, 4, "PK\6\7") == 0) {
    const std::string record = TRY(read_zip_range(fd, zip_number(tail, end - kZip64LocatorSize + 8, 8), kZip64EndSize));
    if (!record.starts_with("PK\6\6")) return damaged_zip("its Zip64 record is missing");
    size = zip_number(record, 40, 8);
    offset = zip_number(record, 48, 8);
  }
  ZipReader reader(fd);
  reader.position_ = offset;
  reader.end_ = offset + size;
  return reader;
}

// The field with the ID 1 has, in this order, those numbers that did not fit into the header.
void ZipReader::apply_zip64_fields(std::string_view extra) {
  while (extra.size() >= 4) {
    std::string_view field = extra.substr(4, static_cast<size_t>(zip_number(extra, 2, 2)));
    const bool is_zip64 = zip_number(extra, 0, 2) == 1;
    extra.remove_prefix(4 + field.size());
    for (uint64_t* number : {&member_.size, &member_.packed_size, &member_.offset}) {
      if (!is_zip64 || *number != kZipSeeZip64 || field.size() < 8) continue;
      *number = zip_number(field, 0, 8);
      field.remove_prefix(8);
    }
  }
}

Result<bool> ZipReader::next(TarEntry& entry) {
  if (position_ >= end_) return false;
  const std::string header = TRY(read_zip_range(fd_, position_, kZipCentralSize));
  if (!header.starts_with("PK\1\2")) return damaged_zip("its central directory is malformed");
  const auto field = [&](size_t offset, size_t size) { return zip_number(header, offset, size); };
  const auto name_size = static_cast<size_t>(field(28, 2)), extra_size = static_cast<size_t>(field(30, 2));
  const std::string rest = TRY(read_zip_range(fd_, position_ + kZipCentralSize, name_size + extra_size));
  position_ += kZipCentralSize + rest.size() + field(32, 2);
  member_ = {field(8, 2), field(10, 2), field(16, 4), field(20, 4), field(24, 4), field(42, 4)};
  apply_zip64_fields(std::string_view(rest).substr(name_size));

  const bool is_unix = field(5, 1) == kZipMadeOnUnix || field(5, 1) == kZipMadeOnMacOs;
  const auto mode = static_cast<uint32_t>(is_unix ? field(40, 2) : 0);
  entry = {.name = rest.substr(0, name_size), .mode = mode == 0 ? 0755 : mode & 07777};
  entry.time_s = zip_time(field(14, 2), field(12, 2));
  if (!is_unix) std::ranges::replace(entry.name, '\\', '/');  // Some Windows tools write their own separator.
  if (entry.name.ends_with('/') || S_ISDIR(mode)) {
    entry.type = TarEntry::kDirectory;
  } else if (S_ISLNK(mode)) {
    entry.type = TarEntry::kSymlink;
    Portions target(TRY(data()));
    entry.link = TRY(target.take(kZipMaxLink));
    if (entry.link.size() == kZipMaxLink) return damaged_zip("the target of a link is too long");
  } else {
    entry.size = static_cast<int64_t>(member_.size);
  }
  return true;
}

Result<Source> ZipReader::data() const {
  if ((member_.flags & kZipEncrypted) != 0) return Error(Reason::kInvalid, "the zip archive is encrypted");
  if (member_.method != kZipStored && member_.method != kZipDeflated)
    return Error(Reason::kInvalid, "the zip archive uses compression method " + std::to_string(member_.method) +
                                       ", but only deflate is supported");
  const std::string header = TRY(read_zip_range(fd_, member_.offset, kZipLocalSize));
  if (!header.starts_with("PK\3\4")) return damaged_zip("the header of an entry is missing");
  const uint64_t start = member_.offset + kZipLocalSize + zip_number(header, 26, 2) + zip_number(header, 28, 2);
  Source packed = zip_range_source(fd_, start, member_.packed_size);
  if (member_.method == kZipStored || member_.packed_size == 0) return packed;
  return inflate_zip_member(std::move(packed), member_.crc, member_.size);
}

}  // namespace skerry::archive
