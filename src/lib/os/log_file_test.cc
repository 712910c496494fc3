#include "lib/os/log_file.h"

#include <doctest/doctest.h>

#include <filesystem>

#include "lib/os/files.h"

using namespace skerry;
using namespace skerry::audit;

namespace {

struct SetClock final : Clock {
  WallTime time = *parse_rfc3339("2026-01-02T03:04:05Z");
  WallTime now() const override { return time; }
  MonoTime mono() const override { return {}; }
};

struct Folder {
  std::string path;
  Folder() {
    char name[] = "/tmp/skerry-audit-XXXXXX";
    path = mkdtemp(name);
  }
  ~Folder() { std::filesystem::remove_all(path); }
};

}  // namespace

TEST_CASE("audit log file: it is turned over when it is full, and old ones go by number and age") {
  Folder f;
  SetClock clock;
  const std::string path = f.path + "/new/audit.log";
  LogFileOptions options{.path = path, .max_bytes = 20, .max_backups = 2, .max_age = std::chrono::days(3)};
  auto log = LogFile::open(options, clock);
  REQUIRE_MESSAGE(log, log.error().message);
  REQUIRE(os::write_file_atomic(f.path + "/new/audit-of-mine.log", "stays"));
  const Bytes nine = make_bytes("123456789");
  for (int i = 0; i < 9; ++i) {
    REQUIRE((*log)->write(std::vector<Bytes>{nine}));
    clock.time += std::chrono::hours(1);
  }
  using Names = std::vector<std::string>;
  CHECK(*os::list_directory(f.path + "/new") == Names{"audit-2026-01-02T09-04-05.000.log",
                                                      "audit-2026-01-02T11-04-05.000.log", "audit-of-mine.log",
                                                      "audit.log"});
  CHECK(*os::read_file(path) == "123456789\n");
  clock.time += std::chrono::days(3) - std::chrono::hours(2);
  log = LogFile::open(options, clock);  // goes on with the file, and looks for what is too old
  REQUIRE(log);
  CHECK(*os::list_directory(f.path + "/new") ==
        Names{"audit-2026-01-02T11-04-05.000.log", "audit-of-mine.log", "audit.log"});
  REQUIRE((*log)->write(std::vector<Bytes>{make_bytes("next")}));
  CHECK(*os::read_file(path) == "123456789\nnext\n");
}

TEST_CASE("audit log file: an event that a crash has cut off does not spoil the next") {
  Folder f;
  SetClock clock;
  const std::string path = f.path + "/audit.log";
  REQUIRE(os::write_file_atomic(path, "whole\ncu"));
  const auto log = LogFile::open({.path = path}, clock);
  REQUIRE(log);
  REQUIRE((*log)->write(std::vector<Bytes>{make_bytes("next")}));
  CHECK(*os::read_file(path) == "whole\ncu\nnext\n");
}

TEST_CASE("audit log file: a full disk costs whole events") {
  SetClock clock;
  auto full = LogFile::open({.path = "/dev/full"}, clock);
  REQUIRE(full);
  CHECK(!(*full)->write(std::vector<Bytes>{make_bytes("x")}));
  CHECK(!LogFile::open({.path = "/proc/none/audit.log"}, clock));
  CHECK(!LogFile::open({.path = "audit.log"}, clock));
}
