// Members that lose messages, their leader, their memory and their power.
#include "store/replicated/replicated_store.h"

#include <doctest/doctest.h>

#include <atomic>
#include <filesystem>
#include <random>

#include "lib/base/guarded.h"
#include "store/replicated/message.h"
#include "store/replicated/testing.h"
#include "store/store/snapshots.h"

using namespace skerry;
using namespace skerry::replica;
using namespace skerry::replica::testing;
using store::Operation;
using store::Store;
using store::Transaction;

namespace {

Transaction write_of(std::string key, std::string value, int64_t expected = Operation::kAny) {
  Transaction t;
  t.operations.push_back({Operation::Kind::kPut, std::move(key), make_bytes(std::move(value)), expected});
  return t;
}
Transaction beat_of(std::string key, std::string value, int64_t expected = Operation::kAny) {
  Transaction t = write_of(std::move(key), std::move(value), expected);
  t.is_volatile = true;
  return t;
}

using Contents = std::map<std::string, std::pair<int64_t, std::string>>;
Result<Contents> all_of(Store& store) {
  Contents contents;
  const store::Page page = TRY(store.read("/"));
  for (const store::Value& value : page.values) contents[value.key] = {value.revision, *value.value};
  return contents;
}

// A copy in memory, as the registry keeps one. It knows a gap: each write that it is told of names the one before.
class Mirror {
 public:
  struct State {
    Contents contents;
    int64_t revision = 0;
    int reloads = -1, faults = 0;
  };
  explicit Mirror(Store& store) : store_(store) {
    const Status followed = store.follow(
        [this](int64_t revision, const Transaction& t) {
          auto state = state_.lock();
          state->faults += revision <= std::exchange(state->revision, revision);
          for (const Operation& op : t.operations) {
            auto& known = state->contents[op.key];
            state->faults += op.expected != Operation::kAny && op.expected != known.first;
            known = {revision, *op.value};
          }
        },
        [this]() -> Status {
          Contents contents = TRY(all_of(store_));
          auto state = state_.lock();
          state->contents = std::move(contents);
          state->faults += store_.revision() < std::exchange(state->revision, store_.revision());
          ++state->reloads;
          return {};
        });
    REQUIRE(followed);
  }
  ~Mirror() {
    store_.set_listener(nullptr);
    CHECK(state().faults == 0);
  }
  State state() { return *state_.lock(); }
  std::string operator[](const std::string& key) { return state().contents[key].second; }

 private:
  Store& store_;
  Guarded<State> state_;
};

// A heartbeat has no outcome if an election falls into it, which a busy machine may have at any time.
int64_t renew(Store& store, const std::string& key, const std::string& value) {
  Result<int64_t> done = int64_t{0};
  REQUIRE(eventually([&] { return (done = store.commit(beat_of(key, value))).has_value(); }));
  return *done;
}

void drop(Cluster& cluster, Kind kind, MemberId to) {
  cluster.network.set_filter([=](MemberId, MemberId whom, raft::Channel channel, const std::string& message) {
    return channel == raft::Channel::kReplica && whom == to && decode(message)->kind == kind ? 0 : 1;
  });
}

std::string files_in(const std::string& folder) {
  std::string all;
  for (const auto& file : std::filesystem::recursive_directory_iterator(folder))
    if (!file.is_directory() && !file.path().string().ends_with("-reserve"))
      all += os::read_file(file.path()).value_or("");
  return all;
}

struct Reverse final : store::Cipher {
  std::atomic<bool> on{true}, has_key{true};
  Result<Bytes> seal(std::string_view key, const Bytes& value) const override {
    return on && key.starts_with("/s/") ? make_bytes("#" + std::string(value->rbegin(), value->rend())) : value;
  }
  Result<Bytes> open(std::string_view, const Bytes& written) const override {
    if (is_plain(*written)) return written;
    if (!has_key) return Error(Reason::kServiceUnavailable, "no key");
    return make_bytes(std::string(written->rbegin(), written->rend() - 1));
  }
  bool is_stale(std::string_view, std::string_view written) const override { return on == is_plain(written); }
  bool is_plain(std::string_view written) const override { return !written.starts_with('#'); }
  std::vector<std::string> prefixes() const override { return {"/s/"}; }
};

}  // namespace

