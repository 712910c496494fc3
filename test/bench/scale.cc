// A whole cluster on one server: simulated nodes with 30 pods each, which the real controllers create from Deployments
// and the real scheduler places, while a client measures API calls.
//
// NODES lists the sizes (default "500,5000"). SERVICES is the number of Deployments that have a Service (default all).
// Every node receives every EndpointSlice, so that traffic is the product of both.
#include <doctest/doctest.h>

#include <atomic>
#include <cstdlib>
#include <sstream>

#include "../bench/drive.h"
#include "../bench/simulated_agents.h"
#include "lib/base/clock.h"

using namespace skerry;
using namespace skerry::bench;

namespace {

constexpr int kReplicas = 30, kNamespaces = 10;

std::string setting(const char* name, const char* otherwise) {
  const char* value = std::getenv(name);
  return value != nullptr ? value : otherwise;
}

std::string namespace_of(int i) { return "team-" + std::to_string(i % kNamespaces); }
std::string app_name(int i) { return "app-" + std::to_string(i); }

std::string deployment(int i) {
  const std::string labels = R"({"app":")" + app_name(i) + "\"}";
  return R"({"metadata":{"name":")" + app_name(i) + R"("},"spec":{"replicas":)" + std::to_string(kReplicas) +
         R"(,"selector":{"matchLabels":)" + labels + R"(},"template":{"metadata":{"labels":)" + labels +
         R"(},"spec":{"containers":[{"name":"app","image":"registry.example/shop/till:1.4.2",)"
         R"("env":[{"name":"A","value":"b"}],"resources":{"requests":{"cpu":"10m","memory":"16Mi"}},)"
         R"("ports":[{"containerPort":8080}]}]}}}})";
}

std::string service(const std::string& name) {
  return R"({"metadata":{"name":")" + name + R"("},"spec":{"selector":{"app":")" + name +
         R"("},"ports":[{"port":80,"targetPort":8080}]}})";
}

int post(Connection& x, const std::string& path, const std::string& body) {
  return x.request("POST", path, "application/json", body);
}

int count_in(test::Cluster& c, const std::string& path, const std::string& word) {
  std::string text;
  for_all(c, 1, [&](Connection& x, int) { return x.request("GET", path, "", "", &text); });
  int count = 0;
  for (size_t at = 0; (at = text.find(word, at)) != std::string::npos; ++at) ++count;
  return count;
}

// A user who makes one call of each kind ten times a second.
class Probe {
 public:
  Probe(test::Cluster& c, int nodes)
      : thread_([&c, nodes, this](const std::stop_token& stop) { run(c, nodes, stop); }) {}

  void finish(const std::string& prefix) {
    thread_ = {};
    REQUIRE(failure_ == "");
    for (const auto& [verb, latencies] : latencies_) print_latency(prefix + verb, latencies);
  }

 private:
  void run(test::Cluster& c, int nodes, const std::stop_token& stop) try {
    enter_netns(c.server.netns());
    Connection x(Target::from_kubeconfig(c.server.kubeconfig()));
    const auto call = [&](const char* verb, const char* method, const std::string& path, const char* type = "",
                          const std::string& body = "") {
      const TimePoint begun = now();
      if (const int code = x.request(method, path, type, body); code >= 300)
        failure_ = path + ": " + std::to_string(code);
      latencies_[verb].push_back(seconds_since(begun));
    };
    for (int n = 0; !stop.stop_requested(); ++n, std::this_thread::sleep_for(milliseconds(100))) {
      const std::string name = "probe-" + std::to_string(n);
      call("get", "GET", "/api/v1/nodes/" + node_name(n % nodes));
      call("list", "GET", "/api/v1/namespaces/" + namespace_of(n) + "/pods?labelSelector=app%3D" + app_name(n % nodes));
      call("create", "POST", kConfigMaps, "application/json", config_map(name, "0"));
      call("patch", "PATCH", kConfigMaps + "/" + name, "application/merge-patch+json", R"({"data":{"seq":"1"}})");
    }
  } catch (const std::exception& e) {
    failure_ = e.what();
  }

  std::map<std::string, std::vector<double>> latencies_;
  std::string failure_;
  std::jthread thread_;
};

