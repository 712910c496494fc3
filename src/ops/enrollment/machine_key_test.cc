#include "ops/enrollment/machine_key.h"

#include <doctest/doctest.h>

#include "lib/base/testing/temp_dir.h"
#include "lib/base/testing/unreadable.h"

namespace skerry::enrollment {
namespace {

TEST_CASE("machine key: one that cannot be read is not replaced") {
  const test_support::TempDir directory;
  SystemRandom random;
  const auto load = [&] { return load_machine_key(directory.path(), {.serial = "1"}, "", random); };
  const std::string first = load().value().secret;
  {
    const test_support::Unreadable fault(directory / "key.json");
    CHECK_FALSE(load());
  }
  CHECK(load().value().secret == first);
}

}  // namespace
}  // namespace skerry::enrollment
