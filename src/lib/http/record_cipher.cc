#include "lib/http/record_cipher.h"

#include <openssl/evp.h>
#include <openssl/hmac.h>

#include <algorithm>
#include <cstring>
#include <string>
#include <utility>

namespace skerry::http {

struct RecordCipher::Suite {
  uint16_t number;
  const EVP_CIPHER* (*cipher)();
  const EVP_MD* (*hash)();
  size_t key_bytes, secret_bytes;
};

RecordCipher::RecordCipher(uint16_t suite, const TrafficSecret& reading, const TrafficSecret& writing)
    : reading_{reading}, writing_{writing} {
  static constexpr Suite kSuites[] = {{0x1301, EVP_aes_128_gcm, EVP_sha256, 16, 32},
                                      {0x1302, EVP_aes_256_gcm, EVP_sha384, 32, 48},
                                      {0x1303, EVP_chacha20_poly1305, EVP_sha256, 32, 32}};
  const Suite* found = std::ranges::find(kSuites, suite, &Suite::number);
  if (found == std::end(kSuites)) return;
  suite_ = found;
  context_ = EVP_CIPHER_CTX_new();
  const bool ready = context_ && EVP_CipherInit_ex2(context_, suite_->cipher(), nullptr, nullptr, 1, nullptr) == 1 &&
                     derive_keys(reading_) && derive_keys(writing_);
  if (!ready) EVP_CIPHER_CTX_free(std::exchange(context_, nullptr));
}

RecordCipher::~RecordCipher() {
  EVP_CIPHER_CTX_free(context_);
  OPENSSL_cleanse(&reading_, sizeof reading_);
  OPENSSL_cleanse(&writing_, sizeof writing_);
}

// HKDF-Expand-Label with an empty context. No output is longer than the hash, so it takes one HMAC.
bool RecordCipher::expand(const TrafficSecret& secret, std::string_view label, unsigned char* out, size_t size) const {
  constexpr std::string_view kPrefix = "tls13 ";
  std::string info{'\0', static_cast<char>(size), static_cast<char>(kPrefix.size() + label.size())};
  info.append(kPrefix).append(label).append({'\0', '\1'});
  unsigned char block[EVP_MAX_MD_SIZE];
  const bool made = HMAC(suite_->hash(), secret.bytes.data(), static_cast<int>(suite_->secret_bytes),
                         reinterpret_cast<const unsigned char*>(info.data()), info.size(), block, nullptr) != nullptr;
  if (made) std::memcpy(out, block, size);
  OPENSSL_cleanse(block, sizeof block);
  return made;
}

bool RecordCipher::derive_keys(Direction& direction) {
  keyed_for_ = nullptr;
  return expand(direction.secret, "key", direction.key.data(), suite_->key_bytes) &&
         expand(direction.secret, "iv", direction.iv.data(), direction.iv.size());
}

bool RecordCipher::update(Direction& direction) {
  TrafficSecret& secret = direction.secret;
  if (!expand(secret, "traffic upd", secret.bytes.data(), suite_->secret_bytes) || !derive_keys(direction))
    return false;
  secret.records = 0;
  return true;
}

bool RecordCipher::begin_record(Direction& direction, const char* header) {
  auto nonce = direction.iv;
  const uint64_t sequence = direction.secret.records++;
  for (size_t i = 0; i < sizeof sequence; i++)
    nonce[nonce.size() - 1 - i] ^= static_cast<unsigned char>(sequence >> (8 * i));
  const unsigned char* key = std::exchange(keyed_for_, nullptr) == &direction ? nullptr : direction.key.data();
  if (EVP_CipherInit_ex2(context_, nullptr, key, nonce.data(), &direction == &writing_ ? 1 : 0, nullptr) != 1)
    return false;
  keyed_for_ = &direction;
  int n = 0;
  return EVP_CipherUpdate(context_, nullptr, &n, reinterpret_cast<const unsigned char*>(header), kHeaderBytes) == 1;
}

bool RecordCipher::seal(Type type, char* record, size_t size) {
  const size_t length = size + 1 + kTagBytes;
  const char header[kHeaderBytes] = {static_cast<char>(Type::kData), 3, 3, static_cast<char>(length >> 8),
                                     static_cast<char>(length)};
  std::memcpy(record, header, kHeaderBytes);
  auto* const content = reinterpret_cast<unsigned char*>(record + kHeaderBytes);
  content[size] = static_cast<unsigned char>(type);
  unsigned char* const tag = content + size + 1;
  int n = 0;
  return begin_record(writing_, record) &&
         EVP_CipherUpdate(context_, content, &n, content, static_cast<int>(size + 1)) == 1 &&
         EVP_CipherFinal_ex(context_, tag, &n) == 1 &&
         EVP_CIPHER_CTX_ctrl(context_, EVP_CTRL_AEAD_GET_TAG, kTagBytes, tag) == 1;
}

std::optional<RecordCipher::Content> RecordCipher::open(std::string_view record, char* content) {
  if (record.size() < kOverheadBytes) return std::nullopt;
  size_t size = record.size() - kHeaderBytes - kTagBytes;
  const auto* const sealed = reinterpret_cast<const unsigned char*>(record.data() + kHeaderBytes);
  auto* const out = reinterpret_cast<unsigned char*>(content);
  int n = 0;
  const bool authentic =
      begin_record(reading_, record.data()) &&
      EVP_CIPHER_CTX_ctrl(context_, EVP_CTRL_AEAD_SET_TAG, kTagBytes, const_cast<unsigned char*>(sealed + size)) == 1 &&
      EVP_CipherUpdate(context_, out, &n, sealed, static_cast<int>(size)) == 1 &&
      EVP_CipherFinal_ex(context_, out + size, &n) == 1;
  if (!authentic) return std::nullopt;
  do {
    size--;
  } while (size > 0 && out[size] == 0);
  return Content{static_cast<Type>(out[size]), size};
}

}  // namespace skerry::http
