#include "node/replication/peer_machines.h"

#include <doctest/doctest.h>

namespace skerry::replication {
namespace {

TEST_CASE("peer machines: a clone is refused while the machine at the recorded address is heard") {
  std::string original;
  SUBCASE("of the last release") {}
  SUBCASE("of this release") { original = "original"; }
  api::replication::Record record;
  record.copies.push_back({.node = "a", .id = "key", .address = "[2001:db8::1]:7000"});
  PeerMachines machines("own");
  machines.set_record(record);
  const MonoTime start;
  CHECK(machines.admits("key", "clone", "2001:db8::2", start));
  CHECK(machines.admits("key", original, "2001:db8::1", start));
  CHECK(!machines.admits("key", "clone", "2001:db8::2", start));
  CHECK(machines.admits("key", "rebooted", "2001:db8::1", start + seconds(1)));
  CHECK(machines.admits("key", "clone", "2001:db8::2", start + seconds(7)));
  CHECK(machines.admits("key", "upgraded", "2001:db8::2", start + seconds(8)));
}

}  // namespace
}  // namespace skerry::replication
