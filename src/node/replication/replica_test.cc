#include "node/replication/replica.h"

#include <doctest/doctest.h>

#include <algorithm>

#include "lib/base/testing/temp_dir.h"
#include "node/replication/divergence.h"
#include "node/replication/file_disk.h"

namespace skerry::replication {
namespace {

// The copy on node a, whose first extent was written before its checkpoint. The test plays the copy on node b.
struct CopyWithPeer : Links, Clock {
  static constexpr LinkId kLink = 1;
  static constexpr Era kCheckpoint = first_era_of(1) + 20;

  void start(const std::string& primary, bool is_peer_in_sync) {
    REQUIRE(opened.disk->grow(kExtentBytes));
    CopyState state{.term = 1,
                    .served_term = 1,
                    .lineage = 1,
                    .checkpoint = kCheckpoint,
                    .size = kExtentBytes,
                    .checkpoints = CheckpointLog(kCheckpoint),
                    .history = {{{.number = 7}}, 7},
                    .is_history_shared = true};
    state.record = {1, 1, 1, primary, true, true, {{"a", "id-a", "a:1", true}, {"b", "id-b", "b:1", is_peer_in_sync}}};
    replica = std::make_unique<Replica>(Replica::Parts{"a", "id-a", *opened.disk, *this, heartbeats, *this},
                                        StoredCopy{state, {kCheckpoint - 9}});
    replica->set_address("a:1");
    replica->tick();
  }
  void receive(const Message& message) const { replica->on_message(kLink, "id-b", message); }
  bool has_sent(MessageType type) const { return std::ranges::count(sent, type, &Message::type) > 0; }
  bool has_failed() const { return !replica->proposal().value_or(replica->record()).find("a")->problem.empty(); }

  LinkId connect(const Copy& /*to*/) override { return kLink; }
  void send(LinkId /*link*/, const Message& message) override { sent.emplace_back(message).payload = {}; }
  void push() override {}
  size_t queued_bytes(LinkId /*link*/) const override { return 0; }
  void close(LinkId /*link*/) override {}
  WallTime now() const override { return {}; }
  MonoTime mono() const override { return MonoTime(seconds(100)); }

