// Machines fail and return while the rebalancer runs. Its evictions are judged one by one, and their number in the end.
#include "control/rebalancer/controller.h"
#include "kube/api/pod.h"
#include "world.h"

namespace skerry::sim {
namespace {

// Deployments whose pods must stay: one has a budget that allows no disruption, and one has local data.
constexpr char kBudgeted[] = "budgeted", kWithData[] = "with-data";
constexpr Time kOutage = 8 * kMinute;  // Pods are evicted from a lost node after six minutes.

struct Judge {
  bool window_is_open = true;
  size_t evictions = 0;
};

std::string application_of(const api::Object& pod) { return *api::find_label(pod.meta().labels, kLabel); }

// The rebalancer's client.
class JudgedClient final : public client::Client {
 public:
  JudgedClient(client::Client& inner, Judge& judge) : inner_(inner), judge_(judge) {}

  Result<api::Response> send(api::Request request) override {
    if (request.subresource != "eviction") return inner_.send(std::move(request));
    const api::ObjectPtr victim = TRY(inner_.get(api::kPods, request.ns, request.name));
    const api::List pods = TRY(inner_.list(api::kPods));
    const bool window_is_open = judge_.window_is_open;
    api::Response response = TRY(inner_.send(std::move(request)));
    const std::string application = application_of(*victim);
    note("the rebalancer evicts " + victim->meta().name + " from " + api::node_of_pod(*victim));
    if (!window_is_open) fail("a pod is evicted outside of the maintenance window");
    if (application == kBudgeted || application == kWithData) fail("a pod of " + application + " is evicted");
    for (const api::ObjectPtr& pod : pods.items)
      if (application_of(*pod) == application && (pod->meta().deleting || !api::is_pod_ready(pod->json())))
        fail("a pod is evicted while " + pod->meta().name + " is not ready");
    ++judge_.evictions;
    return response;
  }
  Result<std::unique_ptr<api::Watch>> watch(api::Request request, api::WatchHandler handler) override {
    return inner_.watch(std::move(request), std::move(handler));
  }

 private:
  client::Client& inner_;
  Judge& judge_;
};

class RebalancerAddOn final : public app::ClusterWork::AllAddOns {
 public:
  RebalancerAddOn(Judge& judge, apiserver::Pipeline& pipeline, const api::Catalog& catalog, Executor& prompt)
      : executor_(8, prompt.clock(), "rebalancer"),
        local_(pipeline, prompt, apiserver::component_identity("system:skerry-rebalancer"),
               apiserver::LocalClient::When::kWhileLeading),
        client_(local_, judge),
        caches_(client_, prompt),
        context_{client_, {}, caches_, executor_, prompt, prompt.clock(), random_, catalog, ""} {
    rebalancer::Settings settings{.moves_single_pods = true};
    settings.closed_until = [&judge](client::Client&, WallTime time) -> Result<std::optional<WallTime>> {
      return judge.window_is_open ? std::nullopt : std::optional(time + seconds(60));
    };
    controller_ = rebalancer::make_controller(context_, std::move(settings));
  }

  void start() override {
    caches_.start();
    caches_.on_synced([this] { controller_->start(); });
  }
  void stop() override {
    controller_->stop();
    caches_.stop();
    executor_.stop();
  }
  bool ready() const override { return true; }

