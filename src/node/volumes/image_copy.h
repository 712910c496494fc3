// A copy of a volume's image from before a repair. An undo file of e2fsck would be useless once the volume is mounted.
#pragma once

#include <string>

#include "lib/base/result.h"

namespace skerry::agent {

inline constexpr const char* kImageCopyDirectory = "/before-repair/";  // Below the storage directory.

// Writes a sparse copy. A block that `from` cannot read comes from `stored`, the file that holds its data, or else is
// zero. The copy has the name `to` only when it is durable, and one that exists is kept.
Status copy_image(const std::string& from, const std::string& stored, const std::string& to);
// Deletes a volume's unfinished copies, and those from before a resize.
Status remove_temporary_images(const std::string& storage_directory, const std::string& volume);

}  // namespace skerry::agent
