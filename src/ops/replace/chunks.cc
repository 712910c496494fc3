#include "ops/replace/chunks.h"

#include <utility>

#include "lib/base/strings.h"
#include "lib/crypto/box.h"
#include "lib/crypto/primitives.h"
#include "lib/crypto/sha256.h"

namespace skerry::estate {
namespace {

ContentChunker::Parameters keyed_chunking(const std::string& secret, int bits) {
  ContentChunker::Parameters parameters{
      .min_bytes = size_t{1} << (bits - 2), .max_bytes = size_t{4} << bits, .zero_bits = bits};
  for (size_t i = 0; i < parameters.gear.size(); ++i)
    for (const char byte : crypt::hmac_sha256(secret, "cut " + std::to_string(i)))
      parameters.gear[i] = parameters.gear[i] << 8 | static_cast<unsigned char>(byte);
  return parameters;
}

}  // namespace

std::vector<std::string> ids_in(std::string_view list) {
  std::vector<std::string> ids;
  for (; list.size() >= kIdLetters; list.remove_prefix(kIdLetters)) ids.emplace_back(list.substr(0, kIdLetters));
  return ids;
}

bool is_chunk_id(std::string_view id) {
  return id.size() == kIdLetters &&
         id.find_first_not_of("ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_") == id.npos;
}

std::string chunk_id(const std::string& secret, std::string_view plain) {
  return base64url_encode(crypt::hmac_sha256(crypt::hmac_sha256(secret, "name"), plain)).substr(0, kIdLetters);
}

Result<std::string> seal_chunk(const std::string& secret, const std::string& id, std::string_view plain,
                               Random& random) {
  return crypt::seal(crypt::Method::kAesGcm, crypt::hmac_sha256(secret, "seal"), id, plain, random);
}

Result<std::string> open_chunk(const std::string& secret, const std::string& id, std::string_view sealed) {
  return crypt::unseal(crypt::Method::kAesGcm, crypt::hmac_sha256(secret, "seal"), id, sealed);
}

std::string pack_id(std::string_view pack) { return base64url_encode(crypt::sha256(pack)).substr(0, kIdLetters); }

Result<std::string> open_object(const std::string& secret, const std::string& id, std::string_view stored) {
  if (pack_id(stored) == id) return std::string(stored);
  return open_chunk(secret, id, stored);
}

Chunker::Chunker(const std::string& secret, Size size, Take take)
    : ContentChunker(keyed_chunking(secret, static_cast<int>(size)), std::move(take)) {}

}  // namespace skerry::estate
