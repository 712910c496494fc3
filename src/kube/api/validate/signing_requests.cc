// CertificateSigningRequests. Whether a request or a certificate is one is asked where there are means to read it:
// control/admission/signers.cc.
#include <algorithm>
#include "kube/api/kinds.h"
#include "kube/api/validate/certificates.h"
#include "kube/api/validate_names.h"
#include "lib/base/strings.h"

namespace skerry::api {
namespace {

constexpr std::string_view kKeyUsages =
    "any,cert sign,client auth,code signing,content commitment,crl sign,data encipherment,decipher only,digital "
    "signature,email protection,encipher only,ipsec end system,ipsec tunnel,ipsec user,key agreement,key "
    "encipherment,microsoft sgc,netscape sgc,ocsp signing,s/mime,server auth,signing,timestamping";

void check_signer_labels(const Spot& signer, std::string_view part, Spot::Problem problem) {
  for (std::string_view label : split(part, '.')) {
    const std::string found = problem(label);
    if (found.empty()) continue;
    for (std::string_view line : split(found, '\n'))
      signer.invalid_text(part, "validating label " + in_quotes(label) + ": " + std::string(line));
    return;
  }
}

void check_signing_spec(const Spot& spec) {
  const Spot request = spec["request"], usages = spec["usages"], signer = spec["signerName"],
             seconds = spec["expirationSeconds"];
  if (request.empty()) request.invalid("PEM block type must be CERTIFICATE REQUEST");
  usages.need();
  const auto known = split(kKeyUsages, ',');
  Texts seen;
  for (const Spot& usage : usages) {
    if (std::find(known.begin(), known.end(), usage.text()) == known.end())
      spec.errors().not_supported(usage.path(), usage.json(), known);
    usage.unique(seen);
  }
  if (signer.is("kubernetes.io/legacy-unknown"))
    signer.invalid("the legacy signerName is not allowed via this API version");
  check_signer_name(signer);
  if (seconds && seconds.number() < 600)
    seconds.invalid("may not specify a duration less than 600 seconds (10 minutes)");
}

// Conditions say once what was decided, and of Approved and Denied only one.
void check_decisions(const Spot& request, const Spot& old, bool may_decide) {
  const Spot conditions = request["status.conditions"], certificate = request["status.certificate"];
  Texts has;
  for (const Spot& condition : conditions) {
    const Spot type = condition["type"], status = condition["status"];
    type.need();
    if (status.need()) status.one_of(type.is("Approved Denied Failed") ? "True" : "False True Unknown");
    type.unique(has);
    if (type.is("Approved Denied") && has.contains("Approved") && has.contains("Denied"))
      type.told_at(conditions).invalid("Approved and Denied conditions are mutually exclusive");
  }
  const Texts had = old["status.conditions"].texts("type");
  for (std::string_view type : {"Approved", "Denied", "Failed"}) {
    if (had.contains(type) == has.contains(type)) continue;
    if (had.contains(type)) conditions.forbidden("updates may not remove a condition of type " + in_quotes(type));
    else if (!may_decide && type != "Failed")
      conditions.forbidden("updates may not add a condition of type " + in_quotes(type));
  }
  if (const Spot issued = old["status.certificate"]; !issued.empty() && issued.text() != certificate.text())
    certificate.forbidden("updates may not modify existing certificate content");
}

}  // namespace

void check_signer_name(const Spot& signer) {
  if (!signer.need()) return;
  const auto parts = split(signer.text(), '/');
  if (parts.size() != 2)
    return signer.invalid("must be a fully qualified domain and path of the form 'example.com/signer-name'");
  if (parts[0].size() > 253) signer.errors().too_long(signer.path(), 253);
  check_signer_labels(signer, parts[0], dns_label_problem);
  if (parts[0].find('.') == std::string_view::npos)
    signer.invalid_text(parts[0], "should be a domain with at least two segments separated by dots");
  check_signer_labels(signer, parts[1], dns_subdomain_problem);
  signer.no_longer_than(571);
}

// Also for approvals. The spec stays as it was made.
void validate_signing_request(FieldErrors& errors, const Json& object, const Json* old) {
  const Spot request(errors, "", object);
  if (old == nullptr) check_signing_spec(request["spec"]);
  else check_decisions(request, Spot(errors, "", *old), true);
}

// Who may sign does not approve thereby.
void validate_signing_request_status(FieldErrors& errors, const Json& object, const Json& old) {
  check_decisions(Spot(errors, "", object), Spot(errors, "", old), false);
}

}  // namespace skerry::api
