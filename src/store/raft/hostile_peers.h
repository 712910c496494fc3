// For tests and the fuzzer: a member, without threads or disk, to whom any well-formed thing may be said at any time.
// It may be misled; it must not abort.
#pragma once

#include <cassert>
#include <functional>
#include <optional>

#include "store/raft/consensus.h"
#include "store/raft/reads.h"

namespace skerry::raft::testing {

// `below(n)` says what happens next, a number below n.
inline uint64_t torment(const std::function<uint64_t(uint64_t)>& below, size_t steps) {
  struct Nowhere final : Transport {
    bool send(MemberId, Channel, Bytes) override { return true; }
    void on_receive(Channel, Receiver) override {}
    void set_peers(std::vector<Peer>) override {}
  } nowhere;
  const auto some_members = [&] {
    Members members;
    for (MemberId id = 1; id <= 4; ++id)
      if (below(4) > 0 || (id == 4 && members.empty()))
        members.push_back(
            {id, std::to_string(id), std::to_string(id), below(4) ? Kind::kVoter : Kind::kLearner, below(2) == 0, ""});
    return members;
  };
  LogBatch first;
  first.head = LogHead{1, 7, 1, 0, 2, 1, false, some_members()};
  Log replayed;
  replayed.replay(first, {});
  replayed.end_replay();
  Consensus consensus({100, 500, ""}, std::move(replayed), nowhere, [] {});
  Log& entries = consensus.log();
  std::vector<std::function<void()>> later;
  Reads reads(consensus, 3000, later);
  const auto near = [&](uint64_t number) { return below(2) ? number : number + 2 - std::min(number + 2, below(7)); };
  uint64_t now = 1, led = 0;
  std::optional<LogBatch> batch;
  consensus.start(now);

  while (steps-- > 0) {
    const uint64_t what = below(16);
    led += consensus.is_leader();
    if (what < 2) {
      consensus.tick(now += below(8) * 150);
    } else if (what < 6) {
      if (batch) consensus.written(now, *batch, std::vector<LogPlace>(batch->entries.size()));
      batch = entries.wants_write() ? std::optional(entries.begin_write()) : std::nullopt;
    } else if (what == 6 && consensus.takes_entries()) {
      consensus.submit(now, {{consensus.term(), LogEntry::Type::kCommand, make_bytes("x")}});
      if (below(3) == 0) (void)consensus.change(now, static_cast<ChangeOp>(below(5)), some_members().back());
      if (below(8) == 0) consensus.yield(now);
    } else if (what == 7) {
      const uint64_t limit = std::min(consensus.committed(), entries.stored());
      if (limit > entries.base()) consensus.cut(now, limit);
      if (below(8) == 0)
        consensus.installed(now, near(entries.last()), std::max<uint64_t>(1, near(consensus.term())), some_members());
      reads.ask(now, consensus.term(), [](const Result<uint64_t>&) {});
    } else {
      constexpr uint8_t kTypes[] = {1, 1, 2, 2, 2, 2, 3, 4, 4, 4, 5, 6, 7, 8, 9, 13};
      Message said;
      said.type = static_cast<Message::Type>(kTypes[below(16)]);
      said.cluster = 7;
      said.to = 1;
      said.term = below(4) ? consensus.term() : near(consensus.term());
      said.index = near(entries.last());
      said.log_term = below(4) ? entries.term_at(said.index) : near(said.term);
      said.commit = near(consensus.committed());
      said.rejected = below(3) ? 0 : near(entries.last());
      said.pre_vote = below(2), said.granted = below(4), said.disrupts = below(2), said.quiet = below(8) == 0;
      said.term += said.pre_vote && said.type == Message::Type::kVoteResult;
      for (uint64_t left = below(3); left > 0; --left) {
        if (below(8)) said.entries.push_back({near(said.term), LogEntry::Type::kCommand, make_bytes("y")});
        else said.entries.push_back({said.term, LogEntry::Type::kMembers, make_bytes(encode_members(some_members()))});
      }
      const MemberId from = below(6);
      if (const auto heard = decode_message(encode_message(said));
          heard &&
          // A member that has diverged would ignore all later messages.
          !(heard->type == Message::Type::kAppend && steps > 20 && proves_divergence(*heard, entries, {})) &&
          consensus.admit(from, *heard)) {
        consensus.receive(now, from, *heard);
        reads.receive(from, *heard);
      }
    }
    reads.advance(now);
    later.clear();
    assert(entries.stored() <= entries.last());
  }
  return led;
}

}  // namespace skerry::raft::testing
