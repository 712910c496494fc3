#include "kube/auth/key_proof.h"

#include <openssl/hmac.h>

#include "kube/auth/openssl.h"
#include "kube/auth/tokens.h"
#include "lib/base/strings.h"

namespace skerry::auth {
namespace {

const unsigned char* octets_of(std::string_view text) { return reinterpret_cast<const unsigned char*>(text.data()); }

KeyPtr node_key_from(std::string_view bytes) {
  return KeyPtr(EVP_PKEY_new_raw_private_key(EVP_PKEY_ED25519, nullptr, octets_of(bytes), bytes.size()));
}

std::string what_is_signed(const KeyProof& proof, std::string_view node) {
  return "skerry node key 1\n" + std::string(node) + "\n" + proof.challenge + "\n" + proof.tls_key_hash;
}

std::string challenge_of(std::string_view secret, int64_t second) {
  const std::string when = std::to_string(second);
  unsigned char code[EVP_MAX_MD_SIZE] = {};
  HMAC(EVP_sha256(), secret.data(), static_cast<int>(secret.size()), octets_of(when), when.size(), code, nullptr);
  return when + "-" + hex_encode({reinterpret_cast<char*>(code), 16});
}

int64_t second_of(MonoTime time) { return std::chrono::floor<seconds>(time.time_since_epoch()).count(); }

}  // namespace

Result<std::string> public_node_key(std::string_view private_key) {
  const KeyPtr key = node_key_from(private_key);
  unsigned char bytes[kNodeKeyBytes];
  size_t size = sizeof bytes;
  if (!key || EVP_PKEY_get_raw_public_key(key.get(), bytes, &size) != 1) return openssl_error("the node's key");
  return std::string(reinterpret_cast<char*>(bytes), size);
}

Result<std::string> public_key_of(std::string_view private_key_pem) {
  const KeyPtr key = TRY(parse_private_key(private_key_pem));
  unsigned char* bytes = nullptr;
  const int size = i2d_PUBKEY(key.get(), &bytes);
  if (size <= 0) return openssl_error("encoding a public key");
  std::string der(reinterpret_cast<char*>(bytes), static_cast<size_t>(size));
  OPENSSL_free(bytes);
  return der;
}

Result<KeyProof> KeyProof::make(std::string_view private_key, std::string_view node, std::string challenge,
                                std::string_view tls_public_key) {
  KeyProof proof{std::move(challenge), sha256_hex(tls_public_key), ""};
  const std::string text = what_is_signed(proof, node);
  const KeyPtr key = node_key_from(private_key);
  const DigestPtr context(EVP_MD_CTX_new());
  unsigned char signature[64];
  size_t size = sizeof signature;
  if (!key || !context || EVP_DigestSignInit(context.get(), nullptr, nullptr, nullptr, key.get()) != 1 ||
      EVP_DigestSign(context.get(), signature, &size, octets_of(text), text.size()) != 1)
    return openssl_error("signing with the node's key");
  proof.signature.assign(reinterpret_cast<char*>(signature), size);
  return proof;
}

bool KeyProof::is_by(std::string_view public_key, std::string_view node) const {
  const std::string text = what_is_signed(*this, node);
  const KeyPtr key(EVP_PKEY_new_raw_public_key(EVP_PKEY_ED25519, nullptr, octets_of(public_key), public_key.size()));
  const DigestPtr context(EVP_MD_CTX_new());
  const bool good =
      key && context && EVP_DigestVerifyInit(context.get(), nullptr, nullptr, nullptr, key.get()) == 1 &&
      EVP_DigestVerify(context.get(), octets_of(signature), signature.size(), octets_of(text), text.size()) == 1;
  ERR_clear_error();
  return good;
}

std::string KeyProof::format() const { return challenge + "." + tls_key_hash + "." + base64url_encode(signature); }

Result<KeyProof> KeyProof::parse(std::string_view text) {
  const auto parts = split(text, '.');
  auto signature = parts.size() == 3 ? base64url_decode(parts[2]) : std::nullopt;
  if (!signature) return Error(Reason::kBadRequest, "not a proof of a key");
  return KeyProof{std::string(parts[0]), std::string(parts[1]), std::move(*signature)};
}

std::string make_challenge(std::string_view secret, MonoTime now) { return challenge_of(secret, second_of(now)); }

bool is_fresh_challenge(std::string_view challenge, std::string_view secret, MonoTime now) {
  const auto made = parse_int(challenge.substr(0, challenge.find('-')));
  return made && *made >= second_of(now) - 120 && equal_secrets(challenge, challenge_of(secret, *made));
}

}  // namespace skerry::auth
