#include "world.h"

#include <filesystem>
#include <utility>

#include "kube/api/autonomy.h"
#include "node/join/join.h"

namespace skerry::sim {
namespace {

// A container that fails waits up to five minutes, a node is given up after five.
constexpr Time kSettled = 15 * kMinute;
// After something that hindered a node, until it must be heard again; it is given up after 50 seconds.
constexpr Time kHeard = 2 * kMinute;
constexpr uint64_t kOldWayOneIn = 5;  // seeds

}  // namespace

World::World(uint64_t seed, std::string folder) : seed_(seed), folder_(std::move(folder)) {
  witness_.on_given_up = [this](const std::string& name) {
    for (auto& node : nodes_)
      if (node->machine.name == name && node->hindrance.is_over_for(kHeard) && server_hindrance_.is_over_for(kHeard))
        fail(name + " is given up, and nothing kept the server from hearing it");
  };
  autonomy_witness_.is_at_ease = [this](const std::string& name) {
    return server_hindrance_.is_over_for(kHeard) && std::ranges::any_of(nodes_, [&](auto& node) {
             return node->machine.name == name && node->hindrance.is_over_for(kHeard);
           });
  };
}

void World::live() {
  thrifty_ = seed_ % kOldWayOneIn != 0;
  start_server();
  while (server_ == nullptr) (void)wait_on(&server_);
  const uint64_t nodes = 1 + below(one_in(4) ? 12 : 4);
  const bool are_autonomous = one_in(2);
  for (uint64_t i = 0; i < nodes; ++i) {
    Node& node = add_node(i);
    if (are_autonomous && !one_in(4)) node.autonomy = some_autonomy();
    start_node(node);
  }
  settle("at first", 3 * kMinute);

  employ_users();
  if (thrifty_) start(*current(), [this] { call_nodes(); });
  make_trouble(now() + between(kMinute, 15 * kMinute));
  end_trouble();
  for (auto& user : users_) user->stop();
  settle("after all trouble", kSettled);
  check_history();
  check_events();
}

// Who writes and watches ConfigMaps is always there; of the others, some.
void World::employ_users() {
  for (int i = 0; i < 3; ++i)
    users_.push_back(std::make_unique<User>("user-" + std::to_string(i), "192.168.2." + std::to_string(i + 1),
                                            server_->administrator(), history_));
  User &a = *users_[0], &b = *users_[1], &c = *users_[2];
  const std::vector<std::string> keys = {"value-0", "value-1", "value-2", "value-3"};
  for (size_t i = 0; i < keys.size(); ++i) (i % 2 == 0 ? a : b).write_values(keys[i]);
  for (auto& user : users_) {
    user->read_values(keys);
    user->watch_values();
  }
  for (uint64_t i = 0, n = below(4); i < n; ++i) c.run_application("app-" + std::to_string(i));
  if (one_in(2)) c.run_daemons("daemons");
  if (!one_in(3)) a.run_set("set");
  if (one_in(2)) b.run_writer();
  if (one_in(2)) c.change_nodes();
  if (one_in(2))
    for (uint64_t i = 0, n = 1 + below(3); i < n; ++i) b.run_jobs("job-" + std::to_string(i));
  if (one_in(3)) c.run_by_calendar("calendar");
  if (one_in(2))
    for (User* user : {&a, &b}) user->fill();
  if (one_in(2))
    for (User* user : {&a, &c}) user->evict();
  if (one_in(2)) {
    a.apply_field("a");
    b.apply_field("b");
  }
  if (one_in(2)) {
    a.define_things();
    for (int i = 0; i < 2; ++i) b.write_things("thing-" + std::to_string(i));
  }
  if (one_in(2))
    for (User* user : {&b, &c}) user->claim_volumes();
}

// As for logs or an exec: mostly a little, and sometimes more than a tunnel takes at once.
void World::call_nodes() {
  do {
    sleep(between(0, kMinute));
    if (server_ == nullptr) continue;
    start(*server_process_, [this, node = nodes_[below(nodes_.size())]->machine.name] {
      if (server_ != nullptr) (void)call_through(server_->tunnels(), node, below(one_in(8) ? 300'000 : 3000));
    });
  } while (trouble_);
}

// ---- the server -----------------------------------------------------------------------------------

void World::start_server() {
  const std::string folder = folder_ + "/server";
  server_process_ = &make_process("server", folder);
  server_process_->wire = &server_wire_;
  server_wire_.on = true;
  set_clock(*server_process_, server_clock_error_);
  start(*server_process_, [this, folder] {
    auto server = Server::start(
        folder,
        [this](registry::Registry& registry) {
          witness_.follow(registry);
          autonomy_witness_.follow(registry);
        },
        add_ons_);
    if (!server) fail("the server does not start: " + server.error().message);
    server_ = server->release();
    join_token_ = server_->join_token();
    wake(&server_);
  });
}

void World::end_server(End how) {
  static constexpr const char* kHow[] = {"the server is killed", "the server is stopped", "the server loses its power"};
  note(kHow[static_cast<int>(how)]);
  Server* const server = std::exchange(server_, nullptr);
  if (how == End::kStopped) finish(start(*server_process_, [server] { delete server; }));
  kill(*server_process_);
  close_sockets(*server_process_, how != End::kPowerLost);
  close_files(folder_ + "/server");
  if (how != End::kPowerLost) return;
  cut_power(folder_ + "/server");
  server_wire_.on = false;
}

// ---- nodes ------------------------------------------------------------------------------------------

World::Node& World::add_node(size_t number) {
  const std::string address = "192.168." + std::to_string(10 + number / 250) + "." + std::to_string(1 + number % 250);
  nodes_.push_back(std::make_unique<Node>("node-" + std::to_string(number), address));
  Machine& machine = nodes_.back()->machine;
  machine.on_sandbox = [this, &machine](const runtime::SandboxConfig& pod) {
    if (!witness_.is_bound(pod.pod_uid, machine.name))
      fail(machine.name + " runs pod " + pod.pod_name + ", which it was never told of");
  };
  machine.on_container = [this, &machine](const runtime::SandboxConfig& pod) {
    for (auto& node : nodes_) {
      const Machine& other = node->machine;
      if (other.runs_another(pod))
        fail(machine.name + " runs pod " + pod.pod_name + " while another one of that name runs on " + other.name);
      if (pod.pod_name.starts_with(kWriter) && &other != &machine && other.runs_one_of(kWriter))
        fail(machine.name + " writes to a volume while " + other.name + " does");
    }
  };
  return *nodes_.back();
}

agent::AgentOptions World::options_of(const Node& node, const std::string& data_dir) {
  agent::AgentOptions options;
  options.node_name = options.hostname = node.machine.name;
  options.node_ip = node.wire.address;
  options.data_dir = data_dir;
  options.cluster_dns = {"10.43.0.10"};
  if (!node.autonomy.empty()) options.node_annotations[api::kAutonomy] = node.autonomy;
  return options;
}

// The core and the agent of a node, with a simulated pod network that has no Services or policies.
struct World::NodeComponents {
  struct Provider final : agent::NetworkProvider {
    explicit Provider(Machine& host) : machine(host) {}
    Result<network::PodNetwork*> create_pod_network(const std::string& pod_cidrs) override {
      pod_network = make_pod_network(machine, pod_cidrs);
      return pod_network.get();
    }
    void start_services(network::PodNetwork&) override {}
    Result<bool> admit_pod(const Json&, const std::vector<std::string>&) override { return true; }
    void restart_for_new_pod_cidr() override {}
    std::vector<std::string> rule_faults() const override { return {}; }
    void release_pod(const std::string&) override {}

    Machine& machine;
    std::unique_ptr<network::PodNetwork> pod_network;
  };

  explicit NodeComponents(Machine& machine) : provider(machine) {}
  std::unique_ptr<agent::NodeCore> core;
  Provider provider;
  std::unique_ptr<agent::Agent> node_agent;
  agent::ComponentList list;
};

// As app/node/agent.cc does it.
void World::start_node(Node& node) {
  const std::string& name = node.machine.name;
  node.process = &make_process(name, folder_ + "/" + name);
  node.process->wire = &node.wire;
  node.wire.on = true;
  set_clock(*node.process, node.clock_error);
  node.up = true;
  start(*node.process, [this, &node, name] {
    static const SystemClock clock;
    static SystemRandom random;
    app::Layout layout;
    layout.data_dir = node.process->folder;
    std::filesystem::create_directories(layout.agent_dir());
    auto identity = app::join_cluster(kServerUrl, join_token_, name, layout, clock, random);
    while (!identity) {
      note(identity.error().message);
      sleep(kSecond);
      identity = app::join_cluster(kServerUrl, join_token_, name, layout, clock, random);
    }
    client::RemoteOptions way;
    way.server = kServerUrl;
    way.tls.ca_pem = identity->server_ca_pem;
    way.tls.cert_pem = identity->client.cert_pem;
    way.tls.key_pem = identity->client.key_pem;
    way.user_agent = "kubelet";
    way.thrifty = thrifty_;
    if (thrifty_) way.eager_for = std::chrono::minutes(10);
    node.uplink = new client::RemoteClient(way, clock);
    agent::AgentOptions options = options_of(node, layout.agent_dir());
    if (thrifty_) options.beat = [uplink = node.uplink] { return uplink->beat(); };
    options.log_dir = node.process->folder + "/log";
    auto* runtime = new SimRuntime(node.machine, *node.process);
    auto* components = new NodeComponents(node.machine);
    auto core = agent::NodeCore::open(options, *runtime, *node.uplink, clock, components->list);
    if (!core) fail(name + " does not start: " + core.error().message);
    components->core = std::move(*core);
    components->node_agent = std::make_unique<agent::Agent>(*components->core, components->provider);
    components->node_agent->add_to(components->list);
    if (thrifty_) node.tunnel = new NodeTunnel(name, *node.uplink);
    if (const Status started = components->list.start(); !started)
      fail(name + " does not start: " + started.error().message);
    node.components = components;
    node.agent = components->node_agent.get();
    // In place of node/join/credentials_keeper.h: certificates end when the server's clock jumps, and the key gets new
    // ones.
    for (auto* const uplink = node.uplink; node.uplink == uplink; sleep(5 * kSecond)) {
      if (!uplink->refused()) continue;
      const auto renewed = app::join_cluster(kServerUrl, "", name, layout, clock, random, {.anew = true});
      if (renewed && node.uplink == uplink) uplink->set_tls(app::client_tls(*renewed));
    }
  });
}

void World::end_node(Node& node, End how) {
  static constexpr const char* kHow[] = {" is killed", " is stopped", " loses its power"};
  note(node.machine.name + kHow[static_cast<int>(how)]);
  if (how == End::kStopped && node.agent != nullptr)
    finish(start(*node.process,
                 [components = node.components, tunnel = node.tunnel, uplink = std::exchange(node.uplink, nullptr)] {
                   uplink->close();
                   delete tunnel;
                   delete components;
                   delete uplink;
                 }));
  node.up = false;
  node.components = nullptr;
  node.agent = nullptr;
  node.machine.runtime = nullptr;
  kill(*node.process);
  close_sockets(*node.process, how != End::kPowerLost);
  close_files(node.process->folder);
  if (how != End::kPowerLost) return;
  cut_power(node.process->folder);
  node.machine.lose_power();
  node.wire.on = false;
}

// ---- trouble ----------------------------------------------------------------------------------------

void World::for_a_while(Hindrance& of, Time longest, std::function<void()> undo) {
  of.begin();
  start(*current(), [this, &of, end = now() + between(kMillisecond, longest), undo = std::move(undo)] {
    while (now() < end && trouble_) (void)wait_on(&trouble_, end);
    undo();
    of.end();
  });
}

void World::make_trouble(Time until) {
  trouble_ = true;
  auto some_node = [this]() -> Node& { return *nodes_[below(nodes_.size())]; };
  auto some_line = [this, some_node]() -> Line {
    if (one_in(3)) return {users_[below(users_.size())]->wire(), users_hindrance_};
    Node& node = some_node();
    return {node.wire, node.hindrance};
  };
  auto how = [] { return static_cast<End>(below(3)); };
  auto jump = [] {
    return one_in(2) ? between(-10 * kMinute, 10 * kMinute) : between(-60 * 24 * 60 * kMinute, 60 * 24 * 60 * kMinute);
  };
  std::vector<std::pair<const char*, std::function<void()>>> kinds = {
      {"the server ends",
       [&] {
         if (server_ == nullptr) return;
         end_server(how());
         for_a_while(server_hindrance_, one_in(4) ? 5 * kMinute : 20 * kSecond, [this] { start_server(); });
       }},
      {"another server leads",
       [&] {
         if (server_ == nullptr) return;
         // In the server's process, so that the threads that this starts are killed with it.
         // Two of them that start at the same instant run in any order, so each sets the newest role.
         const auto set_role = [this, server = server_, newest = std::make_shared<store::Role>()](store::Role role) {
           if (server_ != server) return;
           *newest = role;
           start(*server_process_, [this, server, newest] {
             for (std::optional<store::Role> set; server_ == server && set != *newest;) {
               set = *newest;
               server->set_role(*set);
             }
           });
         };
         set_role(store::Role::kFollows);
         for_a_while(server_hindrance_, kMinute, [set_role] { set_role(store::Role::kLeads); });
       }},
      {"a node ends",
       [&] {
         Node& node = some_node();
         if (!node.up) return;
         end_node(node, how());
         for_a_while(node.hindrance, one_in(4) ? 8 * kMinute : 20 * kSecond, [this, &node] { start_node(node); });
       }},
      {"packets are dropped",
       [&] {
         const Line line = some_line();
         if (line.wire.silent) return;
         line.wire.silent = true;
         for_a_while(line.hindrance, one_in(4) ? 8 * kMinute : 30 * kSecond,
                     [&wire = line.wire] { wire.silent = false; });
       }},
      {"a node is cut off for long",  // perhaps one way only
       [&] {
         Node& node = some_node();
         const bool in = !one_in(4), out = !in || !one_in(3);
         if (in) node.wire.deaf_to.insert(&server_wire_);
         if (out) server_wire_.deaf_to.insert(&node.wire);
         for_a_while(node.hindrance, 10 * kMinute, [this, &node] {
           node.wire.deaf_to.erase(&server_wire_);
           server_wire_.deaf_to.erase(&node.wire);
         });
       }},
      {"a link is slow",
       [&] {
         const Line line = some_line();
         line.wire.most = between(10 * kMillisecond, 3 * kSecond);
         for_a_while(line.hindrance, 2 * kMinute, [&wire = line.wire] { wire.most = kUsualDelay; });
       }},
      {"connections break",
       [&] {
         const Line line = some_line();
         line.wire.cut_one_in = 2 + below(60);
         for_a_while(line.hindrance, 2 * kMinute, [&wire = line.wire] { wire.cut_one_in = 0; });
       }},
      {"all connections of one machine break",
       [&] {
         const Line line = some_line();
         cut_connections(line.wire);
         line.hindrance.happened();
       }},
      {"disks are slow",
       [&] {
         set_sync_time(between(kMillisecond, 200 * kMillisecond), 5 * kSecond);
         for_a_while(server_hindrance_, 2 * kMinute, [] { set_sync_time(kMillisecond, 20 * kMillisecond); });
       }},
      {"a clock jumps",
       [&] {
         const bool servers = one_in(3);
         Node& node = some_node();
         Time& error = servers ? server_clock_error_ : node.clock_error;
         error = one_in(3) ? 0 : jump();
         set_clock(servers ? *server_process_ : *node.process, error);
       }},
      {"a container fails",
       [&] {
         Machine& machine = some_node().machine;
         std::vector<std::string> running;
         for (auto& [id, c] : machine.containers)
           if (c.state == runtime::ContainerState::kRunning) running.push_back(id);
         if (!running.empty()) machine.end_container(running[below(running.size())], 1);
       }},
  };
  std::erase_if(kinds, [](auto&) { return one_in(3); });
  const Time calm = between(kSecond, 40 * kSecond);
  while (now() < until) {
    sleep(between(0, 2 * calm));
    if (kinds.empty()) continue;
    auto& [name, happen] = kinds[below(kinds.size())];
    note(name);
    happen();
  }
}

void World::end_trouble() {
  note("trouble ends");
  trouble_ = false;
  wake(&trouble_);
  sleep(3 * kSecond);  // all that was for a while is undone
  server_clock_error_ = 0;
  set_clock(*server_process_, 0);
  for (auto& node : nodes_) {
    node->clock_error = 0;
    set_clock(*node->process, 0);
  }
}

}  // namespace skerry::sim
