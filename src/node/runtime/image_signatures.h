// The signatures of stored images, and the manifests that connect them to an image's content.
//
// A signature names an index or a manifest. That names the configuration, whose digest is the image's ID, and the store
// has verified the layers against the configuration. The manifests are among the image's origins (origins.h), and the
// signatures are in the file `signatures` beside them. No verdict is stored, so a change of keys applies at once.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "lib/oci/signature.h"
#include "node/runtime/image_store.h"

namespace skerry::runtime {

// The texts of the manifests from the one that a reference named down to the image's own.
using ManifestChain = std::vector<std::string>;

struct ImageSignatures {
  std::vector<ManifestChain> chains{};  // Each is known to lead to the image.
  oci::Signatures signatures{};

  // A signature of any of these digests covers the image.
  std::set<std::string> digests() const;
};

// Whether each manifest lists the next, and the last has the configuration `id`. It is false for an artifact, because
// only its conversion on this node shows which ID it has.
bool chain_leads_to(const ManifestChain& chain, const std::string& id);

// Leaves out what is corrupt.
ImageSignatures load_signatures(const ImageStore& store, const std::string& id);

// Adds the chains, and those of the signatures that claim to cover the image. At the limit, they displace stored ones.
// Any thread or process may call it. A change updates the time of the directory `origins`, which node backups poll.
Status save_signatures(const ImageStore& store, const std::string& id, const ImageSignatures& more);

}  // namespace skerry::runtime
