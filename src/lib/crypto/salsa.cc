#include "lib/crypto/salsa.h"

#include <openssl/core_names.h>
#include <openssl/crypto.h>
#include <openssl/evp.h>

#include <array>
#include <bit>
#include <memory>

namespace skerry::crypt {
namespace {

using Words = std::array<uint32_t, 16>;

uint32_t word_at(std::string_view bytes, size_t at) {
  uint32_t word = 0;
  for (size_t i = 4; i-- > 0;) word = word << 8 | static_cast<unsigned char>(bytes[at + i]);
  return word;
}

void put_word(char* out, uint32_t word) {
  for (int i = 0; i < 4; ++i) out[i] = static_cast<char>(word >> (8 * i));
}

void quarter(Words& x, size_t a, size_t b, size_t c, size_t d) {
  x[b] ^= std::rotl(x[a] + x[d], 7);
  x[c] ^= std::rotl(x[b] + x[a], 9);
  x[d] ^= std::rotl(x[c] + x[b], 13);
  x[a] ^= std::rotl(x[d] + x[c], 18);
}

void twenty_rounds(Words& x) {
  for (int i = 0; i < 10; ++i) {
    quarter(x, 0, 4, 8, 12), quarter(x, 5, 9, 13, 1), quarter(x, 10, 14, 2, 6), quarter(x, 15, 3, 7, 11);
    quarter(x, 0, 1, 2, 3), quarter(x, 5, 6, 7, 4), quarter(x, 10, 11, 8, 9), quarter(x, 15, 12, 13, 14);
  }
}

Words begin_block(std::string_view key, std::string_view input) {
  constexpr std::string_view kConstant = "expand 32-byte k";
  Words x;
  for (size_t i = 0; i < 4; ++i) {
    x[5 * i] = word_at(kConstant, 4 * i);
    x[1 + i] = word_at(key, 4 * i);
    x[6 + i] = word_at(input, 4 * i);
    x[11 + i] = word_at(key, 16 + 4 * i);
  }
  return x;
}

// The key for this nonce's first 16 bytes; the other 8 go into the stream.
std::string derive_key(std::string_view key, std::string_view nonce) {
  Words x = begin_block(key, nonce.substr(0, 16));
  twenty_rounds(x);
  std::string out(32, '\0');
  constexpr size_t kTaken[] = {0, 5, 10, 15, 6, 7, 8, 9};
  for (size_t i = 0; i < 8; ++i) put_word(&out[4 * i], x[kTaken[i]]);
  return out;
}

// `bytes` with the stream of key and nonce over them.
void apply_stream(std::string_view key, std::string_view nonce, std::string& bytes) {
  const std::string own = derive_key(key, nonce);
  std::string input = std::string(nonce.substr(16)) + std::string(8, '\0');
  char block[64];
  for (size_t at = 0; at < bytes.size(); at += sizeof block) {
    const uint64_t number = at / sizeof block;
    put_word(&input[8], static_cast<uint32_t>(number));
    put_word(&input[12], static_cast<uint32_t>(number >> 32));
    const Words begin = begin_block(own, input);
    Words x = begin;
    twenty_rounds(x);
    for (size_t i = 0; i < 16; ++i) put_word(block + 4 * i, x[i] + begin[i]);
    for (size_t i = 0; i < sizeof block && at + i < bytes.size(); ++i) bytes[at + i] ^= block[i];
  }
}

Result<std::string> poly1305(std::string_view key, std::string_view text) {
  struct Free {
    void operator()(EVP_MAC* mac) const { EVP_MAC_free(mac); }
    void operator()(EVP_MAC_CTX* context) const { EVP_MAC_CTX_free(context); }
  };
  const std::unique_ptr<EVP_MAC, Free> mac(EVP_MAC_fetch(nullptr, "POLY1305", nullptr));
  const std::unique_ptr<EVP_MAC_CTX, Free> context(mac ? EVP_MAC_CTX_new(mac.get()) : nullptr);
  std::string tag(kSalsaTag, '\0');
  size_t size = 0;
  const auto bytes = [](std::string_view s) { return reinterpret_cast<const unsigned char*>(s.data()); };
  if (!context || EVP_MAC_init(context.get(), bytes(key), key.size(), nullptr) != 1 ||
      EVP_MAC_update(context.get(), bytes(text), text.size()) != 1 ||
      EVP_MAC_final(context.get(), reinterpret_cast<unsigned char*>(tag.data()), &size, tag.size()) != 1 ||
      size != kSalsaTag)
    return internal_error("OpenSSL has no Poly1305");
  return tag;
}

}  // namespace

// The stream's first 32 bytes are the key of the tag.
Result<std::string> salsa_seal(std::string_view key, std::string_view nonce, std::string_view text) {
  std::string bytes = std::string(32, '\0').append(text);
  apply_stream(key, nonce, bytes);
  const std::string_view all = bytes;
  return TRY(poly1305(all.substr(0, 32), all.substr(32))).append(all.substr(32));
}

Result<std::string> salsa_open(std::string_view key, std::string_view nonce, std::string_view sealed) {
  const Error wrong = internal_error("it does not open");
  if (sealed.size() < kSalsaTag) return wrong;
  std::string bytes = std::string(32, '\0').append(sealed.substr(kSalsaTag));
  apply_stream(key, nonce, bytes);
  const std::string tag = TRY(poly1305(std::string_view(bytes).substr(0, 32), sealed.substr(kSalsaTag)));
  if (CRYPTO_memcmp(tag.data(), sealed.data(), kSalsaTag) != 0) return wrong;
  return bytes.substr(32);
}

}  // namespace skerry::crypt
