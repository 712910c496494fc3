#include "delivery/source/git_submodules.h"

#include <doctest/doctest.h>

namespace skerry::source {
namespace {

TEST_CASE("submodules: .gitmodules has the syntax of Git's configuration") {
  const auto urls = parse_gitmodules(
      "# path = comment\n[submodule \"a\"]\r\n\tpath = vendor/a/\r\n\tURL = ../a.git ; note\r\n\tshallow\n"
      "[Submodule \"b\"] path = \"b #1\"\nurl = https://h/\\\nb\n"
      "[submodule \"off\"]\npath = off\nurl = x\nupdate = none\n[other]\npath = c\nurl = x");
  REQUIRE(urls);
  CHECK(*urls == std::map<std::string, std::string>{{"b #1", "https://h/b"}, {"vendor/a", "../a.git"}});
  CHECK(!parse_gitmodules("[submodule \"a\"]\npath = \"a\n"));
}

TEST_CASE("submodules: URLs are relative to the parent, and credentials stay on its server") {
  const auto resolve = [](const char* parent, const char* url) -> std::string {
    const auto origin = submodule_origin({.url = parent, .credentials = {{"password", ""}, {"identity", ""}}}, url, "");
    if (!origin) return "refused";
    return origin->url + (origin->credentials.empty() ? "" : " with credentials");
  };
  CHECK(resolve("https://h/o/r.git/", "../s.git") == "https://h/o/s.git with credentials");
  CHECK(resolve("https://h", "./s") == "https://h/s with credentials");
  CHECK(resolve("git@h:o/r", "../../p/s") == "git@h:p/s with credentials");
  CHECK(resolve("git@h:/srv/r", "../s") == "git@h:/srv/s with credentials");
  CHECK(resolve("ssh://git@h/r", "git@H:s") == "git@H:s with credentials");
  for (const char* other : {"https://other/s", "https://h:444/s", "http://h/s"})
    CHECK(resolve("https://h/r", other) == other);
  CHECK(resolve("git@h:r", "git@other:s") == "refused");
  CHECK(resolve("https://h/r", "../../other/s") == "refused");
}

}  // namespace
}  // namespace skerry::source
