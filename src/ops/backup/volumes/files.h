// A volume's files as a tar stream, and back: owners, modes, times, links of both kinds, pipes, holes, and the extended
// attributes that a pod could set. Both volume and stream are a stranger's, and the volume may change meanwhile: no
// link is followed, no other file system entered, and nothing opened but files and folders.
#pragma once

#include "lib/archive/stream.h"

namespace skerry::backup {

using Sink = std::function<Status(std::string_view)>;

// A folder comes after what is in it, so that it can be given its mode and time at once. How many devices and mounts
// were left out; sockets are, too, but nobody misses them. Links and holes cost their owner next to nothing, and can
// make a tar of any size: it may take `spare_bytes` beyond twice what the files take on their disk.
// `layer`: it is one of an image, and keeps the marks by which overlayfs hides what is below it.
Result<int> pack_volume(int root, int64_t spare_bytes, const Sink& out, bool layer = false);

struct UnpackRules {
  int64_t most_bytes = 0;  // of data, and a little for each name
  bool as_root = false;    // otherwise programs lose set-id bits and capabilities
  bool layer = false;
};
// Into a folder that is empty; Conflict if it is not. How many lost some of their rights.
Result<int> unpack_volume(archive::Source tar, int root, const UnpackRules& rules);

// Would a pod be able to set it?
inline bool is_kept_xattr(std::string_view name, bool layer = false) {
  if (layer && name.starts_with("trusted.overlay.")) return true;
  return name.starts_with("user.") || name.starts_with("system.posix_acl_") || name == "security.capability";
}

}  // namespace skerry::backup
