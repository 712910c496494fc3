#include "node/pods/termination_message.h"

#include <doctest/doctest.h>
#include <unistd.h>

#include <cstdlib>

#include "node/common/files.h"

using namespace skerry;
using namespace skerry::agent;

namespace {

struct Folder {
  Folder() {
    char name[] = "/tmp/skerry-termination-XXXXXX";
    path = mkdtemp(name);
  }
  ~Folder() { (void)remove_tree(path); }
  std::string file(const std::string& name, const std::string& text) const {
    REQUIRE(write_file_atomic(path + "/" + name, text));
    return path + "/" + name;
  }
  std::string path;
};

std::string record(const std::string& text, char tag = 'F') {
  return std::string("2026-01-02T03:04:05.000000000Z stdout ") + tag + " " + text + "\n";
}

}  // namespace

TEST_CASE("termination message: the end of the file is kept, however long it is") {
  Folder f;
  const std::string long_one = f.file("m", std::string(3 << 20, 'x') + "the end\n");
  const std::string message = termination_message({.message = long_one, .log = ""}, 12288);
  CHECK(message.size() == 4096);
  CHECK(message.ends_with("xthe end\n"));
  CHECK(termination_message({.message = f.file("s", "OK"), .log = f.file("l", record("log"))}, 12288) == "OK");
  CHECK(termination_message({.message = f.path + "/none", .log = ""}, 12288) == "");
  // Containers of one pod share 12 KiB; of what is too long then, the first part stays (as in Kubernetes).
  CHECK(termination_message({.message = f.file("ab", "ab"), .log = ""}, 1) == "a");
  REQUIRE(symlink("/etc/passwd", (f.path + "/link").c_str()) == 0);
  CHECK(termination_message({.message = f.path + "/link", .log = ""}, 12288) == "");
}

TEST_CASE("termination message: without one, the log's last lines") {
  Folder f;
  const std::string empty = f.file("m", "");
  auto of = [&](const std::string& log) {
    return termination_message({.message = empty, .log = f.file("log", log)}, 12288);
  };
  CHECK(of(record("one") + record("two, ", 'P') + record("three") + record("")) == "one\ntwo, three\n\n");
  std::string many;
  for (int i = 0; i < 100; ++i) many += record(std::to_string(i));
  CHECK(of(many).starts_with("20\n21\n"));
  CHECK(of(many).ends_with("99\n"));
  std::string wide;
  for (int i = 0; i < 20; ++i) wide += record(std::string(16384, 'a' + static_cast<char>(i)), 'P');
  CHECK(of(wide) == std::string(2048, 't'));
  CHECK(of(wide + record("end")) == std::string(2048 - 4, 't') + "end\n");
}

TEST_CASE("termination message: a pod's containers have the same share") {
  CHECK(termination_share(Json::parse(R"({"spec":{"containers":[{}]}})")) == 12288);
  CHECK(termination_share(Json::parse(
            R"({"spec":{"containers":[{},{}],"initContainers":[{}],"ephemeralContainers":[{}]}})")) == 3072);
}
