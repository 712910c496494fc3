#include "node/runtime/layer.h"

#include <doctest/doctest.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <sys/xattr.h>
#include <unistd.h>

#include "lib/archive/deflate.h"
#include "lib/crypto/sha256.h"
#include "lib/os/files.h"
#include "node/runtime/test_support.h"

using namespace skerry;
using namespace skerry::runtime;
using testing::TarEntry;

#define SKIP_WITHOUT_ROOT()       \
  if (geteuid() != 0) {           \
    MESSAGE("skipped: not root"); \
    return;                       \
  }

namespace {

struct Scratch {
  Scratch() {
    char name[] = "/tmp/skerry-layer-test-XXXXXX";
    path = mkdtemp(name);
    REQUIRE(os::make_dirs(path + "/layer"));
  }
  ~Scratch() { CHECK(os::remove_tree(path)); }
  Result<UnpackedLayer> unpack(const std::string& bytes, const std::vector<std::string>& parents = {},
                               const UnpackLimits& limits = {}) {
    bool given = false;
    return unpack_layer(
        [&]() -> Result<std::string_view> {
          std::string_view all = given ? std::string_view() : std::string_view(bytes);
          given = true;
          return all;
        },
        path + "/layer", parents, limits);
  }
  std::string path;
};

struct stat status(const std::string& path) {
  struct stat st = {};
  lstat(path.c_str(), &st);
  return st;
}

std::string gzip(const std::string& bytes) { return archive::compress(bytes, archive::Format::kGzip); }

}  // namespace

TEST_CASE("layer: files, links, whiteouts, modes and owners arrive") {
  SKIP_WITHOUT_ROOT();
  Scratch s;
  std::string tar = testing::make_tar({{"./", '5', "", 0755},
                                       {"a/", '5', "", 0700, 5, 6},
                                       {"a/f", '0', "hello", 04755, 7, 8},
                                       {"a/hard", '1', "a/f"},
                                       {"/abs", '0', "x"},
                                       {"sym", '2', "/etc/passwd"},
                                       {"gone/.wh.old", '0', ""},
                                       {"hidden/.wh..wh..opq", '0', ""},
                                       {"deep/er/file", '0', "y"}});
  auto layer = s.unpack(gzip(tar));
  REQUIRE_MESSAGE(layer, layer.error().message);
  CHECK(layer->diff_id == crypt::sha256_digest(tar));
  std::string root = s.path + "/layer";
  CHECK((status(root + "/a").st_mode & 07777) == 0700);
  CHECK(status(root + "/a").st_uid == 5);
  CHECK(status(root + "/a").st_mtime == 1000000000);
  CHECK((status(root + "/a/f").st_mode & 07777) == 04755);
  CHECK(status(root + "/a/f").st_gid == 8);
  CHECK(status(root + "/a/hard").st_ino == status(root + "/a/f").st_ino);
  CHECK(os::read_file(root + "/abs").value_or("") == "x");
  CHECK(S_ISLNK(status(root + "/sym").st_mode));
  CHECK(S_ISCHR(status(root + "/gone/old").st_mode));
  CHECK(status(root + "/gone/old").st_rdev == 0);
  char opaque[4] = {};
  CHECK(getxattr((root + "/hidden").c_str(), "trusted.overlay.opaque", opaque, sizeof opaque) == 1);
  CHECK(os::list_directory(root + "/hidden")->empty());
}

