// Pulling images from registries.
#pragma once

#include <functional>
#include <map>
#include <string>
#include <vector>

#include "node/runtime/artifact_store.h"
#include "node/runtime/image_store.h"
#include "node/runtime/manifest.h"
#include "node/runtime/registries.h"

namespace skerry::runtime {

class Pace;
class RegistryClient;

// What a registry says that a reference is.
struct Resolved {
  std::vector<std::string> manifests;  // their texts, from the one that was asked for down to the image's
  Manifest manifest;                   // the last
  std::string config;                  // empty for an artifact
};
Result<Resolved> resolve(RegistryClient& registry, const Reference& reference,
                         std::string_view architecture = kArchitecture);

// The credentials that a pull tries at this endpoint, in order.
std::vector<RegistryAuth> credentials_at(const RegistryEndpoint& endpoint, const std::vector<RegistryAuth>& auths);

// Files with the tars of some of an image's layers, by their index.
using LayerFiles = std::map<size_t, std::string>;

struct PullWays {
  Pace* pace = nullptr;  // null: as fast as it goes, at any time
  bool urgent = true;
  // Is asked before layers are downloaded, for those it can get otherwise. An Error ends the pull.
  std::function<Result<LayerFiles>(const Resolved&, const RegistryEndpoint&, const RegistryAuth&)> otherwise{};
  // The same for each blob of an artifact that the store lacks. It returns a verified file, or nothing.
  std::function<std::optional<std::string>(const NewArtifact&, const ArtifactBlob&)> blob_otherwise{};
};

// From the endpoints that the options name for the registry, in order, until one has it (endpoints_of()). Each of
// `auths` is tried until one is accepted; without any, what the options know of the endpoint, or none. A pull that was
// cut goes on where it ended. `reference` may also name an artifact, or be a URL (url_image.h). Thread-safe.
Result<ImageInfo> pull_image(ImageStore& store, const RegistryOptions& options, const std::string& reference,
                             const std::vector<RegistryAuth>& auths, const PullWays& ways = {});

// The same from one endpoint, whose client needs none of a pod's credentials.
Result<ImageInfo> pull_image_from(ImageStore& store, RegistryClient& registry, const RegistryEndpoint& endpoint,
                                  const Reference& reference, const PullWays& ways, int parallel_downloads);

// Who pulls in a runtime's place, because he knows more ways to an image (src/node/images).
class Puller {
 public:
  virtual ~Puller() = default;
  virtual void use_store(ImageStore& store) = 0;  // first
  virtual Result<ImageInfo> pull(const RegistryOptions& options, const std::string& reference,
                                 const std::vector<RegistryAuth>& auths, bool urgent) = 0;
};

// Does an endpoint have it now? For an image that came with a pod's credentials, which are not kept, it is enough that
// one asks for them.
bool is_in_a_registry(const RegistryOptions& options, const ImageInfo& image);

}  // namespace skerry::runtime
