#include "kube/auth/pod_keys.h"

#include <doctest/doctest.h>

#include "kube/auth/pem.h"
#include "kube/auth/spiffe.h"
#include "lib/base/strings.h"

using namespace skerry;
using namespace skerry::auth;

namespace {

std::string key_of_stub(const std::string& stub, api::FieldErrors& errors) {
  return requested_public_key(json::object_of("stubPKCS10Request", base64_encode(stub)), errors);
}

}  // namespace

TEST_CASE("pod keys: each type goes through a stub request into an SVID") {
  const WallTime now{seconds(1'800'000'000)};
  const KeyPair ca = *make_spiffe_ca("cluster.local", now + std::chrono::days(1));
  for (const char* type : {"RSA3072", "ECDSAP256", "ECDSAP384", "ECDSAP521", "ED25519"}) {
    CAPTURE(type);
    api::FieldErrors errors;
    const std::string key = key_of_stub(*make_stub_request(*make_pod_key(type)), errors);
    CHECK(errors.empty());
    const std::string cert = *sign_svid(ca, {"spiffe://cluster.local/ns/a/sa/b", key, now, now + seconds(3600)});
    CHECK(signed_by(cert, ca.cert_pem));
    CHECK(is_issued_to(cert, key));
    CHECK(!is_issued_to(ca.cert_pem, key));
    const CertificateInfo info = *parse_certificate(cert);
    CHECK((info.server && info.client && !info.ca && info.common_name.empty()));
  }
  CHECK(!make_pod_key("RSA2048"));
}

TEST_CASE("pod keys: a stub that is altered, cut or extended is refused") {
  const std::string stub = *make_stub_request(*make_pod_key("ED25519"));
  std::string altered = stub;
  altered.back() ^= 1;
  for (const std::string& bad : {altered, stub.substr(0, stub.size() - 1), stub + "x"}) {
    api::FieldErrors errors;
    CHECK(key_of_stub(bad, errors).empty());
    REQUIRE(errors.causes().size() == 1);
    CHECK(errors.causes()[0].field == "spec.stubPKCS10Request");
  }
}

TEST_CASE("pem: a bundle keeps each certificate once, and nothing else") {
  const KeyPair a = *make_spiffe_ca("a", WallTime(seconds(1))), b = *make_spiffe_ca("b", WallTime(seconds(1)));
  CHECK(distinct_certificates("# note\n" + a.cert_pem + a.key_pem + b.cert_pem + "text\n" + a.cert_pem) ==
        a.cert_pem + b.cert_pem);
  CHECK(distinct_certificates("").empty());
}