 private:
  SystemRandom random_;
  Executor executor_;
  apiserver::LocalClient local_;
  JudgedClient client_;
  client::CacheSet caches_;
  client::AddOnContext context_;
  std::unique_ptr<client::AddOn> controller_;
};

// Returns the number of pods.
size_t create_applications(client::Client& client) {
  const auto create = [&](const api::Gvr& gvr, const Json& object) {
    if (const auto created = client.create(gvr, kNamespace, object); !created) fail(created.error().message);
  };
  size_t pods = 0;
  for (const std::string name : {kBudgeted, kWithData, "web", "api", "single-1", "single-2", "single-3"}) {
    const uint64_t replicas = name.starts_with("single") ? 1 : 4 + below(3);
    Json deployment = json::object_of("metadata", json::object_of("name", name));
    Json &spec = deployment["spec"], &pod = spec["template"];
    spec["replicas"] = replicas;
    spec["selector"]["matchLabels"][kLabel] = pod["metadata"]["labels"][kLabel] = name;
    pod["spec"]["terminationGracePeriodSeconds"] = 2;
    pod["spec"]["containers"].push_back(json::object_of("name", "main", "image", "till:1"));
    if (name == kWithData)
      pod["spec"]["volumes"].push_back(json::object_of("name", "data", "emptyDir", Json::object()));
    create(api::kDeployments, deployment);
    pods += replicas;
  }
  Json budget = json::object_of("metadata", json::object_of("name", kBudgeted));
  budget["spec"]["maxUnavailable"] = 0;
  budget["spec"]["selector"]["matchLabels"][kLabel] = kBudgeted;
  create(api::kPodDisruptionBudgets, budget);
  return pods;
}

void check_spread(const registry::Registry& registry, const std::string& returned) {
  for (const std::string application : {"web", "api"}) {
    std::map<std::string, int> by_node{{returned, 0}};
    for (const api::ObjectPtr& pod : registry.objects(api::kPods))
      if (application_of(*pod) == application) ++by_node[api::node_of_pod(*pod)];
    for (const auto& [node, count] : by_node)
      if (count > by_node[returned] + 1)
        fail(application + " has " + std::to_string(count) + " pods on " + node + ", and " +
             std::to_string(by_node[returned]) + " on " + returned);
  }
}

}  // namespace

void World::live_with_rebalancing() {
  static Judge judge;
  add_ons_ = [](apiserver::Pipeline& pipeline, const api::Catalog& catalog, Executor& prompt) {
    return std::make_unique<RebalancerAddOn>(judge, pipeline, catalog, prompt);
  };
  const auto run_server = [this] {
    start_server();
    while (server_ == nullptr) (void)wait_on(&server_);
  };
  const auto crash_server = [&] {
    server_hindrance_.begin();
    end_server(one_in(2) ? End::kKilled : End::kPowerLost);
    run_server();
    server_hindrance_.end();
  };
  const auto interrupt = [this](Node& node) {
    node.hindrance.begin();
    end_node(node, End::kPowerLost);
    sleep(kOutage);
    start_node(node);
    node.hindrance.end();
  };
  const auto evictions_within = [](Time time) {
    const size_t before = judge.evictions;
    sleep(time);
    return judge.evictions - before;
  };

  run_server();
  for (uint64_t i = 0, count = 3 + below(2); i < count; ++i) start_node(add_node(i));
  settle("at first", 3 * kMinute);
  size_t pods = 0;
  finish(start(*server_process_, [&] { pods = create_applications(*server_->client()); }));
  sleep(10 * kMinute);

  note("a machine returns outside of the window, and the server crashes while pods are moved");
  Node& returning = *nodes_[below(nodes_.size())];
  judge.window_is_open = false;
  interrupt(returning);
  sleep(10 * kMinute);
  const size_t before = judge.evictions;
  judge.window_is_open = true;
  for (const Time end = now() + 2 * kMinute; judge.evictions == before; sleep(100 * kMillisecond))
    if (now() > end) fail("no pod is moved when the window opens");
  sleep(between(0, 10 * kSecond));
  crash_server();
  sleep(15 * kMinute);
  settle("after the return", 5 * kMinute);
  check_spread(server_->registry(), returning.machine.name);
  if (judge.evictions - before > pods) fail("there are more evictions than pods");

  note("a server that has forgotten everything finds nothing to do");
  crash_server();
  if (evictions_within(20 * kMinute) > 0) fail("pods are moved although no machine has returned");

  note("a machine fails again and again");
  Node& flaky = *nodes_[below(nodes_.size())];
  for (int outage = 1; outage <= 4; ++outage) {
    interrupt(flaky);
    const size_t moved = evictions_within(12 * kMinute);
    if ((moved > 0) != (outage <= 2))
      fail(std::to_string(moved) + " pods are moved after outage " + std::to_string(outage));
  }
  sleep(35 * kMinute);
  settle("in the end", 5 * kMinute);
  check_spread(server_->registry(), flaky.machine.name);
}

}  // namespace skerry::sim
