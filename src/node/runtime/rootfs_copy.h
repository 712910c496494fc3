// A root file system without overlayfs: the layers copied over each other.
#pragma once

#include <string>
#include <vector>

#include "lib/base/result.h"

namespace skerry::runtime {

// Some file systems, overlayfs itself among them, cannot store overlayfs' whiteouts. A layer there keeps the empty
// ".wh." files of its archive instead, and has this file in its root.
inline constexpr const char* kWhiteoutFilesMark = ".wh..wh.files";

// Fails with the cause if overlayfs would mount `lower` and an upper directory in `upper_parent`, but show wrong files.
Status check_overlay_can_use(const std::vector<std::string>& lower, const std::string& upper_parent);

// Copies `lower` (topmost first, as overlayfs takes them) into the empty directory `target`: whiteouts and opaque
// directories take effect, hard links within a layer stay, data is shared where the file system can (reflinks).
// For hosts where overlayfs is missing or refuses the data directory (which is an overlay itself).
Status copy_layers(const std::vector<std::string>& lower, const std::string& target);

}  // namespace skerry::runtime
