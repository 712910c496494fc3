#include "lib/crypto/sha256.h"

#include <fcntl.h>
#include <unistd.h>

#include <cerrno>

#include "lib/base/strings.h"
#include "lib/os/fd.h"

namespace skerry::crypt {

// OpenSSL 3 deprecates these functions in favor of EVP. The header explains why they are used.
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wdeprecated-declarations"

Sha256::Sha256() { SHA256_Init(&state_); }

Sha256& Sha256::add(std::string_view bytes) {
  SHA256_Update(&state_, bytes.data(), bytes.size());
  return *this;
}

std::string Sha256::bytes() const {
  std::string hash(SHA256_DIGEST_LENGTH, '\0');
  SHA256_CTX copy = state_;
  SHA256_Final(reinterpret_cast<unsigned char*>(hash.data()), &copy);
  return hash;
}

#pragma GCC diagnostic pop

std::string Sha256::digest() const { return "sha256:" + hex_encode(bytes()); }

std::string sha256(std::string_view data) { return Sha256().add(data).bytes(); }
std::string sha256_hex(std::string_view data) { return hex_encode(sha256(data)); }
std::string sha256_digest(std::string_view data) { return Sha256().add(data).digest(); }

Result<std::string> sha256_of_file(const std::string& path) {
  const os::Fd file(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
  if (!file) return errno_error("open " + path, errno);
  Sha256 hash;
  std::string buffer(64 << 10, '\0');
  for (;;) {
    const ssize_t size = TEMP_FAILURE_RETRY(::read(file.get(), buffer.data(), buffer.size()));
    if (size < 0) return errno_error("read " + path, errno);
    if (size == 0) return hash.digest();
    hash.add({buffer.data(), static_cast<size_t>(size)});
  }
}

}  // namespace skerry::crypt
