// Store, registry, API, controllers and scheduler, as they are, in a simulation: the same history each time for the
// same seed.
#include <doctest/doctest.h>
#include <unistd.h>

#include <filesystem>
#include <set>
#include <stdexcept>

#include "control/apiserver/control_plane.h"
#include "control/controllers/manager.h"
#include "control/registry/registry.h"
#include "control/scheduler/scheduler.h"
#include "kube/client/cache.h"
#include "kube/client/cache_set.h"
#include "simulation.h"
#include "store/store/sqlite_store.h"

using namespace skerry;
using sim::Simulation;

namespace {

template <class T>
T must(Result<T> result) {
  if (!result) throw std::runtime_error(result.error().message);
  return std::move(result).value();
}

// On a disk in memory: what a real one costs is not to be tried here.
struct Folder {
  const std::string path = "/dev/shm/skerry-simulation-test." + std::to_string(::getpid());
  Folder() { std::filesystem::create_directories(path); }
  ~Folder() { std::filesystem::remove_all(path); }
};

// Whose writes take `delay`, as over a webhook that does not answer.
class SlowClient final : public client::Client {
 public:
  SlowClient(std::unique_ptr<client::Client> to, milliseconds delay) : to_(std::move(to)), delay_(delay) {}
  Result<api::Response> send(api::Request request) override {
    if (request.verb != api::Verb::kGet && request.verb != api::Verb::kList) sleep_for(delay_);
    return to_->send(std::move(request));
  }
  Result<std::unique_ptr<api::Watch>> watch(api::Request request, api::WatchHandler handler) override {
    return to_->watch(std::move(request), std::move(handler));
  }

 private:
  const std::unique_ptr<client::Client> to_;
  const milliseconds delay_;
};

// What a server is but for HTTP and its own node. Made and destroyed inside the simulation.
class Server {
 public:
  Server(const std::string& store_path, const auth::Pki& pki, milliseconds controllers_wait = {}) {
    store::SqliteOptions options;
    options.path = store_path;
    store_ = must(store::open_sqlite_store(options, clock_));
    registry_ = must(registry::Registry::open(*store_, catalog_, clock_, random_));
    control_plane_ = must(apiserver::ControlPlane::create({}, *registry_, catalog_, pki, executor_, clock_, random_));
    control_plane_->start();
    if (auto begun = control_plane_->lead(); !begun) throw std::runtime_error(begun.error().message);
    controller_client_ =
        std::make_unique<SlowClient>(control_plane_->client("system:kube-controller-manager"), controllers_wait);
    manager_ = must(controllers::Manager::create({}, *controller_client_, executor_, clock_, catalog_));
    manager_->start();
    scheduler_client_ = control_plane_->client("system:kube-scheduler");
    scheduler_caches_ = std::make_unique<client::CacheSet>(*scheduler_client_, executor_);
    scheduler_ = std::make_unique<scheduler::Scheduler>(*scheduler_client_, *scheduler_caches_, executor_, random_);
    scheduler_caches_->start();
    scheduler_->start();
  }
  ~Server() {
    scheduler_->stop();
    scheduler_caches_->stop();
    manager_->stop();
    control_plane_->follow();
    executor_.stop();
  }

  std::unique_ptr<client::Client> client() { return control_plane_->client("test"); }
  Executor& executor() { return executor_; }

