#include "app/config/module_settings.h"

#include <doctest/doctest.h>

#include "control/cluster/among_servers.h"

namespace skerry::app {
namespace {

TEST_CASE("module settings: an HA site needs a site name") {
  Options options(server_options());
  REQUIRE(options.load({"--config", "/dev/null", "--hub", "https://192.0.2.9:7443"}, {}));
  const ClusterOptions cluster = cluster_options(options);
  CHECK(check_among_servers(cluster, StoreKind::kSqlite));
  const Status refused = check_among_servers(cluster, StoreKind::kRaft);
  REQUIRE_FALSE(refused);
  CHECK(refused.error().message.starts_with("site-name"));
}

}  // namespace
}  // namespace skerry::app
