#include "control/admission/pod_certificates.h"

#include <algorithm>
#include <set>

#include "kube/api/pod_certificates.h"
#include "kube/auth/certificates.h"
#include "kube/auth/node_authorizer.h"
#include "kube/auth/pem.h"
#include "kube/auth/pod_keys.h"
#include "kube/auth/pod_references.h"
#include "lib/base/strings.h"

namespace skerry::admission {
namespace {

namespace pod_certificates = api::pod_certificates;

std::string trust_anchor_problem(const auth::PemBlock& block) {
  if (block.type != "CERTIFICATE") return "has bad block type: " + block.type;
  if (block.has_headers) return "has PEM block headers";
  const auto info = auth::parse_certificate(block.pem);
  if (!info) return "does not parse as X.509";
  return info->ca ? "" : "does not have the CA bit set";
}

// The reader would silently leave out a damaged block, and perhaps all after it.
bool has_damaged_block(std::string_view text, const std::vector<auth::PemBlock>& blocks) {
  size_t begun = 0;
  for (size_t at = 0; (at = text.find("-----BEGIN", at)) != std::string_view::npos; at++) begun++;
  return begun != blocks.size();
}

void check_trust_anchors(api::FieldErrors& errors, const std::string& bundle) {
  const auto invalid = [&](const std::string& why) { errors.invalid("spec.trustBundle", "<value omitted>", why); };
  const std::vector<auth::PemBlock> blocks = auth::pem_blocks(bundle);
  if (has_damaged_block(bundle, blocks)) invalid("has a PEM block that is truncated, indented or otherwise malformed");
  else if (blocks.empty()) invalid("at least one trust anchor must be provided");
  std::set<std::string_view> seen;
  for (size_t i = 0; i < blocks.size(); ++i) {
    std::string problem = trust_anchor_problem(blocks[i]);
    if (problem.empty() && !seen.insert(blocks[i].pem).second) problem = "is a duplicate trust anchor";
    if (!problem.empty()) invalid("entry " + std::to_string(i) + " " + problem);
  }
}

void check_issued_chain(api::FieldErrors& errors, const Json& spec, const Json& status) {
  const auto invalid = [&](const std::string& why) {
    errors.invalid("status.certificateChain", "<value omitted>", why);
  };
  const std::vector<auth::PemBlock> chain = auth::pem_blocks(json::str(status, "certificateChain"));
  if (chain.empty()) return invalid("issued certificate chain must contain at least one certificate");
  if (has_damaged_block(json::str(status, "certificateChain"), chain)) return invalid("has a malformed PEM block");
  for (const auth::PemBlock& block : chain)
    if (block.type != "CERTIFICATE" || !auth::parse_certificate(block.pem))
      return invalid("issued certificate chain must consist entirely of valid CERTIFICATE PEM blocks");
  if (!auth::is_issued_to(chain[0].pem, auth::requested_public_key(spec, errors)))
    return invalid("leaf certificate was not issued to the requested public key");

  const auth::CertificateInfo leaf = *auth::parse_certificate(chain[0].pem);
  for (const std::string& name : leaf.dns_names)
    if (std::ranges::any_of(split(name, '.'), &std::string_view::empty))
      invalid("leaf certificate's DNSName " + in_quotes(name) + " has an empty label");
  for (const auto& [key, time] : {std::pair("notBefore", leaf.not_before), std::pair("notAfter", leaf.not_after)})
    if (parse_rfc3339(json::str(status, key)) != time)
      errors.invalid(api::child("status", key), json::find(status, key),
                     "must be set to the time encoded in the leaf certificate, " + format_rfc3339(time));
  const int64_t longest_s = json::integer(spec, "maxExpirationSeconds");
  const seconds lifetime = std::chrono::floor<seconds>(leaf.not_after) - std::chrono::floor<seconds>(leaf.not_before);
  if (lifetime.count() < pod_certificates::kShortestLifetimeS) invalid("leaf certificate lifetime must be >= 1 hour");
  if (lifetime.count() > longest_s)
    invalid("leaf certificate lifetime must be <= spec.maxExpirationSeconds (" + std::to_string(longest_s) + ")");
}

class PodCertificates final : public Plugin {
 public:
  PodCertificates(Reader reader, const auth::Authorizer& authorizer)
      : reader_(std::move(reader)), authorizer_(authorizer) {}
  std::string_view name() const override { return "PodCertificates"; }

