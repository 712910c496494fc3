#include <doctest/doctest.h>
#include <fcntl.h>
#include <unistd.h>

#include <filesystem>

#include "lib/base/testing/temp_dir.h"
#include "lib/os/fd.h"
#include "store/store/copy.h"

namespace skerry::store {
namespace {

int read_only_descriptor_of(const std::string& path) {
  for (const auto& entry : std::filesystem::directory_iterator("/proc/self/fd")) {
    const int number = std::stoi(entry.path().filename());
    std::error_code closed;
    if (std::filesystem::read_symlink(entry, closed) == path && (::fcntl(number, F_GETFL) & O_ACCMODE) == O_RDONLY)
      return number;
  }
  return -1;
}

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

  const int synced = read_only_descriptor_of(wal);
  const os::Fd original(::dup(synced)), cannot_sync(::open("/dev/null", O_RDONLY | O_CLOEXEC));
  REQUIRE(::dup2(cannot_sync.get(), synced) == synced);
  CHECK_FALSE(copy->make_durable());
  REQUIRE(::dup2(original.get(), synced) == synced);
  CHECK(copy->make_durable().value() == 7);
  CHECK(std::filesystem::file_size(wal) == 0);
  CHECK(copy->get("/a"));
}

}  // namespace
}  // namespace skerry::store
