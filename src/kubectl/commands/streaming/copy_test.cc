#include "kubectl/commands/streaming/copy.h"

#include <doctest/doctest.h>
#include <stdlib.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>
#include <vector>

#include "lib/archive/tar_writer.h"

using namespace skerry;
using namespace skerry::kubectl;
namespace fs = std::filesystem;

namespace {

struct Folder {
  std::string path;
  Folder() {
    char name[] = "/tmp/skerry-copy-XXXXXX";
    path = ::mkdtemp(name);
  }
  ~Folder() { fs::remove_all(path); }
};

std::string content(const std::string& path) {
  std::ifstream in(path);
  return {std::istreambuf_iterator<char>(in), {}};
}

}  // namespace

TEST_CASE("copy: places and paths") {
  CHECK(parse_place("ns/pod:/a:b")->ns == "ns");
  CHECK(parse_place("ns/pod:/a:b")->path == "/a:b");
  CHECK(parse_place("./file")->pod == "");
  for (const char* bad : {":x", "a/b/c:x"}) CHECK(!parse_place(bad));
  CHECK(parent_path("a") == ".");
  CHECK(parent_path("/a") == "/");
  CHECK(tar_prefix("/etc/../tmp/x/") == "tmp/x");
  CHECK(tar_prefix("../../x") == "x");
  CHECK(tar_prefix("/") == "");
  CHECK(shell_quoted("it's") == "'it'\\''s'");
}

TEST_CASE("copy: a local path can have a colon") {
  for (const char* local : {"./dump-22:34", "../dump-22:34", "./a/b:c", "/tmp/dump-22:34"}) {
    CAPTURE(local);
    const auto place = parse_place(local);
    REQUIRE(place);
    CHECK(place->pod == "");
    CHECK(place->path == local);
  }
  CHECK(parse_place("/pod:/a")->pod == "pod");
}

TEST_CASE("copy: a single file goes into a destination that is a directory") {
  Folder folder;
  const auto copy_to = [](const std::string& destination) {
    TarTarget target(
        "data/dump-22:34", destination, [](const std::string&) {}, "");
    return target.feed(archive::tar_header({.name = "data/dump-22:34", .size = 1}) + "x" + archive::tar_padding(1) +
                       archive::tar_end());
  };
  REQUIRE(copy_to(folder.path));
  CHECK(content(folder.path + "/dump-22:34") == "x");
  REQUIRE(copy_to(folder.path + "/renamed"));
  CHECK(content(folder.path + "/renamed") == "x");
}

TEST_CASE("copy: what is packed can be unpacked; links are skipped") {
  Folder folder;
  fs::create_directories(folder.path + "/from/sub/empty");
  std::ofstream(folder.path + "/from/big") << std::string(300000, 'x');
  std::ofstream(folder.path + "/from/sub/[odd]") << "y";
  fs::create_symlink("big", folder.path + "/from/link");
  TarSource source(folder.path + "/from", "name");
  int fd = *source.start();
  std::vector<std::string> said;
  TarTarget target(
      "name", folder.path + "/to", [&](const std::string& line) { said.push_back(line); }, "by hand");
  char buffer[1000];
  for (ssize_t n; (n = ::read(fd, buffer, sizeof buffer)) > 0;)
    REQUIRE(target.feed(std::string_view(buffer, static_cast<size_t>(n))));
  REQUIRE(source.finish());
  CHECK(target.complete());
  CHECK(content(folder.path + "/to/big") == std::string(300000, 'x'));
  CHECK(content(folder.path + "/to/sub/[odd]") == "y");
  CHECK(fs::is_directory(folder.path + "/to/sub/empty"));
  CHECK(!fs::exists(fs::symlink_status(folder.path + "/to/link")));
  REQUIRE(said.size() == 1);
  CHECK(said[0] ==
        "warning: skipping symlink: \"" + folder.path + "/to/link\" -> \"big\" (consider using \"by hand\")");
}

TEST_CASE("copy: a hostile stream writes nothing outside of the destination") {
  Folder folder;
  std::vector<std::string> said;
  auto feed = [&](const std::string& prefix, const std::string& name, char type, const std::string& link = "") {
    TarTarget target(
        prefix, folder.path + "/to", [&](const std::string& line) { said.push_back(line); }, "");
    archive::TarEntry entry;
    entry.name = name, entry.type = archive::TarEntry::Type(type), entry.link = link, entry.size = type == '0' ? 3 : 0;
    return target.feed(archive::portable_tar_header(entry) + (type == '0' ? "bad" + archive::tar_padding(3) : ""));
  };
  CHECK(feed("p", "p/../../outside", '0'));
  CHECK(feed("", "../outside", '0'));
  CHECK(feed("p", "p/../../to-not", '0'));
  CHECK(said.size() == 3);
  CHECK(feed("p", "other", '0').error().message == "tar contents corrupted");
  CHECK(feed("p", "p/link", '2', "/etc"));
  CHECK(feed("p", "p/link/x", '0'));  // a folder of ours, not /etc
  CHECK(feed("p", "p/hard", '1', "/etc/passwd"));
  CHECK(feed("p", "p/device", '3'));
  CHECK(!fs::exists(folder.path + "/outside"));
  CHECK(!fs::exists(folder.path + "/to-not"));
  CHECK(!fs::exists(folder.path + "/to/hard"));
  CHECK(content(folder.path + "/to/link/x") == "bad");
}

TEST_CASE("copy: sparse files, oversized headers and truncated archives are refused") {
  Folder folder;
  const auto error_of = [&](const std::string& stream) {
    TarTarget target(
        "", folder.path, [](const std::string&) {}, "");
    (void)target.feed(stream);
    const Status finished = target.finish();
    CHECK(target.complete() == finished.has_value());
    return finished ? "" : finished.error().message;
  };
  const auto named = [](size_t length) { return archive::portable_tar_header({.name = std::string(length, 'n')}); };
  CHECK(error_of(named(1) + archive::tar_end()) == "");
  CHECK(error_of(named(1) + std::string(512, '\0')) == "");
  CHECK(error_of(named(1)) == "the archive is cut short: its end is missing");
  CHECK(error_of(named(65 << 10)) == "archive/tar: name too long");
  CHECK(error_of(named(257 << 10)) == "a tar header is larger than 262144 bytes");
  for (const auto& extents : {std::vector<archive::Extent>(), std::vector<archive::Extent>(1, {4096, 512})})
    CHECK(error_of(archive::tar_header({.name = "s", .size = 8192}, &extents) + archive::tar_end()) ==
          "archive/tar: sparse files are not supported");
}

TEST_CASE("copy: an unknown entry type is a file, and a pax name is checked as it ends at its first NUL") {
  Folder folder;
  std::vector<std::string> said;
  TarTarget target(
      "p", folder.path + "/to", [&](const std::string& line) { said.push_back(line); }, "");
  const auto member = [](const std::string& name, char type) {
    return archive::tar_header({.name = name, .type = archive::TarEntry::Type(type), .size = 1}) + "x" +
           archive::tar_padding(1);
  };
  const std::string nul(1, '\0');
  REQUIRE(target.feed(member("p/unknown", 'Q') + member("p/a" + nul + "b", '0') +
                      member("p/../outside" + nul + "/../to/c", '0') + archive::tar_end()));
  CHECK(target.complete());
  CHECK(content(folder.path + "/to/unknown") == "x");
  CHECK(content(folder.path + "/to/a") == "x");
  CHECK(!fs::exists(folder.path + "/outside"));
  CHECK(said.size() == 1);
}
