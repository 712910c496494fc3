#include "kube/auth/signing_request.h"

#include <doctest/doctest.h>

#include "kube/auth/test_request.h"

using namespace skerry;
using namespace skerry::auth;

namespace {

using Texts = std::vector<std::string>;

const Texts kClientUse = {"digital signature", "key encipherment", "client auth"};
const Texts kServerUse = {"digital signature", "key encipherment", "server auth"};

std::string refusal(std::string_view signer, const TestRequest& asked, const Texts& usages) {
  auto request = SigningRequest::parse(asked.pem);
  REQUIRE(request);
  auto grant = check_request(signer, *request, usages);
  return grant ? "" : grant.error().message;
}

}  // namespace

TEST_CASE("signing requests: each signer signs what Kubernetes' does, and says why not in its words") {
  struct Row {
    std::string_view signer;
    const char* name;
    Texts organizations, beside, usages;
    const char* refusal;
  };
  const Texts nodes = {"system:nodes"};
  const char* node = "system:node:n1";
  const Row rows[] = {
      {kClientSigner, "jane", {"dev"}, {}, kClientUse, ""},
      {kClientSigner, "jane", {}, {"DNS:x"}, {"client auth"}, ""},
      {kClientSigner, "jane", {}, {}, kServerUse, "invalid usage for client certificate: server auth"},
      {kClientSigner,
       "jane",
       {},
       {},
       {"digital signature"},
       "missing required usage for client certificate: client auth"},
      {kClientSigner, "jane", {}, {}, {"client auth", "cert sign"}, "invalid usage for client certificate: cert sign"},
      {kClientSigner, "jane", {"dev", "system:masters"}, {}, kClientUse, "use of group system:masters is not allowed"},
      {kClientSigner, "jane", {"skerry:join"}, {}, kClientUse, "use of group skerry:join is not allowed"},
      {kKubeletClientSigner, node, nodes, {}, kClientUse, ""},
      {kKubeletClientSigner, node, nodes, {}, {"client auth", "digital signature"}, ""},
      {kKubeletClientSigner, node, {}, {}, kClientUse, "subject organization is not system:nodes"},
      {kKubeletClientSigner, node, {"system:nodes", "a"}, {}, kClientUse, "subject organization is not system:nodes"},
      {kKubeletClientSigner, node, nodes, {"DNS:x"}, kClientUse, "DNS subjectAltNames are not allowed"},
      {kKubeletClientSigner, node, nodes, {"IP:10.0.0.1"}, kClientUse, "IP subjectAltNames are not allowed"},
      {kKubeletClientSigner, node, nodes, {"email:a@b"}, kClientUse, "Email subjectAltNames are not allowed"},
      {kKubeletClientSigner, node, nodes, {"URI:http://a"}, kClientUse, "URI subjectAltNames are not allowed"},
      {kKubeletClientSigner, "n1", nodes, {}, kClientUse, "subject common name does not begin with system:node:"},
      {kKubeletClientSigner,
       node,
       nodes,
       {},
       kServerUse,
       "usages did not match [client auth digital signature key encipherment]"},
      {kKubeletServingSigner, node, nodes, {"DNS:n1", "IP:10.0.0.1"}, kServerUse, ""},
      {kKubeletServingSigner, node, nodes, {}, kServerUse, "DNS or IP subjectAltName is required"},
      {kKubeletServingSigner,
       node,
       nodes,
       {"DNS:n1"},
       kClientUse,
       "usages did not match [digital signature key encipherment server auth]"},
      {"kubernetes.io/legacy-unknown",
       "a",
       {},
       {},
       kClientUse,
       "no signer of this cluster's own: kubernetes.io/legacy-unknown"},
  };
  for (const Row& row : rows)
    CHECK_MESSAGE(
        refusal(row.signer, make_test_request(row.name, row.organizations, row.beside), row.usages) == row.refusal,
        row.refusal);
}

TEST_CASE("signing requests: what is none is refused, and so is one for somebody else's key") {
  auto message = [](const std::string& pem) { return SigningRequest::parse(pem).error().message; };
  CHECK(message("") == "PEM block type must be CERTIFICATE REQUEST");
  CHECK(message(*make_private_key()) == "PEM block type must be CERTIFICATE REQUEST");
  CHECK(message("-----BEGIN CERTIFICATE REQUEST-----\nAAAA\n-----END CERTIFICATE REQUEST-----\n") ==
        "the certificate request is malformed");
  CHECK(message(make_test_request("a", {}, {}, true).pem) == "the certificate request is not signed by its own key");
}

TEST_CASE("signing requests: a certificate says what was asked for and granted, and nothing more") {
  const WallTime now{std::chrono::seconds(1800000000)};
  const auto ca = Authority::create("ca");
  REQUIRE(ca);
  const std::string long_name = "system:node:" + std::string(63, 'n');
  const TestRequest made = make_test_request(long_name, {"system:nodes", "two"}, {"DNS:a", "IP:::1"});
  const auto request = SigningRequest::parse(made.pem);
  REQUIRE(request);
  Grant grant;
  grant.digital_signature = grant.client = true;
  grant.uid = "claim";
  grant.not_before = now, grant.not_after = now + std::chrono::hours(1);
  const auto pem = ca->sign(*request, grant);
  REQUIRE(pem);
  CHECK(pem->find("-----BEGIN", 10) == std::string::npos);  // one certificate
  CHECK(ca->signed_this(*pem));
  const auto info = parse_certificate(*pem);
  REQUIRE(info);
  CHECK(info->common_name == long_name);
  CHECK(info->organizations == Texts{"system:nodes", "two"});
  CHECK(info->uid == "claim");
  CHECK(info->dns_names == Texts{"a"});
  CHECK(info->ips == Texts{"::1"});
  CHECK(info->client);
  CHECK(!info->server);
  CHECK(!info->ca);
  CHECK(info->not_before == now);
  CHECK(info->not_after == grant.not_after);
  // It is for the key that was asked with.
  const CertPtr certificate = parse_x509(*pem).value();
  const KeyPtr key = parse_private_key(made.key_pem).value();
  CHECK(X509_check_private_key(certificate.get(), key.get()) == 1);
}
