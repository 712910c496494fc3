// Adds artifacts to the image store, and finds their blobs again.
//
// A checksum covers a blob, not the layer that is made of it. So peers exchange blobs, and each node converts them
// itself. For that, the origins of an image (origins.h) have one of two more files for each blob:
//
//   blob-<hex>   the blob, if it was unpacked or decompressed
//   path-<hex>   otherwise its path in the layer
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "lib/os/fd.h"
#include "node/runtime/artifact.h"
#include "node/runtime/image_store.h"

namespace skerry::runtime {

struct NewArtifact {
  std::vector<ArtifactBlob> blobs{};
  std::vector<std::string> tags{}, digests{};
  std::string owner{};
  std::string key{};                     // see origins.h
  std::vector<std::string> manifests{};  // none for a URL
  // Returns a file in the store's directory that has the blob's digest. It is called only for blobs that the store
  // lacks.
  std::function<Result<std::string>(const ArtifactBlob&)> fetch{};
  bool removes_fetched_files = true;  // once they are no longer needed
};
Result<ImageInfo> add_artifact(ImageStore& store, const NewArtifact& artifact);

// Opens a blob of the image with this ID. Its content is not verified.
Result<os::Fd> open_artifact_blob(const ImageStore& store, const std::string& id, const std::string& digest);

}  // namespace skerry::runtime
