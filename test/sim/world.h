// World: a server, nodes and users, what goes wrong among them, and what must be true in the end.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "autonomy_witness.h"
#include "disk.h"
#include "network.h"
#include "node/agent/agent.h"
#include "runtime.h"
#include "server.h"
#include "tunnels.h"
#include "users.h"
#include "witness.h"

namespace skerry::sim {

class World {
 public:
  World(uint64_t seed, std::string folder);

  // The story. Fails the seed where something does not hold.
  void live();
  // Another one (crowd.cc).
  void live_in_a_crowd(size_t nodes);
  // Another one (idle.cc): nothing happens for more than a day. Fails where that costs more than is promised.
  void idle();
  // Another one (rebalancing.cc): machines fail and return, and pods spread out again.
  void live_with_rebalancing();

 private:
  struct NodeComponents;
  struct Node {
    Node(const std::string& name, const std::string& address) : machine(name), wire(address) {}
    Machine machine;
    Wire wire;
    Process* process = nullptr;
    client::RemoteClient* uplink = nullptr;
    NodeComponents* components = nullptr;
    agent::Agent* agent = nullptr;
    NodeTunnel* tunnel = nullptr;
    bool up = false;
    Time clock_error = 0;
    std::string autonomy;  // its own word
    Hindrance hindrance;   // to be heard by the server
  };
  enum class End { kKilled, kStopped, kPowerLost };
  // Between somebody and the server.
  struct Line {
    Wire& wire;
    Hindrance& hindrance;
  };

  void start_server();
  void end_server(End how);
  Node& add_node(size_t number);
  static agent::AgentOptions options_of(const Node& node, const std::string& data_dir);
  void start_node(Node& node);
  void end_node(Node& node, End how);

  void employ_users();
  void call_nodes();
  void make_trouble(Time until);
  void end_trouble();
  // For a while; undone at the latest when trouble ends.
  void for_a_while(Hindrance& of, Time longest, std::function<void()> undo);

  // What is not as it should be yet; empty: all is. These are in settled.cc.
  std::string unsettled();
  std::string unsettled_deployments();
  std::string unsettled_pods();
  std::string unsettled_services();
  std::string unsettled_daemons();
  std::string unsettled_sets();
  std::string unsettled_jobs();
  std::string unsettled_limits();
  std::string unsettled_volumes();
  std::string unsettled_things();
  std::string unsettled_watches();
  std::string unsettled_mirrors();
  std::string unsettled_tunnels();
  void settle(const std::string& when, Time limit);
  void check_history();
  void check_events();

  void enrol(const Node& node);
  void check_return(size_t count, const std::map<std::string, std::string>& untouched, WallTime back_on);

  const uint64_t seed_;
  const std::string folder_;
  Process* server_process_ = nullptr;
  Server* server_ = nullptr;  // while it serves
  Server::MakeAddOns add_ons_;
  Wire server_wire_{kServerAddress};
  std::string join_token_;
  Time server_clock_error_ = 0;
  std::vector<std::unique_ptr<Node>> nodes_;
  std::vector<std::unique_ptr<User>> users_;
  History history_;
  Hindrance server_hindrance_, users_hindrance_;
  Witness witness_{server_hindrance_};
  AutonomyWitness autonomy_witness_;
  bool trouble_ = false;
  // Agents send heartbeats and keep a tunnel; else they renew their Leases, as with an older server.
  bool thrifty_ = true;
};

}  // namespace skerry::sim
