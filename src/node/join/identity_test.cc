#include <doctest/doctest.h>
#include <unistd.h>

#include <filesystem>

#include "lib/base/known_time.h"
#include "lib/os/files.h"
#include "node/join/node_key.h"
#include "node/join/renewal.h"
#include "node/join/time_floor.h"

namespace skerry::identity {
namespace {

using std::chrono::days;

WallTime year(int number) { return *parse_rfc3339(std::to_string(number) + "-01-01T00:00:00Z"); }

struct Scratch {
  Scratch() { std::filesystem::create_directories(dir); }
  ~Scratch() { std::filesystem::remove_all(dir); }
  const std::string dir = std::filesystem::temp_directory_path() / ("skerry-identity-" + std::to_string(getpid()));
};

}  // namespace

TEST_CASE("renewal: after half the lifetime, by the server's time") {
  const struct {
    const char* what;
    int lifetime, left;
    const char *held, *heard;
    int wait;
  } cases[] = {
      {"new", 8, 8, "a", "a", 4},
      {"half over", 8, 4, "a", "a", 0},
      {"over for years", 8, -1000, "a", "a", 0},
      {"issued by a clock that was ahead", 8, 1000, "a", "a", 0},
      {"other authorities", 8, 8, "a", "b", 0},
      {"joined by the version before", 0, 360, "", "a", 0},
      {"a server of the version before", 0, 360, "", "", 1},
      {"which is asked as it was", 0, 89, "", "", 0},
      {"a server that was set back", 8, 8, "a", "", 0},
  };
  for (const auto& c : cases)
    CHECK_MESSAGE(
        time_to_renewal({year(2030) + days(c.left), days(c.lifetime), c.held}, {year(2030), c.heard}) == days(c.wait),
        c.what);
}

TEST_CASE("known time: which clocks are wrong, and what may be valid") {
  const known_time::Notion floor{year(2030), false}, exact{year(2030), true};
  for (const int own : {1970, 2029, 2099}) CHECK(known_time::is_wrong(year(own), floor));
  for (const int own : {2030, 2040}) CHECK_FALSE(known_time::is_wrong(year(own), floor));
  CHECK(known_time::is_wrong(year(2031), exact));
  CHECK_FALSE(known_time::is_wrong(year(2030), exact));
  for (const auto& known : {floor, exact}) {
    CHECK(known_time::may_be_within(known, year(2029), year(2031)));
    CHECK_FALSE(known_time::may_be_within(known, year(2028), year(2029)));
    CHECK(known_time::may_be_within(known, year(2031), year(2032)) == !known.exact);
  }
}

TEST_CASE("time floor: it follows a server either way, but not to 1970 or 2099, and is there after a restart") {
  const Scratch scratch;
  const std::string file = scratch.dir + "/time";
  const struct { int heard, then; } steps[] = {{1970, 2026}, {2030, 2030}, {2099, 2030}, {1970, 2030}, {2028, 2028}};
  for (const auto& step : steps) {
    TimeFloor(file, year(2026)).learn(year(step.heard));
    const TimeFloor restarted(file, year(2026));
    CHECK(format_rfc3339(known_time::best(year(1970))).starts_with(std::to_string(step.then)));
    CHECK_FALSE(known_time::notion_now()->exact);
  }
  for (const char* damaged : {"", "2\xff", "2098-01-01T00:00:00Z\n"}) {
    REQUIRE(os::write_file_atomic(file, damaged));
    const TimeFloor restarted(file, year(2026));
    CHECK(format_rfc3339(known_time::best(year(1970))).starts_with("2026"));
  }
}

TEST_CASE("node key: one that is not to be had stays, until a second one is enrolled") {
  const Scratch scratch;
  const std::string file = scratch.dir + "/key", sealed = R"({"version":1,"sealedKey":"AAAAAA=="})";
  SeededRandom random(1);
  const auto open = [&] { return NodeKey::open(file, scratch.dir + "/no-tpm", random).value(); };
  const NodeKey first = open();
  CHECK(open().secret == first.secret);
  CHECK_FALSE(first.sealed);
  REQUIRE(os::write_file_atomic(file, sealed));
  const NodeKey second = open();
  CHECK(second.trouble != "");
  CHECK(open().secret == second.secret);
  CHECK(os::read_file(file).value() == sealed);
  REQUIRE(NodeKey::promote_second(file));
  CHECK(open().secret == second.secret);
  CHECK(open().trouble == "");
  CHECK(os::read_file(file + ".old").value() == sealed);
}

}  // namespace skerry::identity
