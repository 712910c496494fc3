#include "kube/auth/k3s_password.h"

#include <doctest/doctest.h>

namespace skerry::auth {

TEST_CASE("k3s password: a hash matches its password, and one that is malformed or too costly is refused") {
  // Computed with Python's hashlib.scrypt.
  const std::string key = "QGl2FYDWSnNFuq8pG2vUeSVm26J4tZWkCy+MDrM5ySRPia/+7maIKH4VRd+OJUOpelbZGQo4H45N9Sjpo7R/+g";
  const auto hash = K3sPasswordHash::parse("$1:00f1e2d3c4b5a697:15:8:1:" + key);
  REQUIRE(hash);
  CHECK(hash->matches("0123456789abcdef0123456789abcdef").value());
  CHECK_FALSE(hash->matches("0123456789abcdef0123456789abcdee").value());
  for (const char* head : {"$2:00:15:8:1:", "$1::15:8:1:", "$1:0:15:8:1:", "$1:0g:15:8:1:", "$1:00:16:8:1:",
                           "$1:00:-1:8:1:", "$1:00:15:9:1:", "$1:00:15:0:1:", "$1:00:15:8:2:", "$1:00:15:8:"})
    CHECK_MESSAGE(!K3sPasswordHash::parse(head + key), head);
  CHECK_FALSE(K3sPasswordHash::parse("$1:00:15:8:1:"));
  CHECK_FALSE(K3sPasswordHash::parse("$1:00:15:8:1:AA"));
}

}  // namespace skerry::auth
