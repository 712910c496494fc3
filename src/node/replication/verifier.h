// Verifier: compares chunks of the primary's copy with the other copies, one at a time, and finds what has to be
// repaired. Reads, catching up and the scrub all ask it.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "node/replication/block_vote.h"
#include "node/replication/local_copy.h"
#include "node/replication/messages.h"

namespace skerry::replication {

// The payload of kVerified with which a secondary answers kVerify. It also confirms the blocks that are equal.
Result<std::string> answer_verification(LocalCopy& copy, const Message& request);

class Verifier {
 public:
  struct Peer {
    LinkId link;
    Currency currency;
    std::optional<std::string> answer{};
  };
  // The contents to write to all copies, by their offset.
  using Repairs = std::map<uint64_t, std::string>;

  Verifier(LocalCopy& copy, Links& links) : copy_(copy), links_(links) {}

  // An offset stands for its chunk.
  void request(uint64_t offset) { requested_.insert(chunk_start(offset)); }
  bool is_pending(uint64_t offset) const;
  bool is_idle() const { return !running_ && requested_.empty(); }
  // Whether the last verification of this block found no content that is known to be right.
  bool is_beyond_repair(uint64_t offset) const;
  uint64_t count_beyond_repair() const;
  void retry_beyond_repair();

  bool can_start() const { return !running_ && !requested_.empty(); }
  void start(std::vector<Peer> peers);
  Status on_answer(LinkId link, const Message& answer);
  bool awaits(LinkId link) const;
  bool can_finish() const;
  Result<Repairs> finish();
  // The running verification starts again, because its peers have changed.
  void restart();
  void note_write(uint64_t offset, uint64_t length);

 private:
  struct Running {
    Blocks own;
    std::vector<Peer> peers;
    uint32_t written = 0;  // A bit for each block that has been written since `own` was read.
  };

  LocalCopy& copy_;
  Links& links_;
  std::set<uint64_t> requested_;
  std::optional<Running> running_;
  uint64_t sequence_ = 0;
  std::optional<uint64_t> repeated_;            // The last chunk that was requested again.
  std::map<uint64_t, uint32_t> beyond_repair_;  // By a chunk's offset: a bit for each block.
};

}  // namespace skerry::replication
