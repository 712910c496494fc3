// Layers: unpacking a layer's tar into a directory that overlayfs takes as a lower directory.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "lib/base/result.h"
#include "node/runtime/tar_recipe.h"
#include "node/runtime/unpack_bounds.h"

namespace skerry::runtime {

// Gives the next bytes of the layer (plain, gzip or zstd); empty at the end. The view stays valid until the next call.
using ByteSource = std::function<Result<std::string_view>()>;
ByteSource file_source(const std::string& path);
ByteSource descriptor_source(int fd);  // which stays open

struct UnpackedLayer {
  std::string diff_id;      // digest of the uncompressed tar
  uint64_t size_bytes = 0;  // of the files in it
};

// Unpacks into the empty directory `target`. Whiteouts become overlayfs' character devices 0:0 and opaque
// directories. Nothing is ever written outside `target`, whatever names and links the archive holds.
// Directories that the archive implies but does not hold get mode and owner from `parents` (lower layers, topmost
// first). Owners, modes, times, links, devices and extended attributes are kept, except those of the root directory.
// Ends with an error where the archive grows out of proportion or the disk has no room (unpack_bounds.h).
// Unless `recipe` is empty, that file is written (tar_recipe.h).
Result<UnpackedLayer> unpack_layer(const ByteSource& source, const std::string& target,
                                   const std::vector<std::string>& parents, const UnpackLimits& limits = {},
                                   const std::string& recipe = "");

// Gives the plain tar to `sink`, within the same bounds for the disk of `directory`. Returns its digest.
Result<std::string> decompress_layer(const ByteSource& source, const std::string& directory, const ByteSink& sink);

}  // namespace skerry::runtime
