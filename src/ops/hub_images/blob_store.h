// BlobStore: manifests and blobs as they came from their registries, in files that are named by their digests.
//
// A file gets its name when it is verified and on disk. Only one thread at a time may call add() or keep_only().
#pragma once

#include <set>
#include <string>
#include <vector>

#include "lib/os/fd.h"
#include "node/runtime/manifest.h"
#include "node/runtime/registry_client.h"

namespace skerry::hub_images {

class BlobStore {
 public:
  // Of an index, it keeps the images that nodes of these architectures would choose.
  BlobStore(std::string folder, std::vector<std::string> architectures)
      : folder_(std::move(folder)), architectures_(std::move(architectures)) {}

  // Downloads what it lacks of the image with this tag or digest, and returns the digest.
  Result<std::string> add(runtime::RegistryClient& registry, const std::string& selector, int depth = 0);
  Result<os::Fd> open(const std::string& digest) const;
  // Adds the registry's signatures of an image to the stored ones.
  Status update_signatures(runtime::RegistryClient& registry, const std::string& image) const;
  // Returns them as JSON (lib/oci/signature.h).
  Result<std::string> signatures(const std::string& image) const;
  // `images` are digests that add() has returned.
  Status keep_only(const std::set<std::string>& images);
  std::vector<std::string> digests() const;
  Status remove_if_damaged(const std::string& digest);

 private:
  std::string path_of(const std::string& digest) const { return folder_ + "/" + digest; }
  Status add_blob(runtime::RegistryClient& registry, const runtime::Descriptor& blob);
  Status mark(const std::string& digest, std::set<std::string>& used) const;

  const std::string folder_;
  const std::vector<std::string> architectures_;
};

}  // namespace skerry::hub_images
