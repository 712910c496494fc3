#include "ops/backup/volumes/files.h"

#include <doctest/doctest.h>
#include <fcntl.h>
#include <sys/stat.h>

#include "lib/archive/tar_writer.h"
#include "lib/os/files.h"

using namespace skerry;
using namespace skerry::backup;

namespace {
// <top>/volume, and beside it a file that is none of its business.
struct Scene {
  Scene() {
    REQUIRE(::mkdtemp(top.data()));
    REQUIRE(os::make_dirs(top + "/volume"));
    REQUIRE(os::write_file_atomic(top + "/beside", "mine", 0600, os::Durability::kProcess));
    root.reset(::open((top + "/volume").c_str(), O_RDONLY | O_DIRECTORY));
  }
  ~Scene() { (void)os::remove_tree(top); }

  Result<int> unpack(std::vector<archive::TarEntry> items, bool as_root = true) const {
    std::string tar;
    for (archive::TarEntry& item : items) {
      item.uid = ::getuid(), item.gid = ::getgid();
      tar += archive::tar_header(item) + std::string(static_cast<size_t>(item.size), 'x') +
             archive::tar_padding(item.size);
    }
    return unpack_volume(archive::text_source(tar + archive::tar_end()), root.get(), {100'000, as_root});
  }
  struct stat about(const std::string& name) const {
    struct stat st {};
    (void)::lstat((top + "/" + name).c_str(), &st);
    return st;
  }

  std::string top = "/tmp/skerry-volume-test-XXXXXX";
  os::Fd root;
};
}  // namespace

TEST_CASE("volumes: no archive touches what is outside, or takes more than its size") {
  const archive::TarEntry up{.name = "up", .link = "..", .type = archive::TarEntry::kSymlink};
  const archive::TarEntry to_file{.name = "l", .link = "../beside", .type = archive::TarEntry::kSymlink};
  const std::vector<std::vector<archive::TarEntry>> hostile = {
      {{.name = "../planted"}},
      {{.name = "a/../../planted"}},
      {{.name = "/tmp/planted"}},
      {up, {.name = "up/planted"}},
      {up, {.name = "up", .type = archive::TarEntry::kDirectory, .mode = 0777}},
      {to_file, {.name = "l", .size = 1}},
      {{.name = "h", .link = "../beside", .type = archive::TarEntry::kHardLink}},
      {up, {.name = "h", .link = "up/beside", .type = archive::TarEntry::kHardLink}},
      {{.name = "disk", .type = archive::TarEntry::Type('4')}},
      {{.name = "large", .size = 100'001}},
      std::vector<archive::TarEntry>(1000, {.name = "again", .type = archive::TarEntry::kDirectory}),
  };
  for (const auto& items : hostile) {
    INFO(items.back().name);
    const Scene scene;
    CHECK(!scene.unpack(items));
    CHECK(*os::list_directory(scene.top) == std::vector<std::string>{"beside", "volume"});
    CHECK(*os::read_file(scene.top + "/beside") == "mine");
    CHECK(scene.about("beside").st_nlink == 1);
    CHECK((scene.about("").st_mode & 0777) == 0700);
  }
}

TEST_CASE("volumes: only for root are programs set-id, and nothing is unpacked over other data") {
  for (const bool as_root : {true, false}) {
    const Scene scene;
    CHECK(*scene.unpack({{.name = "bin/sh", .mode = 06755}}, as_root) == !as_root);
    CHECK((scene.about("volume/bin/sh").st_mode & 07777) == (as_root ? 06755u : 0755u));
    CHECK(scene.unpack({{.name = "more"}}).error().is(Reason::kConflict));
  }
}

TEST_CASE("volumes: a layer's whiteouts keep their modes") {
  const Scene from, to;
  for (const auto& [name, mode] : {std::pair{"of-runtime", 0600}, {"of-image", 0644}}) {
    REQUIRE(::mknodat(from.root.get(), name, S_IFCHR, 0) == 0);
    REQUIRE(::fchmodat(from.root.get(), name, static_cast<mode_t>(mode), 0) == 0);
  }
  std::string tar;
  REQUIRE(pack_volume(
      from.root.get(), 100'000, [&](std::string_view bytes) { return tar += bytes, Status(); }, true));
  REQUIRE(unpack_volume(archive::text_source(tar), to.root.get(), {100'000, true, true}));
  CHECK(to.about("volume/of-runtime").st_mode == (S_IFCHR | 0600));
  CHECK(to.about("volume/of-image").st_mode == (S_IFCHR | 0644));
}

TEST_CASE("volumes: packing follows no link and opens no pipe; an archive that is cut is noticed") {
  const Scene from, to, cut;
  REQUIRE(from.unpack({{.name = "up", .link = "..", .type = archive::TarEntry::kSymlink},
                       {.name = "pipe", .type = archive::TarEntry::kFifo},
                       {.name = "d/file", .size = 20'000, .time_s = 7, .time_ns = 9}}));
  std::string tar;
  REQUIRE(pack_volume(from.root.get(), 100'000, [&](std::string_view bytes) { return tar += bytes, Status(); }));
  CHECK(tar.find("mine") == tar.npos);
  REQUIRE(unpack_volume(archive::text_source(tar), to.root.get(), {100'000, true}));
  CHECK(S_ISLNK(to.about("volume/up").st_mode));
  CHECK(S_ISFIFO(to.about("volume/pipe").st_mode));
  CHECK(to.about("volume/d/file").st_mtim.tv_nsec == 9);
  CHECK(!unpack_volume(archive::text_source(tar.substr(0, tar.size() / 2)), cut.root.get(), {100'000, true}));
}

TEST_CASE("volumes: links that cost their owner nothing do not make a copy of any size") {
  const Scene from;
  const std::string deep = std::string(250, 'a') + "/" + std::string(250, 'b') + "/";
  REQUIRE(from.unpack({{.name = deep + "file"}}));
  for (int i = 0; i < 500; ++i)
    REQUIRE(::linkat(from.root.get(), (deep + "file").c_str(), from.root.get(), (deep + std::to_string(i)).c_str(),
                     0) == 0);
  size_t bytes = 0;
  const Sink count = [&](std::string_view more) { return bytes += more.size(), Status(); };
  CHECK(!pack_volume(from.root.get(), 100'000, count));
  CHECK(bytes < 500'000);
  CHECK(pack_volume(from.root.get(), 2'000'000, count));
}
