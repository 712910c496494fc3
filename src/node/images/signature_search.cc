#include "node/images/signature_search.h"

#include <algorithm>

#include "kube/api/image_pins.h"
#include "kube/api/signature_policies.h"
#include "lib/oci/signature_download.h"
#include "node/runtime/origins.h"
#include "node/runtime/registry_client.h"

namespace skerry::supply {
namespace {

constexpr size_t kMaxPeerSignatureBytes = 4 << 20, kMaxPeerChains = 16;

}  // namespace

Result<Json> signatures_for_peer(const runtime::ImageStore& store, const Shelf& shelf, const std::string& id) {
  if (!runtime::is_digest(id) || !shelf.proof_for(runtime::keys_of(store, id)))
    return Error(Reason::kNotFound, "no such image");
  const runtime::ImageSignatures stored = runtime::load_signatures(store, id);
  Json answer;
  for (const runtime::ManifestChain& chain : stored.chains) answer["chains"].push_back(Json(chain));
  answer["signatures"] = oci::signatures_to_json(stored.signatures);
  return answer;
}

Status Supply::SignatureSearch::run(const std::string& name, const runtime::RegistryOptions* registries,
                                    const std::vector<runtime::RegistryAuth>& auths) {
  if (!has_enough()) TRY(ask_peers());
  const auto reference = runtime::parse_reference(name);
  if (!reference || has_enough()) return {};
  const bool hub_has_answered = ask_hub(*reference).has_value();
  if (registries == nullptr || has_enough()) return {};
  const Status asked = ask_registry(*reference, *registries, auths);
  // A site that relies on its hub has no access to the registry.
  if (asked || hub_has_answered) return {};
  if (supply_.neighbours_ != nullptr && supply_.neighbours_->search()) TRY(ask_peers());
  return has_enough() ? Status() : asked;
}

// An answer is saved only if it is enough, so that a peer can neither fill the disk nor displace valid signatures.
Status Supply::SignatureSearch::ask_peers() {
  if (supply_.neighbours_ == nullptr) return {};
  std::vector<std::string> keys = runtime::keys_of(store_, image_.id);
  keys.emplace_back(runtime::kOpenKey);
  Json question = json::object_of("id", image_.id);
  for (const std::string& key : keys) question["proofs"].push_back(proof_of(key, supply_.options_.node_name));
  const runtime::ImageSignatures stored = runtime::load_signatures(store_, image_.id);
  for (const auto& answer :
       supply_.neighbours_->ask_all({"images/signatures", json::dump(question), seconds(10)}, kMaxPeerSignatureBytes)) {
    const Json body = json::parse_json(answer.body).value_or(Json());
    runtime::ImageSignatures both{stored.chains, oci::signatures_from_json(json::find(body, "signatures"))};
    oci::add_signatures(both.signatures, stored.signatures);
    for (const Json& chain : json::list_of(body, "chains"))
      if (both.chains.size() < kMaxPeerChains && runtime::chain_leads_to(json::strings(chain), image_.id))
        both.chains.push_back(json::strings(chain));
    if (is_enough_(both)) return runtime::save_signatures(store_, image_.id, both);
  }
  return {};
}

Status Supply::SignatureSearch::ask_hub(const runtime::Reference& reference) {
  if (reference.digest.empty()) return Error(Reason::kNotFound, "a hub serves images only by digest");
  const ApiServer server = TRY(supply_.api_server());
  const runtime::RegistryEndpoint endpoint{server.url + api::kHubImagesPath, "all", "", "", {}};
  runtime::RegistryClient hub(endpoint, {}, server.tls, &supply_.pace_, /*urgent=*/true, /*proxy=*/"");
  const std::string text = TRY(hub.manifest(reference.digest + api::signature_policies::kHubSuffix)).text;
  const Json list = TRY(json::parse_json(text));
  TRY(recover_manifests(hub, reference));
  return runtime::save_signatures(store_, image_.id, {.signatures = oci::signatures_from_json(list)});
}

// A mirror may have the image without its signatures, so its answer does not end the search.
Status Supply::SignatureSearch::ask_registry(const runtime::Reference& reference,
                                             const runtime::RegistryOptions& registries,
                                             const std::vector<runtime::RegistryAuth>& auths) {
  Status last;
  bool has_answer = false;
  for (const runtime::RegistryEndpoint& endpoint : runtime::endpoints_of(registries, reference)) {
    if (endpoint.is_plain_fallback && (last || last.error().code != 0)) break;
    for (const runtime::RegistryAuth& auth : runtime::credentials_at(endpoint, auths)) {
      last = ask_endpoint(reference, endpoint, auth);
      if (last || !oci::is_refusal(last.error())) break;
    }
    has_answer = has_answer || last.has_value();
    if (has_enough()) return {};
  }
  return has_answer ? Status() : last;
}

Status Supply::SignatureSearch::ask_endpoint(const runtime::Reference& reference,
                                             const runtime::RegistryEndpoint& endpoint,
                                             const runtime::RegistryAuth& auth) {
  http::ClientTls tls = TRY(oci::load_tls(endpoint.config.tls));
  runtime::RegistryClient registry(endpoint, auth, std::move(tls), &supply_.pace_);
  TRY(recover_manifests(registry, reference));
  runtime::ImageSignatures found = runtime::load_signatures(store_, image_.id);
  found.signatures = TRY(oci::download_signatures(registry.repository(), found.digests()));
  return runtime::save_signatures(store_, image_.id, found);
}

// An image lacks its manifests if they were corrupted, or if it was restored from an earlier release's node backup.
Status Supply::SignatureSearch::recover_manifests(runtime::RegistryClient& registry,
                                                  const runtime::Reference& reference) {
  const std::set<std::string> known = runtime::load_signatures(store_, image_.id).digests();
  for (const std::string& name : image_.repo_digests) {
    const auto pinned = runtime::parse_reference(name);
    if (!pinned || pinned->name() != reference.name() || known.contains(pinned->digest)) continue;
    const auto resolved = runtime::resolve(registry, *pinned);
    if (!resolved && !resolved.error().is(Reason::kNotFound)) return resolved.error();
    if (resolved && runtime::chain_leads_to(resolved->manifests, image_.id))
      TRY(runtime::save_signatures(store_, image_.id, {.chains = {resolved->manifests}}));
  }
  return {};
}

}  // namespace skerry::supply
