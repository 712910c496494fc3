#include <doctest/doctest.h>

#include <filesystem>

#include "lib/base/testing/temp_dir.h"
#include "store/store/copy.h"

namespace skerry::store {
namespace {

TEST_CASE("store: after a failed sync of its log, a copy is durable only once the database has all of it") {
  const test_support::TempDir folder;
  const SystemClock clock;
  SqliteOptions options;
  options.path = folder / "state.db";
  const std::string wal = options.path + "-wal";
  const auto copy = open_copy(options, clock).value();
  Ahead ahead = copy->begin_anew().value();
  std::vector<Decided> steps(1);
  steps[0].transaction.operations.push_back({Operation::Kind::kPut, "/a", make_bytes("x")});
  REQUIRE(copy->decide(ahead, steps[0]));
  REQUIRE(copy->apply(steps, 1, 7));
  REQUIRE(copy->make_durable().value() == 7);
  REQUIRE(std::filesystem::file_size(wal) > 0);

  std::filesystem::rename(wal, wal + ".away");
  CHECK_FALSE(copy->make_durable());
  std::filesystem::rename(wal + ".away", wal);
  CHECK(copy->make_durable().value() == 7);
  CHECK(std::filesystem::file_size(wal) == 0);
  CHECK(copy->get("/a"));
}

}  // namespace
}  // namespace skerry::store
