#include "app/config/uplink_account.h"

#include <doctest/doctest.h>

#include "lib/base/testing/temp_dir.h"
#include "lib/os/files.h"

namespace skerry::app {
namespace {

TEST_CASE("uplink account: only a new budget counts HTTP calls by default") {
  for (const bool is_new : {true, false}) {
    const test_support::TempDir directory;
    const Layout layout{directory.path(), "", ""};
    REQUIRE(os::make_dirs(layout.agent_dir()));
    Options options(all_options());
    if (is_new) CHECK(budget_counts_calls(options, layout));
    REQUIRE(os::write_file_atomic(layout.agent_dir() + "/uplink-use", "1 0 0 0"));
    CHECK(budget_counts_calls(options, layout) == is_new);
    REQUIRE(options.load({"--config=/dev/null", "--uplink-counts-calls"}, {}));
    CHECK(budget_counts_calls(options, layout));
  }
}

}  // namespace
}  // namespace skerry::app
