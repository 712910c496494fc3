// Machine: a member of the replicated store with its disk and its wire, through all its starts and deaths.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "clients.h"
#include "kube/auth/certificates.h"
#include "post.h"
#include "store/replicated/replicated_store.h"

namespace skerry::sim {

class Machine {
 public:
  // What all machines have in common.
  struct Common {
    std::string folder;
    replica::Options options;                  // without paths
    std::optional<auth::Authority> authority;  // given: they speak through src/store/raft_transport, else through Post
    Clients clients{};
    uint64_t cluster = 0;
  };
  // The first founds the cluster; the others are ready to be added.
  Machine(int number, Common& common);

  const std::string name;
  Wire wire;
  Letterbox box;
  raft::Member member() const;

  bool runs() const { return run_ != nullptr; }
  void start();
  void kill(bool loses_power);
  // As a server that is told to end, but for the destructors.
  void stop();
  void pause(Time duration);
  void set_disk(Time slow_sync, bool full);
  void set_clock(Time error);

  // Null unless it runs, has opened its store and is not paused: others must not wait for its locks.
  replica::ReplicatedStore* store() const;
  const Copy& copy() const { return run_->copy; }
  // Does `work` in its process, and waits. False also if it has no store() or dies meanwhile.
  bool does(const std::function<bool(replica::ReplicatedStore&)>& work);
  // What it last said of itself; asks nobody.
  const raft::NodeStatus& status() const { return status_; }

 private:
  struct Run {  // never destroyed
    Process& process;
    std::unique_ptr<replica::ReplicatedStore> store = nullptr;
    bool open = false;
    Copy copy{};
  };
  void main(Run& run);
  raft::Transport& new_transport();

  const std::string disk_;
  replica::Options options_;
  Common& common_;
  Run* run_ = nullptr;
  Time slow_sync_ = 0, clock_error_ = 0, paused_until_ = 0;
  bool disk_full_ = false;
  raft::NodeStatus status_;
};

}  // namespace skerry::sim
