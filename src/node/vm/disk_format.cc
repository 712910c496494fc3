#include "node/vm/disk_format.h"

#include <unistd.h>

#include <algorithm>
#include <cerrno>

namespace skerry::vm {
namespace {

using namespace std::string_view_literals;

constexpr std::string_view kQcowMagic = "QFI\xfb";
constexpr size_t kSectorSize = 512;
constexpr uint64_t kLargestDisk = uint64_t{1} << 46;

// The offsets of the fields of a qcow2 header, which are big-endian.
namespace qcow2 {
constexpr size_t kVersion = 4, kBackingFile = 8, kClusterBits = 20, kSize = 24, kEncryption = 32, kL1Size = 36,
                 kL1Table = 40, kRefcountTable = 48, kRefcountClusters = 56, kIncompatible = 72, kRefcountOrder = 96,
                 kHeaderLength = 100, kHeaderEnd = 104;
constexpr uint64_t kExternalDataFile = 1 << 2;
}  // namespace qcow2

struct Signature {
  size_t offset;
  std::string_view magic, name;
};

constexpr Signature kForeignFormats[] = {{0, "KDMV", "vmdk"},
                                         {0, "COWD", "vmdk"},
                                         {0, "# Disk DescriptorFile", "vmdk"},
                                         {0, "conectix", "vpc"},
                                         {0, "vhdxfile", "vhdx"},
                                         {0, "QED\0"sv, "qed"},
                                         {64, "\x7f\x10\xda\xbe", "vdi"},
                                         {0, "QFI\xfb\0\0\0\1"sv, "qcow"}};

constexpr Signature kArchives[] = {{0, "\x1f\x8b\x08", "a gzip file"},     {0, "\xfd\x37zXZ\0"sv, "an xz file"},
                                   {0, "\x28\xb5\x2f\xfd", "a zstd file"}, {0, "BZh", "a bzip2 file"},
                                   {0, "PK\3\4", "a zip archive"},         {0, "7z\xbc\xaf\x27\x1c", "a 7z archive"},
                                   {257, "ustar", "a tar or OVA archive"}};

bool has(std::string_view header, const Signature& signature) {
  return header.size() >= signature.offset && header.substr(signature.offset).starts_with(signature.magic);
}

uint64_t number_at(std::string_view bytes, size_t offset, size_t size) {
  uint64_t value = 0;
  for (const char byte : bytes.substr(offset, size)) value = value << 8 | static_cast<unsigned char>(byte);
  return value;
}

void put_number(std::string& bytes, size_t offset, size_t size, uint64_t value) {
  for (size_t i = size; i-- > 0; value >>= 8) bytes[offset + i] = static_cast<char>(value & 0xff);
}

Error unusable(const std::string& why) { return {Reason::kInvalid, why}; }

Result<DiskImage> identify_qcow2(std::string_view header) {
  if (header.size() < qcow2::kHeaderEnd) return unusable("the qcow2 header is truncated");
  const uint64_t version = number_at(header, qcow2::kVersion, 4), size = number_at(header, qcow2::kSize, 8);
  if (version != 2 && version != 3) return unusable("qcow2 version " + std::to_string(version) + " is not supported");
  const std::string remedy = ", which is not allowed. Make it self-contained with qemu-img convert -O qcow2";
  if (number_at(header, qcow2::kBackingFile, 8) != 0) return unusable("the qcow2 image names a backing file" + remedy);
  if (version == 3 && (number_at(header, qcow2::kIncompatible, 8) & qcow2::kExternalDataFile) != 0)
    return unusable("the qcow2 image names an external data file" + remedy);
  if (number_at(header, qcow2::kEncryption, 4) != 0) return unusable("encrypted qcow2 images are not supported");
  if (size == 0 || size > kLargestDisk) return unusable("the qcow2 image's size is not between 1 byte and 64 TiB");
  return DiskImage{DiskFormat::kQcow2, size};
}

Result<std::string> read_at(int fd, uint64_t offset, size_t size) {
  std::string bytes(size, '\0');
  const ssize_t got = pread(fd, bytes.data(), size, static_cast<off_t>(offset));
  if (got < 0) return errno_error("read", errno);
  bytes.resize(got);
  return bytes;
}

}  // namespace

std::string_view foreign_disk_format(std::string_view header, std::string_view tail) {
  for (const Signature& format : kForeignFormats)
    if (has(header, format)) return format.name;
  return tail.starts_with("conectix") && !header.starts_with(kQcowMagic) ? "vpc" : "";
}

Result<DiskImage> identify_disk(std::string_view header, std::string_view tail, uint64_t file_size) {
  if (const std::string_view format = foreign_disk_format(header, tail); !format.empty())
    return unusable("the image has the format " + std::string(format == "vpc" ? "vhd" : format) +
                    ", but a machine needs qcow2 or raw. Convert it with skerry vm import or qemu-img");
  if (header.starts_with(kQcowMagic)) return identify_qcow2(header);
  for (const Signature& archive : kArchives)
    if (has(header, archive))
      return unusable("it is " + std::string(archive.name) + ", not a disk image. Unpack it first");
  if (file_size < kSectorSize) return unusable("it has " + std::to_string(file_size) + " bytes, less than one sector");
  if (file_size > kLargestDisk) return unusable("it is larger than 64 TiB");
  return DiskImage{has(header, {32769, "CD001", ""}) ? DiskFormat::kIso : DiskFormat::kRaw, file_size};
}

Result<DiskImage> identify_disk(int fd) {
  const off_t end = lseek(fd, 0, SEEK_END);
  if (end < 0) return errno_error("find the size", errno);
  const auto size = static_cast<uint64_t>(end);
  const std::string header = TRY(read_at(fd, 0, kDiskHeaderSize));
  const std::string tail = TRY(read_at(fd, size - std::min<uint64_t>(size, kSectorSize), kSectorSize));
  return identify_disk(header, tail, size);
}

// The clusters are the header, the refcount table, one refcount block and the L1 table, which is all zeros.
std::string empty_qcow2(uint64_t virtual_size, uint64_t& file_size) {
  constexpr uint64_t kBits = 16, kCluster = 1 << kBits, kBytesPerL1Entry = kCluster * (kCluster / 8);
  const uint64_t size = (virtual_size + kSectorSize - 1) / kSectorSize * kSectorSize;
  const uint64_t l1_entries = (size + kBytesPerL1Entry - 1) / kBytesPerL1Entry;
  const uint64_t clusters = 3 + (l1_entries * 8 + kCluster - 1) / kCluster;
  std::string bytes(2 * kCluster + 2 * clusters, '\0');
  bytes.replace(0, kQcowMagic.size(), kQcowMagic);
  put_number(bytes, qcow2::kVersion, 4, 3);
  put_number(bytes, qcow2::kClusterBits, 4, kBits);
  put_number(bytes, qcow2::kSize, 8, size);
  put_number(bytes, qcow2::kL1Size, 4, l1_entries);
  put_number(bytes, qcow2::kL1Table, 8, 3 * kCluster);
  put_number(bytes, qcow2::kRefcountTable, 8, kCluster);
  put_number(bytes, qcow2::kRefcountClusters, 4, 1);
  put_number(bytes, qcow2::kRefcountOrder, 4, 4);
  put_number(bytes, qcow2::kHeaderLength, 4, qcow2::kHeaderEnd);
  put_number(bytes, kCluster, 8, 2 * kCluster);
  for (uint64_t i = 0; i < clusters; ++i) put_number(bytes, 2 * kCluster + 2 * i, 2, 1);
  file_size = clusters * kCluster;
  return bytes;
}

}  // namespace skerry::vm
