// CertificateApproval, CertificateSigning and ClusterTrustBundleAttest: who may speak for a signer of certificates.
// CertificateSubjectRestriction: what nobody may ask for.
#include "control/admission/plugins.h"
#include "kube/api/field_errors.h"
#include "kube/api/pod_certificates.h"
#include "kube/auth/signing_request.h"
#include "lib/base/strings.h"

namespace skerry::admission {
namespace {

constexpr std::string_view kCertificates = "certificates.k8s.io";

class Signers final : public Plugin {
 public:
  explicit Signers(const auth::Authorizer& authorizer) : authorizer_(authorizer) {}
  std::string_view name() const override { return "Signers"; }

  Status validate(Attempt& a) override {
    const auto& gvr = a.request.gvr;
    if (gvr.group != kCertificates || !a.object) return {};
    if (gvr == api::pod_certificates::kTrustBundles) return check_attestation(a);
    if (!a.existing) return {};
    if (gvr == api::pod_certificates::kRequests) return check_pod_decision(a);
    // The stored signer counts, not one that comes along with the approval.
    const std::string signer = json::str(*a.existing, {"spec", "signerName"});
    if (a.request.subresource == "approval" && !may(a, "approve", signer))
      return refuse(a, "user not permitted to approve requests with signerName \"" + signer + "\"");
    if (a.request.subresource == "status" && signs(*a.existing, *a.object) && !may(a, "sign", signer))
      return refuse(a, "user not permitted to sign requests with signerName \"" + signer + "\"");
    return a.request.subresource == "status" ? check_signature(a) : Status();
  }

 private:
  Status check_attestation(const Attempt& a) const {
    const std::string signer = json::str(*a.object, {"spec", "signerName"});
    // Labels decide which pods get a bundle. Other metadata, such as finalizers, is left to whoever may update it.
    const auto is_kept = [&](std::initializer_list<std::string_view> keys) {
      return a.existing != nullptr && json::find(*a.object, keys) == json::find(*a.existing, keys);
    };
    if (signer.empty() || (is_kept({"spec"}) && is_kept({"metadata", "labels"})) || may(a, "attest", signer)) return {};
    return refuse(a, "user not permitted to attest for signerName " + in_quotes(signer));
  }

  Status check_pod_decision(const Attempt& a) const {
    const std::string signer = json::str(*a.existing, {"spec", "signerName"});
    api::FieldErrors errors;
    if (api::pod_certificates::decision_of(*a.object) != api::pod_certificates::decision_of(*a.existing) &&
        !may(a, "sign", signer))
      errors.forbidden("spec.signerName", "User " + in_quotes(a.request.user.name) +
                                              R"( is not permitted to "sign" for signer )" + in_quotes(signer));
    return errors.to_status(kCertificates, a.row.kind, a.name());
  }

  // Who may sign signs certificates.
  static Status check_signature(const Attempt& a) {
    api::FieldErrors errors;
    const std::string now = json::str(*a.object, {"status", "certificate"});
    if (!now.empty() && now != json::str(*a.existing, {"status", "certificate"}) &&
        !auth::parse_certificate(base64_decode(now).value_or("")))
      errors.invalid("status.certificate", "<certificate data>", "must contain at least one CERTIFICATE PEM block");
    return errors.to_status(kCertificates, "CertificateSigningRequest", a.name());
  }

  static bool signs(const Json& before, const Json& after) {
    return json::str(before, {"status", "certificate"}) != json::str(after, {"status", "certificate"}) ||
           json::array_or_empty(json::find(before, {"status", "conditions"})) !=
               json::array_or_empty(json::find(after, {"status", "conditions"}));
  }

  // By its name, or by all names of its domain: "example.com/*".
  bool may(const Attempt& a, const char* verb, const std::string& signer) const {
    auth::Attributes asked;
    asked.user = a.request.user;
    asked.verb = verb;
    asked.group = kCertificates;
    asked.version = "*";
    asked.resource = "signers";
    asked.name = signer;
    if (authorizer_.authorize(asked).allowed()) return true;
    asked.name = signer.substr(0, signer.find('/')) + "/*";
    return authorizer_.authorize(asked).allowed();
  }

  const auth::Authorizer& authorizer_;
};

class CertificateSubjects final : public Plugin {
 public:
  std::string_view name() const override { return "CertificateSubjectRestriction"; }

  Status validate(Attempt& a) override {
    if (!a.creates({std::string(kCertificates), "v1", "certificatesigningrequests"}) || !a.object) return {};
    const Json& text = json::find(*a.object, {"spec", "request"});
    auto request =
        auth::SigningRequest::parse(base64_decode(text.is_string() ? text.get<std::string>() : "").value_or(""));
    if (!request) {
      api::FieldErrors errors;
      errors.invalid("spec.request", text, request.error().message);
      return errors.to_status(kCertificates, "CertificateSigningRequest", a.name());
    }
    if (json::str(*a.object, {"spec", "signerName"}) != auth::kClientSigner) return {};
    for (const std::string& group : request->organizations)
      if (auth::is_reserved_group(group))
        return refuse(a,
                      "use of " + std::string(auth::kClientSigner) + " signer with " + group + " group is not allowed");
    return {};
  }
};

}  // namespace

std::unique_ptr<Plugin> make_certificate_subjects() { return std::make_unique<CertificateSubjects>(); }

std::unique_ptr<Plugin> make_signers(const auth::Authorizer& authorizer) {
  return std::make_unique<Signers>(authorizer);
}

}  // namespace skerry::admission
