#include "net/podnet/wireguard_keys.h"

#include <doctest/doctest.h>

#include <cstdlib>
#include <filesystem>

#include "lib/base/strings.h"
#include "net/podnet/wireguard.h"

namespace skerry::network {
namespace {

TEST_CASE("wireguard: the public key is the one that `openssl pkey -pubout` derives for X25519") {
  CHECK(base64_encode(public_key_of(*base64_decode("AQIDBAUGBwgJCgsMDQ4PEBESExQVFhcYGRobHB0eHyA="))) ==
        "B6N8vBQgk8i3VdwbEOhstCY3StFqqFPtC9/AsrhtHHw=");
  CHECK(public_key_of("short").empty());
}

TEST_CASE("wireguard: a key is used only once the Node shows it, whenever the node restarts") {
  char name[] = "/tmp/skerry-keys-XXXXXX";
  const std::string dir = mkdtemp(name);
  auto used = [&] { return public_key_of(WireGuardKeys(dir).in_use()); };
  const std::string first = *WireGuardKeys(dir).agree("", false);
  CHECK(used().empty());
  CHECK(*WireGuardKeys(dir).agree("", false) == first);
  CHECK(WireGuardKeys(dir).agree(first, false)->empty());
  CHECK(used() == first);
  CHECK(WireGuardKeys(dir).agree(first, false)->empty());

  const std::string second = *WireGuardKeys(dir).agree(first, true);
  CHECK(second != first);
  CHECK(used() == first);
  CHECK(WireGuardKeys(dir).agree(second, true)->empty());
  CHECK(used() == second);
  CHECK(WireGuardKeys(dir).agree("somebody's", false)->size() == 32);
  CHECK(used() == second);
  std::filesystem::remove_all(dir);
}

}  // namespace
}  // namespace skerry::network
