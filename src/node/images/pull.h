// One pull, on its caller's thread. Internal to supply.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "node/images/shelf.h"
#include "node/images/supply.h"

namespace skerry::supply {

struct Supply::Pull {
  Pull(Supply& s, bool is_urgent) : supply(s), store(*s.store_), urgent(is_urgent) {}
  ~Pull();

  // supply.cc
  Result<runtime::ImageInfo> run(const runtime::RegistryOptions& options,
                                 const std::vector<runtime::RegistryAuth>& auths);
  Result<runtime::LayerFiles> before_download(const runtime::Resolved& resolved,
                                              const runtime::RegistryEndpoint& endpoint,
                                              const runtime::RegistryAuth& auth);
  Result<std::string> file_for(const std::string& name);

  // from_neighbours.cc
  std::vector<std::string> proofs() const;
  void ask_neighbours(const char* field, const std::string& value, const std::vector<std::string>& layers = {});
  void wait_for_others(const std::string& id, const std::vector<std::string>& layers, uint64_t bytes);
  bool is_near(const LayerFolders& own, const std::string& diff_id) const;
  Result<std::string> fetch_near(const LayerFolders& own, const std::string& diff_id, uint64_t bound);
  Result<runtime::ImageInfo> add_from_near(runtime::ImageStore::NewImage image);
  Result<runtime::ImageInfo> take_offered();
  Result<runtime::ImageInfo> mend(const runtime::ImageInfo& image);

  // artifacts.cc
  Result<runtime::ImageInfo> run_url(const runtime::RegistryOptions& options, const std::string& url);
  std::optional<std::string> blob_from_neighbours(const runtime::NewArtifact& artifact,
                                                  const runtime::ArtifactBlob& blob);
  Result<runtime::ImageInfo> take_offered_artifact(const Offer& offer);

  // from_hub.cc
  Result<runtime::ImageInfo> from_hub(const runtime::PullWays& ways, int parallel_downloads);
  Result<runtime::ImageInfo> from_hub_or_registry(const runtime::RegistryOptions& options,
                                                  const std::vector<runtime::RegistryAuth>& auths,
                                                  const runtime::PullWays& ways);

  // from_differences.cc
  Result<std::string> fetch_difference(const runtime::Resolved& resolved, size_t layer,
                                       const runtime::RegistryEndpoint& endpoint, const runtime::RegistryAuth& auth);
  Result<Json> ask_server(const std::string& server, const http::ClientTls& tls, const Json& question);

  Supply& supply;
  runtime::ImageStore& store;
  const bool urgent;
  runtime::Reference ref;
  std::vector<std::string> keys, owners;  // that this pull has, the open one first; and whose each is
  std::vector<Offer> offers;              // as last asked
  std::vector<neighbours::Neighbour> offered_by;
  std::optional<std::list<Intent>::iterator> intent;
  bool wants_blobs = false;          // The offers are about the blobs of an artifact.
  std::string folder;                // temporary; made when needed
  std::vector<std::string> patches;  // kept until the image is there
};

}  // namespace skerry::supply
