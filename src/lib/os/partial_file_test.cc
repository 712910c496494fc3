#include "lib/os/partial_file.h"

#include <doctest/doctest.h>
#include <fcntl.h>
#include <sys/file.h>

#include "lib/base/testing/temp_dir.h"
#include "lib/os/files.h"

namespace skerry::os {
namespace {

TEST_CASE("partial file: it is a plain prefix of the content, as release 31cf7654 writes and reads it") {
  const test_support::TempDir dir;
  const std::string path = dir / "part";
  REQUIRE(write_file_atomic(path, "abc", 0600));
  PartialFile file = PartialFile::open(path, {}).value();
  CHECK(file.size() == 3);
  REQUIRE(file.append("def"));
  CHECK(read_file(path).value() == "abcdef");
  REQUIRE(file.resume_at(2));
  REQUIRE(file.append("x"));
  CHECK(read_file(path).value() == "abx");
  CHECK(file.size() == 3);
}

TEST_CASE("partial file: the limit includes earlier attempts, until the download restarts") {
  const test_support::TempDir dir;
  REQUIRE(PartialFile::open(dir / "part", {})->append("abc"));
  PartialFile file = PartialFile::open(dir / "part", {.max_bytes = 4, .too_large = "too large"}).value();
  CHECK(file.append("de").error().message == "too large");
  CHECK(read_file(dir / "part").value() == "abc");
  REQUIRE(file.resume_at(0));
  CHECK(file.append("1234"));
}

TEST_CASE("partial file: only an exclusive one is locked") {
  const test_support::TempDir dir;
  for (const bool exclusive : {true, false}) {
    const auto file = PartialFile::open(dir / "part", {.exclusive = exclusive});
    REQUIRE(file);
    const Fd other(::open((dir / "part").c_str(), O_RDONLY | O_CLOEXEC));
    CHECK((::flock(other.get(), LOCK_EX | LOCK_NB) != 0) == exclusive);
  }
}

}  // namespace
}  // namespace skerry::os