  const test_support::TempDir directory;
  FileDisk::Opened opened = FileDisk::open(directory.path()).value();
  std::vector<Message> sent;
  Heartbeats heartbeats{*this, *this};
  std::unique_ptr<Replica> replica;
};

TEST_CASE_FIXTURE(CopyWithPeer, "replica: the checkpoint of an earlier version counts only while its copy is in sync") {
  for (const bool is_in_sync : {true, false}) {
    start("a", is_in_sync);
    receive({.type = MessageType::kWelcome, .era = kCheckpoint - 1, .length = kExtentBytes});
    CHECK(has_sent(MessageType::kCompare) != is_in_sync);
  }
}

TEST_CASE_FIXTURE(CopyWithPeer, "replica: a checkpoint waits for its flush, as an earlier version relies on that") {
  start("a", true);
  receive({.type = MessageType::kWelcome, .era = kCheckpoint, .length = kExtentBytes});
  replica->tick();
  CHECK(replica->stored().state.checkpoint == kCheckpoint);
  REQUIRE(sent.back().type == MessageType::kFlush);
  receive({.type = MessageType::kFlushed, .sequence = sent.back().sequence});
  replica->tick();
  CHECK(replica->stored().state.checkpoint > kCheckpoint);
}

TEST_CASE_FIXTURE(CopyWithPeer, "replica: a replaced copy gets its answer only after the other copy has flushed") {
  start("a", true);
  const std::string write = last_write_of(replica->stored().state);
  const auto ask = [&](const std::string& nonce) {
    replica->set_questioned_writes({write + "." + nonce});
    replica->tick();
    return replica->report().has_writes;
  };
  CHECK(ask("1").empty());
  receive({.type = MessageType::kWelcome, .era = kCheckpoint, .length = kExtentBytes});
  CHECK(ask("1").empty());
  REQUIRE(sent.back().type == MessageType::kFlush);
  receive({.type = MessageType::kFlushed, .sequence = sent.back().sequence});
  CHECK(ask("1") == std::map<std::string, bool>{{write + ".1", true}});
  CHECK(ask("2").empty());
}

TEST_CASE_FIXTURE(CopyWithPeer, "replica: a primary of an earlier version ends the shared history") {
  start("b", true);
  receive({.type = MessageType::kHello, .term = 1, .lineage = 1, .era = kCheckpoint, .length = kExtentBytes});
  REQUIRE(has_sent(MessageType::kWelcome));
  CHECK(sent.back().era == kCheckpoint);
  CHECK_FALSE(replica->stored().state.is_history_shared);
}

TEST_CASE_FIXTURE(CopyWithPeer, "replica: a copy that was catching up under an earlier version is partial") {
  for (const bool was_syncing : {true, false}) {
    CopyState state{.record = {1, 1, 1, "b", true, true, {{"a", "id-a", "a:1", false}, {"b", "id-b", "b:1", true}}}};
    state.checkpoint = kCheckpoint;
    state.record.find("a")->syncing = was_syncing;
    Replica upgraded({"a", "id-a", *opened.disk, *this, heartbeats, *this}, {state, {}});
    state.record.revoke_primary();
    ++state.record.version;
    upgraded.set_record(state.record);
    CHECK(upgraded.report().is_partial == was_syncing);
  }
}

TEST_CASE_FIXTURE(CopyWithPeer, "replica: a checkpoint without an ID does not count in another lineage") {
  start("b", true);
  const std::string history = replica->stored().state.history.encode();
  receive({.type = MessageType::kHello,
           .term = 2,
           .lineage = 2,
           .era = first_era_of(2),
           .length = kExtentBytes,
           .sequence = kProtocolRevision,
           .payload = history});
  REQUIRE(has_sent(MessageType::kWelcome));
  CHECK(sent.back().era == 1);
}

TEST_CASE_FIXTURE(CopyWithPeer, "replica: the steps of a resumed snapshot are not taken for those of a lost run") {
  start("a", false);
  replica->attach(kExtentBytes);
  Primary* primary = replica->primary();
  REQUIRE(primary != nullptr);
  History lost = replica->stored().state.history;
  uint32_t lost_steps = 0;
  SUBCASE("it has fewer steps") {}
  SUBCASE("it has as many") { lost_steps = 1; }
  SUBCASE("it has one more") { lost_steps = 2; }
  SUBCASE("it has many more") { lost_steps = 100; }
  for (uint32_t id = 0; id < lost_steps; ++id) lost.apply_step(lost.next_step(id, true).value());
  lost.begin_generation("b returns");
  REQUIRE(primary->write(0, std::string(kBlockBytes, 'x')));
  const uint64_t flush = primary->flush();
  REQUIRE(primary->flushed() >= flush);

  replica->set_record({9, 2, 1, "b", true, true, {{"a", "id-a", "a:1", false}, {"b", "id-b", "b:1", true}}});
  receive({.type = MessageType::kHello,
           .term = 2,
           .lineage = 1,
           .length = kExtentBytes,
           .sequence = kProtocolRevision,
           .payload = lost.encode()});
  CHECK(replica->has_diverged());
}

TEST_CASE_FIXTURE(CopyWithPeer, "replica: a rejected primary continues if the other copy has just been dropped") {
  start("a", true);
  receive({.type = MessageType::kRejected, .term = 1, .offset = 1, .sequence = kProtocolRevision});
  CHECK(has_failed());
  Record next = replica->record();
  ++next.version;
  next.find("b")->in_sync = false;
  replica->set_record(next);
  CHECK_FALSE(has_failed());
  receive({.type = MessageType::kRejected, .term = 1, .offset = 1, .sequence = kProtocolRevision});
  CHECK_FALSE(has_failed());
}

}  // namespace
}  // namespace skerry::replication
