#include "store/raft/consensus.h"

#include <doctest/doctest.h>

#include "lib/base/log.h"
#include "lib/base/random.h"
#include "store/raft/hostile_peers.h"

namespace skerry::raft {
namespace {

TEST_CASE("raft: nothing that peers say, in whatever order, aborts a member") {
  const char* const more = getenv("RAFT_SEEDS");
  uint64_t led = 0;
  for (uint64_t seed = 0; seed < (more ? std::stoull(more) : 100); ++seed) {
    CAPTURE(seed);
    SeededRandom random(seed);
    led += testing::torment([&](uint64_t bound) { return random.below(bound); }, 300);
  }
  CHECK(led > 500);
}

TEST_CASE("raft: a message is read back, also with more behind it, and no part of one is") {
  Message message;
  message.cluster = UINT64_MAX;
  message.term = 9, message.index = 1 << 30, message.log_term = 8, message.quiet = true;
  message.address = "[::1]:6444";
  message.entries = {{9, LogEntry::Type::kCommand, make_bytes("value")}};
  const std::string bytes = encode_message(message);
  CHECK(encode_message(decode_message(bytes + "later").value()) == bytes);
  for (size_t size = 0; size < bytes.size(); ++size) CHECK_FALSE(decode_message(bytes.substr(0, size)));
  CHECK_FALSE(decode_message("\2" + bytes.substr(1)));
  for (uint64_t term : {7, 10}) {
    message.entries[0].term = term;
    CHECK_FALSE(decode_message(encode_message(message)));
  }
  message.entries = {{9, LogEntry::Type::kMembers, make_bytes("value")}};
  CHECK_FALSE(decode_message(encode_message(message)));
}

}  // namespace
}  // namespace skerry::raft
