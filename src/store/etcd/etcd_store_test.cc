// The contract of store.h on a real etcd, and what only an etcd can do to a store.
#include "store/etcd/etcd_store.h"

#include "lib/base/strings.h"
#include "store/etcd/test_etcd.h"
#include "store/store/contract.h"
#include "store/store/sqlite_store.h"

using namespace skerry;
using namespace skerry::etcd::testing;
using skerry::store::contract::contents;
using skerry::store::contract::del;
using skerry::store::contract::Model;
using skerry::store::contract::put;

namespace {

const SystemClock kClock;

Etcd& common_etcd() {
  static Etcd etcd;
  return etcd;
}

std::string new_prefix() {
  static int next = 0;
  return "/test" + std::to_string(++next);
}

etcd::StoreOptions options_for(const Etcd& etcd, const std::string& prefix, const std::string& name) {
  etcd::StoreOptions options;
  options.access = etcd.access_to(prefix);
  options.name = name;
  options.mark_path = etcd.folder + prefix + name;
  options.patience = seconds(60);
  options.lease = seconds(120);
  options.look_every = milliseconds(100);
  return options;
}

std::unique_ptr<store::Store> must_open(const etcd::StoreOptions& options) {
  auto opened = etcd::open_store(options, kClock);
  REQUIRE_MESSAGE(opened, (opened ? "" : opened.error().message));
  return std::move(*opened);
}

class EtcdSubject final : public store::contract::Subject {
 public:
  EtcdSubject() {
    steps = 300;
    rounds = 24;
    heartbeats_are_entries = true;
    restart();
  }
  store::Store& store() override { return *store_; }
  store::Store& other() override {
    if (!other_) other_ = must_open(options_for(common_etcd(), prefix_, "b"));
    return *other_;
  }
  void restart() override {
    store_.reset();
    crash();
  }
  // It keeps nothing itself: of a crash there is left that its lease lives on when the next one starts.
  void crash() override {
    auto options = options_for(common_etcd(), prefix_, "a");
    options.compaction = etcd::Compaction::kAlways;
    store_ = must_open(options);
  }

 private:
  const std::string prefix_ = new_prefix();
  std::unique_ptr<store::Store> store_, other_;
};

// What a registry does.
struct Copy {
  explicit Copy(store::Store& followed) : store(followed) {
    REQUIRE(store.follow(
        [this](int64_t revision, const store::Transaction& t) {
          auto now = model.lock();
          for (auto& op : t.operations)
            if (op.value) (*now)[op.key] = {revision, *op.value};
            else now->erase(op.key);
        },
        [this]() -> Status {
          Model all;
          for (auto& v : TRY(store.read("/")).values) all[v.key] = {v.revision, *v.value};
          *model.lock() = all;
          ++reloads;
          return {};
        }));
  }
  ~Copy() { store.set_listener(nullptr); }
  Model now() { return *model.lock(); }

  store::Store& store;
  Guarded<Model> model;
  std::atomic<int> reloads{0};
};

void put_raw(const Etcd& etcd, const std::string& key, const std::string& value) {
  REQUIRE(etcd::Gateway(etcd.access_to("")).ask("kv/txn", etcd::txn("", etcd::put(key, value))));
}

struct Shift final : store::Cipher {
  std::atomic<char> key{'1'};
  Result<Bytes> seal(std::string_view, const Bytes& value) const override {
    return make_bytes(key.load() + base64_encode(*value));
  }
  Result<Bytes> open(std::string_view, const Bytes& written) const override {
    return make_bytes(*base64_decode(written->substr(1)));
  }
  bool is_stale(std::string_view, std::string_view written) const override { return written[0] != key; }
  std::vector<std::string> prefixes() const override { return {"/"}; }
  bool is_plain(std::string_view) const override { return false; }
};

}  // namespace

