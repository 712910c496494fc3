#include "lib/os/checked_file.h"

#include <doctest/doctest.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "lib/base/checksum.h"

using namespace skerry;

namespace {

// As a disk does it: the file's time stays.
void rot(const std::string& path, size_t bit) {
  const os::Fd fd(::open(path.c_str(), O_RDWR));
  struct stat st;
  char byte;
  REQUIRE(::fstat(fd.get(), &st) == 0);
  REQUIRE(::pread(fd.get(), &byte, 1, static_cast<off_t>(bit / 8)) == 1);
  byte = static_cast<char>(byte ^ 1 << bit % 8);
  REQUIRE(::pwrite(fd.get(), &byte, 1, static_cast<off_t>(bit / 8)) == 1);
  const timespec times[] = {st.st_atim, st.st_mtim};
  REQUIRE(::futimens(fd.get(), times) == 0);
}

}  // namespace

TEST_CASE("checksum: any one bit of a record is put right, any two are never taken for another record") {
  const std::string text = "0 1700000000 1700000001 0\n", record = with_checksum(text);
  CHECK(without_checksum(record) == text);
  CHECK(without_checksum(text + text) == text + text);  // of an earlier version
  const auto flipped = [](std::string bytes, size_t bit) {
    bytes[bit / 8] = static_cast<char>(bytes[bit / 8] ^ 1 << bit % 8);
    return bytes;
  };
  int wrong = 0;
  for (size_t a = 0; a < record.size() * 8; ++a) {
    wrong += without_checksum(flipped(record, a)) != text;
    for (size_t b = 0; b < a && a < text.size() * 8; ++b)
      wrong += without_checksum(flipped(flipped(record, a), b)).has_value();
  }
  CHECK(wrong == 0);
}

TEST_CASE("checked files: damage of the file or its twin is mended, what somebody has written stays") {
  char name[] = "/tmp/skerry-checked-XXXXXX";
  const std::string folder = mkdtemp(name), path = folder + "/key", twin = folder + "/.twins/key";
  REQUIRE(os::write_checked(path, "secret"));
  for (size_t bit = 0; bit < 48; bit += 7) {
    rot(path, bit);
    CHECK(os::read_checked(path).value_or("") == "secret");
    CHECK(os::read_file(path).value_or("") == "secret");
  }
  const std::string whole = *os::read_file(twin);
  for (size_t bit = 0; bit < whole.size() * 8; ++bit) {
    rot(twin, bit);
    CHECK(os::read_checked(path).value_or("") == "secret");
    REQUIRE(*os::read_file(twin) == whole);
  }
  rot(path, 0);
  rot(twin, whole.size() * 8 - 2);
  CHECK(os::read_checked(path).error().is(Reason::kGone));

  for (const std::string version : {"first", "other"}) {  // As `cp -p` installs them from a reproducible build.
    ::usleep(20'000);                                     // The file system's clock has to advance.
    REQUIRE(os::write_existing(path, version + "\n"));
    const timespec times[] = {{1, 0}, {1, 0}};
    REQUIRE(::utimensat(AT_FDCWD, path.c_str(), times, 0) == 0);
    CHECK(os::read_checked(path).value_or("") == version + "\n");
  }

  REQUIRE(os::write_file_atomic(path, "secreT"));
  REQUIRE(os::write_file_atomic(folder + "/other", "of an earlier version"));
  os::check_files_in(folder);
  rot(path, 3);
  rot(folder + "/other", 3);
  os::check_files_in(folder);
  CHECK(*os::read_file(path) == "secreT");
  CHECK(*os::read_file(folder + "/other") == "of an earlier version");

  REQUIRE(os::remove_file(path));
  os::check_files_in(folder);
  CHECK_FALSE(os::exists(path));
  CHECK_FALSE(os::exists(twin));
  CHECK(os::read_file(folder + "/.twins/previous/key.1").value_or("") == "secreT");
  CHECK(os::remove_tree(folder));
}

TEST_CASE("checked files: no kind of damage overwrites the twin") {
  char name[] = "/tmp/skerry-checked-XXXXXX";
  const std::string folder = mkdtemp(name), path = folder + "/key";
  const std::string pem = "-----BEGIN KEY-----\nabcdef\n-----END KEY-----\n";
  const auto resize = [&](off_t size) {
    struct stat st {};
    REQUIRE(::stat(path.c_str(), &st) == 0);
    REQUIRE(::truncate(path.c_str(), size) == 0);
    const timespec times[] = {st.st_atim, st.st_mtim};
    REQUIRE(::utimensat(AT_FDCWD, path.c_str(), times, 0) == 0);
  };
  const auto after_edit = [&](const std::string& before, const std::string& edited) {
    REQUIRE(os::write_checked(path, before));
    REQUIRE(os::write_file_atomic(path, edited));
    os::check_files_in(folder);
    return os::read_checked(path).value_or("error");
  };
  for (const std::string& good : {pem, std::string("{\"a\":\n1}\n"), std::string("a-long-token\n")}) {
    REQUIRE(os::write_checked(path, good));
    for (const off_t size : {0, 1, 6, 4096}) {
      resize(size);
      os::check_files_in(folder);
      CHECK(*os::read_file(path) == good);
    }
    for (const std::string& bad : {std::string(), good.substr(0, 6), std::string(good.size(), '\0')})
      CHECK(after_edit(good, bad) == good);
  }
  CHECK(after_edit(pem, pem.substr(0, 27)) == pem);
  CHECK(after_edit(pem, std::string(pem).replace(22, 1, "C")) == pem);

  CHECK(after_edit(pem + pem, pem) == pem);
  CHECK(after_edit("token\n", "token") == "token");
  CHECK(after_edit("token\n", "other\n") == "other\n");
  CHECK(*os::read_file(folder + "/.twins/previous/key.1") == "token\n");

  REQUIRE(os::remove_file(path));
  os::restore_if_missing(path);
  CHECK(os::read_file(path).value_or("") == "other\n");

  REQUIRE(os::rename_file(path, path + "-old"));
  os::restore_if_missing(path);
  CHECK_FALSE(os::exists(path));
  REQUIRE(os::write_checked(path, "other\n"));
  REQUIRE(os::remove_file(path));
  os::restore_if_missing(path);
  CHECK(os::read_file(path).value_or("") == "other\n");

  rot(folder + "/.twins/key", os::read_file(folder + "/.twins/key")->size() * 8 - 2);
  resize(0);
  CHECK(os::read_checked(path).error().is(Reason::kGone));

  REQUIRE(os::write_checked(path, ""));
  CHECK(os::read_checked(path).value_or("error").empty());
  REQUIRE(os::remove_checked(path));
  CHECK(os::list_directory(folder + "/.twins/previous")->empty());
  CHECK(os::remove_tree(folder));
}
