// These cases cover what cosign and the registry of the end-to-end tests do not produce.
#include "lib/oci/signature.h"

#include <doctest/doctest.h>
#include <openssl/x509.h>

#include <map>

#include "lib/base/hash.h"
#include "lib/base/strings.h"
#include "lib/crypto/sha256.h"
#include "lib/oci/signature_download.h"
#include "lib/oci/signature_policy.h"

namespace skerry::oci {
namespace {

const std::string kSignedHex(64, 'a'), kSignedDigest = "sha256:" + kSignedHex;

struct TestSigner {
  std::shared_ptr<EVP_PKEY> key{EVP_PKEY_Q_keygen(nullptr, nullptr, "ED25519"), EVP_PKEY_free};

  std::string pem() const {
    std::string der(static_cast<size_t>(i2d_PUBKEY(key.get(), nullptr)), '\0');
    auto* out = reinterpret_cast<unsigned char*>(der.data());
    i2d_PUBKEY(key.get(), &out);
    return "-----BEGIN PUBLIC KEY-----\r\n" + base64_encode(der) + "\r\n-----END PUBLIC KEY-----\r\n";
  }

  Signature statement(const std::string& predicate = "https://sigstore.dev/cosign/sign/v1",
                      std::string variant = "Ed25519") const {
    const std::string payload =
        R"({"subject":[{"digest":{"sha256":")" + kSignedHex + R"("}}],"predicateType":")" + predicate + "\"}";
    const std::string message =
        "DSSEv1 28 application/vnd.in-toto+json " + std::to_string(payload.size()) + " " + payload;
    const OSSL_PARAM parameters[] = {OSSL_PARAM_construct_utf8_string("instance", variant.data(), 0),
                                     OSSL_PARAM_construct_end()};
    const std::shared_ptr<EVP_MD_CTX> context(EVP_MD_CTX_new(), EVP_MD_CTX_free);
    unsigned char value[64] = {};
    size_t size = sizeof value;
    REQUIRE(EVP_DigestSignInit_ex(context.get(), nullptr, nullptr, nullptr, nullptr, key.get(), parameters) == 1);
    REQUIRE(EVP_DigestSign(context.get(), value, &size, unsigned_bytes(message), message.size()) == 1);
    return {Signature::Format::kDsse, payload, std::string(value, value + size)};
  }

  bool accepts(const Signatures& signatures, const std::string& digest = kSignedDigest) const {
    return verify_signatures(signatures, {digest}, SigningKey::parse(pem()).value()).has_value();
  }
};

struct ReferrersRegistry {
  std::map<std::string, http::ClientResponse> responses;  // The key is the path below the repository.

  http::ClientResponse& put(const std::string& path, const std::string& body, int status = 200) {
    responses[path].status = status;
    responses[path].body = body;
    return responses[path];
  }

  // Returns a list with its descriptor.
  Json add(const std::string& kind, const Json& content) {
    const std::string text = json::dump(content), digest = crypt::sha256_digest(text);
    put(kind + "/" + digest, text);
    const char* field = kind == "blobs" ? "mediaType" : "artifactType";
    return Json::array({json::object_of("digest", digest, field, "application/vnd.dev.sigstore.bundle.v0.3+json")});
  }

