// Names a stored image. Some archives, such as those of `cosign save`, contain no name.
#pragma once

#include <string>

#include "node/runtime/image_store.h"

namespace skerry::runtime {

// `image` is a name or an ID, which may be shortened as `skerry images list` prints it. The image also becomes
// available under the digests of its manifests in the repository of `name`.
Result<ImageInfo> tag_image(ImageStore& store, const std::string& image, const std::string& name);

}  // namespace skerry::runtime
