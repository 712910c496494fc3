#include "ops/replace/chunks.h"

#include <algorithm>

#include "lib/base/strings.h"
#include "lib/crypto/box.h"
#include "lib/crypto/primitives.h"

namespace skerry::estate {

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

Chunker::Chunker(const std::string& secret, Size size, Take take)
    : bits_(static_cast<int>(size)), take_(std::move(take)) {
  for (size_t i = 0; i < gear_.size(); ++i) {
    gear_[i] = 0;
    for (const char byte : crypt::hmac_sha256(secret, "cut " + std::to_string(i)))
      gear_[i] = gear_[i] << 8 | static_cast<unsigned char>(byte);
  }
}

Status Chunker::add(std::string_view bytes) {
  const size_t least = size_t{1} << (bits_ - 2), most = size_t{4} << bits_;
  const uint64_t* const gear = gear_.data();
  const uint64_t cut_below = uint64_t{1} << (64 - bits_);
  while (!bytes.empty()) {
    const auto* data = crypt::data_of(bytes);
    const size_t had = chunk_.size(), end = std::min(bytes.size(), most - had);
    size_t at = std::min(end, least - std::min(least, had));
    uint64_t hash = hash_;
    bool cut = false;
    while (at < end && !cut) cut = (hash = (hash << 1) + gear[data[at++]]) < cut_below;
    hash_ = hash;
    chunk_.append(bytes.substr(0, at));
    bytes.remove_prefix(at);
    if (cut || chunk_.size() == most) TRY(finish());
  }
  return {};
}

Status Chunker::finish() {
  if (!chunk_.empty()) TRY(take_(chunk_));
  chunk_.clear();
  hash_ = 0;
  return {};
}

}  // namespace skerry::estate
