// PodCertificateRequests, ClusterTrustBundles and the projected sources that use them. Keys and certificates are
// parsed in control/admission/pod_certificates.cc, because this module has no X.509 library.
#include "kube/api/pod_certificates.h"

#include "kube/api/kinds.h"
#include "kube/api/validate/certificates.h"
#include "kube/api/validate_names.h"
#include "lib/base/clock.h"
#include "lib/base/strings.h"

namespace skerry::api {
namespace {

constexpr size_t kMaxTrustBundleBytes = size_t{1} << 20, kMaxCertificateChainBytes = size_t{100} << 10;
constexpr size_t kMaxKeyFieldBytes = size_t{10} << 10;

int64_t longest_lifetime_s(std::string_view signer) {
  const std::string_view domain = signer.substr(0, signer.find('/'));
  const bool is_of_kubernetes = domain == "kubernetes.io" || domain.ends_with(".kubernetes.io");
  return pod_certificates::kDefaultLifetimeS * (is_of_kubernetes ? 1 : 91);
}

std::string bundle_name_problem(std::string_view name, std::string_view signer) {
  if (signer.empty() && name.find(':') != name.npos)
    return R"(ClusterTrustBundle without signer name must not have ":" in its name)";
  const std::string prefix = signer.empty() ? "" : pod_certificates::signer_as_name(signer) + ":";
  if (!name.starts_with(prefix))
    return "ClusterTrustBundle for signerName " + std::string(signer) + " must be named with prefix " + prefix;
  return dns_subdomain_problem(name.substr(prefix.size()));
}

std::string projected_bundle_name_problem(std::string_view name) {
  const size_t colon = name.rfind(':');
  const std::string problem = bundle_name_problem(name, colon == name.npos ? "" : name.substr(0, colon));
  return problem.empty() ? "" : "not a valid clustertrustbundlename: " + in_one_line(problem, "; ");
}

void check_signer_annotations(const Spot& annotations) {
  annotations.apply(validate_annotations);
  for (const Spot& entry : annotations)
    if (entry.name().find('/') == std::string_view::npos)
      annotations.invalid_text(entry.name(), R"(must be a domain-prefixed key (such as "acme.io/foo"))");
}

void check_requested_key(const Spot& spec) {
  const bool has_stub = !spec["stubPKCS10Request"].empty();
  if (has_stub != spec["pkixPublicKey"].empty() || has_stub != spec["proofOfPossession"].empty())
    spec.invalid_as_a_whole("exactly one of (stubPKCS10Request) or (pkixPublicKey, proofOfPossession) must be set");
  for (const char* key : {"stubPKCS10Request", "pkixPublicKey", "proofOfPossession"})
    if (const Spot field = spec[key]; base64_decode(field.text()).value_or("").size() > kMaxKeyFieldBytes)
      spec.errors().too_long(field.path(), kMaxKeyFieldBytes);
}

void check_certificate_request_spec(const Spot& spec) {
  const Spot signer = spec["signerName"], lifetime = spec["maxExpirationSeconds"];
  check_signer_name(signer);
  check_signer_annotations(spec["unverifiedUserAnnotations"]);
  for (const char* key : {"podName", "serviceAccountName", "nodeName"}) spec[key].check(dns_subdomain_problem);
  for (const char* key : {"podUID", "serviceAccountUID", "nodeUID"}) {
    const Spot uid = spec[key];
    if (uid.empty()) uid.invalid_text("", "must not be empty");
    uid.no_longer_than(128);
  }
  const int64_t longest = longest_lifetime_s(signer.text());
  if (lifetime.number() < pod_certificates::kShortestLifetimeS || lifetime.number() > longest)
    lifetime.invalid_number("must be in the range [3600, " + std::to_string(longest) + "]");
  check_requested_key(spec);
}

void check_certificate_conditions(const Spot& conditions) {
  for (const Spot& condition : conditions) {
    const Spot type = condition["type"];
    if (!type.is("Issued Denied Failed")) type.unsupported("Issued Denied Failed");
    else if (condition.position() > 0)
      type.invalid(R"(There may be at most one condition with type "Issued", "Denied", or "Failed")");
    condition["status"].one_of("True");
  }
  conditions.apply(validate_conditions);
}

void check_refresh_time(const Spot& status) {
  const auto time = [&](const char* key) { return parse_rfc3339_civil(status[key].text()).value_or(CivilTime()); };
  const int64_t refresh_s = time("beginRefreshAt").unix_seconds;
  if (refresh_s < time("notBefore").unix_seconds + 600)
    status["beginRefreshAt"].invalid("must be at least 10 minutes after status.notBefore");
  else if (refresh_s > time("notAfter").unix_seconds - 600)
    status["beginRefreshAt"].invalid("must be at least 10 minutes before status.notAfter");
}

}  // namespace

void check_trust_bundle_projection(const Spot& source) {
  const Spot name = source["name"], signer = source["signerName"], selector = source["labelSelector"];
  if (name && signer) return source.invalid_as_a_whole("only one of name and signerName may be used");
  if (!name && !signer) return source.required("either name or signerName must be specified");
  if (signer) {
    check_signer_name(signer);
    return selector.apply(validate_label_selector);
  }
  if (name.need("must be a valid object name")) name.check(projected_bundle_name_problem);
  if (selector) selector.invalid_as_a_whole("labelSelector must be unset if name is specified");
}

void check_certificate_projection(const Spot& source) {
  constexpr const char* kKeyTypes = "RSA3072 RSA4096 ECDSAP256 ECDSAP384 ECDSAP521 ED25519";
  const Spot signer = source["signerName"], type = source["keyType"], lifetime = source["maxExpirationSeconds"];
  check_signer_name(signer);
  check_signer_annotations(source["userAnnotations"]);
  if (!type.is(kKeyTypes)) type.unsupported(kKeyTypes);
  lifetime.at_least(pod_certificates::kShortestLifetimeS, "if provided, maxExpirationSeconds must be >= 3600");
  if (const int64_t longest = longest_lifetime_s(signer.text()); lifetime.number() > longest)
    lifetime.invalid("if provided, maxExpirationSeconds must be <= " + std::to_string(longest));
  if (source["credentialBundlePath"].empty() && source["keyPath"].empty() && source["certificateChainPath"].empty())
    source.required("specify at least one of credentialBundlePath, keyPath, and certificateChainPath");
}

void validate_trust_bundle(FieldErrors& errors, const Json& object, const Json* old) {
  const Spot bundle(errors, "", object), signer = bundle["spec.signerName"], name = bundle["metadata.name"];
  bundle["spec.trustBundle"].no_longer_than(kMaxTrustBundleBytes);
  if (old != nullptr) return keep_fields(errors, object, *old, "spec.signerName");
  if (!signer.empty()) check_signer_name(signer);
  check(errors, name.path(), name.json(), bundle_name_problem(name.text(), signer.text()));
}

void validate_pod_certificate(FieldErrors& errors, const Json& object, const Json* old) {
  const Spot request(errors, "", object);
  if (old == nullptr) check_certificate_request_spec(request["spec"]);
  else keep_fields(errors, object, *old, "spec");
}

// The status changes once, from empty to a decision.
void validate_pod_certificate_status(FieldErrors& errors, const Json& object, const Json& old) {
  const Spot request(errors, "", object), status = request["status"];
  check_certificate_conditions(status["conditions"]);
  if (!errors.empty()) return;
  if (!pod_certificates::decision_of(old).is_null()) {
    if (status.json() != json::find(old, "status"))
      status.invalid_as_a_whole("immutable after PodCertificateRequest is issued, denied, or failed");
    return;
  }
  const std::string decision = json::str(pod_certificates::decision_of(object), "type");
  if (decision == "Issued") {
    status["certificateChain"].no_longer_than(kMaxCertificateChainBytes);
    status.need_all("notBefore notAfter beginRefreshAt");
    if (errors.empty()) check_refresh_time(status);
  } else if (!status["certificateChain"].empty() || status["notBefore"] || status["notAfter"] ||
             status["beginRefreshAt"]) {
    status.invalid_as_a_whole(
        decision.empty()
            ? R"(status is immutable unless transitioning to "Issued", "Denied", or "Failed")"
            : "non-condition status fields must be empty when denying or failing the PodCertificateRequest");
  }
}

}  // namespace skerry::api