 private:
  SystemClock clock_;
  SystemRandom random_;
  Executor executor_{8, clock_};
  api::Catalog catalog_;
  std::unique_ptr<store::Store> store_;
  std::unique_ptr<registry::Registry> registry_;
  std::unique_ptr<apiserver::ControlPlane> control_plane_;
  std::unique_ptr<client::Client> controller_client_, scheduler_client_;
  std::unique_ptr<controllers::Manager> manager_;
  std::unique_ptr<client::CacheSet> scheduler_caches_;
  std::unique_ptr<scheduler::Scheduler> scheduler_;
};

void add_node(client::Client& client, const std::string& name) {
  const Json room = {{"cpu", "4"}, {"memory", "4Gi"}, {"pods", "110"}};
  const std::string now = format_rfc3339(SystemClock().now());
  (void)must(client.create(api::kNodes, "", {{"apiVersion", "v1"}, {"kind", "Node"}, {"metadata", {{"name", name}}}}));
  (void)must(client.patch(
      api::kNodes, "", name, api::PatchType::kStrategic,
      {{"status",
        {{"capacity", room},
         {"allocatable", room},
         {"conditions",
          Json::array(
              {{{"type", "Ready"}, {"status", "True"}, {"lastHeartbeatTime", now}, {"lastTransitionTime", now}}})}}}},
      "status"));
}

Json deployment(const std::string& name, int replicas) {
  return {{"apiVersion", "apps/v1"},
          {"kind", "Deployment"},
          {"metadata", {{"name", name}}},
          {"spec",
           {{"replicas", replicas},
            {"selector", {{"matchLabels", {{"app", name}}}}},
            {"template",
             {{"metadata", {{"labels", {{"app", name}}}}},
              {"spec", {{"containers", Json::array({{{"name", "c"}, {"image", "i"}}})}}}}}}}};
}

struct History {
  std::vector<std::string> events;  // of ReplicaSets and pods
  std::set<std::string> nodes;      // that got pods
  uint64_t fingerprint = 0;
  MonoTime end;
};

std::string new_store(const Folder& folder) {
  const std::string path = folder.path + "/state.db";
  for (const auto& entry : std::filesystem::directory_iterator(folder.path))
    if (entry.path().string().starts_with(path)) std::filesystem::remove(entry.path());
  return path;
}

// A Deployment is made; until all its pods have a node.
History roll_out(uint64_t seed, const Folder& folder, const auth::Pki& pki) {
  constexpr int kPods = 6;
  const std::string path = new_store(folder);
  History history;
  Simulation simulation(seed);
  simulation.run([&] {
    Server server(path, pki);
    auto client = server.client();
    std::set<std::string> bound;
    std::vector<std::unique_ptr<api::Watch>> watches;
    for (const auto& gvr : {api::kReplicaSets, api::kPods}) {
      api::Request all;
      all.gvr = gvr;
      watches.push_back(must(client->watch(all, [&, gvr](std::span<const api::WatchEvent> events) {
        for (const auto& event : events) {
          const api::Meta& meta = event.object->meta();
          const std::string node = json::str(event.object->json(), {"spec", "nodeName"});
          history.events.push_back(std::to_string(meta.revision) + " " + gvr.resource + " " + meta.name + " " + node);
          if (gvr != api::kPods || node.empty()) continue;
          bound.insert(meta.name);
          history.nodes.insert(node);
        }
      })));
    }
    for (const char* name : {"n1", "n2", "n3"}) add_node(*client, name);
    sleep_for(seconds(1));  // simulated: until the nodes have lost the taint that new ones get
    (void)must(client->create(api::kDeployments, "default", deployment("web", kPods)));
    while (bound.size() < kPods) sleep_for(milliseconds(10));
    watches.clear();
  });
  history.fingerprint = simulation.fingerprint();
  history.end = simulation.clock().mono();
  return history;
}

}  // namespace

TEST_CASE("simulation: a Deployment's pods get nodes, in the same way each time for the same seed") {
  Folder folder;
  SystemClock clock;
  const auth::Pki pki = must(auth::Pki::open({folder.path + "/tls", {}, "10.43.0.1", "cluster.local"}, clock));
  std::set<uint64_t> fingerprints;
  for (uint64_t seed = 1; seed <= 5; ++seed) {
    CAPTURE(seed);
    const History one = roll_out(seed, folder, pki), two = roll_out(seed, folder, pki);
    CHECK(one.events == two.events);
    CHECK(one.fingerprint == two.fingerprint);
    CHECK(one.end == two.end);
    CHECK(one.nodes == std::set<std::string>{"n1", "n2", "n3"});
    fingerprints.insert(one.fingerprint);
  }
  CHECK(fingerprints.size() == 5);
}

