#include "node/volumes/atomic_writer.h"

#include <doctest/doctest.h>
#include <sys/inotify.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "lib/os/fd.h"
#include "node/common/files.h"

using namespace skerry;
using namespace skerry::agent;

namespace {
struct Directory {
  Directory() {
    char name[] = "/tmp/skerry-writer-XXXXXX";
    path = ::mkdtemp(name);
  }
  ~Directory() { (void)remove_tree(path); }
  std::string path;
};
std::string text(const std::string& path) { return read_file(path).value_or(std::string("<none>")); }
const WallTime kNow = *parse_rfc3339("2026-01-02T03:04:05Z");
}  // namespace

TEST_CASE("atomic writer: writes, changes and removes files through ..data; unchanged contents touch nothing") {
  Directory d;
  Payload p{{"a", {"1", 0644, {}}}, {"sub/b", {"2", 0400, {}}}};
  CHECK(write_payload(d.path, p, {}, kNow).value());
  CHECK(text(d.path + "/a") == "1");
  CHECK(text(d.path + "/sub/b") == "2");
  struct stat st {};
  REQUIRE(::stat((d.path + "/sub/b").c_str(), &st) == 0);
  CHECK((st.st_mode & 0777) == 0400);
  CHECK_FALSE(write_payload(d.path, p, {}, kNow + seconds(1)).value());
  p.erase("sub/b");
  p["a"].data = "3";
  CHECK(write_payload(d.path, p, {}, kNow + seconds(2)).value());
  CHECK(text(d.path + "/a") == "3");
  CHECK_FALSE(exists(d.path + "/sub"));
  CHECK(list_directory(d.path).size() == 3);  // ..data, ..<time>, a
  p["a"].mode = 0600;
  CHECK(write_payload(d.path, p, {}, kNow + seconds(3)).value());
}

TEST_CASE("atomic writer: an empty payload is a volume too, and an interrupted write is cleared away") {
  Directory d;
  CHECK(write_payload(d.path, {}, {}, kNow).value());
  CHECK(exists(d.path + "/..data"));
  REQUIRE(make_directories(d.path + "/..left_over"));
  REQUIRE(write_payload(d.path, {}, {}, kNow + seconds(1)));
  CHECK_FALSE(exists(d.path + "/..left_over"));
}

TEST_CASE("atomic writer: the mount points of nested volumes stay, also when a key takes their name") {
  Directory d;
  REQUIRE(write_payload(d.path, {{"a", {"1", 0644, {}}}}, {}, kNow));
  REQUIRE(make_directories(d.path + "/directory/inner"));
  REQUIRE(write_file_atomic(d.path + "/file", "", 0644));
  for (const char* key : {"a", "b", "directory", "file", "c"}) {
    CHECK(write_payload(d.path, {{key, {"1", 0644, {}}}}, {}, kNow));
    CHECK(exists(d.path + "/directory/inner"));
    CHECK(text(d.path + "/file").empty());
  }
  CHECK(list_directory(d.path).size() == 5);  // ..data, ..<time>, c, directory, file
}

TEST_CASE("atomic writer: mount points within a directory of items stay while its files come and go") {
  const Directory d;
  const Payload full = {{"conf/key", {"1", 0644, {}}}, {"conf/empty", {"", 0644, {}}}};
  REQUIRE(write_payload(d.path, full, {}, kNow));
  REQUIRE(make_directories(d.path + "/conf/directory"));
  REQUIRE(write_file_atomic(d.path + "/conf/file", "", 0644));
  CHECK_FALSE(write_payload(d.path, full, {}, kNow).value());
  for (const Payload& payload : {Payload{{"conf/key", {"1", 0644, {}}}}, Payload{}, full}) {
    CHECK(write_payload(d.path, payload, {}, kNow).value());
    CHECK(exists(d.path + "/conf/directory"));
    CHECK(exists(d.path + "/conf/file"));
    CHECK(list_directory(d.path + "/conf/").size() == payload.size() + 2);
  }
}

TEST_CASE("atomic writer: an update does not read a directory again for each one above it") {
  const Directory d;
  std::string parent;
  while (parent.size() < 100) parent += "a/";
  REQUIRE(write_payload(d.path, {{parent + "key", {"1", 0644, {}}}}, {}, kNow));
  const os::Fd events(::inotify_init1(IN_NONBLOCK));
  // With both kinds of events, the kernel merges none.
  REQUIRE(::inotify_add_watch(events.get(), (d.path + "/" + parent).c_str(), IN_OPEN | IN_CLOSE_NOWRITE) >= 0);
  CHECK(write_payload(d.path, {{parent + "key", {"2", 0644, {}}}}, {}, kNow).value());
  int queued_bytes = 0;
  REQUIRE(::ioctl(events.get(), FIONREAD, &queued_bytes) == 0);
  const size_t most_reads = static_cast<size_t>(queued_bytes) / (2 * sizeof(inotify_event));
  CHECK(most_reads > 0);
  CHECK(most_reads < 15);
}

TEST_CASE("atomic writer: a path is cleaned") {
  const Directory d;
  const Payload payload = {{"./conf//key", {"1", 0644, {}}}};
  REQUIRE(write_payload(d.path, payload, {}, kNow));
  CHECK(text(d.path + "/conf/key") == "1");
  CHECK_FALSE(write_payload(d.path, payload, {}, kNow).value());
}

TEST_CASE("atomic writer: paths that leave the volume are refused") {
  for (const char* bad : {"", "/a", "../a", "a/../b", "..a", "a//b", "a/./b"}) CHECK_FALSE(check_payload_path(bad));
  for (const char* good : {"a", "a/b", "a..b", "a/..b"}) CHECK(check_payload_path(good));
}
