// For tests: members in one process, whose state is the list of what they have applied.
#pragma once

#include <stdlib.h>

#include <atomic>
#include <memory>
#include <string>
#include <vector>

#include "lib/base/log.h"
#include "lib/base/thread.h"
#include "lib/os/files.h"
#include "store/raft/memory_transport.h"
#include "store/raft/node.h"
#include "store/raft/packing.h"

namespace skerry::raft::testing {

struct Folder {
  Folder() {
    path = os::is_directory("/dev/shm") ? "/dev/shm/skerry-raft-XXXXXX" : "/tmp/skerry-raft-XXXXXX";
    if (!::mkdtemp(path.data())) std::abort();
  }
  Folder(const Folder&) = delete;
  ~Folder() { (void)os::remove_tree(path); }
  std::string path;
};

inline bool eventually(const std::function<bool()>& holds) {
  const MonoTime due = SystemClock().mono() + seconds(60);
  for (; SystemClock().mono() < due; sleep_for(milliseconds(2)))
    if (holds()) return true;
  return false;
}

class ListMachine final : public StateMachine {
 public:
  struct State {
    uint64_t index = 0;
    std::vector<std::string> values;
  };

  Status apply(std::span<const Entry> entries) override {
    if (fails) return internal_error("no space left");
    std::lock_guard lock(mutex_);
    for (const Entry& entry : entries) {
      if (state_.index != 0 && entry.index != state_.index + 1) std::abort();
      state_.index = entry.index;
      if (entry.data) state_.values.push_back(*entry.data);
    }
    return {};
  }
  Status install_snapshot(const std::string& path, uint64_t index) override {
    const std::string bytes = TRY(os::read_file(path));
    Unpacker in(bytes);
    State state{index, {}};
    for (uint64_t left = in.number(); left > 0 && in.ok(); --left) state.values.emplace_back(in.text());
    if (!in.ok() || fails) return internal_error("not installed");
    std::lock_guard lock(mutex_);
    durable_ = state_ = state;
    ++installs;
    return {};
  }
  Result<uint64_t> make_durable() override {
    std::lock_guard lock(mutex_);
    durable_ = state_;
    return durable_.index;
  }
  Result<uint64_t> save_snapshot(const std::string& path) override {
    if (fails_to_save) return internal_error("no room for a snapshot");
    const State now = state();
    std::string bytes;
    pack_number(bytes, now.values.size());
    for (const std::string& value : now.values) pack_text(bytes, value);
    TRY(os::write_file_atomic(path, bytes));
    return now.index;
  }
  void changed() override {}

  State state() const {
    std::lock_guard lock(mutex_);
    return state_;
  }
  void begin_with(std::string value) { durable_ = state_ = {0, {std::move(value)}}; }
  void lose_power() { state_ = durable_; }

  std::atomic<bool> fails = false, fails_to_save = false;
  std::atomic<int> installs = 0;

 private:
  mutable Mutex mutex_;
  State state_, durable_;
};

// Members have the ids 1, 2, ...
class Cluster {
 public:
  static constexpr milliseconds kLong{60'000};
  struct Server {
    ListMachine machine;
    std::unique_ptr<MemoryTransport> transport;
    std::unique_ptr<Node> node;
  };

  explicit Cluster(MemberId voters) {
    log::set_level(getenv("RAFT_LOG") ? log::Level::kInfo : log::Level::kError);
    options.heartbeat = milliseconds(10);
    options.election = milliseconds(60);
    options.segment_bytes = 32 << 10;
    options.trailing_bytes = 2 << 20;
    servers[1].machine.begin_with("before");
    incarnation = bootstrap(dir(1), member(1)).value().cluster;
    start(1);
    for (MemberId id = 2; id <= voters; ++id) join(id, true);
    if (!eventually([&] { return all_know_voters(voters); })) std::abort();
  }

  static Member member(MemberId id) {
    return {id, "m" + std::to_string(id), "host" + std::to_string(id) + ":6444", Kind::kLearner, false, ""};
  }
  std::string dir(MemberId id) const { return folder.path + "/" + std::to_string(id); }
  Node& operator[](MemberId id) { return *servers[id].node; }

  void start(MemberId id) {
    Server& server = servers[id];
    Node::Options its = options;
    its.dir = dir(id);
    its.applied = server.machine.state().index;
    server.transport = std::make_unique<MemoryTransport>(network, id);
    server.node = Node::open(its, *server.transport, server.machine).value();
    server.node->start();
  }
  void stop(MemberId id) {
    servers[id].node.reset();
    servers[id].transport.reset();
  }
  void join(MemberId id, bool promote) {
    prepare_to_join(dir(id), {id, incarnation}).value();
    start(id);
    Member joiner = member(id);
    joiner.promote = promote;
    if (!eventually([&] { return (*this)[leader()].add_member(joiner, kLong).has_value(); })) std::abort();
  }

  // Of the latest term; not `but`.
  MemberId leader(MemberId but = 0) {
    MemberId found = 0;
    eventually([&] {
      uint64_t term = 0;
      for (auto& [id, server] : servers)
        if (const Leadership now = server.node ? server.node->leadership() : Leadership();
            now.leads && id != but && now.term > term)
          found = id, term = now.term;
      return found != 0;
    });
    if (!found) std::abort();
    return found;
  }
  // Until it is committed, perhaps more than once.
  bool write(const std::string& value, MemberId but = 0) {
    return eventually([&] {
      Node& node = (*this)[leader(but)];
      const Leadership before = node.leadership();
      const auto index = node.propose(before.term, {make_bytes(value)});
      return index && node.wait_applied(*index, SystemClock().mono() + seconds(1)) && node.leadership() == before;
    });
  }
  // By default for the term that it is in.
  Result<uint64_t> confirm(MemberId id, uint64_t term = 0) {
    auto result = std::make_shared<std::pair<Awaited<int>, Result<uint64_t>>>(0, 0);
    const auto done = [result](Result<uint64_t> index) { result->second = std::move(index), result->first.store(1); };
    (*this)[id].confirm(term ? term : (*this)[id].leadership().term, done);
    result->first.wait(0);
    return result->second;
  }
  // All that run have the same, and `last` at its end.
  bool agree(const std::string& last) {
    return eventually([&] {
      std::vector<std::string> first;
      for (auto& [id, server] : servers) {
        if (!server.node) continue;
        const auto values = server.machine.state().values;
        if (first.empty()) first = values;
        if (values.empty() || values.back() != last || values != first) return false;
      }
      return true;
    });
  }
  bool all_know_voters(size_t voters) {
    for (auto& [id, server] : servers)
      if (server.node &&
          static_cast<size_t>(std::ranges::count(server.node->members(), Kind::kVoter, &Member::kind)) != voters)
        return false;
    return true;
  }

  Folder folder;
  MemoryNetwork network;
  Node::Options options;
  uint64_t incarnation = 0;
  std::map<MemberId, Server> servers;
};

}  // namespace skerry::raft::testing