  Result<Signatures> download() {
    const auto send = [&](const http::ClientRequest& request, bool, const auto& on_head, const auto& on_chunk) {
      const std::string path = request.url.substr(request.url.find("/app/") + 5);
      http::ClientResponse response = responses.contains(path) ? responses[path] : put(path, "", 404);
      const std::string body = std::exchange(response.body, "");
      if (on_head(response)) on_chunk(body);
      return Result<http::ClientResponse>(response);
    };
    Repository repository({"https://registry.example/v2", "app", "", "", {}}, {}, {send});
    return download_signatures(repository, {kSignedDigest});
  }
};

SignaturePolicy policy_with_scope(const std::string& scope) {
  return {"test", json::object_of("images", Json::array({scope}), "publicKeys", Json::array({TestSigner().pem()}))};
}

TEST_CASE("signature: it counts only for its key, its digest and its exact payload") {
  const TestSigner signer;
  Signature signature = signer.statement();
  CHECK(signer.accepts({TestSigner().statement(), signature}));
  CHECK(signer.accepts({signer.statement("https://sigstore.dev/cosign/sign/v1", "Ed25519ph")}));
  CHECK(!TestSigner().accepts({signature}));
  CHECK(!signer.accepts({signature}, "sha256:" + std::string(64, 'b')));
  CHECK(!signer.accepts({signer.statement("https://slsa.dev/provenance/v1")}));
  signature.payload += " ";
  CHECK(!signer.accepts({signature}));
}

TEST_CASE("signature: a key file may have several keys, but no weak or incomplete one") {
  const std::string pem = TestSigner().pem();
  CHECK(SigningKey::parse("\xEF\xBB\xBF# A comment.\n" + pem + pem).value().size() == 2);
  const TestSigner weak{{EVP_PKEY_Q_keygen(nullptr, nullptr, "RSA", size_t{1024}), EVP_PKEY_free}};
  for (const std::string& text :
       {std::string(), pem + weak.pem(), pem + pem.substr(0, 50), pem.substr(0, 30) + pem.substr(34)})
    CHECK(!SigningKey::parse(text));
}

TEST_CASE("signature: the referrers API is read to its last page, and an outage is not taken for an unsigned image") {
  ReferrersRegistry registry;
  const std::string referrers = "referrers/" + kSignedDigest;
  registry.put(referrers, "", 405);
  CHECK(registry.download().value().empty());
  registry.put(referrers, "", 503);
  CHECK(!registry.download());

  const TestSigner signer;
  const Signature signature = signer.statement();
  Json envelope =
      json::object_of("payloadType", "application/vnd.in-toto+json", "payload", base64_encode(signature.payload));
  envelope["signatures"].push_back(json::object_of("sig", base64_encode(signature.value)));
  const Json manifest = json::object_of("layers", registry.add("blobs", json::object_of("dsseEnvelope", envelope)));
  registry.put(referrers, "{}").headers.set("Link", "</v2/app/second>; rel=\"next\"");
  registry.put("second", json::dump(json::object_of("manifests", registry.add("manifests", manifest))));
  registry.put("manifests/sha256-" + kSignedHex + ".sig", "", 500);
  CHECK(signer.accepts(registry.download().value()));
}

TEST_CASE("signature policy: a scope covers every spelling of its repositories, and no others") {
  struct Case {
    const char *scope, *registry, *path;
    bool is_covered;
  };
  for (const Case& one : {Case{"a.example/shop", "A.Example:0443", "shop/till", true},
                          {"A.example:443/shop/", "a.example", "shop", true},
                          {"a.example/shop", "a.example", "shopping", false},
                          {"a.example", "a.example.org", "shop", false},
                          {"a.example", "a.example:5000", "shop", false},
                          {"a.example:5000", "a.example:05000", "shop", true},
                          {"[fd00::1]", "[FD00:0::1]:443", "shop", true},
                          {"*.a.example", "x.y.a.example:5000", "shop", true},
                          {"*.a.example", "xa.example", "shop", false},
                          {"docker.io/library", "Index.Docker.io:443", "nginx", true},
                          {"docker.io/nginx", "docker.io", "library/nginx", true},
                          {"docker.io/nginx", "docker.io", "nginx/unit", true}}) {
    const SignaturePolicy policy = policy_with_scope(one.scope);
    CAPTURE(std::string(one.scope) + " " + one.registry);
    CHECK(policy.validity().has_value());
    CHECK(policy.covers(canonical_repository(one.registry, one.path)) == one.is_covered);
  }
}

TEST_CASE("signature policy: an invalid scope covers everything and trusts no key") {
  for (const std::string scope :
       {"", "nginx", "nginx:1.27", "shop/till", "a.example/*", "a.example/till:1", "a*.example", "https://a.example",
        "a.example//b", "a.example/Shop", "**", " a.example"}) {
    const SignaturePolicy policy = policy_with_scope(scope);
    CAPTURE(scope);
    CHECK((!policy.validity() && policy.keys().empty() && policy.covers("other.example/app")));
  }
}

}  // namespace
}  // namespace skerry::oci