std::vector<store::contract::Implementation> store::contract::implementations() {
  return {{"etcd", []() -> std::unique_ptr<Subject> { return std::make_unique<EtcdSubject>(); }}};
}

TEST_CASE("etcd: a write whose answer is lost, or that is held up on its way, takes place once") {
  Relay relay(common_etcd().port);
  auto options = options_for(common_etcd(), new_prefix(), "a");
  options.access.endpoints = {relay.url()};
  auto store = must_open(options);
  const int64_t begin = store->revision();
  relay.fault = Relay::kLoseAnswer;
  const auto first = store->commit(put("/a", "1", 0));
  REQUIRE(first);
  CHECK(relay.fault == Relay::kNone);
  CHECK(store->get("/a")->revision == *first);

  REQUIRE(eventually([&] { return relay.released.exchange(false); }));
  relay.fault = Relay::kHoldRequest;
  REQUIRE(store->commit(put("/b", "1")));
  REQUIRE(store->commit(del("/b")));
  relay.release = true;
  REQUIRE(eventually([&] { return relay.released.load(); }));
  REQUIRE(store->barrier());
  CHECK(store->get("/b").error().is(Reason::kNotFound));
  CHECK(store->changes_since(begin, "/", 0)->size() == 3);
}

TEST_CASE("etcd: a server that was cut off catches up, by reading anew only where what it missed is compacted") {
  const std::string prefix = new_prefix();
  Relay relay(common_etcd().port);
  auto options = options_for(common_etcd(), prefix, "a");
  options.compaction = etcd::Compaction::kAlways;
  auto writer = must_open(options);
  options = options_for(common_etcd(), prefix, "b");
  options.access.endpoints = {relay.url()};
  auto reader = must_open(options);
  Copy copy(*reader);
  const auto away = [&](const std::function<void()>& meanwhile) {
    REQUIRE(reader->barrier());
    relay.cut = true;
    REQUIRE(eventually([&] { return reader->out_of_touch_since().has_value(); }));
    meanwhile();
    relay.cut = false;
    REQUIRE(reader->barrier());
    CHECK(copy.now() == contents(*writer));
  };
  REQUIRE(writer->commit(put("/goes", "1")));
  away([&] { REQUIRE(writer->commit(put("/a", "1"))); });
  away([&] {  // by somebody else, beyond all of ours
    auto options = options_for(common_etcd(), new_prefix(), "c");
    options.compaction = etcd::Compaction::kAlways;
    auto stranger = must_open(options);
    REQUIRE(stranger->compact(*stranger->commit(put("/x", "1"))));
  });
  CHECK(contents(*reader, reader->revision()) == copy.now());
  CHECK(copy.reloads == 1);
  away([&] { REQUIRE(writer->compact(*writer->commit(del("/goes")))); });
  CHECK(copy.reloads == 2);

  put_raw(common_etcd(), prefix + "/data/by-hand", "x");
  (void)writer->commit(put("/b", "1"));  // it is noticed at the next write
  REQUIRE(reader->barrier());
  CHECK(copy.now().contains("/by-hand"));
}

TEST_CASE("etcd: one server leads; another when it stops or is cut off; the next endpoint serves when one does not") {
  const std::string prefix = new_prefix();
  Relay relay(common_etcd().port), spare(common_etcd().port);
  auto first = must_open(options_for(common_etcd(), prefix, "a"));
  auto options = options_for(common_etcd(), prefix, "b");
  options.access.endpoints = {relay.url(), spare.url()};
  options.lease = seconds(2);
  auto second = must_open(options);
  CHECK(first->role() == store::Role::kLeads);
  CHECK(second->role() == store::Role::kFollows);
  std::atomic<int> changes{0};
  second->on_role_change([&] { ++changes; });
  first.reset();
  CHECK(eventually([&] { return second->role() == store::Role::kLeads && changes > 0; }));
  relay.cut = true;
  CHECK(second->commit(put("/a", "1", 0)));
  auto third = must_open(options_for(common_etcd(), prefix, "c"));
  spare.cut = true;
  CHECK(eventually([&] { return third->role() == store::Role::kLeads && second->role() == store::Role::kFollows; }));
  second->on_role_change(nullptr);
}