TEST_CASE("layer: nothing is written outside, whatever the archive says") {
  SKIP_WITHOUT_ROOT();
  const std::vector<std::vector<TarEntry>> attacks = {
      {{"../evil", '0', "x"}},
      {{"a/../../evil", '0', "x"}},
      {{"link", '2', ".."}, {"link/evil", '0', "x"}},
      {{"link", '2', "../../.."}, {"link/evil/deep", '0', "x"}},
      {{"dir", '2', "/"}, {"dir/tmp/skerry-evil", '0', "x"}},
      {{"hard", '1', "../outside"}},
      {{"abs", '2', "/etc"}, {"hard", '1', "abs/passwd"}},
      {{"f", '2', "../outside"}, {"f", '0', "overwritten"}},
      {{"d", '2', ".."}, {"d", '5', "", 0777}},
      {{"d", '2', ".."}, {"d/.wh.outside", '0', ""}},
      {{".wh...", '0', ""}},
      {{".wh..", '0', ""}},
  };
  for (const auto& entries : attacks) {
    Scratch s;
    REQUIRE(os::write_file_atomic(s.path + "/outside", "untouched"));
    (void)s.unpack(testing::make_tar(entries));
    CHECK(os::read_file(s.path + "/outside").value_or("") == "untouched");
    CHECK(os::list_directory(s.path)->size() == 2);
    CHECK_FALSE(os::exists("/tmp/skerry-evil"));
    CHECK((status(s.path).st_mode & 0777) == 0700);
  }
}

TEST_CASE("layer: a directory the archive only implies looks as in the layer below") {
  SKIP_WITHOUT_ROOT();
  Scratch s;
  REQUIRE(os::make_dirs(s.path + "/lower/secret"));
  chmod((s.path + "/lower/secret").c_str(), 0711);
  REQUIRE(chown((s.path + "/lower/secret").c_str(), 12, 13) == 0);
  REQUIRE(s.unpack(testing::make_tar({{"secret/new", '0', "x"}}), {s.path + "/lower"}));
  CHECK((status(s.path + "/layer/secret").st_mode & 07777) == 0711);
  CHECK(status(s.path + "/layer/secret").st_uid == 12);
}

TEST_CASE("layer: what would fill the disk is refused before it does") {
  SKIP_WITHOUT_ROOT();
  const UnpackLimits limits{.small = 1 << 20, .ratio = 50, .entries = 100, .names = 10000, .free_percent = 0};
  auto error = [&](const std::string& archive) {
    Scratch s;
    auto layer = s.unpack(archive, {}, limits);
    CHECK(os::tree_size(s.path).value_or(0) < 3 << 20);
    return layer ? "" : layer.error().message;
  };
  CHECK(error(gzip(testing::make_tar({{"little", '0', std::string(900000, '\0')}}))) == "");
  CHECK(error(testing::make_tar({{"honest", '0', std::string(2000000, '\0')}})) == "");
  CHECK(error(gzip(testing::make_tar({{"bomb", '0', std::string(20 << 20, '\0')}})))
            .find("more than 50 times its size") != std::string::npos);
  std::vector<TarEntry> many(101, TarEntry{"f", '0', ""}), wide;
  for (size_t i = 0; i < many.size(); ++i) many[i].path += std::to_string(i);
  CHECK(error(testing::make_tar(many)).find("more than 100 files") != std::string::npos);
  many.pop_back();
  CHECK(error(testing::make_tar(many)) == "");
  // A header that claims 2^60 bytes, for a file with holes or for one that is cut.
  std::string sparse = testing::make_tar({{"huge", '0', ""}});
  const std::string size("\x80\0\0\0\x10\0\0\0\0\0\0\0", 12);
  sparse.replace(124, 12, size);
  unsigned sum = 8 * ' ';
  for (size_t i = 0; i < 512; ++i) sum += i >= 148 && i < 156 ? 0 : static_cast<unsigned char>(sparse[i]);
  char text[8];
  snprintf(text, sizeof text, "%06o", sum);
  sparse.replace(148, 7, text, 7);
  CHECK(error(sparse).find("more than the whole disk") != std::string::npos);
}

TEST_CASE("layer: a directory that a lower layer has deleted does not pass on its mode") {
  SKIP_WITHOUT_ROOT();
  Scratch s;
  REQUIRE(os::make_dirs(s.path + "/bottom/secret", 0700));
  REQUIRE(os::make_dirs(s.path + "/middle"));
  REQUIRE(mknod((s.path + "/middle/secret").c_str(), S_IFCHR, 0) == 0);
  REQUIRE(s.unpack(testing::make_tar({{"secret/new", '0', "x"}}), {s.path + "/middle", s.path + "/bottom"}));
  CHECK((status(s.path + "/layer/secret").st_mode & 07777) == 0755);
}

