#include "ops/disk_key/secret_files.h"

#include <doctest/doctest.h>

#include <filesystem>
#include <fstream>

#include "lib/base/testing/temp_dir.h"
#include "lib/os/checked_file.h"
#include "ops/disk_key/key_store.h"

namespace skerry::disk_key {
namespace {

Key sample_key() { return {std::string(32, 'a'), std::string(64, 'b')}; }

std::string on_disk(const std::string& path) {
  std::ifstream file(path, std::ios::binary);
  return {std::istreambuf_iterator<char>(file), {}};
}

}  // namespace

TEST_CASE("disk key: one flipped bit is repaired, and another key is named") {
  const Key key = sample_key();
  const std::string stored = *key.encrypt("secret");
  for (size_t i = 0; i < stored.size(); ++i) {
    std::string flipped = stored;
    flipped[i] ^= 4;
    CHECK(key.decrypt(flipped).value_or("") == "secret");
  }
  CHECK(key.decrypt(stored.substr(0, 70)).error().is(Reason::kGone));
  CHECK(Key{std::string(32, 'c'), key.secret}.decrypt(stored).error().message.ends_with(key.machine));
}

TEST_CASE("disk key: secret files") {
  const test_support::TempDir directory;
  const std::string& data = directory.path();
  const std::string path = data + "/server/tls/server-ca.key";
  const KeyStore store(data, data + "/run", "off");
  REQUIRE(store.create(sample_key()));
  REQUIRE(os::make_dirs(data + "/server/tls"));
  REQUIRE(os::write_checked(path, "private"));

  SUBCASE("they and their copies are encrypted, and certificates are not") {
    REQUIRE(os::write_file_atomic(data + "//server/./tls/server-ca.key", "private too"));
    CHECK(os::read_checked(path, 11).value_or("") == "private too");
    CHECK(os::read_file(path, 10).error().is(Reason::kRequestEntityTooLarge));
    for (const char* name : {"server-ca.key", ".twins/server-ca.key", ".twins/previous/server-ca.key.1"})
      CHECK(id_in(on_disk(data + "/server/tls/" + name)) == sample_key().id());
    REQUIRE(os::write_checked(data + "/server/tls/server-ca.crt", "public"));
    CHECK(on_disk(data + "/server/tls/server-ca.crt") == "public");
  }
  SUBCASE("the key is discarded only while there is no data") {
    CHECK_FALSE(store.discard_if_unused());
    REQUIRE(os::remove_tree(data + "/server"));
    CHECK(store.discard_if_unused());
    CHECK(store.id().empty());
  }
  SUBCASE("a flipped bit in the ID of a large one does not change which key is needed") {
    std::string stored = *sample_key().encrypt(std::string(9000, 'x'));
    stored[stored.find(sample_key().id()) + 1] ^= 2;
    REQUIRE(os::make_dirs(data + "/machine"));
    std::ofstream(data + "/machine/settings.json") << stored;
    CHECK(store.id() == sample_key().id());
  }
  SUBCASE("a truncated one is restored from its twin") {
    std::filesystem::resize_file(path, 70);
    std::filesystem::last_write_time(path, {});
    CHECK(os::read_checked(path).value_or("") == "private");
  }
  SUBCASE("a copy that a pod has written is not decrypted") {
    REQUIRE(os::make_dirs(data + "/agent/pods"));
    std::filesystem::copy_file(path, data + "/agent/pods/log");
    CHECK(os::read_file(data + "/agent/pods/log").value_or("") == on_disk(path));
  }
  SUBCASE("without the key, nothing is read or overwritten until the recovery key comes") {
    REQUIRE(os::remove_tree(data + "/machine"));
    encrypt_secret_files(data, [] { return Result<Key>(internal_error("locked")); });
    CHECK_FALSE(store.open());
    CHECK_FALSE(os::read_checked(path));
    CHECK_FALSE(os::write_checked(path, "new"));
    CHECK_FALSE(store.recover(std::string(64, 'c')));
    REQUIRE(store.recover(std::string(64, 'B') + "\r\n"));
    CHECK(os::read_checked(path).value_or("") == "private");
  }
}

}  // namespace skerry::disk_key
