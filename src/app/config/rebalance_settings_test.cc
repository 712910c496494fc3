#include "app/config/rebalance_settings.h"

#include <doctest/doctest.h>
#include <unistd.h>

#include "control/apiserver/test_server.h"
#include "delivery/fleet/protocol/order.h"
#include "delivery/fleet/site/site.h"

namespace skerry::app {
namespace {

TEST_CASE("rebalance: it waits for its own hours, for the site's maintenance window and for the end of a hold") {
  Options options(server_options());
  REQUIRE(
      options.load({"--config=/dev/null", "--rebalance=all", "--rebalance-hours=TZ=Europe/Berlin * 1-5 * * *"}, {}));
  const rebalancer::Settings settings = **rebalance_settings(options);
  apiserver::TestServer server("/tmp/skerry-rebalance-test." + std::to_string(::getpid()));
  const auto client = server.control_plane().client("test");
  const auto is_open = [&](const char* time) { return !*settings.closed_until(*client, *parse_rfc3339(time)); };
  CHECK(is_open("2027-01-04T00:30:00Z"));
  CHECK(!is_open("2027-01-04T05:00:00Z"));

  const fleet::Order order{.time_zone = "UTC", .windows = {{.from = seconds(3 * 3600), .length = seconds(8 * 3600)}}};
  Json status = json::object_of("metadata", json::object_of("name", fleet::kStatusMap));
  status["data"][fleet::kWindowsKey] = json::dump(order.to_json());
  REQUIRE(client->create(api::kConfigMaps, "kube-system", status));
  CHECK(!is_open("2027-01-04T00:30:00Z"));
  CHECK(is_open("2027-01-04T03:30:00Z"));
  CHECK(!is_open("2027-01-04T05:00:00Z"));
  status["data"]["held"] = "stocktaking";
  REQUIRE(client->update(api::kConfigMaps, "kube-system", status));
  CHECK(!is_open("2027-01-04T03:30:00Z"));
}

}  // namespace
}  // namespace skerry::app