TEST_CASE("replica: a follower's listener gets its caller's context, and heartbeats reach no disk") {
  Cluster cluster;
  cluster.options.raft.election = seconds(30);  // a takeover would write them
  cluster.options.late = Cluster::kLong;
  cluster.found(3);
  Store& follower = cluster[2];
  std::atomic<const void*> context = nullptr;
  follower.set_listener([&](int64_t, const Transaction& t) { context = t.context.get(); });
  Transaction t = write_of("/lease", "0");
  t.context = std::make_shared<int>();
  REQUIRE(follower.commit(t));
  CHECK(context == t.context.get());
  follower.set_listener(nullptr);

  const uint64_t last = cluster[1].node().status().last_index;
  for (int i = 0; i < 30; ++i) renew(cluster[1 + i % 3], "/lease", "heartbeat " + std::to_string(i));
  CHECK(cluster[1].node().status().last_index == last);
  for (MemberId id : {1, 2, 3}) {
    REQUIRE(cluster[id].barrier());
    CHECK(*cluster[id].get("/lease")->value == "heartbeat 29");
  }
  CHECK(files_in(cluster.folder.path).find("heartbeat") == std::string::npos);
}

TEST_CASE("replica: a member that has missed a heartbeat reads anew, whatever tells it") {
  Cluster cluster;
  cluster.options.raft.election = seconds(30);
  cluster.options.late = milliseconds(20);
  cluster.found(3);
  Mirror mirror(cluster[3]);
  REQUIRE(cluster[1].commit(write_of("/lease", "0")));
  drop(cluster, Kind::kBeat, 3);
  const int64_t missed = renew(cluster[1], "/lease", "1");
  cluster.network.set_filter(nullptr);
  std::string wanted = "1";
  SUBCASE("a barrier") { REQUIRE(cluster[3].barrier()); }
  SUBCASE("a Conflict") { CHECK(cluster[3].commit(beat_of("/lease", "x", missed - 1)).error().is(Reason::kConflict)); }
  SUBCASE("an entry") {
    REQUIRE(cluster[1].commit(write_of("/lease", wanted = "2", missed)));
    REQUIRE(cluster[3].barrier());
  }
  SUBCASE("the leader's tick") {
    CHECK(eventually([&] { return mirror["/lease"] == "1"; }));
  }
  CHECK(mirror["/lease"] == wanted);
  CHECK(mirror.state().reloads == 1);
}

TEST_CASE("replica: a new leader has the heartbeats that another had, and who had the same goes on watching") {
  Cluster cluster;
  cluster.options.raft.election = seconds(30);
  cluster.options.late = Cluster::kLong;
  cluster.found(2);
  Mirror had(cluster[1]), lacked(cluster[2]);
  REQUIRE(cluster[1].commit(write_of("/lease", "0")));
  drop(cluster, Kind::kBeat, 2);
  const int64_t renewed = renew(cluster[1], "/lease", "1");
  cluster.network.set_filter(nullptr);
  cluster[1].node().hand_over(Cluster::kLong);
  CHECK(cluster.leader(1) == 2);
  const auto next = cluster[1].commit(beat_of("/lease", "2", renewed));
  REQUIRE(next);
  CHECK(*next > renewed + store::kVolatileRoom - 2);
  REQUIRE(cluster[2].barrier());
  CHECK(lacked["/lease"] == "2");
  CHECK(had.state().reloads == 0);
  CHECK(lacked.state().reloads == 1);
}

TEST_CASE("replica: a leader that is cut off renews no Lease, says why, and forgets what it alone had") {
  Cluster cluster;
  cluster.found(3);
  const int64_t held = cluster[1].commit(write_of("/lease", "ours")).value();
  const MemberId old = cluster.leader();
  Mirror mirror(cluster[old]);
  cluster.network.isolate(old);
  Result<int64_t> renewed = int64_t{0};
  Thread holder("holder", [&] { renewed = cluster[old].commit(beat_of("/lease", "ours again", held)); });
  CHECK(eventually([&] { return cluster[old].out_of_touch_since() && cluster[old].role() != store::Role::kLeads; }));
  REQUIRE(cluster[cluster.leader(old)].commit(write_of("/lease", "theirs", held)));
  cluster.network.heal();
  holder.join();
  CHECK(!renewed);
  REQUIRE(cluster[old].barrier());
  CHECK(mirror["/lease"] == "theirs");
}

