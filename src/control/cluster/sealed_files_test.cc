#include "control/cluster/sealed_files.h"

#include <doctest/doctest.h>

using namespace skerry;
using namespace skerry::app;

TEST_CASE("sealed files: they open with the token alone, each as itself") {
  SystemRandom random;
  const Files files = {{"tls/server-ca.key", 0600, "a key"}, {"tls/server-ca.crt", 0644, ""}};
  Files sealed = seal_files(files, "the-token", random).value();
  REQUIRE(sealed.size() == 2);
  CHECK(is_sealed(sealed[0]));
  CHECK(sealed[0].content.find("a key") == std::string::npos);
  sealed.push_back({"tls/cluster-id", 0600, "plain"});
  const Files opened = unseal_files(sealed, "the-token").value();
  CHECK(opened[0].content == "a key");
  CHECK(opened[1].content.empty());
  CHECK(opened[2].content == "plain");
  CHECK(!unseal_files(sealed, "another-token"));
  std::swap(sealed[0].name, sealed[1].name);
  CHECK(!unseal_files(sealed, "the-token"));
}
