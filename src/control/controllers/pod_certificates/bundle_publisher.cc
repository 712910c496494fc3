#include "control/controllers/pod_certificates/bundle_publisher.h"

#include "control/controllers/pod_certificates/trust_bundles.h"
#include "kube/api/pod_certificates.h"

namespace skerry::controllers {

BundlePublisher::BundlePublisher(Context& context, std::string server_ca_pem, std::string spiffe_trust_domain)
    : Part(context, "trust-bundles"),
      server_ca_pem_(std::move(server_ca_pem)),
      spiffe_trust_domain_(std::move(spiffe_trust_domain)) {
  cache(api::kPods).add_handler([this](const api::ObjectPtr& before, const api::ObjectPtr& after) {
    if (!before || (after && after->meta().uid != before->meta().uid)) enqueue_bundles_of(*after);
  });
  enqueue_all_of(api::pod_certificates::kTrustBundles);
}

void BundlePublisher::enqueue_bundles_of(const api::Object& object) {
  namespace names = api::pod_certificates;
  if (object.bytes()->find("clusterTrustBundle") == std::string::npos) return;
  const Json pod = object.json();
  for (const Json* source : names::projections_of(pod, "clusterTrustBundle"))
    for (const auto& [signer, bundle] : {std::pair(names::kServingSigner, names::kServingBundle),
                                         std::pair(names::kSpiffeSigner, names::kSpiffeBundle)})
      if (json::str(*source, "signerName") == signer || json::str(*source, "name") == bundle) queue_.enqueue(bundle);
}

Result<Outcome> BundlePublisher::reconcile(const Key& key) {
  if (key == api::pod_certificates::kServingBundle && !server_ca_pem_.empty())
    TRY(publish_serving_bundle(client(), server_ca_pem_));
  if (key == api::pod_certificates::kSpiffeBundle && !spiffe_trust_domain_.empty() &&
      !cache(api::pod_certificates::kTrustBundles).get(key))
    TRY(publish_spiffe_cas(client(), spiffe_trust_domain_, clock().now()));
  return Outcome{};
}

}  // namespace skerry::controllers
