// Finds, opens and creates the disk files in a machine's image and volumes. It runs in the machine's container.
//
// The owner of a volume chooses what is in it, so no link is followed and only regular files are opened there.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "lib/os/fd.h"
#include "node/vm/launch_plan.h"

namespace skerry::vm {

// What an import writes to. The name is fixed, so that the next import removes what a power failure has left.
inline constexpr char kImportDraftName[] = ".disk.img.import";

struct OpenDisk {
  os::Fd fd;
  DiskFile file;
  uint64_t virtual_size = 0;
};

// Returns nothing for an empty directory. Errors do not name the volume.
Result<std::optional<OpenDisk>> open_disk(const DiskVolume& volume);

// Keeps other machines and imports out of a volume's directory while the result is open. The result is not open if the
// volume is a file or cannot be locked; QEMU's own locks apply then. A device is opened exclusively by open_disk().
Result<os::Fd> lock_volume(const DiskVolume& volume);

// How large the volume's disk can be, so that the guest can fill it; 0 if the volume has no capacity. `disk` is its
// open file, if it has one yet.
uint64_t disk_size_for(const DiskVolume& volume, int disk = -1);

// Each creates a disk file in an empty volume. It appears complete and durable, or not at all.
Status copy_disk_into(const DiskVolume& volume, const OpenDisk& source);
Status create_blank_disk(const DiskVolume& volume);

// Creates an empty qcow2 file.
Result<os::Fd> create_overlay(const std::string& path, uint64_t virtual_size);

}  // namespace skerry::vm
