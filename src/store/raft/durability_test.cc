// A member acknowledges nothing that a power cut could take back.
#include <doctest/doctest.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <filesystem>
#include <map>

#include "lib/base/guarded.h"
#include "store/raft/consensus.h"
#include "store/raft/testing.h"

namespace skerry::raft {
namespace {

// While it exists, it records what each file contained at its last completed fdatasync().
class SyncRecorder {
 public:
  SyncRecorder() { *files_.lock() = Files(); }
  ~SyncRecorder() { *files_.lock() = std::nullopt; }

  static int sync(int fd) {
    if (!files_.lock()->has_value()) return static_cast<int>(::syscall(SYS_fdatasync, fd));
    const std::string link = "/proc/self/fd/" + std::to_string(fd);
    const std::string content = os::read_file(link).value_or("");
    // With a slow disk, an acknowledgement that does not wait for the sync arrives before it.
    sleep_for(milliseconds(5));
    const auto result = static_cast<int>(::syscall(SYS_fdatasync, fd));
    if (auto files = files_.lock(); result == 0 && files->has_value())
      (**files)[std::filesystem::read_symlink(link)] = content;
    return result;
  }

  bool has_synced(const std::string& directory, const std::string& value) const {
    const std::string prefix = std::filesystem::canonical(directory).string() + "/";
    auto files = files_.lock();
    return std::ranges::any_of(**files, [&](const auto& file) {
      return file.first.starts_with(prefix) && file.second.find(value) != std::string::npos;
    });
  }

 private:
  using Files = std::map<std::string, std::string>;
  static inline Guarded<std::optional<Files>> files_;
};

struct VoteCounter final : Transport {
  bool send(MemberId, Channel, Bytes bytes) override {
    const Message message = decode_message(*bytes).value();
    granted += message.type == Message::Type::kVoteResult && message.granted ? 1 : 0;
    return true;
  }
  void on_receive(Channel, Receiver) override {}
  void set_peers(std::vector<Peer>) override {}

  int granted = 0;
};

TEST_CASE("raft: an entry is committed only after a majority has synced it") {
  testing::Cluster cluster(3);
  const SyncRecorder disks;
  for (int i = 0; i < 5; ++i) {
    const std::string value = "durable value " + std::to_string(i);
    REQUIRE(cluster.write(value));
    int synced = 0;
    for (MemberId id = 1; id <= 3; ++id) synced += disks.has_synced(cluster.dir(id), value) ? 1 : 0;
    CHECK(synced >= 2);
  }
}

TEST_CASE("raft: a vote is sent only after it is on disk") {
  LogBatch first;
  first.head = LogHead{.id = 1, .cluster = 7, .term = 1, .base = 2, .base_term = 1, .members = {}};
  for (MemberId id = 1; id <= 3; ++id)
    first.head->members.push_back({id, std::to_string(id), std::to_string(id), Kind::kVoter, false, ""});
  Log replayed;
  replayed.replay(first, {});
  replayed.end_replay();
  VoteCounter votes;
  Consensus consensus({100, 500, ""}, std::move(replayed), votes, [] {});
  consensus.start(1);

  Message request;
  request.type = Message::Type::kVote;
  request.term = 2;
  request.index = 2;
  request.log_term = 1;
  consensus.receive(2, 3, request);
  REQUIRE(consensus.log().wants_write());
  const LogBatch batch = consensus.log().begin_write();
  REQUIRE(batch.head);
  CHECK(batch.head->vote == 3);
  CHECK(votes.granted == 0);

  consensus.written(3, batch, std::vector<LogPlace>(batch.entries.size()));
  CHECK(votes.granted == 1);
}

}  // namespace
}  // namespace skerry::raft

// Replaces the C library's function in this test program.
extern "C" int fdatasync(int fd) { return skerry::raft::SyncRecorder::sync(fd); }
