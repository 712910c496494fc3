// Image archives: what `docker save` and OCI tools write.
#pragma once

#include <string>
#include <vector>

#include "node/runtime/image_store.h"

namespace skerry::runtime {

// Adds every image of a docker or OCI archive (tar; plain, gzip, zstd, bzip2 or LZ4) to the store. The path "-" is
// standard input. Of an image for several platforms the one for this machine is taken. Images without a name in the
// archive are added without one; cosign signatures are kept, and attestations and charts are skipped.
Result<std::vector<ImageInfo>> import_archive(ImageStore& store, const std::string& path);

}  // namespace skerry::runtime
