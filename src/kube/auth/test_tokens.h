// Tokens of others for tests, signed with any algorithm.
#pragma once

#include <openssl/rsa.h>

#include <string>

#include "kube/auth/jwt.h"
#include "kube/auth/openssl.h"
#include "lib/base/strings.h"

namespace skerry::auth {

struct TestIssuer {
  KeyPtr key;
  std::string algorithm;

  static TestIssuer es256() { return {KeyPtr(EVP_EC_gen("P-256")), "ES256"}; }
  static TestIssuer rsa(std::string algorithm, int bits = 2048) {
    return {KeyPtr(EVP_RSA_gen(static_cast<size_t>(bits))), std::move(algorithm)};
  }
  std::string public_pem() const {
    const BioPtr bio(BIO_new(BIO_s_mem()));
    PEM_write_bio_PUBKEY(bio.get(), key.get());
    char* data = nullptr;
    const long size = BIO_get_mem_data(bio.get(), &data);
    return {data, static_cast<size_t>(size)};
  }
  Json key_set(const std::string& id) const {
    Json jwk = JwtKey::from_pem(public_pem()).value().front().public_jwk();
    jwk["kid"] = id;
    return {{"keys", Json::array({jwk})}};
  }
  std::string sign(const Json& claims, const std::string& id = "") const {
    Json header = {{"alg", algorithm}};
    if (!id.empty()) header["kid"] = id;
    const std::string text = base64url_encode(json::dump(header)) + "." + base64url_encode(json::dump(claims));
    return text + "." + base64url_encode(signature(text));
  }

 private:
  std::string signature(const std::string& text) const {
    if (algorithm == "ES256") return sign_es256(key.get(), text).value();
    const EVP_MD* digest = algorithm.ends_with("512") ? EVP_sha512() : EVP_sha256();
    const DigestPtr context(EVP_MD_CTX_new());
    EVP_PKEY_CTX* padding = nullptr;
    EVP_DigestSignInit(context.get(), &padding, digest, nullptr, key.get());
    if (algorithm.starts_with("PS")) {
      EVP_PKEY_CTX_set_rsa_padding(padding, RSA_PKCS1_PSS_PADDING);
      EVP_PKEY_CTX_set_rsa_pss_saltlen(padding, RSA_PSS_SALTLEN_DIGEST);
    }
    auto* data = reinterpret_cast<const unsigned char*>(text.data());
    size_t size = 0;
    EVP_DigestSign(context.get(), nullptr, &size, data, text.size());
    std::string out(size, '\0');
    EVP_DigestSign(context.get(), reinterpret_cast<unsigned char*>(out.data()), &size, data, text.size());
    out.resize(size);
    return out;
  }
};

}  // namespace skerry::auth
