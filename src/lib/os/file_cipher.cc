#include "lib/os/file_cipher.h"

#include <atomic>

namespace skerry::os {
namespace {

struct CipherLink {
  std::unique_ptr<const FileCipher> cipher;
  const CipherLink* earlier;
};

// It has no lock and no constructor, because files are also written after fork() and before main().
constinit std::atomic<const CipherLink*> newest_cipher{nullptr};

}  // namespace

void add_file_cipher(std::unique_ptr<const FileCipher> cipher) {
  auto* link = new CipherLink{std::move(cipher), newest_cipher.load()};
  while (!newest_cipher.compare_exchange_weak(link->earlier, link)) {
  }
}

bool has_file_cipher() { return newest_cipher.load() != nullptr; }

const FileCipher* cipher_for(const std::string& path, FileCipher::Access access) {
  for (const CipherLink* link = newest_cipher.load(); link != nullptr; link = link->earlier)
    if (link->cipher->covers(path, access)) return link->cipher.get();
  return nullptr;
}

Result<std::string> decrypt_stored(const std::string& path, std::string stored) {
  const FileCipher* cipher =
      stored.starts_with(kEncryptedMagic) ? cipher_for(path, FileCipher::Access::kRead) : nullptr;
  if (cipher == nullptr) return stored;
  auto text = cipher->decrypt(std::move(stored));
  if (!text) return Error(text.error().reason, "cannot decrypt " + path + ": " + text.error().message);
  return text;
}

}  // namespace skerry::os
