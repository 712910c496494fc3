#include "ops/enrollment/machine_key.h"

#include <doctest/doctest.h>

#include "lib/base/testing/temp_dir.h"
#include "lib/base/testing/unreadable.h"
#include "lib/os/files.h"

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

TEST_CASE("machine key: a TPM that does not answer does not cost the machine its key") {
  const test_support::TempDir directory;
  SystemRandom random;
  const std::string stored = R"({"key":"c2VhbGVk","sealed":true,"serial":"1"})";
  REQUIRE(os::write_file_atomic(directory / "key.json", stored));
  const auto failed = load_machine_key(directory.path(), {.serial = "1"}, "/dev/null", random);
  REQUIRE_FALSE(failed);
  CHECK(failed.error().message.ends_with("delete " + directory / "key.json"));
  CHECK(os::read_file(directory / "key.json").value() == stored);

  REQUIRE(os::remove_file(directory / "key.json"));
  CHECK(load_machine_key(directory.path(), {.serial = "1"}, "/dev/null", random).value().secret.size() == 32);
}

}  // namespace
}  // namespace skerry::enrollment
