// What a thousand nodes cost a server: all returning at once to one that has given them up and has been started anew,
// and a pod's status write among 10,000 pods. The nodes are connections of HTTP/2, each with its own certificate, that
// say what agents say; nothing runs on them.
#include <doctest/doctest.h>

#include <atomic>
#include <latch>
#include <memory>
#include <thread>

#include "../bench/http.h"
#include "../bench/http2.h"
#include "../bench/measure.h"
#include "../bench/node_identities.h"
#include "../harness/cluster.h"
#include "lib/base/clock.h"

using namespace skerry;
using namespace skerry::bench;
using test::Cluster;

namespace {

constexpr int kNodes = 1000, kPodsEach = 10, kWrites = 2000;
constexpr int kNewsEach = 2;  // pods of each node that have something to tell at the return

std::string pod_path(int i) { return "/api/v1/namespaces/default/pods/pod-" + std::to_string(i); }

std::string pod(int i) {
  return R"({"apiVersion":"v1","kind":"Pod","metadata":{"name":"pod-)" + std::to_string(i) +
         R"(","labels":{"app":"bench"}},"spec":{"nodeName":")" + node_name(i % kNodes) +
         R"(","containers":[{"name":"app","image":"registry.example/shop/till:1.4.2","env":[{"name":"A","value":"b"}],)"
         R"("resources":{"requests":{"cpu":"10m","memory":"16Mi"}},"ports":[{"containerPort":8080}]}]}})";
}

std::string status(int i, int turn) {
  const std::string time = "2026-01-01T00:00:" + std::to_string(10 + turn % 50) + "Z";
  return R"({"status":{"phase":"Running","podIP":"10.42.0.)" + std::to_string(i % 250) + R"(","startTime":")" + time +
         R"(","conditions":[{"type":"Ready","status":"True","lastTransitionTime":")" + time + "\"}]}}";
}

std::string event(int i) {
  const std::string name = "pod-" + std::to_string(i);
  return R"({"apiVersion":"v1","kind":"Event","metadata":{"name":")" + name +
         R"(.1"},"involvedObject":{"kind":"Pod","namespace":"default","name":")" + name +
         R"("},"reason":"Started","message":"Started container app","source":{"component":"kubelet"},"count":1,)"
         R"("type":"Normal","firstTimestamp":"2026-01-01T00:00:00Z","lastTimestamp":"2026-01-01T00:00:00Z"})";
}

size_t count_nodes_with(Cluster& c, std::string_view text) {
  return static_cast<size_t>(std::ranges::count_if(
      all_nodes(c), [&](const Json& node) { return json::dump(node["spec"]).find(text) != std::string::npos; }));
}

// What an agent says when it has been away for longer than the server remembers (node/agent/README.md). Throws
// runtime_error where the connection is lost, logic_error at a wrong answer.
void come_back(Box& box, int i, const std::string& node_status) {
  box.connection = std::make_unique<Http2Connection>(box.target);
  const auto until_taken = [](const std::string& what, auto ask, int also_right = 0) {
    int code;
    while ((code = ask()) == 429) std::this_thread::sleep_for(seconds(1));
    if (code >= 300 && code != also_right) throw std::logic_error(what + ": " + std::to_string(code));
  };
  const auto say = [&](const char* method, const std::string& path, const std::string& body = "", int also_right = 0) {
    until_taken(
        path, [&] { return box.connection->request(method, path, body); }, also_right);
  };
  const std::string name = node_name(i), own = "/api/v1/nodes/" + name;
  say("HEAD", "/beat");
  std::vector<std::string> watches = watches_of_node(box, i);
  watches.push_back(watch_of_root_ca("default"));
  for (const std::string& path : watches)
    until_taken(path, [&] { return box.connection->start_watch(path, "initial-events-end"); });
  for (int twice = 0; twice < 2; ++twice) say("GET", "/api/v1/namespaces?fieldSelector=metadata.name%3Dkube-system");
  until_taken("tunnel", [&] { return box.connection->start_watch("/v1-skerry/tunnel"); });
  say("GET", own);
  say("PATCH", own + "/status", node_status);
  for (int pod = i; pod < kNewsEach * kNodes; pod += kNodes) {
    say("PATCH", pod_path(pod) + "/status", status(pod, 1));
    say("POST", "/api/v1/namespaces/default/events", event(pod), 409);
  }
}

