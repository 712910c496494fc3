#include "lib/archive/tar_writer.h"

#include <algorithm>
#include <numeric>

#include "lib/base/strings.h"

namespace skerry::archive {
namespace {

// A field of a ustar header. The size of a number excludes its terminating NUL.
struct Field {
  size_t offset, size;
};
constexpr Field kName{0, 100}, kMode{100, 7}, kUid{108, 7}, kGid{116, 7}, kSize{124, 11}, kMtime{136, 11},
    kChecksum{148, 6}, kType{156, 1}, kLink{157, 100}, kMagic{257, 6}, kVersion{263, 2};

bool fits(Field field, int64_t number) { return number >= 0 && number < int64_t{1} << 3 * field.size; }

void put_text(std::string& block, Field field, std::string_view text) { text.copy(&block[field.offset], field.size); }

// A number that does not fit is written as 0, and needs a pax record.
void put_octal(std::string& block, Field field, int64_t number) {
  if (!fits(field, number)) number = 0;
  for (size_t i = field.size; i > 0; --i, number /= 8)
    block[field.offset + i - 1] = static_cast<char>('0' + number % 8);
  block[field.offset + field.size] = '\0';
}

// GNU's form of a large number: a marker byte, and then the number in big-endian order.
void put_base256(std::string& block, Field field, int64_t number) {
  block[field.offset] = '\x80';
  for (size_t i = field.size; i > 0; --i, number >>= 8) block[field.offset + i] = static_cast<char>(number);
}

void put_checksum(std::string& block) {
  std::fill(&block[kChecksum.offset], &block[kType.offset], ' ');  // The checksum counts its own field as spaces.
  put_octal(block, kChecksum,
            std::accumulate(block.begin(), block.end(), 0, [](int sum, unsigned char c) { return sum + c; }));
}

std::string ustar_block(const TarEntry& entry, char type, int64_t size) {
  std::string block(kTarBlock, '\0');
  put_text(block, kName, entry.name);
  put_octal(block, kMode, entry.mode);
  put_octal(block, kUid, entry.uid);
  put_octal(block, kGid, entry.gid);
  put_octal(block, kSize, size);
  put_octal(block, kMtime, entry.time_s);
  block[kType.offset] = type;
  put_text(block, kLink, entry.link);
  put_text(block, kMagic, "ustar");
  put_text(block, kVersion, "00");
  put_checksum(block);
  return block;
}

// "<length> <key>=<value>\n", where the length includes its own digits.
std::string pax_record(const std::string& key, const std::string& value) {
  const std::string rest = " " + key + "=" + value + "\n";
  size_t length = rest.size();
  while (length != rest.size() + std::to_string(length).size()) ++length;
  return std::to_string(length) + rest;
}

std::string pax_record(const std::string& key, int64_t number) { return pax_record(key, std::to_string(number)); }

std::string pax_header(const std::string& records) {
  if (records.empty()) return "";
  return ustar_block({.name = "pax"}, 'x', std::ssize(records)) + records + tar_padding(std::ssize(records));
}

// In GNU's sparse format 1.0 the map precedes the data. A last, empty extent marks the end of the file.
std::string sparse_map(const std::vector<Extent>& extents, int64_t file_size) {
  std::string map = std::to_string(extents.size() + 1) + "\n";
  for (const Extent& extent : extents)
    map += std::to_string(extent.offset) + "\n" + std::to_string(extent.bytes) + "\n";
  map += std::to_string(file_size) + "\n0\n";
  return map + tar_padding(std::ssize(map));
}

}  // namespace

std::string tar_header(const TarEntry& entry, const std::vector<Extent>* extents) {
  std::string records, map;
  int64_t size = entry.size;
  // Without this record, a reader takes names for UTF-8 and may convert them.
  if (std::ranges::any_of(entry.name + entry.link, [](unsigned char c) { return c > 127; }))
    records += pax_record("hdrcharset", "BINARY");
  if (extents != nullptr) {
    map = sparse_map(*extents, entry.size);
    size = std::ssize(map);
    for (const Extent& extent : *extents) size += extent.bytes;
    records += pax_record("GNU.sparse.major", "1") + pax_record("GNU.sparse.minor", "0") +
               pax_record("GNU.sparse.name", entry.name) + pax_record("GNU.sparse.realsize", entry.size);
  } else {
    records += pax_record("path", entry.name);
  }
  if (!entry.link.empty()) records += pax_record("linkpath", entry.link);
  if (!fits(kSize, size)) records += pax_record("size", size);
  records += pax_record("uid", entry.uid) + pax_record("gid", entry.gid);
  const std::string nine_digits = std::to_string(1'000'000'000 + entry.time_ns).substr(1);
  records += pax_record("mtime", std::to_string(entry.time_s) + "." + nine_digits);
  for (const auto& [name, value] : entry.xattrs)
    records += name == url_encode(name) ? pax_record("SCHILY.xattr." + name, value)
                                        : pax_record("LIBARCHIVE.xattr." + url_encode(name), base64_encode(value));
  return pax_header(records) + ustar_block(entry, entry.type, size) + map;
}

std::string portable_tar_header(const TarEntry& entry) {
  std::string records;
  if (entry.name.size() > kName.size) records += pax_record("path", entry.name);
  if (entry.link.size() > kLink.size) records += pax_record("linkpath", entry.link);
  if (!fits(kSize, entry.size)) records += pax_record("size", entry.size);
  if (!fits(kUid, entry.uid)) records += pax_record("uid", entry.uid);
  if (!fits(kGid, entry.gid)) records += pax_record("gid", entry.gid);
  if (!fits(kMtime, entry.time_s)) records += pax_record("mtime", entry.time_s);
  // BusyBox ignores numbers in pax records. It would extract a large file as empty, and give a large ID's file to root.
  std::string block = ustar_block(entry, entry.type, entry.size);
  if (!fits(kSize, entry.size)) put_base256(block, kSize, entry.size);
  if (!fits(kUid, entry.uid)) put_base256(block, kUid, entry.uid);
  if (!fits(kGid, entry.gid)) put_base256(block, kGid, entry.gid);
  put_checksum(block);
  return pax_header(records) + block;
}

std::string tar_padding(int64_t data_bytes) { return std::string(static_cast<size_t>(-data_bytes) % kTarBlock, '\0'); }

std::string tar_end() { return std::string(2 * kTarBlock, '\0'); }

}  // namespace skerry::archive
