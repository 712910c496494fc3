#include "kube/auth/bundle.h"

#include <doctest/doctest.h>

#include "kube/auth/pki.h"
#include "kube/auth/test_tokens.h"
#include "kube/auth/tokens.h"
#include "lib/base/testing/temp_dir.h"
#include "lib/os/files.h"

namespace skerry::auth {
namespace {

// SEC1 or PKCS#1, as k3s writes its keys.
std::string traditional_pem(EVP_PKEY* key) {
  const BioPtr bio(BIO_new(BIO_s_mem()));
  PEM_write_bio_PrivateKey_traditional(bio.get(), key, nullptr, nullptr, 0, nullptr, nullptr);
  char* data = nullptr;
  const long size = BIO_get_mem_data(bio.get(), &data);
  return {data, static_cast<size_t>(size)};
}

// It has no key identifiers, and is self-signed if there is no issuer.
struct UserCa {
  explicit UserCa(const std::string& name, const UserCa* issuer = nullptr, const char* end = "20400101000000Z",
                  const char* constraints = "critical,CA:TRUE") {
    const UserCa& signer = issuer != nullptr ? *issuer : *this;
    X509* c = cert.get();
    REQUIRE((X509_set_version(c, X509_VERSION_3) && set_serial(c) && set_times(c, "20200101000000Z", end) &&
             X509_set_pubkey(c, key.get()) && add_name_entry(X509_get_subject_name(c), NID_commonName, name) &&
             X509_set_issuer_name(c, X509_get_subject_name(signer.cert.get())) &&
             add_extension(c, signer.cert.get(), NID_basic_constraints, constraints) &&
             X509_sign(c, signer.key.get(), EVP_sha256()) > 0));
    pem = to_pem(c).value();
  }
  std::string der_hash() const {
    const size_t begin = pem.find('\n') + 1;
    return sha256_hex(base64_decode(pem.substr(begin, pem.find("-----END") - begin)).value());
  }

  KeyPtr key = TestIssuer::es256().key;
  CertPtr cert{X509_new()};
  std::string pem;
};

struct SuppliedFiles {
  SuppliedFiles() { options.dir = dir.path(); }
  void put(const std::string& name, const std::string& text) const {
    if (!text.empty()) REQUIRE(os::write_file_atomic(options.dir + "/" + name, text));
  }
  std::string get(const std::string& name) const { return os::read_file(options.dir + "/" + name).value_or(""); }
  Result<Pki> open() const { return Pki::open(options, SystemClock()); }

  test_support::TempDir dir;
  PkiOptions options;
};

}  // namespace

TEST_CASE("bundle: the hash of a root pins only a CA that descends from it") {
  const UserCa root("root"), middle("middle", &root, "20210101000000Z"), ca("ca", &middle), stranger("stranger");
  const std::string file = ca.pem + middle.pem + root.pem;
  CHECK(token_hashes_of(file) == std::vector{root.der_hash(), sha256_hex(file)});
  CHECK(token_hashes_of(root.pem) == std::vector{sha256_hex(root.pem)});
  for (const std::string& hash : {root.der_hash(), sha256_hex(file), std::string()})
    CHECK(pinned_ca(file, hash) == ca.pem);
  CHECK(pinned_ca(file + stranger.pem, root.der_hash()) == ca.pem);
  CHECK_FALSE(pinned_ca(file + stranger.pem, stranger.der_hash()));
  CHECK_FALSE(pinned_ca(stranger.pem + file, root.der_hash()));
  CHECK_FALSE(pinned_ca("no certificate", root.der_hash()));

  const UserCa leaf("leaf", &root, "20400101000000Z", "CA:FALSE"), under_leaf("under", &leaf);
  CHECK_FALSE(pinned_ca(leaf.pem + root.pem, root.der_hash()));
  CHECK_FALSE(pinned_ca(under_leaf.pem + leaf.pem + root.pem, root.der_hash()));

  CHECK(expiry_of_chain(file) == parse_rfc3339("2021-01-01T00:00:00Z"));
  CHECK_FALSE(expiry_of_chain(Authority::create("own").value().cert_pem()));
}

TEST_CASE("bundle: the issuers of a user's CA are published but not trusted, also after a rotation") {
  const UserCa root("root"), ca("ca", &root);
  const SuppliedFiles files;
  const std::string chain = ca.pem + root.pem;
  files.put("server-ca.crt", chain);
  files.put("server-ca.key", traditional_pem(ca.key.get()));
  const Pki before = files.open().value();
  CHECK(before.trusted(before.server_ca()) == ca.pem);
  CHECK(before.published_server_ca() == chain);
  CHECK(before.ca_hashes() == std::vector{root.der_hash(), sha256_hex(chain)});

  files.put(kPendingFile, plan_rotation(files.options.dir, Rotation::kAuthorities).value());
  const Pki after = files.open().value();
  CHECK(after.trusted(after.server_ca()) == after.server_ca().cert_pem() + ca.pem);
  CHECK(after.server_ca_named(root.der_hash()) == chain);
  CHECK(after.server_ca_named("") == after.server_ca().cert_pem());
}

TEST_CASE("bundle: unusable CA files are reported and left as they are") {
  const UserCa ca("ca"), other("other"), leaf("leaf", &ca, "20400101000000Z", "CA:FALSE");
  const std::string key = traditional_pem(ca.key.get());
  const struct {
    std::string cert, key, error;
  } cases[] = {{ca.pem, "", "client-ca.key is missing"},
               {"", key, "client-ca.crt is missing"},
               {other.pem, key, "client-ca.crt: the CA's key does not match"},
               {ca.pem, "text", "client-ca.key: it contains no unencrypted key"},
               {"text", key, "client-ca.crt: it contains no certificate"},
               {ca.pem + key, key, "client-ca.crt: it contains a private key"},
               {leaf.pem, traditional_pem(leaf.key.get()), "client-ca.crt: its first certificate is not a CA"}};
  for (const auto& c : cases) {
    CAPTURE(c.error);
    const SuppliedFiles files;
    files.put("client-ca.crt", c.cert);
    files.put("client-ca.key", c.key);
    const auto pki = files.open();
    REQUIRE_FALSE(pki);
    CHECK(pki.error().message.find(c.error) != std::string::npos);
    CHECK(files.get("client-ca.crt") == c.cert);
    CHECK(files.get("client-ca.key") == c.key);
  }
}

TEST_CASE("bundle: the key that an interrupted first start left is kept") {
  const SuppliedFiles files;
  const std::string key = make_private_key().value();
  files.put("server-ca.key", key);
  REQUIRE(files.open());
  CHECK(files.get("server-ca.key") == key);
  CHECK(files.open());
}

TEST_CASE("bundle: the first key of a rotated service.key signs, and all of its keys verify") {
  const SystemClock clock;
  const std::string keys[] = {traditional_pem(TestIssuer::rsa("RS256").key.get()),
                              traditional_pem(TestIssuer::rsa("RS256").key.get()), make_private_key().value()};
  const auto signer = [](const std::string& pem) { return TokenSigner::create(pem, "https://issuer").value(); };
  const TokenSigner rotated = signer(keys[0] + keys[1] + "\n" + keys[2] + "\n");
  ServiceAccountClaims claims;
  claims.ns = claims.name = claims.secret_name = "a";
  for (const std::string& key : keys) CHECK(rotated.verify(signer(key).sign(claims).value(), {}, clock));
  CHECK_FALSE(rotated.verify(signer(make_private_key().value()).sign(claims).value(), {}, clock));
  CHECK(signer(keys[0]).verify(rotated.sign(claims).value(), {}, clock));
}

}  // namespace skerry::auth