void measure_cluster(int nodes, int services) {
  const std::string prefix = "scale_" + std::to_string(nodes) + "_";
  const int pods = nodes * kReplicas;
  // The nodes send no heartbeats between their registration and their connection.
  std::vector<std::string> flags = {"--cluster-cidr=100.64.0.0/10", "--node-monitor-grace-period=10m",
                                    "--flight-recorder-size=2000"};
  test::Cluster c(flags);
  const Json real = c.get("node", c.server.name());
  c.server.stop();
  flags.emplace_back("--disable-agent");
  c.server.start_server(flags);
  test::wait_for("the server", [&] { return c.kubectl({"delete", "node", c.server.name()}).code == 0; });
  const std::vector<pid_t> server = {c.server.process().pid()};
  for_all(c, kNamespaces, [](Connection& x, int i) {
    return post(x, "/api/v1/namespaces", R"({"metadata":{"name":")" + namespace_of(i) + "\"}}");
  });

  TimePoint begun = now();
  double cpu = cpu_seconds(server);
  const auto end_phase = [&](const std::string& name) {
    print(prefix + name, seconds_since(begun), "s");
    print(prefix + name + "_cpu", cpu_seconds(server) - cpu, "s");
    print(prefix + name + "_pss", pss_mb(server), "MB");
    begun = now();
    cpu = cpu_seconds(server);
  };
  std::vector<Box> boxes = register_nodes(c, nodes, real);
  while (count_in(c, "/api/v1/nodes", R"("podCIDR":")") < nodes) std::this_thread::sleep_for(seconds(1));
  remember_outlines(c, boxes);
  end_phase("register");

  const SimulatedAgents agents(c, std::move(boxes),
                               json::dump({{"status", {{"conditions", real["status"]["conditions"]}}}}));
  const auto wait_until = [&](const std::function<bool()>& done, milliseconds pause = milliseconds(20)) {
    for (; !done(); std::this_thread::sleep_for(pause))
      if (const std::string failure = agents.failure(); !failure.empty()) FAIL(failure);
  };
  wait_until([&] { return agents.connected() == nodes; });
  end_phase("connect");
  print(prefix + "connect_received", agents.received_mb(), "MB");

  std::atomic<double> most_mb = 0;
  std::jthread sampler([&](const std::stop_token& stop) {
    for (; !stop.stop_requested(); std::this_thread::sleep_for(seconds(1)))
      most_mb = std::max(most_mb.load(), pss_mb(server));
  });
  Probe probe(c, nodes);
  for_all(c, nodes, [&](Connection& x, int i) {
    const std::string in = "/namespaces/" + namespace_of(i);
    const int code = i < services ? post(x, "/api/v1" + in + "/services", service(app_name(i))) : 200;
    return std::max(code, post(x, "/apis/apps/v1" + in + "/deployments", deployment(i)));
  });
  wait_until([&] { return agents.bound() >= pods; });
  print(prefix + "scheduled", pods / seconds_since(begun), "1/s");
  wait_until([&] { return agents.running() >= pods; });
  const std::string available = R"("availableReplicas":)" + std::to_string(kReplicas) + ",";
  wait_until([&] { return count_in(c, "/apis/apps/v1/deployments", available) == nodes; }, seconds(1));
  const std::string slices =
      "/apis/discovery.k8s.io/v1/endpointslices?labelSelector=kubernetes.io/service-name!%3Dkubernetes";
  wait_until([&] { return count_in(c, slices, R"("ready":true)") >= services * kReplicas; }, seconds(1));
  const TimePoint last_created = now();
  for_all(c, 1, [](Connection& x, int) {
    return post(x, "/api/v1/namespaces/default/services", service(std::string(SimulatedAgents::kLastService)));
  });
  wait_until([&] { return agents.have_last_service(); });
  print(prefix + "last_service", seconds_since(last_created), "s");
  print(prefix + "pod_cpu", (cpu_seconds(server) - cpu) / pods * 1000, "ms");
  end_phase("deploy");
  probe.finish(prefix);
  print_latency(prefix + "node_write", agents.latencies());
  print(prefix + "refused", agents.refused(), "requests");
  print(prefix + "received", agents.received_mb(), "MB");
  const int pods_of_team = (nodes + kNamespaces - 1) / kNamespaces * kReplicas;
  const int events =
      count_in(c, "/api/v1/namespaces/team-0/events?fieldSelector=reason%3DScheduled", R"("reason":"Scheduled")");
  print(prefix + "scheduled_events", 100.0 * events / pods_of_team, "%");

  begun = now();
  cpu = cpu_seconds(server);
  wait_until([&] { return seconds_since(begun) > 10; });
  end_phase("idle");
  // A request ends the flight recorder's pause, and the next one waits until it has compared all objects.
  count_in(c, kQuietTimeline, R"("failure":)");
  print(prefix + "recorder_is_full", count_in(c, kQuietTimeline, R"("failure":)"), "bool");
  print(prefix + "recorder_gaps", count_in(c, kQuietTimeline, "Overloaded"), "gaps");
  end_phase("recorder");
  print(prefix + "pss_most", std::max(most_mb.load(), pss_mb(server)), "MB");
  sampler = {};
  c.server.kill_hard();
}

}  // namespace

TEST_CASE("scale") {
  raise_file_limit();
  std::istringstream sizes(setting("NODES", "500,5000"));
  for (std::string size; std::getline(sizes, size, ',');)
    measure_cluster(std::stoi(size), std::min(std::stoi(size), std::stoi(setting("SERVICES", size.c_str()))));
}
