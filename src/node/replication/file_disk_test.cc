#include "node/replication/file_disk.h"

#include <doctest/doctest.h>

#include <filesystem>

#include "lib/base/testing/temp_dir.h"
#include "lib/os/files.h"

namespace skerry::replication {
namespace {

// A copy of two extents, with data and a checkpoint.
struct CopyOnDisk {
  CopyOnDisk() {
    FileDisk::Opened opened = open();
    key = opened.key;
    REQUIRE(opened.disk->grow(state.size));
    REQUIRE(opened.disk->save_stamps(0, stamps));
    REQUIRE(opened.disk->write(kExtentBytes, "payload"));
    REQUIRE(opened.disk->sync());
    REQUIRE(opened.disk->save_state(state));
  }
  FileDisk::Opened open() const {
    auto opened = FileDisk::open(directory.path());
    REQUIRE(opened);
    return std::move(*opened);
  }
  static std::string read(FileDisk& disk, uint64_t offset) {
    std::string bytes(7, '?');
    REQUIRE(disk.read(offset, bytes));
    return bytes;
  }
  void replace_in_state(const std::string& from, const std::string& to) const {
    std::string text = os::read_file(directory / "state.json").value();
    REQUIRE(text.find(from) != std::string::npos);
    REQUIRE(os::write_file_atomic(directory / "state.json", text.replace(text.find(from), from.size(), to)));
  }