// All in the same moment, each on a thread.
void all_return(Cluster& c, std::vector<Box>& boxes, const std::string& node_status) {
  constexpr int kMostTries = 10;
  std::latch go(kNodes);
  std::atomic<int> failed{0};
  std::vector<std::thread> threads;
  for (int i = 0; i < kNodes; ++i)
    threads.emplace_back([&, i] {
      enter_netns(c.server.netns());
      go.arrive_and_wait();
      for (int tries = 1;; ++tries) try {
          return come_back(boxes[static_cast<size_t>(i)], i, node_status);
        } catch (const std::exception& e) {
          const bool gives_up = tries == kMostTries || dynamic_cast<const std::logic_error*>(&e) != nullptr;
          if (gives_up && failed++ == 0) MESSAGE(std::string(e.what()));
          if (gives_up) return;
          std::this_thread::sleep_for(seconds(1));
        }
    });
  for (auto& t : threads) t.join();
  REQUIRE(failed == 0);
}

void start_anew(Cluster& c, const std::string& grace) {
  c.server.stop();
  c.server.start_server(
      {"--cluster-cidr=172.16.0.0/12", "--node-monitor-grace-period=" + grace, "--node-status-update-frequency=500ms"});
  while (c.kubectl({"get", "--raw", "/readyz"}).code != 0) std::this_thread::sleep_for(milliseconds(200));
}

}  // namespace

TEST_CASE("nodes") {
  raise_file_limit();
  Cluster c({"--cluster-cidr=172.16.0.0/12", "--node-monitor-grace-period=1h"});
  const Json real = c.get("node", c.server.name());
  std::vector<Box> boxes = register_nodes(c, kNodes, real);
  for_all(c, kNodes * kPodsEach, [](Connection& x, int i) {
    return x.request("POST", "/api/v1/namespaces/default/pods", "application/json", pod(i));
  });
  start_anew(c, "3s");
  while (count_nodes_with(c, "unreachable") < kNodes) std::this_thread::sleep_for(seconds(1));
  remember_outlines(c, boxes);
  start_anew(c, "1h");  // nobody beats a second time here

  const std::vector<pid_t> server = {c.server.process().pid()};
  std::this_thread::sleep_for(seconds(6));  // it gives back what its start took
  print("nodes_server_pss_before", pss_mb(server), "MB");
  std::atomic<double> most{0};
  std::jthread meter([&](std::stop_token stop) {
    for (; !stop.stop_requested(); std::this_thread::sleep_for(milliseconds(250)))
      most = std::max(most.load(), pss_mb(server));
  });
  TimePoint start = now();
  double before = cpu_seconds(server);
  all_return(c, boxes, json::dump({{"status", {{"conditions", real["status"]["conditions"]}}}}));
  while (count_nodes_with(c, "unreachable") > 0) std::this_thread::sleep_for(milliseconds(500));
  print("nodes_return", seconds_since(start), "s");
  print("nodes_return_cpu", cpu_seconds(server) - before, "s");
  meter = {};
  print("nodes_server_pss_most", most, "MB");
  print("nodes_server_pss", pss_mb(server), "MB");

  before = cpu_seconds(server);
  for_all(c, kWrites, [](Connection& x, int i) {
    return x.request("PATCH", pod_path(i) + "/status", "application/merge-patch+json", status(i, 2));
  });
  print("nodes_pod_status_cpu", (cpu_seconds(server) - before) / kWrites * 1000, "ms");
  print("nodes_server_pss_after", pss_mb(server), "MB");
}