TEST_CASE("etcd: a server that has slept through the loss of its lead knows of it after a barrier") {
  const std::string prefix = new_prefix();
  auto options = options_for(common_etcd(), prefix, "a");
  options.look_every = seconds(600);
  auto store = must_open(options);
  REQUIRE(store->barrier());
  CHECK(store->role() == store::Role::kLeads);
  put_raw(common_etcd(), prefix + "/leader", "b another");
  REQUIRE(store->barrier());
  CHECK(store->role() == store::Role::kFollows);
}

TEST_CASE("etcd: while it is away writes and barriers end with an error, and nothing is written later") {
  Relay relay(common_etcd().port);
  auto options = options_for(common_etcd(), new_prefix(), "a");
  options.access.endpoints = {relay.url()};
  options.patience = milliseconds(200);
  auto store = must_open(options);
  relay.cut = true;
  REQUIRE(eventually([&] { return store->out_of_touch_since().has_value(); }));
  CHECK(store->commit(put("/a", "1")).error().is(Reason::kServiceUnavailable));
  CHECK(store->barrier().error().is(Reason::kServiceUnavailable));
  relay.cut = false;
  REQUIRE(eventually([&] { return store->barrier().has_value(); }));
  CHECK(store->get("/a").error().is(Reason::kNotFound));
}

TEST_CASE("etcd: its limits and ours are errors that say so") {
  auto options = options_for(common_etcd(), new_prefix(), "a");
  options.limit_bytes = 3 << 20;
  auto store = must_open(options);
  CHECK(store->commit(put("/a", std::string(1700 << 10, 'x'))).error().is(Reason::kRequestEntityTooLarge));
  CHECK(store->commit(put("/a", std::string(2500 << 10, 'x'))).error().is(Reason::kRequestEntityTooLarge));
  store::Transaction many;
  for (size_t i = 0; i < 200; ++i) many.operations.push_back(put("/" + std::to_string(i), "x", 0).operations[0]);
  CHECK(store->commit(many).error().message.find("--max-txn-ops") != std::string::npos);
  many.operations.resize(store::Transaction::kBatch);
  CHECK(store->commit(many));
  const std::string large(1 << 20, 'x');
  CHECK(store->commit(put("/a", large)));
  CHECK(store->commit(put("/b", large)));
  CHECK(store->commit(put("/c", large)).error().message.starts_with("the store is full"));
  CHECK(store->commit(del("/a")));
  CHECK(store->commit(put("/c", large)));
}

TEST_CASE("etcd: encrypted anew, values keep their revisions, and conditions on them hold") {
  Shift cipher;
  auto options = options_for(common_etcd(), new_prefix(), "a");
  options.cipher = &cipher;
  auto store = must_open(options);
  Copy copy(*store);
  const int64_t written = *store->commit(put("/a", "secret"));
  const Model before = copy.now();
  cipher.key = '2';
  REQUIRE(store->reseal());
  CHECK(etcd::unstamp(*etcd::Keyspace(options.access).page("/", "", 0, 0)->values[0].value).bytes == "2c2VjcmV0");
  CHECK(copy.now() == before);
  CHECK(contents(*store) == before);
  CHECK(store->changes_since(written, "/", 0)->empty());
  CHECK(store->commit(put("/a", "x", written - 1)).error().is(Reason::kConflict));
  CHECK(store->commit(put("/a", "x", written)));
  CHECK(store->changes_since(written, "/", 0)->at(0).previous_revision == written);
}

