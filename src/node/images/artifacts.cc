// What a pull of an artifact or a URL gets from peers: the blobs, which their digests verify.
#include <functional>
#include <utility>

#include "lib/base/log.h"
#include "lib/oci/repository.h"
#include "node/images/pull.h"
#include "node/runtime/origins.h"

namespace skerry::supply {
namespace {

// The size of a URL's file is unknown. A peer that is downloading it gets as much time as for a large image.
constexpr uint64_t kAssumedUrlBytes = 1 << 30;

std::vector<std::string> digests_of(const runtime::NewArtifact& artifact) {
  std::vector<std::string> digests;
  for (const runtime::ArtifactBlob& blob : artifact.blobs) digests.push_back(blob.digest);
  return digests;
}

uint64_t size_limit_of(const runtime::ArtifactBlob& blob) { return blob.size > 0 ? blob.size : UINT64_MAX; }

}  // namespace

std::optional<std::string> Supply::Pull::blob_from_neighbours(const runtime::NewArtifact& artifact,
                                                              const runtime::ArtifactBlob& blob) {
  if (!std::exchange(wants_blobs, true)) {
    keys = {std::string(runtime::kOpenKey), artifact.key};
    uint64_t bytes = artifact.manifests.empty() ? kAssumedUrlBytes : 0;
    for (const runtime::ArtifactBlob& one : artifact.blobs) bytes += one.size;
    wait_for_others(artifact.blobs[0].digest, digests_of(artifact), bytes);
  }
  auto file = fetch_near({}, blob.digest, size_limit_of(blob));
  return file ? std::optional(std::move(*file)) : std::nullopt;
}

Result<runtime::ImageInfo> Supply::Pull::run_url(const runtime::RegistryOptions& options, const std::string& url) {
  const runtime::PullWays ways{
      .pace = &supply.pace_, .urgent = urgent, .blob_otherwise = std::bind_front(&Pull::blob_from_neighbours, this)};
  auto image = runtime::pull_image(store, options, url, {}, ways);
  // Without the server, this node may not know all of its peers yet.
  const bool is_unreachable = !image && oci::is_unavailable(image.error());
  if (!is_unreachable || supply.neighbours_ == nullptr || !supply.neighbours_->search()) return image;
  wants_blobs = false;
  return runtime::pull_image(store, options, url, {}, ways);
}

Result<runtime::ImageInfo> Supply::Pull::take_offered_artifact(const Offer& offer) {
  runtime::NewArtifact artifact{
      .blobs = offer.blobs, .owner = owners[offer.proof], .key = keys[offer.proof], .manifests = offer.manifests};
  if (ref.digest.empty()) artifact.tags.push_back(ref.tagged());
  artifact.digests.push_back(ref.name() + "@" + offer.digest);
  artifact.fetch = [&](const runtime::ArtifactBlob& blob) { return fetch_near({}, blob.digest, size_limit_of(blob)); };
  const std::string peer = offer.node;  // The next question replaces `offer`.
  wants_blobs = true;
  ask_neighbours("id", artifact.blobs[0].digest, digests_of(artifact));
  wants_blobs = false;
  runtime::ImageInfo info = TRY(runtime::add_artifact(store, artifact));
  LOG_INFO("images", ref.str() << " is what peer " << peer << " has under that name: " << info.id);
  return info;
}

}  // namespace skerry::supply