TEST_CASE("layer: a whiteout is left out only where no lower directory is merged") {
  SKIP_WITHOUT_ROOT();
  Scratch bottom, middle, s;
  const std::vector<std::string> lower{middle.path + "/layer", bottom.path + "/layer"};
  REQUIRE(bottom.unpack(testing::make_tar({{"kept/in/f", '0', "x"},
                                           {"deleted/in/f", '0', "x"},
                                           {"opaque/in/f", '0', "x"},
                                           {"own/f", '0', "x"},
                                           {"linked/f", '0', "x"}})));
  REQUIRE(middle.unpack(
      testing::make_tar({{".wh.deleted", '0', ""}, {"opaque/.wh..wh..opq", '0', ""}, {"kept/other", '0', "x"}}),
      {lower[1]}));
  REQUIRE(s.unpack(testing::make_tar({{"kept/in/.wh.f", '0', ""},
                                      {"deleted/in/.wh.f", '0', ""},
                                      {"opaque/in/.wh.f", '0', ""},
                                      {"new/.wh.f", '0', ""},
                                      {"own/.wh..wh..opq", '0', ""},
                                      {"own/.wh.f", '0', ""},
                                      {"linked/", '5', "", 0755},
                                      {"link", '2', "linked"},
                                      {"link/.wh.f", '0', ""},
                                      {".wh.top", '0', ""}}),
                   lower));
  for (const std::string path : {"kept/in/f", "linked/f", "top"})
    CHECK_MESSAGE(S_ISCHR(status(s.path + "/layer/" + path).st_mode), path);
  for (const std::string path : {"deleted/in", "opaque/in", "new", "own"})
    CHECK_MESSAGE(os::list_directory(s.path + "/layer/" + path)->empty(), path);
}

TEST_CASE("layer: whiteouts below a directory that the same layer deletes or replaces are ignored") {
  SKIP_WITHOUT_ROOT();
  for (const TarEntry& replacement : std::vector<TarEntry>{{".wh.a", '0', ""}, {"a", '0', "x"}, {"a", '2', "lower"}}) {
    Scratch s;
    CHECK(s.unpack(testing::make_tar({replacement, {"a/.wh.f", '0', ""}, {"a/b/.wh.f", '0', ""}})));
    CHECK_FALSE(S_ISDIR(status(s.path + "/layer/a").st_mode));
  }
}

TEST_CASE("layer: damaged archives are refused") {
  SKIP_WITHOUT_ROOT();
  std::string tar = testing::make_tar({{"file", '0', std::string(100000, 'x')}});
  {
    Scratch s;
    CHECK_FALSE(s.unpack(tar.substr(0, 50000)));
  }
  {
    Scratch s;
    std::string packed = gzip(tar);
    CHECK_FALSE(s.unpack(packed.substr(0, packed.size() / 2)));
  }
  {
    Scratch s;
    CHECK_FALSE(s.unpack("this is no archive at all, only a line of text that goes on for a while"));
  }
}

// A pull deletes its downloads after Invalid. A shutdown interrupts the unpacking in the same way as this source does.
TEST_CASE("layer: an interruption before the first entry does not make the layer invalid") {
  const Scratch s;
  const std::string tar = testing::make_tar({{"file", '0', "text"}});
  int reads = 0;
  const ByteSource source = [&]() -> Result<std::string_view> {
    if (++reads == 1) return std::string_view(tar).substr(0, 300);
    return Error(Reason::kServiceUnavailable, "interrupted");
  };
  const auto layer = unpack_layer(source, s.path + "/layer", {}, {});
  REQUIRE(!layer);
  CHECK(layer.error().is(Reason::kServiceUnavailable));
}

TEST_CASE("layer: an error blames the layer, not the archive that contains it") {
  const std::string text(2048, 'z');
  for (const std::string& bytes : {text, gzip(text).substr(0, 16)}) {
    const auto layer = Scratch().unpack(bytes);
    REQUIRE(!layer);
    CHECK_MESSAGE(layer.error().message.starts_with("an image layer is damaged: "), layer.error().message);
  }
}