TEST_CASE("etcd: a store moves in and out with its revisions, and not while a server runs") {
  const auto options = options_for(common_etcd(), new_prefix(), "a");
  store::SqliteOptions file;
  file.path = options.mark_path + ".db";
  const std::string snapshot = file.path + ".snapshot";
  auto local = std::move(*store::open_sqlite_store(file, kClock));
  for (int i = 0; i < 7; ++i) {
    store::Transaction many;
    for (int k = 0; k < 90; ++k)
      many.operations.push_back(put("/" + std::to_string(i * 90 + k), "skerry:at:7:").operations[0]);
    REQUIRE(local->commit(many));
  }
  REQUIRE(local->commit(del("/3")));
  REQUIRE(local->snapshot(snapshot));
  const Model before = contents(*local);
  const int64_t last = local->revision();
  local.reset();

  etcd::Keyspace keys(options.access);
  auto store = must_open(options);
  REQUIRE(store->commit(put("/earlier", "x")));
  CHECK(keys.load(snapshot, 0, "loading").error().message.starts_with("servers are running on this etcd: a."));
  store.reset();
  REQUIRE(keys.load(snapshot, 0, "loading"));
  CHECK(etcd::open_store(options, kClock).error().message == "the store in etcd is closed: loading");
  REQUIRE(keys.set_closed(""));
  store = must_open(options);
  CHECK(contents(*store) == before);
  CHECK(store->changes_since(last, "/", 0).error().is(Reason::kExpired));
  CHECK(*store->commit(put("/1", "skerry:at:8:", before.at("/1").first)) > last);
  const int64_t end = *store->commit(del("/2"));
  const Model after = contents(*store);
  CHECK(after.at("/1").second == "skerry:at:8:");

  REQUIRE(store->snapshot(snapshot));
  CHECK(store::check_snapshot(snapshot)->revision == end);
  REQUIRE(store::restore_snapshot(snapshot, file.path));
  local = std::move(*store::open_sqlite_store(file, kClock));
  CHECK(contents(*local) == after);
  CHECK(*local->commit(put("/1", "x")) > end);
}

TEST_CASE("etcd: others' keys and history are left alone; one that went back or is full is not written to") {
  Etcd own({"--quota-backend-bytes=3000000"});
  auto options = options_for(own, "/skerry", "a");
  auto store = must_open(options);
  Copy copy(*store);
  CHECK(store->compact(*store->commit(put("/a", "1"))));
  put_raw(own, "/registry/pods/x", "theirs");
  CHECK(store->compact(*store->commit(put("/a", "2"))).error().is(Reason::kForbidden));
  CHECK(etcd::open_store(options_for(own, "/registry", "a"), kClock).error().message.find("not Skerry's") !=
        std::string::npos);

  own.stop(SIGKILL);
  std::filesystem::copy(own.folder + "/data", own.folder + "/older", std::filesystem::copy_options::recursive);
  own.start();
  const auto lost = store->commit(put("/lost", "1"));
  REQUIRE(lost);
  own.stop(SIGKILL);
  std::filesystem::remove_all(own.folder + "/data");
  std::filesystem::rename(own.folder + "/older", own.folder + "/data");
  own.start();
  CHECK(eventually([&] { return store->out_of_touch_since() && store->role() == store::Role::kFollows; }));
  CHECK(etcd::open_store(options, kClock).error().is(Reason::kGone));
  options.accept_loss = true;
  options.name = "b";
  auto second = must_open(options);
  const auto next = second->commit(put("/b", "1"));
  REQUIRE(next);
  CHECK(*next > *lost);
  REQUIRE(store->barrier());  // it has gone on by itself
  CHECK(copy.now() == contents(*second));
  CHECK(!copy.now().contains("/lost"));

  Result<int64_t> done = int64_t{0};
  CHECK(eventually([&] { return !(done = second->commit(put("/large", std::string(1 << 20, 'x')))); }));
  CHECK(done.error().message.find("alarm") != std::string::npos);
  CHECK(store->barrier());
  options.name = "c";
  CHECK(must_open(options)->get("/b"));
}
