#include "lib/archive/zip_reader.h"

#include <fcntl.h>
#include <minizip/unzip.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <cstdio>

namespace skerry::archive {
namespace {

constexpr size_t kZipCentralSize = 46, kZipMaxLink = 4096, kZipPiece = 128 << 10;
constexpr uint64_t kZipStored = 0, kZipDeflated = 8, kZipEncrypted = 1, kZipMadeOnUnix = 3, kZipMadeOnMacOs = 19;
constexpr uint64_t kZipMaxSize = uint64_t{1} << 60;

Error damaged_zip(const std::string& why) { return {Reason::kInvalid, "the zip archive is damaged: " + why}; }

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

// Windows and OneDrive write 0 as the number of disks into the Zip64 locator, which MiniZip refuses.
uLong read_zip_of_one_disk(void* /*context*/, void* stream, void* buffer, uLong size) {
  constexpr off_t kDisksOffset = 16, kLocatorSize = 20;
  auto* const file = static_cast<FILE*>(stream);
  auto* const bytes = static_cast<char*>(buffer);
  const size_t got = std::fread(bytes, 1, size, file);
  if (got == 0 || got > 4 || bytes[0] != 0) return got;
  std::string locator(kLocatorSize + 4, '\0');
  const off_t start = ::ftello(file) - static_cast<off_t>(got) - kDisksOffset;
  if (::pread(::fileno(file), locator.data(), locator.size(), start) == std::ssize(locator) &&
      locator.starts_with("PK\6\7") && locator.ends_with("PK\5\6"))
    bytes[0] = 1;
  return got;
}

}  // namespace

Result<ZipReader> ZipReader::open(int fd) {
  zlib_filefunc64_def functions{};
  fill_fopen64_filefunc(&functions);
  functions.zopen64_file = [](void*, const void* descriptor, int) -> void* {
    return ::fdopen(::fcntl(*static_cast<const int*>(descriptor), F_DUPFD_CLOEXEC, 0), "r");
  };
  functions.zread_file = read_zip_of_one_disk;
  ZipReader reader;
  reader.zip_.reset(unzOpen2_64(&fd, &functions), unzClose);
  unz_global_info64 info{};
  if (unzGetGlobalInfo64(reader.zip_.get(), &info) != UNZ_OK)
    return Error(Reason::kInvalid, "it is not a zip archive, or it is cut short or empty");
  reader.position_ = unzGetOffset64(reader.zip_.get());
  reader.entries_left_ = info.number_entry;
  return reader;
}

Result<bool> ZipReader::next(TarEntry& entry) {
  // Some tools store the number of entries modulo 65,536, so it does not end the directory.
  unz_file_info64 info{};
  if (unzSetOffset64(zip_.get(), position_) != UNZ_OK ||
      unzGetCurrentFileInfo64(zip_.get(), &info, nullptr, 0, nullptr, 0, nullptr, 0) != UNZ_OK) {
    if (entries_left_ > 0) return damaged_zip("its central directory is malformed");
    return false;
  }
  if (entries_left_ > 0) --entries_left_;
  position_ += kZipCentralSize + info.size_filename + info.size_file_extra + info.size_file_comment;
  flags_ = info.flag;
  method_ = info.compression_method;

  const bool is_unix = info.version >> 8 == kZipMadeOnUnix || info.version >> 8 == kZipMadeOnMacOs;
  const auto mode = static_cast<uint32_t>(is_unix ? info.external_fa >> 16 : 0);
  entry = {.name = std::string(info.size_filename, '\0'), .mode = mode == 0 ? 0755 : mode & 07777};
  if (unzGetCurrentFileInfo64(zip_.get(), nullptr, entry.name.data(), entry.name.size(), nullptr, 0, nullptr, 0) !=
      UNZ_OK)
    return damaged_zip("it is cut short");
  entry.time_s = zip_time(info.dosDate >> 16, info.dosDate & 0xffff);
  if (!is_unix) std::ranges::replace(entry.name, '\\', '/');  // Some Windows tools write their own separator.
  if (entry.name.ends_with('/') || S_ISDIR(mode)) {
    entry.type = TarEntry::kDirectory;
  } else if (S_ISLNK(mode)) {
    entry.type = TarEntry::kSymlink;
    Portions target(TRY(data()));
    entry.link = TRY(target.take(kZipMaxLink));
    if (entry.link.size() == kZipMaxLink) return damaged_zip("the target of a link is too long");
  } else {
    entry.size = static_cast<int64_t>(std::min<uint64_t>(info.uncompressed_size, kZipMaxSize));
  }
  return true;
}

Result<Source> ZipReader::data() const {
  if ((flags_ & kZipEncrypted) != 0) return Error(Reason::kInvalid, "the zip archive is encrypted");
  if (method_ != kZipStored && method_ != kZipDeflated)
    return Error(Reason::kInvalid, "the zip archive uses compression method " + std::to_string(method_) +
                                       ", but only deflate is supported");
  if (unzOpenCurrentFile(zip_.get()) != UNZ_OK) return damaged_zip("the header of an entry is missing or wrong");
  return Source(
      [zip = zip_, piece = std::string(kZipPiece, '\0'), is_open = true]() mutable -> Result<std::string_view> {
        const int size = is_open ? unzReadCurrentFile(zip.get(), piece.data(), kZipPiece) : 0;
        if (size < 0) return damaged_zip("an entry cannot be decompressed");
        if (size == 0 && std::exchange(is_open, false) && unzCloseCurrentFile(zip.get()) != UNZ_OK)
          return damaged_zip("an entry has a wrong checksum");
        return std::string_view(piece.data(), static_cast<size_t>(size));
      });
}

}  // namespace skerry::archive
