// Values that are encrypted on the disk.
#include <doctest/doctest.h>

#include <atomic>
#include <filesystem>
#include <fstream>
#include <sstream>

#include "lib/sqlite/sqlite.h"
#include "store/store/snapshots.h"
#include "store/store/sqlite_store.h"

using namespace skerry;
using namespace skerry::store;

namespace {

SystemClock g_reseal_clock;

// "#n#" and each byte with n added, for what begins with "/s/".
struct Shift final : Cipher {
  std::atomic<char> by{0};
  std::atomic<bool> lost{false};

  Result<Bytes> seal(std::string_view key, const Bytes& value) const override {
    if (by == 0 || !key.starts_with("/s/")) return value;
    std::string out = {'#', static_cast<char>('0' + by), '#'};
    for (char c : *value) out += static_cast<char>(c + by);
    return make_bytes(out);
  }
  Result<Bytes> open(std::string_view key, const Bytes& written) const override {
    if (is_plain(*written)) return written;
    if (lost) return Error(Reason::kServiceUnavailable, std::string(key) + " has lost its key");
    std::string out;
    for (char c : written->substr(3)) out += static_cast<char>(c - ((*written)[1] - '0'));
    return make_bytes(out);
  }
  bool is_stale(std::string_view, std::string_view written) const override {
    return by == 0 ? !is_plain(written) : is_plain(written) || written[1] != '0' + by;
  }
  bool is_plain(std::string_view written) const override { return !written.starts_with('#'); }
  std::vector<std::string> prefixes() const override { return {"/s/"}; }
};

struct Home {
  std::string path;
  Shift cipher;
  std::unique_ptr<Store> store;
  Home() {
    char name[] = "/tmp/skerry-reseal-XXXXXX";
    path = mkdtemp(name);
    open();
  }
  ~Home() {
    store.reset();
    std::filesystem::remove_all(path);
  }
  void open() {
    store.reset();
    SqliteOptions options;
    options.path = path + "/state.db";
    options.cipher = &cipher;
    auto opened = open_sqlite_store(options, g_reseal_clock);
    REQUIRE_MESSAGE(opened, opened.error().message);
    store = std::move(*opened);
  }
  int64_t write(const std::string& key, const std::string& value, int64_t expected = Operation::kAny) {
    Transaction t;
    t.operations.push_back({Operation::Kind::kPut, key, make_bytes(value), expected});
    return store->commit(std::move(t)).value();
  }
  // By which programs that know no cipher tell that they cannot read it.
  int64_t format() const {
    Database db = Database::open(path + "/state.db", SQLITE_OPEN_READONLY).value();
    return db.number("SELECT value FROM meta WHERE name='format'").value();
  }
  // How often the store's files have it.
  size_t count(const std::string& text) const {
    size_t found = 0;
    for (const auto& file : std::filesystem::directory_iterator(path)) {
      std::stringstream all;
      all << std::ifstream(file.path(), std::ios::binary).rdbuf();
      const std::string bytes = all.str();
      for (size_t at = 0; (at = bytes.find(text, at)) != std::string::npos; ++at) ++found;
    }
    return found;
  }
};

}  // namespace

TEST_CASE("reseal: values are the same for who reads them, and other ones on the disk") {
  Home h;
  std::vector<int64_t> revisions;
  const std::string long_one(20'000, 'z');  // on pages of its own
  for (int i = 0; i < 300; ++i) {
    const std::string n = std::to_string(i);
    revisions.push_back(h.write("/s/" + n, "secret-" + n + (i % 50 == 0 ? long_one : "")));
    h.write("/t/" + n, "open-" + n);
  }
  h.write("/s/7", "secret-again");
  Transaction gone;
  gone.operations.push_back({Operation::Kind::kDelete, "/s/8", nullptr, Operation::kAny});
  REQUIRE(h.store->commit(std::move(gone)));
  REQUIRE(h.store->compact(h.store->revision()));  // leaves traces in free space
  CHECK(h.count("secret-") > 0);
  const int64_t revision = h.store->revision();
  int heard = 0;
  h.store->set_listener([&](int64_t, const Transaction& t) {
    ++heard;
    CHECK(*t.operations[0].value == "secret-new");
  });

  const auto check_all = [&] {
    const Page page = h.store->read("/s/").value();
    CHECK(page.values.size() == 299);
    for (const Value& value : page.values) {
      const int i = std::stoi(value.key.substr(3));
      if (i == 7 || i == 9) continue;
      CHECK(value.revision == revisions[static_cast<size_t>(i)]);
      CHECK(*value.value == "secret-" + std::to_string(i) + (i % 50 == 0 ? long_one : ""));
    }
  };
  for (char by : {3, 5, 0, 2}) {
    CAPTURE(int{by});
    h.cipher.by = by;
    const Store::Stats before = h.store->stats();
    REQUIRE(h.store->reseal());
    CHECK(h.store->revision() == revision);
    CHECK(heard == 0);
    check_all();
    CHECK((h.count("secret-") == 0) == (by != 0));
    CHECK(h.format() == (by != 0 ? 3 : 2));
    CHECK(h.count("open-299") > 0);
    // What counts against the limit is what is there.
    CHECK(std::abs(h.store->stats().bytes_stored - before.bytes_stored) <= 299 * 3);
    const int64_t stored = h.store->stats().bytes_stored;
    h.store->set_listener(nullptr);
    h.open();
    CHECK(h.store->stats().bytes_stored == stored);
    check_all();
    h.store->set_listener([&](int64_t, const Transaction&) { ++heard; });
  }
  heard = 0;
  h.write("/s/9", "secret-new", revisions[9]);
  CHECK(heard == 1);
  CHECK(h.count("secret-") == 0);
  CHECK(*h.store->get("/s/9")->value == "secret-new");
  CHECK(*h.store->changes_since(revision, "/s/", 10).value().at(0).value == "secret-new");
  REQUIRE(h.store->snapshot(h.path + "/copy"));
  CHECK(h.count("secret-") == 0);
}

TEST_CASE("reseal: a lost key is an error, not a missing value") {
  Home h;
  h.cipher.by = 1;
  h.write("/t/1", "open");
  CHECK(h.format() == 2);
  h.write("/s/1", "secret");
  CHECK(h.format() == 3);
  h.write("/t/1", "open");
  h.cipher.lost = true;
  h.open();
  CHECK(h.store->read("/t/"));
  for (const Status& status : {Status(h.store->read("/").has_value() ? Status() : h.store->read("/").error()),
                               Status(h.store->get("/s/1").has_value() ? Status() : h.store->get("/s/1").error())}) {
    REQUIRE(!status);
    CHECK(status.error().is(Reason::kServiceUnavailable));
    CHECK(status.error().message == "/s/1 has lost its key");
  }
  h.cipher.by = 2;
  CHECK(!h.store->reseal());
  h.cipher.lost = false;
  REQUIRE(h.store->reseal());
  CHECK(*h.store->get("/s/1")->value == "secret");
}
