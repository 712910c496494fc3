// RegistryClient: an oci::Repository for images. It adds the uplink's limits and resumable downloads into files.
#pragma once

#include <atomic>
#include <string>

#include "lib/http/client.h"
#include "lib/http/outbound.h"
#include "lib/oci/repository.h"
#include "lib/os/partial_file.h"
#include "node/runtime/pace.h"
#include "node/runtime/registries.h"

namespace skerry::runtime {

// Thread-safe.
class RegistryClient {
 public:
  // `tls`: of the endpoint, see load_tls(). `auth`: used when the registry asks for it. `pace`, if any, outlives this;
  // it throttles downloads and counts their bytes. `proxy`: as in http::ClientOptions.
  RegistryClient(const RegistryEndpoint& endpoint, const RegistryAuth& auth, http::ClientTls tls, Pace* pace = nullptr,
                 bool urgent = true, std::string proxy = http::kImagePullProxy);
  ~RegistryClient();

  Result<oci::Repository::Manifest> manifest(const std::string& selector) { return repository_.manifest(selector); }
  Result<std::string> digest_of(const std::string& selector) { return repository_.digest_of(selector); }
  oci::Repository& repository() { return repository_; }
  // A small blob, verified.
  Result<std::string> blob(const std::string& digest, size_t bound);
  // Into `file`, going on after what is there; for as long as each attempt brings something; verified in the end.
  // Blobs that turn out wrong are removed. `urls` are tried in order if the registry does not have the blob.
  Status download(const std::string& digest, uint64_t size, const std::string& file,
                  const std::vector<std::string>& urls = {});

 private:
  oci::Transport transport();
  Status download_more(const std::string& digest, uint64_t size, const std::string& file, os::PartialFile& part,
                       const std::vector<std::string>& urls);

  Pace* const pace_;
  const bool urgent_, is_mirror_;
  std::atomic<bool> has_mirror_served_{false};  // It has the image, so it is worth waiting for.
  http::Client client_;
  oci::Repository repository_;
};

}  // namespace skerry::runtime
