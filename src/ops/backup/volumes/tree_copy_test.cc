#include "ops/backup/volumes/tree_copy.h"

#include <doctest/doctest.h>
#include <fcntl.h>
#include <sys/mman.h>
#include <unistd.h>

#include <filesystem>

#include "lib/base/random.h"
#include "lib/base/testing/temp_dir.h"
#include "lib/base/thread.h"
#include "lib/os/files.h"

using namespace skerry;
using namespace skerry::backup;

namespace {

struct TwoTrees {
  static os::Fd made(const std::string& path) {
    REQUIRE(os::make_dirs(path));
    return os::Fd(::open(path.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  }
  void write(const std::string& name, const std::string& bytes, int64_t offset = 0) const {
    const os::Fd file(::open((from + "/" + name).c_str(), O_WRONLY | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0644));
    if (file) CHECK(::pwrite(file.get(), bytes.data(), bytes.size(), offset) == std::ssize(bytes));
  }
  // Every file counts as settled, and later changes get a later ctime.
  void prepare() {
    sleep_for(milliseconds(20));
    REQUIRE(copy.prepare(INT64_MAX));
    written = 0;
  }

  test_support::TempDir top;
  std::string from = top / "from", to = top / "to";
  os::Fd source = made(from), target = made(to);
  int64_t written = 0;
  TreeCopy copy{source.get(), target.get(), [this](int64_t bytes) {
                  written += bytes;
                  return Status();
                }};
};

std::map<std::string, std::string> describe_tree(const std::string& root) {
  std::map<std::string, std::string> found;
  for (const auto& entry : std::filesystem::recursive_directory_iterator(root)) {
    struct stat st {};
    REQUIRE(::lstat(entry.path().c_str(), &st) == 0);
    std::string& text = found[entry.path().string().substr(root.size())];
    for (const int64_t number : {int64_t{st.st_mode}, static_cast<int64_t>(st.st_nlink), int64_t{st.st_mtim.tv_nsec}})
      text += std::to_string(number) + " ";
    if (S_ISREG(st.st_mode)) text += std::to_string(std::hash<std::string>()(*os::read_file(entry.path())));
    if (S_ISLNK(st.st_mode)) text += std::filesystem::read_symlink(entry.path());
  }
  return found;
}

void change_at_random(const TwoTrees& trees, Random& random) {
  const auto pick = [&] {
    const std::string name(1, static_cast<char>('a' + random.below(3)));
    return random.below(2) == 0 ? name : name + "/" + static_cast<char>('a' + random.below(3));
  };
  const std::string name = pick(), path = trees.from + "/" + name, other = trees.from + "/" + pick();
  const auto offset = static_cast<off_t>(random.below(400'000));
  // Many of these fail, because of what is or is not at the path.
  switch (random.below(10)) {
    case 0:
      return (void)os::remove_tree(path);
    case 1:
      return (void)::mkdir(path.c_str(), 0755);
    case 2:
      return (void)::rename(path.c_str(), other.c_str());
    case 3:
      return (void)!::link(path.c_str(), other.c_str());
    case 4:
      return (void)!::symlink("/nowhere/at/all", path.c_str());
    case 5:
      return (void)!::truncate(path.c_str(), offset);
    case 6:
      return (void)::chmod(path.c_str(), 0700 | static_cast<mode_t>(random.below(64)));
    default:
      trees.write(name, random.bytes(5000), offset);
  }
}

}  // namespace

TEST_CASE("tree copy: the last pass leaves an exact copy, whatever has changed between the passes") {
  for (uint64_t seed = 0; seed < 25; ++seed) {
    CAPTURE(seed);
    SeededRandom random(seed);
    TwoTrees trees;
    for (int pass = 0; pass < 3; ++pass) {
      if (pass > 0) trees.prepare();
      for (int change = 0; change < (pass == 0 ? 40 : 8); ++change) change_at_random(trees, random);
    }
    REQUIRE(trees.copy.finish());
    CHECK(describe_tree(trees.from) == describe_tree(trees.to));
  }
}

TEST_CASE("tree copy: the last pass reads only changed files, and writes only changed blocks") {
  TwoTrees trees;
  trees.write("still", std::string(3 << 20, 's'));
  trees.write("busy", std::string(2 << 20, 'b'));
  trees.prepare();
  trees.write("busy", "changed", 1 << 20);
  REQUIRE(trees.copy.finish());
  CHECK(trees.copy.bytes_read() == 2 << 20);
  CHECK(trees.written < 200 << 10);
  CHECK(describe_tree(trees.from) == describe_tree(trees.to));
}

TEST_CASE("tree copy: a later copy that resumes reads only changed files") {
  TwoTrees trees;
  for (const char* name : {"still", "busy"}) trees.write(name, "old");
  trees.prepare();
  REQUIRE(trees.copy.finish());
  trees.write("busy", "new");
  TreeCopy later(trees.source.get(), trees.target.get(), [](int64_t) { return Status(); });
  later.resume(trees.copy.progress());
  REQUIRE(later.finish());
  CHECK(later.bytes_read() == 3);
  CHECK(describe_tree(trees.from) == describe_tree(trees.to));
}

TEST_CASE("tree copy: directories that trade places are noticed, although their files have not changed") {
  TwoTrees trees;
  for (const std::string name : {"a", "b"}) {
    REQUIRE(os::make_dirs(trees.from + "/" + name));
    trees.write(name + "/file", name);
  }
  trees.prepare();
  REQUIRE(::renameat2(trees.source.get(), "a", trees.source.get(), "b", RENAME_EXCHANGE) == 0);
  REQUIRE(trees.copy.finish());
  CHECK(os::read_file(trees.to + "/a/file").value_or("") == "b");
}

TEST_CASE("tree copy: a write through a mapping whose page was already dirty is noticed") {
  TwoTrees trees;
  trees.write("mapped", "1");
  const os::Fd file(::open((trees.from + "/mapped").c_str(), O_RDWR | O_CLOEXEC));
  void* page = ::mmap(nullptr, 1, PROT_READ | PROT_WRITE, MAP_SHARED, file.get(), 0);
  REQUIRE(page != MAP_FAILED);
  *static_cast<volatile char*>(page) = '2';
  trees.prepare();
  *static_cast<volatile char*>(page) = '3';
  REQUIRE(trees.copy.finish());
  CHECK(os::read_file(trees.to + "/mapped").value_or("") == "3");
  ::munmap(page, 1);
}
