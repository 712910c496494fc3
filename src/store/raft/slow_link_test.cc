// A leader and a joining member on simulated time, with a slow link from the leader to the joiner.
#include <doctest/doctest.h>

#include <array>
#include <deque>

#include "store/raft/consensus.h"
#include "store/raft/testing.h"
#include "store/raft/transfers.h"

namespace skerry::raft {
namespace {

constexpr size_t kValueBytes = 1'000'000;
constexpr uint64_t kStepMs = 10;
constexpr size_t kBytesPerStep = 320;  // 256 kbit/s for each channel

struct QueuedTransport final : Transport {
  struct Lane {
    std::deque<Bytes> messages;
    size_t carried = 0;  // of the first message
  };

  bool send(MemberId, Channel channel, Bytes message) override {
    bytes_sent += message->size();
    lanes[static_cast<size_t>(channel)].messages.push_back(std::move(message));
    return true;
  }
  void on_receive(Channel, Receiver) override {}
  void set_peers(std::vector<Peer>) override {}

  std::array<Lane, kChannels> lanes;
  size_t bytes_sent = 0;
};

Log log_with_base(MemberId id, uint64_t base) {
  Members members{testing::Cluster::member(1), testing::Cluster::member(2)};
  members[0].kind = Kind::kVoter;
  LogBatch first;
  first.head = LogHead{id, 7, 1, 0, base, 1, false, members};
  Log entries;
  entries.replay(first, {});
  entries.end_replay();
  return entries;
}

struct SteppedMember {
  SteppedMember(MemberId id, uint64_t base)
      : consensus({100, 500, ""}, log_with_base(id, base), transport, [] {}),
        transfers(consensus, machine, folder.path, [](const auto& work) { work(); }) {
    consensus.start(1);
  }

  void step(uint64_t now) {
    consensus.tick(now);
    if (consensus.log().wants_write()) {
      const LogBatch batch = consensus.log().begin_write();
      consensus.written(now, batch, std::vector<LogPlace>(batch.entries.size()));
    }
    if (transfers.due() <= now) transfers.work(now);
  }

  void receive(uint64_t now, SteppedMember& from, Channel channel) {
    auto& [messages, carried] = from.transport.lanes[static_cast<size_t>(channel)];
    for (carried += kBytesPerStep; !messages.empty() && carried >= messages.front()->size(); messages.pop_front()) {
      carried -= messages.front()->size();
      const Message message = decode_message(*messages.front()).value();
      if (message.type == Message::Type::kChunk || message.type == Message::Type::kChunkResult)
        transfers.receive(now, from.consensus.id(), message);
      else consensus.receive(now, from.consensus.id(), message);
    }
    if (messages.empty()) carried = 0;
  }

  testing::Folder folder;
  testing::ListMachine machine;
  QueuedTransport transport;
  Consensus consensus;
  Transfers transfers;
};

// The leader has one large value, in its log and in its state.
struct SlowLink {
  static constexpr uint64_t kLeaderBase = 5;

  explicit SlowLink(uint64_t joiner_base, size_t value_bytes = kValueBytes) : joiner(2, joiner_base) {
    REQUIRE(leader.consensus.is_leader());
    const Bytes value = make_bytes(std::string(value_bytes, 'x'));
    const uint64_t term = leader.consensus.term();
    const Bytes tenth = make_bytes(value->substr(0, kValueBytes / 10));
    leader.consensus.submit(now, std::vector<LogEntry>(10, {term, LogEntry::Type::kCommand, tenth}));
    REQUIRE(leader.machine.apply(std::vector<Entry>{{leader.consensus.log().last(), term, value}}));
  }

  void run(uint64_t duration_ms, bool heartbeats_arrive, bool chunks_arrive = true) {
    for (const uint64_t end = now + duration_ms; now < end; now += kStepMs) {
      leader.step(now);
      joiner.step(now);
      if (heartbeats_arrive) joiner.receive(now, leader, Channel::kRaft);
      if (chunks_arrive) joiner.receive(now, leader, Channel::kSnapshot);
      leader.receive(now, joiner, Channel::kRaft);
    }
  }

  SteppedMember leader{1, kLeaderBase}, joiner;
  uint64_t now = 1;
};

TEST_CASE("raft: a snapshot crosses a slow link once, even if heartbeats are held up") {
  for (const uint64_t held_ms : {0, 2'000, 10'000}) {
    CAPTURE(held_ms);
    SlowLink link(2);
    link.run(1'000, true);
    link.run(held_ms, false);
    link.run(35'000 - held_ms, true);
    CHECK(link.joiner.transfers.arrived());
    CHECK(link.joiner.consensus.leader() == 1);
    CHECK(link.leader.transport.bytes_sent < kValueBytes * 11 / 10);
  }
}

TEST_CASE("raft: chunks that are only delayed are not sent again") {
  SlowLink link(2, 4 * kValueBytes);
  link.run(9'000, true);
  link.run(5'000, true, false);
  link.run(125'000, true);
  CHECK(link.joiner.transfers.arrived());
  CHECK(link.leader.transport.bytes_sent < 4 * kValueBytes * 11 / 10);
}

TEST_CASE("raft: a follower catches up with large entries over a slow link, and keeps its leader") {
  SlowLink link(SlowLink::kLeaderBase);
  link.run(120'000, true);
  CHECK(link.leader.consensus.match(2) == link.leader.consensus.log().last());
  CHECK(link.joiner.consensus.leader() == 1);
}

}  // namespace
}  // namespace skerry::raft
