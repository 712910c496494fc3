// FileCipher: encrypts chosen files inside write_file_atomic() and read_file(), so that no caller can forget to.
//
// A process has no cipher unless its data directory is sealed (ops/disk_key). All functions are thread-safe.
#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "lib/base/result.h"

namespace skerry::os {

// The first bytes of everything that a FileCipher has encrypted.
inline constexpr std::string_view kEncryptedMagic{"\0skerry1", 8};
inline constexpr size_t kMaxEncryptionOverhead = 128;

class FileCipher {
 public:
  enum class Access { kRead, kWrite };

  virtual ~FileCipher() = default;
  virtual bool covers(const std::string& path, Access access) const = 0;
  virtual Result<std::string> encrypt(std::string_view text) const = 0;
  // Gone if `stored` is damaged.
  virtual Result<std::string> decrypt(std::string stored) const = 0;
};

// It takes precedence over earlier ones, and lives as long as the process.
void add_file_cipher(std::unique_ptr<const FileCipher> cipher);
// If so, secrets must not reach a disk in any other way either.
bool has_file_cipher();
// Null if that file is stored as it is.
const FileCipher* cipher_for(const std::string& path, FileCipher::Access access = FileCipher::Access::kWrite);
// Returns `stored`, which is from that file, unchanged unless it is encrypted.
Result<std::string> decrypt_stored(const std::string& path, std::string stored);

}  // namespace skerry::os
