// TestCluster: the controllers against the real API server, in one process. The test plays scheduler and kubelet.
#pragma once

#include <doctest/doctest.h>
#include <unistd.h>

#include <atomic>
#include <thread>

#include "control/apiserver/test_server.h"
#include "control/controllers/manager.h"
#include "kube/api/pod.h"
#include "kube/client/faulty_client.h"

namespace skerry::app::test {

// Its calendar can be set, as a machine's is.
struct SettableClock final : Clock {
  std::atomic<int64_t> ahead_s{0};
  WallTime now() const override { return SystemClock().now() + seconds(ahead_s); }
  MonoTime mono() const override { return SystemClock().mono(); }
};

struct TestCluster {
  apiserver::TestServer server{"/tmp/skerry-controllers-test." + std::to_string(::getpid())};
  SettableClock clock;
  Executor executor{6, clock};
  const api::Catalog& catalog = server.catalog();
  std::unique_ptr<apiserver::LocalClient> client = server.control_plane().client("test");
  std::unique_ptr<apiserver::LocalClient> their_client = server.control_plane().client("kube-controller-manager");
  client::FaultyClient faulty{*their_client};
  std::unique_ptr<controllers::Manager> manager;

  explicit TestCluster(milliseconds grace = seconds(50)) {
    controllers::ManagerOptions options;
    options.nodes.grace = grace;
    options.root_ca_pem = "CA";
    options.api_service_ip = "10.43.0.1";
    options.service_cidrs = {"10.43.0.0/16"};
    options.api_addresses = {"192.0.2.1"};
    auto made = controllers::Manager::create(options, faulty, executor, clock, catalog);
    REQUIRE(made);
    manager = std::move(*made);
    manager->start();
    REQUIRE(eventually([&] { return manager->ready(); }));
  }
  ~TestCluster() {
    manager->stop();
    executor.stop();
  }

  // Waits for a condition, not for a duration; a minute is giving up.
  bool eventually(const std::function<bool()>& condition) {
    for (int i = 0; i < 12000; ++i) {
      if (condition()) return true;
      std::this_thread::sleep_for(milliseconds(5));
    }
    return false;
  }
  Json get(const api::Gvr& gvr, const std::string& name, const std::string& ns = "default") {
    auto o = client->get(gvr, ns, name);
    return o ? (*o)->json() : Json();
  }
  Json must_create(const api::Gvr& gvr, Json object, const std::string& ns = "default") {
    auto o = client->create(gvr, ns, std::move(object));
    if (!o) FAIL(o.error().message);
    return (*o)->json();
  }
  std::vector<Json> list(const api::Gvr& gvr, const std::string& selector = "", const std::string& ns = "default") {
    api::Options options;
    options.label_selector = selector;
    auto l = client->list(gvr, ns, options);
    std::vector<Json> all;
    if (l)
      for (auto& o : l->items) all.push_back(o->json());
    return all;
  }
  // Plays scheduler and kubelet: every pod that is not broken runs and is ready; what is deleted ends.
  void run_pods(const std::string& ns = "default") {
    int i = 1;
    for (auto& pod : list(api::kPods, "", ns)) {
      const std::string name = pod["metadata"]["name"];
      ++i;
      if (api::is_pod_deleting(pod)) {
        api::Options now;
        now.grace_period_s = 0;
        (void)client->remove(api::kPods, ns, name, now).has_value();
        continue;
      }
      if (json::str(pod, {"spec", "nodeName"}).empty()) {
        Json binding = {{"apiVersion", "v1"},
                        {"kind", "Binding"},
                        {"metadata", {{"name", name}}},
                        {"target", {{"kind", "Node"}, {"name", "n1"}}}};
        (void)client->create_sub(api::kPods, ns, name, "binding", binding).has_value();
      }
      if (pod["spec"]["containers"][0]["image"] == "broken" || api::is_pod_ready(pod)) continue;
      std::string now = format_rfc3339(clock.now()), ip = "10.42.0." + std::to_string(i);
      Json patch = {
          {"status",
           {{"phase", "Running"},
            {"podIP", ip},
            {"podIPs", Json::array({{{"ip", ip}}})},
            {"conditions", Json::array({{{"type", "Ready"}, {"status", "True"}, {"lastTransitionTime", now}}})}}}};
      (void)client->patch(api::kPods, ns, name, api::PatchType::kStrategic, patch, "status").has_value();
    }
  }
  bool settles(const std::function<bool()>& condition, const std::string& ns = "default") {
    return eventually([&] {
      run_pods(ns);
      return condition();
    });
  }
};

inline Json deployment(const std::string& name, int replicas, const std::string& image) {
  return {{"apiVersion", "apps/v1"},
          {"kind", "Deployment"},
          {"metadata", {{"name", name}}},
          {"spec",
           {{"replicas", replicas},
            {"selector", {{"matchLabels", {{"app", name}}}}},
            {"template",
             {{"metadata", {{"labels", {{"app", name}}}}},
              {"spec", {{"containers", Json::array({{{"name", "c"}, {"image", image}}})}}}}}}}};
}

inline bool progressing(const Json& d, const std::string& reason) {
  return json::str(api::find_condition(d, "Progressing"), "reason") == reason;
}

inline int events_of(TestCluster& c, const std::string& name, const std::string& reason) {
  int n = 0;
  for (auto& e : c.list(api::kEvents))
    n += json::str(e, {"involvedObject", "name"}) == name && json::str(e, "reason") == reason;
  return n;
}

}  // namespace skerry::app::test
