#include "delivery/fleet/site/registration.h"

#include <doctest/doctest.h>

#include "lib/base/testing/temp_dir.h"
#include "lib/base/testing/unreadable.h"
#include "lib/os/files.h"

namespace skerry::fleet {
namespace {

TEST_CASE("registration: a site does not take a file that it cannot read for a missing one") {
  struct EmptyCluster final : client::Client {
    Result<api::Response> send(api::Request /*request*/) override { return Error(Reason::kNotFound, "not found"); }
    Result<std::unique_ptr<api::Watch>> watch(api::Request /*request*/, api::WatchHandler /*handler*/) override {
      return internal_error("the registration does not watch");
    }
  } client;
  const test_support::TempDir directory;
  SystemRandom random;
  Registration registration(client, directory.path(), random);
  for (const char* name : {"hub.json", "hub-state.json"}) {
    REQUIRE(os::write_file_atomic(directory / name, "{}"));
    const test_support::Unreadable fault(directory / name);
    CHECK_FALSE(registration.load());
  }
  REQUIRE(registration.load());
  CHECK(registration.first_card() == "{}");
}

}  // namespace
}  // namespace skerry::fleet
