#include "app/node/upgrade_data.h"

#include <doctest/doctest.h>

#include "control/cluster/datastore.h"
#include "lib/base/testing/temp_dir.h"
#include "lib/base/testing/unreadable.h"
#include "lib/os/files.h"

namespace skerry::app {
namespace {

TEST_CASE("upgrade data: a store is not called unusable while its saved copy cannot be read either") {
  const test_support::TempDir dir;
  const Layout layout{.data_dir = dir / "data", .run_dir = dir / "run"};
  REQUIRE(os::make_dirs(layout.server_dir()));
  REQUIRE(os::make_dirs(dir / "saved"));
  CHECK(examine_server_data(layout, dir / "saved").value() == upgrade::ServerData::kNotSaved);
  REQUIRE(os::write_file_atomic(state_file(layout), ""));
  REQUIRE(os::write_file_atomic(dir / "saved/state.db", ""));
  const test_support::Unreadable current(state_file(layout)), copy(dir / "saved/state.db");
  CHECK_FALSE(examine_server_data(layout, dir / "saved").has_value());
}

TEST_CASE("upgrade data: an unreadable key is restored together with the damaged ones") {
  const test_support::TempDir dir;
  const Layout layout{.data_dir = dir / "data", .run_dir = dir / "run"};
  const std::string tls = layout.server_dir() + "/tls/", saved = dir / "saved/server/tls/";
  const std::string key = "-----BEGIN KEY-----\n";
  REQUIRE(os::make_dirs(tls));
  REQUIRE(os::make_dirs(saved));
  for (const char* name : {"client-ca.key", "server-ca.key", "service.key"})
    REQUIRE(os::write_file_atomic(saved + name, key));
  REQUIRE(os::write_file_atomic(tls + "client-ca.key", key));
  REQUIRE(os::write_file_atomic(tls + "service.key", "damaged"));
  const test_support::Unreadable fault(tls + "client-ca.key");

  CHECK(restore_damaged_keys(layout, dir / "saved", dir / "aside").value_or(false));
  for (const char* name : {"client-ca.key", "server-ca.key", "service.key"})
    CHECK(os::read_file(tls + name).value_or("") == key);
  CHECK(os::exists(tls + "client-ca.key-old"));
  CHECK(os::read_file(dir / "aside/server/tls/service.key").value_or("") == "damaged");
}

}  // namespace
}  // namespace skerry::app
