#include "node/runtime/image_tag.h"

#include <algorithm>

#include "lib/crypto/sha256.h"
#include "node/runtime/image_signatures.h"
#include "node/runtime/origins.h"
#include "node/runtime/url_image.h"

namespace skerry::runtime {

Result<ImageInfo> tag_image(ImageStore& store, const std::string& image, const std::string& name) {
  const std::optional<ImageInfo> stored = store.find(image.starts_with("sha256:") ? image.substr(7) : image);
  if (!stored) return Error(Reason::kNotFound, "no such image: " + image_to_show(image));
  const Reference reference = TRY(parse_reference(name));
  ImageStore::NewImage named;
  named.config = TRY(config_text(store, stored->id));
  named.size_bytes = stored->size_bytes;
  if (!stored->owners.empty()) named.owner = *stored->owners.begin();
  if (!reference.tag.empty()) named.tags.push_back(reference.tagged());
  for (const ManifestChain& chain : load_signatures(store, stored->id).chains)
    named.digests.push_back(reference.name() + "@" + crypt::sha256_digest(chain[0]));
  if (!reference.digest.empty() && std::ranges::count(named.digests, reference.canonical()) == 0)
    return Error(Reason::kInvalid, "the image does not have the digest " + reference.digest);
  named.open_layer = [](size_t) -> Result<ByteSource> { return Error(Reason::kGone, "the image has a corrupt layer"); };
  return store.add(named);
}

}  // namespace skerry::runtime