  Status validate(Attempt& a) override {
    if (a.request.gvr.group != pod_certificates::kRequests.group) return {};
    api::FieldErrors errors;
    if (a.request.gvr == pod_certificates::kRequests) {
      if (const std::string node = auth::node_of(a.request.user); !node.empty()) TRY(check_node_request(a, node));
      if (a.object != nullptr) check_request(errors, *a.object, a.existing);
    } else if (a.request.gvr == pod_certificates::kTrustBundles && a.object != nullptr) {
      const std::string bundle = json::str(*a.object, {"spec", "trustBundle"});
      if (a.existing == nullptr || bundle != json::str(*a.existing, {"spec", "trustBundle"}))
        check_trust_anchors(errors, bundle);
    }
    return errors.to_status(a.row.group, a.row.kind, a.name());
  }

 private:
  static void check_request(api::FieldErrors& errors, const Json& request, const Json* old) {
    const Json& spec = json::find(request, "spec");
    if (old == nullptr) (void)auth::requested_public_key(spec, errors);
    else if (pod_certificates::decision_of(*old).is_null() &&
             json::str(pod_certificates::decision_of(request), "type") == "Issued")
      check_issued_chain(errors, spec, json::find(request, "status"));
  }

  // Signers rely on these checks: they put the request's names into the certificate.
  Status check_node_request(const Attempt& a, const std::string& node) const {
    if (!a.creates(pod_certificates::kRequests)) return refuse(a, "a node can only create PodCertificateRequests");
    const Json& spec = json::find(*a.object, "spec");
    if (json::str(spec, "nodeName") != node)
      return refuse(a, "spec.nodeName is not the requesting node " + in_quotes(node));
    TRY(find_named(a, api::kNodes, "", "node"));
    const Json pod = TRY(find_named(a, api::kPods, a.request.ns, "pod"))->json();
    if (json::str(pod, {"spec", "nodeName"}) != node)
      return refuse(a, "spec.podName names a pod that does not run on node " + in_quotes(node));
    if (auth::is_mirror_pod(pod)) return refuse(a, "spec.podName names a mirror pod");
    if (json::str(spec, "serviceAccountName") != json::str(pod, {"spec", "serviceAccountName"}))
      return refuse(a, "spec.serviceAccountName is not the service account of the pod");
    TRY(find_named(a, api::kServiceAccounts, a.request.ns, "serviceAccount"));
    if (may_use_signer(a, pod, spec)) return {};
    return refuse(a, "spec.signerName is not the signer of a podCertificate source of the pod");
  }

  // Returns the object that spec.<field>Name and spec.<field>UID identify.
  Result<api::ObjectPtr> find_named(const Attempt& a, const api::Gvr& gvr, const std::string& ns,
                                    const std::string& field) const {
    const Json& spec = json::find(*a.object, "spec");
    api::ObjectPtr found = reader_.find(gvr, ns, json::str(spec, field + "Name"));
    if (!found) return refuse(a, "spec." + field + "Name names an object that does not exist");
    if (found->meta().uid != json::str(spec, field + "UID"))
      return refuse(a, "spec." + field + "UID is not the UID of " + in_quotes(found->meta().name));
    return found;
  }

  bool may_use_signer(const Attempt& a, const Json& pod, const Json& spec) const {
    const std::string signer = json::str(spec, "signerName");
    for (const Json* projection : pod_certificates::projections_of(pod, "podCertificate"))
      if (json::str(*projection, "signerName") == signer) return true;
    auth::Attributes asked;
    asked.user = a.request.user;
    asked.verb = "request-serviceaccounts-podcertificate-signer";
    asked.group = a.request.gvr.group;
    asked.version = a.request.gvr.version;
    asked.resource = pod_certificates::signer_as_name(signer);
    asked.ns = a.request.ns;
    asked.name = json::str(spec, "serviceAccountName");
    return authorizer_.authorize(asked).allowed();
  }

  const Reader reader_;
  const auth::Authorizer& authorizer_;
};

}  // namespace

std::unique_ptr<Plugin> make_pod_certificates(Reader reader, const auth::Authorizer& authorizer) {
  return std::make_unique<PodCertificates>(std::move(reader), authorizer);
}

}  // namespace skerry::admission
