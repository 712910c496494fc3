// BundlePublisher creates the ClusterTrustBundle of a built-in signer when the first pod projects it, so a cluster that
// uses none stores none. It then keeps the API server's bundle current. The SPIFFE bundle starts that signer's add-on,
// which takes over. The add-on does not look for pods itself, because that would cost every cluster a watch of them.
#pragma once

#include <string>

#include "control/controllers/part.h"

namespace skerry::controllers {

class BundlePublisher final : public Part {
 public:
  // An empty argument turns that bundle off.
  BundlePublisher(Context& context, std::string server_ca_pem, std::string spiffe_trust_domain);
  // The keys are the names of the bundles.
  Result<Outcome> reconcile(const Key& key) override;

 private:
  void enqueue_bundles_of(const api::Object& pod);

  const std::string server_ca_pem_, spiffe_trust_domain_;
};

}  // namespace skerry::controllers
