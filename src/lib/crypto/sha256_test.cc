#include "lib/crypto/sha256.h"

#include <doctest/doctest.h>

#include "lib/base/random.h"
#include "lib/base/testing/shell.h"
#include "lib/base/testing/temp_dir.h"
#include "lib/os/files.h"

namespace skerry::crypt {

TEST_CASE("sha256: strings, streams and files agree with sha256sum") {
  const test_support::TempDir dir;
  for (const size_t size : {0, 56, 200'000}) {
    const std::string data = SeededRandom(size).bytes(size);
    REQUIRE(os::write_file_atomic(dir / "f", data));
    const std::string hex = test_support::shell_output("sha256sum f", dir.path()).substr(0, 64);
    CHECK(sha256_hex(data) == hex);
    CHECK(Sha256().add(data.substr(0, size / 3)).add(data.substr(size / 3)).digest() == "sha256:" + hex);
    CHECK(sha256_of_file(dir / "f").value() == "sha256:" + hex);
  }
  CHECK(!sha256_of_file(dir / "missing"));
}

}  // namespace skerry::crypt
