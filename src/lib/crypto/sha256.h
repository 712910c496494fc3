// SHA-256 of a string, a stream or a file.
//
// It calls OpenSSL's hash function directly. The EVP interface would load OpenSSL's providers, which take more memory
// than a witness may use, and would take a lock for each hash.
#pragma once

#include <openssl/sha.h>

#include <string>
#include <string_view>

#include "lib/base/result.h"

namespace skerry::crypt {

class Sha256 {
 public:
  Sha256();
  Sha256& add(std::string_view bytes);

  // Both return the hash of what has been added so far.
  std::string bytes() const;   // 32 bytes
  std::string digest() const;  // "sha256:<hex>", as in OCI images

 private:
  SHA256_CTX state_{};
};

std::string sha256(std::string_view data);                    // 32 bytes
std::string sha256_hex(std::string_view data);                // 64 lowercase digits
std::string sha256_digest(std::string_view data);             // "sha256:<hex>"
Result<std::string> sha256_of_file(const std::string& path);  // "sha256:<hex>"

}  // namespace skerry::crypt
