#include "control/controllers/pod_certificates/trust_bundles.h"

#include "kube/api/pod_certificates.h"
#include "kube/auth/pem.h"
#include "kube/auth/spiffe.h"
#include "lib/base/log.h"
#include "lib/base/strings.h"

namespace skerry::controllers {
namespace {

using api::pod_certificates::kSpiffeSecret;
using api::pod_certificates::kTrustBundles;

// Returns the stored object, or a new one without a resourceVersion.
Result<Json> stored_or_new(client::Client& client, const api::Gvr& gvr, const char* kind, const char* ns,
                           const char* name) {
  const auto stored = client.get(gvr, ns, name);
  if (stored) return (*stored)->json();
  if (!stored.error().is(Reason::kNotFound)) return stored.error();
  return json::object_of("apiVersion", gvr.api_version(), "kind", kind, "metadata", json::object_of("name", name));
}

bool is_stored(const Json& object) { return !json::str(object, {"metadata", "resourceVersion"}).empty(); }

Status create_or_update(client::Client& client, const api::Gvr& gvr, const char* ns, const Json& object) {
  TRY(is_stored(object) ? client.update(gvr, ns, object) : client.create(gvr, ns, object));
  return {};
}

Result<Json> read_trust_bundle(client::Client& client, const char* name) {
  return stored_or_new(client, kTrustBundles, "ClusterTrustBundle", "", name);
}

Status write_trust_bundle(client::Client& client, Json bundle, const char* signer, const std::string& pem) {
  const Json spec = json::object_of("signerName", signer, "trustBundle", auth::distinct_certificates(pem));
  if (json::find(bundle, "spec") == spec) return {};
  bundle["spec"] = spec;
  return create_or_update(client, kTrustBundles, "", bundle);
}

std::string spiffe_ca_remedy() {
  return " Restore it, or delete it and the ClusterTrustBundle " + std::string(api::pod_certificates::kSpiffeBundle) +
         " to get a new CA";
}

Result<SpiffeCa> spiffe_ca_in(const Json& secret, const std::string& name) {
  const auto value = [&](const char* suffix) {
    return base64_decode(json::str(secret, {"data", name + suffix})).value_or("");
  };
  const auth::KeyPair pair{value(".crt"), value(".key")};
  const auto info = auth::parse_certificate(pair.cert_pem);
  if (info && info->ca && auth::Authority::from_pem(pair)) return SpiffeCa{pair, info->not_after};
  return Error(Reason::kInvalid, "the Secret kube-system/" + std::string(kSpiffeSecret) + " has no CA in data[" + name +
                                     ".crt] and data[" + name + ".key]." + spiffe_ca_remedy());
}

Result<SpiffeCas> spiffe_cas_in(const Json& secret) {
  SpiffeCas cas;
  if (!json::str(secret, {"data", "previous.crt"}).empty()) cas.push_back(TRY(spiffe_ca_in(secret, "previous")));
  if (is_stored(secret)) cas.push_back(TRY(spiffe_ca_in(secret, "ca")));
  return cas;
}

void put_spiffe_ca(Json& secret, const std::string& name, const auth::KeyPair& pair) {
  secret["data"][name + ".crt"] = base64_encode(pair.cert_pem);
  secret["data"][name + ".key"] = base64_encode(pair.key_pem);
}

}  // namespace

Status publish_serving_bundle(client::Client& client, const std::string& ca_pem) {
  Json bundle = TRY(read_trust_bundle(client, api::pod_certificates::kServingBundle));
  return write_trust_bundle(client, std::move(bundle), api::pod_certificates::kServingSigner, ca_pem);
}

Result<SpiffeCas> publish_spiffe_cas(client::Client& client, const std::string& trust_domain, WallTime now) {
  // The bundle is read first, so its write conflicts if another caller has published newer CAs meanwhile.
  Json bundle = TRY(read_trust_bundle(client, api::pod_certificates::kSpiffeBundle));
  Json secret = TRY(stored_or_new(client, api::kSecrets, "Secret", "kube-system", kSpiffeSecret));
  // A new CA in the bundle would invalidate the certificates of all running pods.
  if (is_stored(bundle) && !is_stored(secret))
    return Error(Reason::kInvalid,
                 "the Secret kube-system/" + std::string(kSpiffeSecret) + " is missing." + spiffe_ca_remedy());
  SpiffeCas cas = TRY(spiffe_cas_in(secret));
  if (needs_new_spiffe_ca(cas, now)) {
    if (!cas.empty()) put_spiffe_ca(secret, "previous", cas.back().pair);
    put_spiffe_ca(secret, "ca", TRY(auth::make_spiffe_ca(trust_domain, now + kSpiffeCaLifetime)));
    TRY(create_or_update(client, api::kSecrets, "kube-system", secret));
    LOG_INFO("spiffe", "created a CA for the trust domain " << trust_domain);
    if (cas.size() > 1) cas.erase(cas.begin());
    cas.push_back(TRY(spiffe_ca_in(secret, "ca")));
  }
  std::string pem;
  for (const SpiffeCa& ca : cas) pem += ca.pair.cert_pem + "\n";
  TRY(write_trust_bundle(client, std::move(bundle), api::pod_certificates::kSpiffeSigner, pem));
  return cas;
}

}  // namespace skerry::controllers
