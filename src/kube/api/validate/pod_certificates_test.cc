#include <doctest/doctest.h>

#include "kube/api/catalog.h"
#include "kube/api/defaults.h"
#include "kube/api/pod_certificates.h"
#include "kube/api/validation.h"
#include "lib/json/yaml.h"

using namespace skerry;
using namespace skerry::api;

namespace {

struct CertificateCase {
  const char *change, *field;
};

Json patched_yaml(const char* yaml, const char* change) {
  Json object = *json::parse_yaml(yaml);
  object.merge_patch(*json::parse_yaml(change));
  return object;
}

std::string first_faulty_field(const Status& status) { return status ? "" : status.error().details->causes[0].field; }

std::string faulty_field_of_new(const Gvr& gvr, Json object) {
  const auto row = Catalog().find(gvr);
  REQUIRE(set_defaults(*row, object));
  return first_faulty_field(validate_create(*row, object));
}

constexpr const char* kPendingRequest =
    "{metadata: {name: r, namespace: a, resourceVersion: '1'}, spec: {signerName: example.com/a, podName: p, "
    "podUID: u, serviceAccountName: s, serviceAccountUID: u, nodeName: node, nodeUID: u, stubPKCS10Request: AAAA}}";

}  // namespace

TEST_CASE("validation: the spec of a PodCertificateRequest") {
  for (const CertificateCase& c : std::initializer_list<CertificateCase>{
           {"{}", ""},
           {"{spec: {maxExpirationSeconds: 7862400}}", ""},
           {"{spec: {maxExpirationSeconds: 7862401}}", "spec.maxExpirationSeconds"},
           {"{spec: {maxExpirationSeconds: 3599}}", "spec.maxExpirationSeconds"},
           {"{spec: {signerName: kubernetes.io/a, maxExpirationSeconds: 86401}}", "spec.maxExpirationSeconds"},
           {"{spec: {signerName: a}}", "spec.signerName"},
           {"{spec: {serviceAccountName: a/b}}", "spec.serviceAccountName"},
           {"{spec: {nodeUID: ''}}", "spec.nodeUID"},
           {"{spec: {unverifiedUserAnnotations: {plain: x}}}", "spec.unverifiedUserAnnotations"},
           {"{spec: {pkixPublicKey: AAAA}}", "spec"},
           {"{spec: {stubPKCS10Request: null, pkixPublicKey: AAAA}}", "spec"},
           {"{spec: {stubPKCS10Request: null, pkixPublicKey: AAAA, proofOfPossession: AAAA}}", ""}}) {
    CAPTURE(c.change);
    CHECK(faulty_field_of_new(pod_certificates::kRequests, patched_yaml(kPendingRequest, c.change)) == c.field);
  }
}

TEST_CASE("validation: a PodCertificateRequest is decided once") {
  const auto row = Catalog().find(pod_certificates::kRequests);
  const Json pending = *json::parse_yaml(kPendingRequest);
  const Json issued = patched_yaml(
      kPendingRequest,
      "{status: {conditions: [{type: Issued, status: 'True', reason: R, lastTransitionTime: '2027-01-01T00:00:00Z'}], "
      "certificateChain: c, notBefore: '2027-01-01T00:00:00Z', beginRefreshAt: '2027-01-01T00:10:00Z', "
      "notAfter: '2027-01-01T01:00:00Z'}}");
  const auto fault = [&](const Json& old, const char* pointer, const Json& value) {
    Json changed = issued;
    changed[Json::json_pointer(pointer)] = value;
    return first_faulty_field(validate_update(*row, changed, old, "status"));
  };
  CHECK(fault(pending, "/status/certificateChain", "d") == "");
  CHECK(fault(issued, "/status/certificateChain", "d") == "status");
  CHECK(fault(pending, "/status/beginRefreshAt", "2027-01-01T00:09:59Z") == "status.beginRefreshAt");
  CHECK(fault(pending, "/status/beginRefreshAt", "2027-01-01T00:50:01Z") == "status.beginRefreshAt");
  CHECK(fault(pending, "/status/notAfter", nullptr) == "status.notAfter");
  CHECK(fault(pending, "/status/conditions/0/type", "Denied") == "status");
  CHECK(fault(pending, "/status/conditions/0/type", "Approved") == "status.conditions[0].type");
  CHECK(fault(pending, "/status/conditions/0/status", "False") == "status.conditions[0].status");
  CHECK(fault(pending, "/status/conditions", Json::array()) == "status");
  CHECK(first_faulty_field(validate_update(*row, patched_yaml(kPendingRequest, "{spec: {podName: q}}"), pending)) ==
        "spec");
}

TEST_CASE("validation: a ClusterTrustBundle is named after its signer") {
  for (const CertificateCase& c :
       std::initializer_list<CertificateCase>{{"{}", ""},
                                              {"{metadata: {name: 'example.com:b:x'}}", "metadata.name"},
                                              {"{metadata: {name: 'example.com:a:X'}}", "metadata.name"},
                                              {"{spec: {signerName: null}}", "metadata.name"},
                                              {"{metadata: {name: x}, spec: {signerName: null}}", ""}}) {
    CAPTURE(c.change);
    const Json bundle =
        patched_yaml("{metadata: {name: 'example.com:a:x'}, spec: {signerName: example.com/a}}", c.change);
    CHECK(faulty_field_of_new(pod_certificates::kTrustBundles, bundle) == c.field);
  }
}

TEST_CASE("validation: projected certificates and trust bundles") {
  for (const CertificateCase& c : std::initializer_list<CertificateCase>{
           {"{clusterTrustBundle: {path: p, name: 'example.com:a:x'}}", ""},
           {"{clusterTrustBundle: {path: p, signerName: example.com/a, labelSelector: {}}}", ""},
           {"{clusterTrustBundle: {path: p}}", "clusterTrustBundle"},
           {"{clusterTrustBundle: {path: p, name: x, signerName: example.com/a}}", "clusterTrustBundle"},
           {"{clusterTrustBundle: {path: p, name: x, labelSelector: {}}}", "clusterTrustBundle.labelSelector"},
           {"{clusterTrustBundle: {path: p, name: X}}", "clusterTrustBundle.name"},
           {"{podCertificate: {signerName: example.com/a, keyType: ED25519, keyPath: p}}", ""},
           {"{podCertificate: {signerName: example.com/a, keyType: ED25519}}", "podCertificate"},
           {"{podCertificate: {signerName: example.com/a, keyType: RSA2048, keyPath: p}}", "podCertificate.keyType"},
           {"{podCertificate: {signerName: example.com/a, keyType: ED25519, keyPath: p, maxExpirationSeconds: 60}}",
            "podCertificate.maxExpirationSeconds"}}) {
    CAPTURE(c.change);
    Json pod = *json::parse_yaml(
        "{metadata: {name: p, namespace: a}, spec: {containers: [{name: c, image: i}], volumes: [{name: v}]}}");
    pod["spec"]["volumes"][0]["projected"]["sources"].push_back(*json::parse_yaml(c.change));
    const std::string prefix = *c.field != '\0' ? "spec.volumes[0].projected.sources[0]." : "";
    CHECK(faulty_field_of_new(kPods, pod) == prefix + c.field);
  }
}