TEST_CASE("replica: without a majority a member has what it had, and refuses the rest clearly") {
  Cluster cluster;
  cluster.found(3);
  REQUIRE(cluster[1].commit(write_of("/a", "1")));
  for (MemberId id : {1, 2, 3}) cluster.stop(id);
  cluster.options.patience = milliseconds(100);
  cluster.start(1);
  CHECK(*cluster[1].get("/a")->value == "1");
  CHECK(cluster[1].out_of_touch_since());
  CHECK(cluster[1].barrier().error().is(Reason::kServiceUnavailable));
  const Error refused = cluster[1].commit(write_of("/a", "2")).error();
  CHECK(refused.is(Reason::kServiceUnavailable));
  CHECK(refused.message.ends_with("(no quorum); nothing was written"));
  CHECK(cluster[1].snapshot(cluster.folder.path + "/snapshot"));
}

TEST_CASE("replica: each write counts once, through lost and doubled messages and changing leaders") {
  Cluster cluster;
  cluster.options.late = milliseconds(10);
  cluster.options.store.volatile_room = 50;
  cluster.found(3);
  const uint32_t seed = std::random_device{}();
  CAPTURE(seed);
  Mirror mirrors[] = {Mirror(cluster[1]), Mirror(cluster[2]), Mirror(cluster[3])};
  REQUIRE(cluster[1].commit(write_of("/lease", "0")));
  cluster.network.set_filter([rng = std::mt19937(seed)](MemberId, MemberId, raft::Channel channel, auto&) mutable {
    const auto dice = rng() % 40;
    return channel != raft::Channel::kReplica ? 1 : dice == 0 ? 0 : dice < 10 ? 2 : 1;
  });
  std::atomic<bool> stop = false;
  std::atomic<int> written = 0, wrong = 0;
  std::vector<Thread> writers;
  for (MemberId id : {1, 2, 3})
    writers.emplace_back("writer", [&, id] {
      for (int i = 0; !stop; ++i) {
        // A second try of one that took place would meet itself.
        const std::string key = "/" + std::to_string(id) + "/" + std::to_string(i);
        wrong += !cluster[id].commit(write_of(key, "x", 0));
        ++written;
        (void)cluster[id].commit(beat_of("/lease", key, mirrors[id - 1].state().contents["/lease"].first));
      }
    });
  for (int round = 1; round <= 4; ++round) {
    const int before = written;
    CHECK(eventually([&] { return written >= before + 10; }));
    const MemberId old = cluster.leader();
    cluster.network.isolate(old);
    cluster.leader(old);
    cluster.network.heal();
  }
  stop = true;
  writers.clear();
  CHECK(wrong == 0);
  cluster.network.set_filter(nullptr);
  REQUIRE(cluster[1].flush());
  for (MemberId id : {1, 2, 3}) {
    REQUIRE(cluster[id].barrier());
    CHECK(all_of(cluster[id]).value() == all_of(cluster[1]).value());
    CHECK(mirrors[id - 1].state().contents == all_of(cluster[1]).value());
  }
  CHECK(all_of(cluster[1])->size() == static_cast<size_t>(written) + 1);
}

