// Converts a disk of another hypervisor to qcow2, with this machine's qemu-img.
#pragma once

#include <string>

#include "lib/base/result.h"
#include "ops/disk_import/progress.h"

namespace skerry::disk_import {

// A path by which qemu-img can open a file that this process has open, even one that has no name.
std::string path_for_qemu_img(int fd);

// `path` is absolute, and `format` is QEMU's name for its format. Refuses an image that has a backing file, or an
// extent outside its own directory: the guest would get the contents of that file. Also refuses a truncated one.
Status convert_to_qcow2(const std::string& path, const std::string& format, int output, Progress& progress);

}  // namespace skerry::disk_import
