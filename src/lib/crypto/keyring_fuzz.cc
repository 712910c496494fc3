// Any text as an EncryptionConfiguration: what is taken can be written and read again, and opens what it has sealed.
#include "lib/crypto/keyring.h"

#include <cstdlib>

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace skerry;
  const std::string_view text(reinterpret_cast<const char*>(data), size), path = "/registry/secrets/a/b";
  const auto ring = crypt::Keyring::parse(text);
  if (!ring) return 0;
  if (!crypt::Keyring::parse(ring->text())) abort();
  const crypt::Key* key = ring->key_for(path);
  if (key == nullptr) return 0;
  SystemRandom random;
  const std::string sealed = *ring->seal(*key, path, text, random);
  if (const auto opened = ring->unseal(path, sealed); !opened || *opened != text) abort();
  (void)ring->unseal(path, sealed.substr(0, size % 128));
  return 0;
}
