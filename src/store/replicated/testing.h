// For tests: members with real stores and logs in one process.
#pragma once

#include <filesystem>
#include <map>
#include <memory>
#include <string>

#include "store/raft/testing.h"
#include "store/replicated/replicated_store.h"

namespace skerry::replica::testing {

using raft::MemberId;
using raft::testing::eventually;

// Members have the ids 1, 2, ...
class Cluster {
 public:
  static constexpr milliseconds kLong{60'000};

  Cluster() {
    log::set_level(getenv("RAFT_LOG") ? log::Level::kInfo : log::Level::kError);
    options.raft.heartbeat = milliseconds(15);
    options.raft.election = milliseconds(150);
    options.patience = options.write_patience = kLong;
  }

  void found(MemberId voters) {
    incarnation_ = found_cluster(options_of(1), raft::testing::Cluster::member(1), clock).value().cluster;
    start(1);
    for (MemberId id = 2; id <= voters; ++id) join(id);
  }
  void join(MemberId id) {
    raft::prepare_to_join(options_of(id).raft.dir, {id, incarnation_}).value();
    start(id);
    (*this)[leader()].node().add_member(raft::testing::Cluster::member(id), kLong).value();
    (*this)[leader()].node().promote(id, kLong).value();
    (*this)[id].barrier().value();
  }

  std::string home(MemberId id) {
    const std::string path = folder.path + "/" + std::to_string(id);
    std::filesystem::create_directory(path);
    return path;
  }
  Options options_of(MemberId id) {
    Options its = options;
    its.store.path = home(id) + "/state.db";
    its.raft.dir = home(id) + "/raft";
    return its;
  }
  ReplicatedStore& operator[](MemberId id) { return *servers_.at(id).store; }

  Status open(MemberId id) {
    Server server;
    server.transport = std::make_unique<raft::MemoryTransport>(network, id);
    server.store = TRY(open_replicated_store(options_of(id), *server.transport, clock));
    servers_[id] = std::move(server);
    return {};
  }
  void start(MemberId id) { open(id).value(); }
  // It says nothing to anybody, and its heartbeats go with it.
  void stop(MemberId id) { servers_.erase(id); }

  MemberId leader(MemberId but = 0) {
    MemberId found = 0;
    const bool any = eventually([&] {
      uint64_t term = 0;
      for (auto& [id, server] : servers_)
        if (const uint64_t its = server.store->node().leadership().term;
            id != but && server.store->role() == store::Role::kLeads && its > term)
          found = id, term = its;
      return found != 0;
    });
    if (!any) std::abort();
    return found;
  }

  const SystemClock clock = {};
  raft::testing::Folder folder;
  raft::MemoryNetwork network;
  Options options;

 private:
  struct Server {
    std::unique_ptr<raft::MemoryTransport> transport;
    std::unique_ptr<ReplicatedStore> store;
  };
  uint64_t incarnation_ = 0;
  std::map<MemberId, Server> servers_;
};

}  // namespace skerry::replica::testing
