// Recognizes disk images, and writes the qcow2 file that takes a machine's changes to a read-only disk.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "lib/base/result.h"

namespace skerry::vm {

enum class DiskFormat { kRaw, kQcow2, kIso };

struct DiskImage {
  DiskFormat format = DiskFormat::kRaw;
  uint64_t virtual_size = 0;  // in bytes, as the guest sees it
};

// How much of the start of a file identify_disk() needs, if the file has that much.
inline constexpr size_t kDiskHeaderSize = 65536;

// Returns QEMU's name for the format if the file is a disk image that must be converted first, such as "vmdk".
// `tail` is the last 512 bytes, where a fixed VHD has its footer.
std::string_view foreign_disk_format(std::string_view header, std::string_view tail);

// Invalid, with the cause, for a file that a machine must not be given: a foreign format, a compressed file or an
// archive, and a qcow2 image that is encrypted or names a backing file or a data file.
Result<DiskImage> identify_disk(std::string_view header, std::string_view tail, uint64_t file_size);
// The same for an open file or block device.
Result<DiskImage> identify_disk(int fd);

// Returns the start of an empty qcow2 image that names no backing file, and sets the size that the file must have.
std::string empty_qcow2(uint64_t virtual_size, uint64_t& file_size);

}  // namespace skerry::vm
