#include "node/images/signature_rules.h"

#include <algorithm>

#include "kube/api/signature_policies.h"
#include "lib/base/strings.h"
#include "lib/base/url.h"
#include "node/runtime/url_image.h"

namespace skerry::agent {
namespace {

// Returns the repository of a name, and then those that serve the same images. It is empty for a malformed name.
std::vector<std::string> repositories_of(const std::string& name, const runtime::RegistryOptions& registries) {
  if (runtime::is_url_image(name)) {
    const auto url = Url::parse(name.substr(0, name.rfind("@sha256:")));
    if (!url) return {};
    const std::string path = clean_path("/" + url_decode(url->path).value_or(url->path));
    return {oci::canonical_repository(url->authority(), path.substr(1))};
  }
  const auto reference = runtime::parse_reference(name);
  if (!reference) return {};
  std::vector<std::string> all{oci::canonical_repository(reference->domain, reference->path)};
  for (const oci::RegistryEndpoint& endpoint : runtime::endpoints_of(registries, *reference))
    all.push_back(oci::canonical_repository(endpoint.host, endpoint.repository));
  for (const auto& [registry, mirror] : registries.mirrors)
    for (const std::string& endpoint : mirror.endpoints)
      if (const auto url = oci::parse_endpoint(endpoint);
          url && oci::canonical_repository(url->host, reference->path) == all[0])
        all.push_back(oci::canonical_repository(registry, reference->path));
  return all;
}

bool policy_applies(const oci::SignaturePolicy& policy, const std::vector<std::string>& repositories) {
  if (repositories.empty()) return true;
  return !policy.excludes(repositories[0]) &&
         std::ranges::any_of(repositories, [&](const std::string& one) { return policy.covers(one); });
}

// Returns an empty string if the policy is satisfied.
std::string why_policy_refuses(const oci::SignaturePolicy& policy, const std::string& reference,
                               const runtime::ImageSignatures& image) {
  if (!policy.validity()) return "the policy is invalid: " + policy.validity().error().message;
  const auto signer = oci::verify_signatures(image.signatures, image.digests(), policy.keys());
  if (signer) return "";
  if (runtime::is_url_image(reference)) return "a URL cannot have a signature";
  if (image.chains.empty()) return "the node has the image without its manifest, so no signature can match it";
  return signer.error().message;
}

}  // namespace

SignaturePolicies policies_in_marker(const Json& marker) {
  const auto specs =
      json::parse_json(json::str(marker, {"metadata", "annotations", api::signature_policies::kSpecsAnnotation}));
  if (!specs || !specs->is_object()) return {oci::SignaturePolicy("(unreadable)", Json())};
  SignaturePolicies policies;
  for (const auto& spec : specs->items()) policies.emplace_back(spec.key(), spec.value());
  return policies;
}

bool is_name_of(const std::string& reference, const runtime::ImageInfo& image) {
  const auto parsed = runtime::parse_reference(reference);
  return parsed && std::ranges::count(parsed->digest.empty() ? image.repo_tags : image.repo_digests, parsed->str()) > 0;
}

SignaturePolicies policies_for(const SignaturePolicies& all, const std::string& reference,
                               const runtime::ImageInfo& image, const runtime::RegistryOptions& registries) {
  std::vector<std::vector<std::string>> names;
  const bool is_named = is_name_of(reference, image);
  if (is_named || runtime::is_url_image(reference)) names.push_back(repositories_of(reference, registries));
  if (!is_named)
    for (const auto* list : {&image.repo_tags, &image.repo_digests})
      for (const std::string& name : *list) names.push_back(repositories_of(name, registries));
  SignaturePolicies applying;
  for (const oci::SignaturePolicy& policy : all)
    if (names.empty() || std::ranges::any_of(names, [&](const auto& one) { return policy_applies(policy, one); }))
      applying.push_back(policy);
  return applying;
}

Status check_signatures(const SignaturePolicies& policies, const std::string& reference,
                        const runtime::ImageSignatures& signatures) {
  for (const oci::SignaturePolicy& policy : policies)
    if (const std::string why = why_policy_refuses(policy, reference, signatures); !why.empty())
      return Error(Reason::kForbidden, "ImageSignaturePolicy " + in_quotes(policy.name()) + " refuses image " +
                                           in_quotes(runtime::image_to_show(reference)) + ": " + why);
  return {};
}

}  // namespace skerry::agent
