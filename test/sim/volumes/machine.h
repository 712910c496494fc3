// Machine: one node. It runs the copy's process as process_main.cc does, and carries records between that process and
// the server as node/volumes/synchronous_copies.cc does.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "node/replication/replica.h"
#include "sim/volumes/disk.h"
#include "sim/volumes/network.h"
#include "sim/volumes/pod.h"
#include "sim/volumes/server.h"

namespace skerry::volume_sim {

// What all machines have in common.
struct Site {
  World& world;
  Network network{world};
  Server server{world};
  Ledger ledger{world};
  uint64_t volume_size = 0;
  Duration pod_pause{0};  // The longest between two actions of a pod. Zero: the pods are idle.
  uint64_t attachments = 0, flushes = 0;
  bool may_diverge = false;       // The copies have two histories, although the lineage does not show it.
  std::function<void()> check{};  // Called whenever the set of pods or the Ledger has changed.
};

class Machine {
 public:
  Machine(Site& site, std::string name);
  ~Machine();

  void cut_power();
  void power_on();
  void kill_process();
  // A paused virtual machine may not notice that time has passed.
  void suspend(bool clock_stops);
  void resume();
  void break_connections(Port port);
  // Does what the node does after any change.
  void sync();

  replication::Replica* replica();
  Pod* pod();
  // It has a pod, and has had the chance to kill it.
  bool runs_pod();

  Host host;
  SimulatedDisk disk;
  bool wants_volume = false;

 private:
  struct Process;
  void poll_node();
  void start_process();
  void tick_main();
  void tick_heartbeats();
  void run_pod();
  void after_main_event();
  void follow_wish();
  void exchange_records(const std::optional<Server::Stored>& stored);
  void when_running(const std::function<void()>& action);

  Site& site_;
  World& world_;
  std::unique_ptr<Process> process_;
  Lifetime boot_ = new_lifetime();
  Record mirror_;
  bool is_exchanging_ = false;
  Duration restart_at_{0}, notices_at_{0};
  std::optional<Duration> clock_stopped_at_;
};

}  // namespace skerry::volume_sim
