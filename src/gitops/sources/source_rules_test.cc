#include "gitops/sources/source_rules.h"

#include <doctest/doctest.h>

namespace skerry::gitops {

TEST_CASE("sources: which addresses a namespace may have asked") {
  for (const char* address : {"127.0.0.1", "0.0.0.0", "10.43.0.1", "169.254.169.254", "100.100.100.200", "192.168.1.1",
                              "::1", "::", "fd00::1", "fe80::1", "::ffff:10.0.0.1", "64:ff9b::a00:1", ""})
    CHECK_MESSAGE(!source_hosts_allow("public", "public", address), std::string(address));
  for (const char* address : {"203.0.114.1", "2a00::1", "64:ff9b::cb00:7201"}) {
    CHECK(source_hosts_allow("public", "h", address));
    CHECK(!source_hosts_allow("", "h", address));
  }
  for (const char* allowed : {"*", "public, 10.0.0.0/24", "Git.corp", "*.corp"})
    CHECK(source_hosts_allow(allowed, "git.corp", "10.0.0.1"));
  CHECK(!source_hosts_allow("*.corp,10.0.1.0/24", "evilcorp", "10.0.0.1"));
}

TEST_CASE("sources: failures are tried again soon, then seldom") {
  CHECK(source_delay(Json(), 0) == seconds(60));
  CHECK(source_delay(Json(), 3) == seconds(4));
  CHECK(source_delay(Json(), 1000) == seconds(120));
  CHECK(source_delay({{"interval", "24h"}}, 1000) == seconds(600));
  CHECK(source_delay({{"interval", "0s"}}, 0) == seconds(1));
}

TEST_CASE("sources: a link that stays down is no news") {
  Json object = {{"spec", {{"git", {{"url", "https://me:secret@h/r"}}}}}};
  const Json held = {{"revision", "r"}, {"message", "\xff"}};
  object["status"] = source_status(object, held, Error(Reason::kTimeout, "after 20001 ms"), WallTime());
  CHECK(object["status"]["url"] == "https://h/r");
  CHECK(source_status(object, held, Error(Reason::kTimeout, "after 20013 ms"), WallTime(seconds(9))) ==
        object["status"]);
  CHECK(source_status(object, held, {}, WallTime())["conditions"][0]["status"] == "True");
}

}  // namespace skerry::gitops