TEST_CASE("simulation: controllers that wait, all of them, delay nothing that others are told") {
  Folder folder;
  SystemClock clock;
  const auth::Pki pki = must(auth::Pki::open({folder.path + "/tls", {}, "10.43.0.1", "cluster.local"}, clock));
  for (uint64_t seed = 1; seed <= 3; ++seed) {
    CAPTURE(seed);
    const std::string path = new_store(folder);
    Simulation simulation(seed);
    simulation.run([&] {
      const milliseconds wait = std::chrono::minutes(10);
      Server server(path, pki, wait);
      auto client = server.client();
      client::Cache pods(*client, server.executor(), api::kPods);
      pods.start();
      add_node(*client, "n1");
      // A new node has a taint until a controller takes it away.
      (void)must(client->patch(api::kNodes, "", "n1", api::PatchType::kMerge, {{"spec", {{"taints", nullptr}}}}));
      for (int i = 0; i < 20; ++i) {
        const std::string name = "busy" + std::to_string(i);
        (void)must(client->create(api::kNamespaces, "",
                                  {{"apiVersion", "v1"}, {"kind", "Namespace"}, {"metadata", {{"name", name}}}}));
        (void)must(client->create(api::kDeployments, "default", deployment(name, 1)));
        (void)must(
            client->create(api::kServices, "default",
                           {{"apiVersion", "v1"},
                            {"kind", "Service"},
                            {"metadata", {{"name", name}}},
                            {"spec", {{"selector", {{"app", name}}}, {"ports", Json::array({{{"port", 80}}})}}}}));
        Json set = deployment(name, 1);
        set["kind"] = "ReplicaSet";
        (void)must(client->create(api::kReplicaSets, "default", set));
      }
      (void)must(
          client->create(api::kServiceAccounts, "kube-system",
                         {{"apiVersion", "v1"}, {"kind", "ServiceAccount"}, {"metadata", {{"name", "default"}}}}));
      sleep_for(seconds(10));  // by now they all wait
      const MonoTime begin = clock.mono();
      (void)must(client->create(api::kPods, "kube-system",
                                {{"apiVersion", "v1"},
                                 {"kind", "Pod"},
                                 {"metadata", {{"name", "new"}}},
                                 {"spec",
                                  {{"automountServiceAccountToken", false},
                                   {"containers", Json::array({{{"name", "c"}, {"image", "i"}}})}}}}));
      // The scheduler hears of it, and we hear of what it decides.
      auto has_node = [&] {
        auto pod = pods.get("kube-system/new");
        return pod && json::str(pod->json(), {"spec", "nodeName"}) == "n1";
      };
      while (!has_node() && clock.mono() - begin < wait) sleep_for(milliseconds(1));
      CHECK(clock.mono() - begin < seconds(1));
      pods.stop();
    });
  }
}

TEST_CASE("simulation: pods that are refused for good are tried with growing pauses") {
  Folder folder;
  SystemClock clock;
  const auth::Pki pki = must(auth::Pki::open({folder.path + "/tls", {}, "10.43.0.1", "cluster.local"}, clock));
  Simulation simulation(1);
  simulation.run([&] {
    Server server(new_store(folder), pki);
    auto client = server.client();
    int changes = 0;
    api::Request all;
    all.gvr = api::kReplicaSets;
    auto watch = must(client->watch(
        all, [&](std::span<const api::WatchEvent> events) { changes += static_cast<int>(events.size()); }));
    Json web = deployment("web", 2);
    web["spec"]["template"]["spec"]["serviceAccountName"] = "missing";
    (void)must(client->create(api::kDeployments, "default", web));
    sleep_for(std::chrono::minutes(10));
    CHECK(changes >= 2);  // it came, and says that it fails
    CHECK(changes < 10);
  });
}
