// Key: a machine's disk key. A value.
//
// Encrypted data is os::kEncryptedMagic, the key's ID, an AES-GCM box, and a checksum that can repair one bit.
#pragma once

#include <string>
#include <string_view>

#include "lib/base/result.h"

namespace skerry::disk_key {

struct Key {
  // `text` is a recovery key.
  static Result<Key> parse(const std::string& machine, std::string_view text);

  // The machine's fingerprint, followed by 16 digits that verify the secret.
  std::string id() const;
  Result<std::string> encrypt(std::string_view text) const;
  Result<std::string> decrypt(std::string stored) const;

  std::string machine{};  // the fingerprint with which it has enrolled
  std::string secret{};   // 64 hexadecimal digits
};

// The ID of the key that has encrypted `stored`, or empty.
std::string id_in(std::string stored);
inline std::string machine_of(const std::string& id) { return id.substr(0, 32); }
bool is_fingerprint(std::string_view text);

}  // namespace skerry::disk_key
