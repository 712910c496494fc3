#include <doctest/doctest.h>
#include <sys/sysmacros.h>

#include <string>
#include <vector>

#include "lib/archive/feeder.h"
#include "lib/archive/tar_reader.h"
#include "lib/archive/tar_writer.h"
#include "lib/base/checksum.h"
#include "lib/base/testing/shell.h"
#include "lib/base/testing/temp_dir.h"
#include "lib/os/files.h"

namespace skerry::archive {
namespace {

using test_support::shell_output;

// One line for each entry, "<type> <name>><link> <data without zeros>", or the error.
std::string listing(Source source, const TarOptions& options = {}) {
  TarReader tar(std::move(source), options);
  std::string text;
  const Status read = [&]() -> Status {
    for (TarEntry entry; TRY(tar.next(entry)); text += '\n') {
      text += std::string(1, entry.type) + " " + entry.name + ">" + entry.link + " ";
      int64_t offset = 0;
      for (std::string_view piece; !(piece = TRY(tar.data(offset))).empty();) text += piece;
    }
    return {};
  }();
  std::erase(text, '\0');
  return read ? text : "error: " + read.error().message;
}

std::string listing(const std::string& bytes, const TarOptions& options = {}) {
  return listing(text_source(bytes), options);
}

std::string member(const std::string& name, const std::string& data, char type = '0') {
  return portable_tar_header({.name = name, .type = TarEntry::Type(type), .size = std::ssize(data)}) + data +
         tar_padding(std::ssize(data));
}

// Composed and decomposed UTF-8, Latin-1, and names around the size of ustar's field.
std::vector<std::string> unusual_names() {
  return {"gr\xc3\xbcn",         "gru\xcc\x88n",        "gr\xfcn",
          std::string(100, 'n'), std::string(101, 'n'), std::string(200, '\xe9')};
}

TEST_CASE("tar: names keep their bytes from and to GNU tar") {
  for (const std::string& name : unusual_names()) {
    CAPTURE(name);
    const test_support::TempDir dir;
    for (const std::string& header :
         {tar_header({.name = name, .size = 2}), portable_tar_header({.name = name, .size = 2})}) {
      const std::string ours = header + "hi" + tar_padding(2) + tar_end();
      CHECK(listing(ours) == "0 " + name + "> hi\n");
      REQUIRE(os::write_file_atomic(dir / "t", ours));
      CHECK(shell_output("rm -f " + name + "; tar --warning=no-unknown-keyword -xf t; cat " + name, dir.path()) ==
            "hi");
    }
    for (const std::string format : {"gnu", "pax"}) {
      const std::string theirs =
          shell_output("ln -sf " + name + " l; tar -cf - -H " + format + " l " + name, dir.path());
      CHECK(listing(theirs, {.strictness = TarOptions::kStrict}) == "2 l>" + name + " \n0 " + name + "> hi\n");
    }
  }
}

TEST_CASE("tar: holes, attributes, large ids and times pass from and to GNU tar") {
  const test_support::TempDir dir;
  const TarEntry written{.name = "f",
                         .uid = 3'000'000,
                         .size = 1 << 20,
                         .time_s = 1'000'000'000,
                         .time_ns = 5,
                         .xattrs = {{"user.a", "b\nc"}}};
  const std::vector<Extent> extents{{65536, 512}};
  REQUIRE(os::write_file_atomic(dir / "t", tar_header(written, &extents) + std::string(512, 'x') + tar_end()));
  CHECK(shell_output("tar -tvf t", dir.path()).find(" 3000000/0 ") != std::string::npos);
  TarReader tar(text_source(shell_output(
      "tar --xattrs --no-same-owner -xf t; tar --xattrs -H pax --owner=:3000000 -Scf - f -C / dev/null", dir.path())));
  TarEntry entry;
  REQUIRE(tar.next(entry).value());
  CHECK(entry.name == "f");
  CHECK(entry.sparse);
  CHECK(entry.size == written.size);
  CHECK(entry.uid == written.uid);
  CHECK(entry.time_s == written.time_s);
  CHECK(entry.time_ns == written.time_ns);
  CHECK(entry.xattrs == written.xattrs);
  int64_t offset = 0;
  CHECK(tar.data(offset).value().starts_with(std::string(512, 'x')));
  CHECK(offset == 65536);
  REQUIRE(tar.next(entry).value());
  CHECK(entry.type == TarEntry::kCharDevice);
  CHECK(entry.device == makedev(1, 3));
}

TEST_CASE("tar: BusyBox and GNU tar read a large size and large IDs from a portable header") {
  const test_support::TempDir dir;
  const TarEntry entry{.name = "big", .uid = 1'000'680'000, .gid = 3'000'000, .size = (int64_t{1} << 33) + 5};
  REQUIRE(os::write_file_atomic(dir / "t", portable_tar_header(entry)));
  for (const std::string program : {"tar", "busybox tar"}) {
    const std::string line = shell_output("truncate -s 9G t; " + program + " -tvf t", dir.path());
    CHECK_MESSAGE(line.find(" 1000680000/3000000 8589934597 ") != std::string::npos, line);
  }
}

// The checksums are those of the headers that release 31cf7654 writes.
TEST_CASE("tar: the bytes of a header never change") {
  const std::vector<Extent> extents{{4096, 512}, {65536, 7}};
  CHECK(crc_of(tar_header(
            {.name = "./a", .mode = 04755, .uid = 7, .gid = 8, .size = 5, .time_s = 1'700'000'000, .time_ns = 42})) ==
        0x598638ffU);
  CHECK(crc_of(tar_header(
            {.name = std::string(150, '\xfc'), .link = std::string(120, 't'), .type = TarEntry::kSymlink})) ==
        0xad196644U);
  CHECK(crc_of(tar_header({.name = "big", .uid = 3'000'000, .size = int64_t{1} << 33, .time_s = -1})) == 0x5b1ddf2bU);
  CHECK(crc_of(tar_header({.name = "s", .size = 1 << 20, .xattrs = {{"user.a", "b"}, {"user.a=b", "c"}}}, &extents)) ==
        0xf352192eU);
}

TEST_CASE("tar: a truncated archive is an error, and only a lenient reader accepts a missing end") {
  const std::string members = member("a", "1") + member(std::string(101, 'b'), "2");
  for (size_t size = 0; size <= members.size(); size += 128)
    CHECK_MESSAGE(listing(members.substr(0, size)).starts_with("error"), size);
  const TarOptions lenient{.strictness = TarOptions::kLenient};
  CHECK(listing(member("a", "1"), lenient) == "0 a> 1\n");
  CHECK(listing("", lenient) == "");
  CHECK(listing(members.substr(0, 512), lenient).starts_with("error"));
}

TEST_CASE("tar: malformed and oversized headers are refused") {
  const std::string rest = member("a", "1") + tar_end();
  CHECK(listing("b" + rest.substr(1)).starts_with("error"));
  CHECK(listing(member("a", "1") + "b" + rest.substr(1)).starts_with("error"));
  CHECK(listing(std::string(512, 'z')).starts_with("error"));
  for (const std::string records : {"5", "99 path=x\n", "9 path=x", "-1 a=b\n", "2 \n", "7 =abc\n"})
    CHECK_MESSAGE(listing(member("x", records, 'x') + rest, {.strictness = TarOptions::kStrict}).starts_with("error"),
                  records);
  CHECK(listing(member(std::string(5000, 'n'), "") + rest, {.max_header_bytes = 4096}) ==
        "error: a tar header is larger than 4096 bytes");
  CHECK(listing(member(std::string(2 << 20, 'n'), "") + rest).starts_with("error"));
}

TEST_CASE("tar: compression is accepted only where the caller allows it") {
  const test_support::TempDir dir;
  const std::string plain = member("a", "1") + tar_end();
  REQUIRE(os::write_file_atomic(dir / "t", plain));
  for (const std::string command : {"cat t", "gzip <t", "gzip <t | gzip", "zstd <t"}) {
    CAPTURE(command);
    const std::string bytes = shell_output(command, dir.path());
    const auto reads = [&](TarOptions::Compression allowed) {
      return listing(bytes, {.compression = allowed}) == "0 a> 1\n";
    };
    CHECK(reads(TarOptions::kNone) == (command == "cat t"));
    CHECK(reads(TarOptions::kGzipOnce) == (command == "cat t" || command == "gzip <t"));
    CHECK(reads(TarOptions::kGzipOrZstd));
    CHECK(Portions(uncompressed_tar(text_source(bytes)).value()).take(SIZE_MAX).value() == plain);
  }
}

TEST_CASE("tar: an error of the source after the archive is reported if the source is drained") {
  const Source failing = []() -> Result<std::string_view> { return internal_error("bad tag"); };
  const Source source = one_after_another({text_source(member("a", "1") + tar_end()), failing});
  CHECK(listing(source) == "error: bad tag");
  CHECK(listing(source, {.drain_source = false}) == "0 a> 1\n");
}

TEST_CASE("feeder: an archive can be pushed in pieces of any size") {
  const std::string name(300, 'n'), data(512, 'x');
  const std::string bytes = member(name, data) + member("d/", "", '5') + member("e", "") + tar_end() + "rest";
  for (const size_t step : {size_t{1}, size_t{511}, size_t{513}, bytes.size()}) {
    std::string seen;
    Feeder feeder([&](Source source) {
      seen = listing(std::move(source), {.drain_source = false});
      return Status();
    });
    for (size_t at = 0; at < bytes.size(); at += step) REQUIRE(feeder.feed(bytes.substr(at, step)));
    CHECK(seen == "0 " + name + "> " + data + "\n5 d/> \n0 e> \n");
  }
}

}  // namespace
}  // namespace skerry::archive
