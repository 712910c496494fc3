#include "ops/wake/wake_on_lan.h"

#include <doctest/doctest.h>

namespace skerry::wake {
namespace {

TEST_CASE("wake: a magic packet repeats the address and names its sender") {
  const std::string packet = magic_packet("02:00:5e:10:00:ff", "till-1");
  REQUIRE(packet.size() == 102 + 6);
  CHECK(packet.substr(0, 6) == std::string(6, '\xff'));
  CHECK(packet.substr(96, 6) == std::string("\x02\x00\x5e\x10\x00\xff", 6));
  CHECK(sender_of(packet, "02:00:5e:10:00:ff") == "till-1");
  CHECK_FALSE(sender_of(packet, "02:00:5e:10:00:fe"));
  CHECK_FALSE(sender_of(packet.substr(0, 102), "02:00:5e:10:00:ff"));
  CHECK_FALSE(sender_of(packet + "\xff", "02:00:5e:10:00:ff"));
}

TEST_CASE("wake: there is no packet for a malformed address") {
  for (const char* mac : {"", "02:00:5e:10:00", "02:00:5e:10:00:0g", "02:00:5e:10:00:1", "02:00:5e:10:00:01:02"})
    CHECK(magic_packet(mac, "a").empty());
}

}  // namespace
}  // namespace skerry::wake