  const test_support::TempDir directory;
  const CopyState state{.record = {.version = 5, .term = 2, .copies = {{"a", "id-a", "a:1", true}, {"b"}}},
                        .proposed = {"b"},
                        .term = 3,
                        .served_term = 2,
                        .lineage = 1,
                        .checkpoint = first_era_of(2) + 1,
                        .size = 2 * kExtentBytes};
  const std::vector<Era> stamps{0, first_era_of(2) + 1};
  std::string key;
};

TEST_CASE_FIXTURE(CopyOnDisk, "file disk: a step is saved without replacing the state") {
  const FileDisk::Opened opened = open();
  CopyState begun = state;
  begun.history.begin_generation("a");
  begun.history.acknowledged = begun.history.generations.back().number;
  REQUIRE(opened.disk->save_state(begun));
  const std::string text = os::read_file(directory / "state.json").value();
  CopyState expected = begun;
  ++expected.history.generations.back().number;
  REQUIRE(opened.disk->save_step(expected));
  CHECK(open().stored.state == expected);
  ++expected.history.acknowledged;
  REQUIRE(opened.disk->save_step(expected));
  CHECK(os::read_file(directory / "state.json").value() == text);

  SUBCASE("it is read back") {}
  SUBCASE("a later step is saved with another change") {
    ++expected.history.generations.back().number;
    expected.checkpoints.append(++expected.checkpoint, "a");
    REQUIRE(opened.disk->save_state(expected));
  }
  SUBCASE("it belongs to an earlier generation") {
    expected.history.begin_generation("b");
    REQUIRE(opened.disk->save_state(expected));
  }
  SUBCASE("its file is deleted while the copy runs") {
    std::filesystem::remove(directory / "step");
    REQUIRE(opened.disk->restore_metadata(state.size, [&] { return StoredCopy{expected, stamps}; }));
    ++expected.history.generations.back().number;
    REQUIRE(opened.disk->save_step(expected));
  }
  SUBCASE("a torn write leaves the one before it") {
    std::string step = os::read_file(directory / "step").value();
    step[step.size() - 15] ^= 1;
    REQUIRE(os::write_file_atomic(directory / "step", step));
    --expected.history.acknowledged;
  }
  SUBCASE("an earlier step replaces it") {
    expected = begun;
    ++expected.checkpoint;
    REQUIRE(opened.disk->save_state(expected));
  }
  CHECK(open().stored.state == expected);
}

TEST_CASE_FIXTURE(CopyOnDisk, "file disk: a copy is opened as it was left") {
  const FileDisk::Opened opened = open();
  CHECK(opened.key == key);
  CHECK(opened.stored.state == state);
  CHECK(opened.stored.stamps == stamps);
  CHECK(read(*opened.disk, kExtentBytes) == "payload");
  CHECK(std::filesystem::status(directory / "key").permissions() == std::filesystem::perms(0600));
}

TEST_CASE_FIXTURE(CopyOnDisk, "file disk: zeroing changes only its range, and a read past the end fails") {
  const FileDisk::Opened opened = open();
  REQUIRE(opened.disk->zero(kExtentBytes + 1, 2));
  CHECK(read(*opened.disk, kExtentBytes) == std::string("p\0\0load", 7));
  std::string bytes(2, '?');
  CHECK_FALSE(opened.disk->read(state.size - 1, bytes));
}

TEST_CASE_FIXTURE(CopyOnDisk, "file disk: a copy with a damaged file gets a new key and keeps its data") {
  SUBCASE("no key") { std::filesystem::remove(directory / "key"); }
  SUBCASE("short key") { std::filesystem::resize_file(directory / "key", 5); }
  SUBCASE("no state") { std::filesystem::remove(directory / "state.json"); }
  SUBCASE("short state") { std::filesystem::resize_file(directory / "state.json", 40); }
  SUBCASE("altered state") { replace_in_state("\"servedTerm\":2", "\"servedTerm\":3"); }
  SUBCASE("no stamps") { std::filesystem::remove(directory / "stamps"); }
  SUBCASE("short stamps") { std::filesystem::resize_file(directory / "stamps", 15); }
  SUBCASE("short data") { std::filesystem::resize_file(directory / "data.img", state.size - 100); }
  const FileDisk::Opened opened = open();
  CHECK(opened.key != key);
  CHECK(opened.stored.state == CopyState{.size = state.size});
  CHECK(opened.stored.stamps == std::vector<Era>{1, 1});
  CHECK(read(*opened.disk, kExtentBytes) == "payload");
  CHECK(open().key == opened.key);
}

TEST_CASE_FIXTURE(CopyOnDisk, "file disk: a copy without its data is blank and has a new key") {
  std::filesystem::remove(directory / "data.img");
  const FileDisk::Opened opened = open();
  CHECK(opened.key != key);
  CHECK(opened.stored.state == CopyState{});
}

TEST_CASE_FIXTURE(CopyOnDisk, "file disk: growth that was interrupted does no harm") {
  REQUIRE(open().disk->grow(3 * kExtentBytes));
  REQUIRE(open().disk->save_stamps(2, std::vector<Era>{0}));
  const FileDisk::Opened opened = open();
  CHECK(opened.key == key);
  CHECK(opened.stored.stamps == stamps);
}

TEST_CASE_FIXTURE(CopyOnDisk, "file disk: a copy of a later version is refused and left alone") {
  replace_in_state("\"format\":1", "\"format\":2");
  const auto opened = FileDisk::open(directory.path());
  REQUIRE_FALSE(opened);
  CHECK(opened.error().message == "the copy was written by a later version of Skerry");
  CHECK(os::read_file(directory / "key").value() == key);
}

TEST_CASE_FIXTURE(CopyOnDisk, "file disk: the state cannot be saved once the data has been deleted") {
  const FileDisk::Opened opened = open();
  std::filesystem::remove(directory / "data.img");
  CHECK_FALSE(opened.disk->save_state(state));
}

TEST_CASE("file disk: a missing directory is an error") {
  const test_support::TempDir parent;
  CHECK_FALSE(FileDisk::open(parent / "absent"));
}

TEST_CASE("file disk: deleted checksums and shortened stamps are written back") {
  const CopyOnDisk copy;
  const FileDisk::Opened running = copy.open();
  uint32_t checksum = 7;
  REQUIRE(running.disk->write_checksums(3, {&checksum, 1}));
  std::filesystem::remove(copy.directory / "checksums");
  std::filesystem::resize_file(copy.directory / "stamps", sizeof(Era));
  REQUIRE(running.disk->restore_metadata(copy.state.size, [&] { return running.stored; }));
  const FileDisk::Opened again = copy.open();
  CHECK(again.key == copy.key);
  REQUIRE(again.disk->read_checksums(3, {&checksum, 1}));
  CHECK(checksum == 7);
}

TEST_CASE("file disk: a saved block never replaces an earlier one") {
  const CopyOnDisk copy;
  const FileDisk::Opened opened = copy.open();
  const std::string first(kBlockBytes, 'a'), second(kBlockBytes, 'b');
  for (const std::string& block : {first, first, second}) REQUIRE(opened.disk->keep_block(0, block));
  REQUIRE(opened.disk->keep_block(kBlockBytes, second));
  CHECK(os::read_file(copy.directory / "replaced/1.img").value_or("") == first + second);
  CHECK(os::read_file(copy.directory / "replaced/2.img").value_or("") == second);
}

}  // namespace
}  // namespace skerry::replication
