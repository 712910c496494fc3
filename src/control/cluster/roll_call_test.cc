#include "control/cluster/roll_call.h"

#include <doctest/doctest.h>

#include "kube/api/servers.h"

using namespace skerry;
using namespace skerry::app;

TEST_CASE("roll call: a server that falls silent is absent, then forgotten, and serves again with its next word") {
  const KnownServer a{"a", "192.0.2.1,2001:db8::1", 6443}, b{"b", "2001:db8::2", 6443};
  CHECK(a.url() == "https://192.0.2.1:6443");
  CHECK(b.url() == "https://[2001:db8::2]:6443");
  RollCall call;
  int64_t revision = 10;
  const auto rounds = [&](int count, int64_t of_b) {
    for (int i = 0; i < count; ++i)
      call.take({{a.key(), ++revision, make_bytes(a.value())},
                 {b.key(), of_b, make_bytes(b.value())},
                 {std::string(KnownServer::kPrefix) + "later", 1, make_bytes("[2]")}});
  };
  rounds(RollCall::kRoundsUntilAbsent, 5);
  CHECK(call.servers() == std::vector{a, b});
  rounds(1, 5);
  CHECK(call.servers()[0].serves);
  CHECK_FALSE(call.servers()[1].serves);
  CHECK(call.to_forget().empty());
  rounds(RollCall::kRoundsUntilForgotten, 5);
  REQUIRE(call.to_forget().size() == 1);
  CHECK(call.to_forget()[0].key == b.key());
  CHECK(call.to_forget()[0].expected == 5);
  rounds(1, 6);
  CHECK(call.servers() == std::vector{a, b});
  CHECK(call.to_forget().empty());

  call.take({{a.key(), 99, make_bytes(a.value())}, {b.key(), 7, make_bytes(b.value())}},
            [](const KnownServer& server) { return server.name == "b"; });
  CHECK(call.servers() == std::vector{a});
  CHECK(call.to_forget().size() == 1);
}

TEST_CASE("roll call: of what nodes are told they take addresses alone, and few") {
  using Urls = std::vector<std::string>;
  CHECK(api::servers_in("") == Urls{});
  CHECK(api::servers_in("https://192.0.2.1:6443,https://[2001:db8::2]:6443") ==
        Urls{"https://192.0.2.1:6443", "https://[2001:db8::2]:6443"});
  CHECK(api::servers_in("http://192.0.2.1,https://bad.cafe:1,https://192.0.2.1/x,file:///etc") == Urls{});
  std::string many;
  for (int i = 0; i < 1000; ++i) many += "https://192.0.2.1:" + std::to_string(i) + ",";
  CHECK(api::servers_in(many).size() == 16);
}
