#include "lib/http/outbound.h"

#include <doctest/doctest.h>

#include <atomic>

#include "lib/http/guarded_client.h"
#include "lib/http/server.h"

namespace skerry::http {
namespace {

// Turns its first request down, with the query as Retry-After.
struct BusyServer {
  std::atomic<int> requests{0};
  Server server{ServerOptions(), [this](const Request& request, ResponseWriter& writer) {
                  if (++requests > 1) return writer.send(200, "text/plain", std::string(50'000, 'x'));
                  writer.headers().set("Retry-After", request.raw_query);
                  writer.send(429, "text/plain", std::string("busy"));
                }};
  const bool is_started = server.start().has_value();
  const std::string url = "http://127.0.0.1:" + std::to_string(server.port());
};

struct CountingMeter final : UplinkAllowance::Keeper {
  uint64_t counted = 0;
  std::optional<UplinkWait> wait() override { return std::nullopt; }
  void count(uint64_t bytes) override { counted += bytes; }
};

TEST_CASE("outbound: a short Retry-After is waited for, and callbacks see only the last response") {
  const BusyServer busy;
  const ClientRequest request{.method = "POST", .url = busy.url + "/?1", .body = make_bytes("x")};
  std::string body;
  const auto on_head = [](const ClientResponse& head) { return head.status == 200; };
  const auto on_chunk = [&](std::string_view chunk) { return !body.append(chunk).empty(); };
  const MonoTime began = SystemClock().mono();
  SUBCASE("by a client") { CHECK(Client(outbound_options()).send(request, on_head, on_chunk)); }
  SUBCASE("by a guarded client") {
    const GuardedClient::Guard guard{[](const IpAddress&) { return Status(); }, [] { return Status(); }};
    CHECK(GuardedClient().send(outbound_options(), request, guard, on_head, on_chunk));
  }
  CHECK(SystemClock().mono() - began >= seconds(1));
  CHECK(body.size() == 50'000);
}

TEST_CASE("outbound: a Retry-After that is long, absent or beyond the timeout is left to the caller") {
  for (const char* query : {"/?3600", "/", "/?9"}) {
    const BusyServer busy;
    CHECK(Client(outbound_options()).send({.url = busy.url + query, .timeout = seconds(9)})->body == "busy");
  }
}

TEST_CASE("outbound: traffic counts against the budget unless it stays on the LAN or in the cluster") {
  const auto meter = std::make_shared<CountingMeter>();
  set_uplink_meter(meter);
  const BusyServer busy;
  CHECK(Client(outbound_options()).send({.url = busy.url}));
  set_cluster_no_proxy("198.51.100.0/24");
  count_uplink_traffic("198.51.100.7", 1);
  CHECK(meter->counted == 0);
  set_cluster_no_proxy("");
  count_uplink_traffic("198.51.100.7", 1);
  CHECK(meter->counted == 1);
  CHECK(Client(outbound_options({.proxy = busy.url})).send({.url = "http://charts.example/"})->status == 200);
  CHECK(meter->counted / 1000 == 50);
}

}  // namespace
}  // namespace skerry::http
