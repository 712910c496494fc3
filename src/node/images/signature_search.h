// SignatureSearch gets the signatures of a stored image from peers, the site's hub or the registry, in that order, and
// saves them with the image. None of these sources is trusted. It blocks its caller's thread.
//
//   POST /neighbours/images/signatures  {"proofs", "id"}  -> {"chains", "signatures"}
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "node/images/shelf.h"
#include "node/images/supply.h"
#include "node/runtime/image_signatures.h"

namespace skerry::supply {

// Answers a peer that may have the image itself.
Result<Json> signatures_for_peer(const runtime::ImageStore& store, const Shelf& shelf, const std::string& id);

class Supply::SignatureSearch {
 public:
  // The search ends as soon as this is true.
  using IsEnough = std::function<bool(const runtime::ImageSignatures&)>;

  SignatureSearch(Supply& supply, const runtime::ImageInfo& image, IsEnough is_enough)
      : supply_(supply), store_(supply.store()), image_(image), is_enough_(std::move(is_enough)) {}

  // Succeeds if it has enough, or if a registry has answered. `name` says which repository to ask, and may be empty.
  // If `registries` is null, no registry is asked.
  Status run(const std::string& name, const runtime::RegistryOptions* registries,
             const std::vector<runtime::RegistryAuth>& auths);

 private:
  bool has_enough() const { return is_enough_(runtime::load_signatures(store_, image_.id)); }
  Status ask_peers();
  Status ask_hub(const runtime::Reference& reference);
  Status ask_registry(const runtime::Reference& reference, const runtime::RegistryOptions& registries,
                      const std::vector<runtime::RegistryAuth>& auths);
  Status ask_endpoint(const runtime::Reference& reference, const runtime::RegistryEndpoint& endpoint,
                      const runtime::RegistryAuth& auth);
  Status recover_manifests(runtime::RegistryClient& registry, const runtime::Reference& reference);

  Supply& supply_;
  runtime::ImageStore& store_;
  const runtime::ImageInfo& image_;
  const IsEnough is_enough_;
};

}  // namespace skerry::supply
