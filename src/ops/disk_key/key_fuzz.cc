// Encrypted files: no other input decrypts, and any content is read back.
#include <cstdint>
#include <cstdlib>

#include "lib/os/file_cipher.h"
#include "ops/disk_key/key.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const skerry::disk_key::Key key{std::string(32, 'a'), std::string(64, 'b')};
  const std::string input(reinterpret_cast<const char*>(data), size), magic(skerry::os::kEncryptedMagic);
  if (key.decrypt(input) || key.decrypt(magic + input) || key.decrypt(magic + key.id() + input)) std::abort();
  if (key.decrypt(*key.encrypt(input)).value_or(input + "x") != input) std::abort();
  return 0;
}
