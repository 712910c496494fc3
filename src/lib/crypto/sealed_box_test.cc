#include "lib/crypto/sealed_box.h"

#include <doctest/doctest.h>

namespace skerry::crypt {

TEST_CASE("sealed box: it opens only unchanged, with its key and its purpose") {
  SystemRandom random;
  const std::string key = random.bytes(kX25519KeyBytes);
  const std::string sealed = *seal_to_key(*x25519_public_key(key), "a", "text", random);
  CHECK(unseal_with_key(key, "a", sealed).value_or("") == "text");
  CHECK_FALSE(unseal_with_key(key, "b", sealed));
  CHECK_FALSE(unseal_with_key(random.bytes(kX25519KeyBytes), "a", sealed));
  for (size_t i = 0; i < sealed.size(); ++i) {
    std::string changed = sealed;
    changed[i] ^= 1;
    CHECK_FALSE(unseal_with_key(key, "a", changed));
    CHECK_FALSE(unseal_with_key(key, "a", sealed.substr(0, i)));
  }
  CHECK_FALSE(seal_to_key(std::string(kX25519KeyBytes, '\0'), "a", "text", random));
}

}  // namespace skerry::crypt