TEST_CASE("replica: a member that is far behind is sent a snapshot while it runs") {
  Cluster cluster;
  cluster.options.raft.segment_bytes = 32 << 10;
  cluster.options.raft.trailing_bytes = 64 << 10;
  cluster.found(3);
  const MemberId leader = cluster.leader(), away = leader % 3 + 1;
  Mirror mirror(cluster[away]);
  REQUIRE(cluster[away].commit(write_of("/lease", "0")));
  cluster.network.isolate(away);
  const uint64_t had = cluster[away].node().status().last_index;
  int written = 0;
  REQUIRE(eventually([&] {
    REQUIRE(cluster[leader].commit(write_of("/" + std::to_string(written++ % 20), std::string(20'000, 'x'))));
    return cluster[leader].node().status().first_index > had + 5 &&
           cluster[6 - leader - away].node().status().first_index > had + 5;
  }));
  renew(cluster[leader], "/lease", "1");
  cluster.network.heal();
  REQUIRE(cluster[away].barrier());
  CHECK(mirror.state().reloads >= 1);
  CHECK(mirror.state().contents == all_of(cluster[leader]).value());
  CHECK(cluster[away].stats().bytes_stored == cluster[leader].stats().bytes_stored);
}

TEST_CASE("replica: what a power cut takes from the store's file comes again from the log") {
  namespace fs = std::filesystem;
  Cluster cluster;
  cluster.found(1);
  REQUIRE(cluster[1].commit(write_of("/a", "1")));
  cluster.stop(1);
  const std::string path = cluster.options_of(1).store.path;
  fs::copy_file(path, path + ".synced");
  cluster.start(1);
  const int64_t revision = cluster[1].commit(write_of("/a", "2")).value();
  cluster.stop(1);
  fs::rename(path + ".synced", path);
  cluster.start(1);
  REQUIRE(cluster[1].barrier());
  CHECK(cluster[1].get("/a")->revision == revision);
}

TEST_CASE("replica: a single server's store becomes a member's in place, and a single server's again") {
  Cluster cluster;
  auto open_plain = [&] { return store::open_sqlite_store(cluster.options_of(1).store, cluster.clock).value(); };
  auto plain = open_plain();
  const int64_t first = plain->commit(write_of("/a", "1")).value();
  const int64_t second = plain->commit(beat_of("/a", "2")).value();
  plain.reset();
  cluster.found(2);
  CHECK(cluster[2].get("/a")->revision == second);
  CHECK(*cluster[2].read("/", "", 0, first)->values.at(0).value == "1");
  REQUIRE(cluster[1].commit(write_of("/b", "1")));
  const int64_t given = renew(cluster[1], "/a", "3");
  cluster.stop(1);

  CHECK(open_plain()->get("/b"));
  CHECK(cluster.open(1));  // it was only read
  cluster.stop(1);
  CHECK(open_plain()->commit(write_of("/c", "1")).value() > given);
  CHECK(cluster.open(1).error().is(Reason::kGone));
}

TEST_CASE("replica: what is encrypted lies in no file in plain, also if it was written before") {
  Reverse cipher;
  Cluster cluster;
  cluster.options.store.cipher = &cipher;
  cluster.found(2);
  cipher.on = false;
  REQUIRE(cluster[2].commit(write_of("/s/old", "password one")));
  REQUIRE(cluster[1].barrier());
  CHECK(files_in(cluster.home(2) + "/raft").find("password") != std::string::npos);
  cipher.on = true;
  for (MemberId id : {1, 2}) REQUIRE(cluster[id].reseal());
  Mirror mirror(cluster[1]);
  REQUIRE(cluster[2].commit(write_of("/s/new", "password two")));
  renew(cluster[2], "/s/new", "password three");
  REQUIRE(cluster[1].flush());
  CHECK(mirror["/s/new"] == "password three");
  CHECK(files_in(cluster.folder.path).find("password") == std::string::npos);
}

TEST_CASE("replica: a member that lacks a key goes on copying, and reads anew when it has it") {
  Reverse cipher, other;
  Cluster cluster;
  cluster.options.raft.election = seconds(30);
  cluster.options.store.cipher = &cipher;
  cluster.found(1);
  cluster.options.store.cipher = &other;
  cluster.join(2);
  Mirror mirror(cluster[2]);
  other.has_key = false;
  REQUIRE(cluster[1].commit(write_of("/s/a", "password")));
  REQUIRE(cluster[1].commit(write_of("/b", "1")));
  CHECK(eventually([&] { return cluster[2].get("/b").has_value(); }));
  CHECK(mirror["/b"].empty());
  other.has_key = true;
  REQUIRE(cluster[2].barrier());
  CHECK(mirror["/s/a"] == "password");
}
