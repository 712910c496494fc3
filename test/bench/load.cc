// The API under load: durable creates, gets, patches with 1, 16 and 64 connections; a long list; watchers.
#include <doctest/doctest.h>

#include <atomic>
#include <memory>
#include <mutex>
#include <thread>

#include "../bench/drive.h"
#include "../bench/http2.h"
#include "../bench/measure.h"
#include "../harness/cluster.h"

using namespace skerry;
using namespace skerry::bench;
using test::Cluster;

namespace {

constexpr double kSeconds = 5;

}  // namespace

TEST_CASE("load") {
  raise_file_limit();
  Cluster c;
  for (int connections : {1, 16, 64}) {
    const std::string suffix = "_" + std::to_string(connections);
    double took = 0;
    auto latencies = drive(
        c, connections, kSeconds, INT64_MAX,
        [&](Connection& x, int64_t n) {
          return x.request("POST", kConfigMaps, "application/json",
                           config_map("cm" + std::to_string(connections) + "-" + std::to_string(n), "0"));
        },
        &took);
    report("create" + suffix, latencies, took);
    latencies = drive(
        c, connections, kSeconds, INT64_MAX,
        [&](Connection& x, int64_t n) {
          return x.request("GET", kConfigMaps + "/cm" + std::to_string(connections) + "-" + std::to_string(n % 1000));
        },
        &took);
    report("get" + suffix, latencies, took);
    latencies = drive(
        c, connections, kSeconds, INT64_MAX,
        [&](Connection& x, int64_t n) {
          return x.request("PATCH", kConfigMaps + "/cm" + std::to_string(connections) + "-" + std::to_string(n % 1000),
                           "application/merge-patch+json", R"({"data":{"seq":")" + std::to_string(n) + "\"}}");
        },
        &took);
    report("patch" + suffix, latencies, took);
  }
  double took = 0;
  auto paced = drive(
      c, 64, kSeconds, INT64_MAX,
      [&](Connection& x, int64_t n) {
        return x.request("POST", kConfigMaps, "application/json", config_map("paced-" + std::to_string(n), "0"));
      },
      &took, 10000);
  report("create_64_at_10000", paced, took);
  print("server_pss_after_load", pss_mb({c.server.process().pid()}), "MB");
}

TEST_CASE("list") {
  Cluster c;
  drive(c, 16, 600, 10000, [&](Connection& x, int64_t n) {
    return x.request("POST", kConfigMaps, "application/json", config_map("cm-" + std::to_string(n), "0"));
  });
  std::string body;
  double took = 0;
  auto one = drive(
      c, 1, 60, 10, [&](Connection& x, int64_t) { return x.request("GET", kConfigMaps, "", "", &body); }, &took);
  CHECK(body.size() > 10000u * kPayload);
  print_latency("list_10000_1", one);
  auto four = drive(
      c, 4, 60, 40, [&](Connection& x, int64_t) { return x.request("GET", kConfigMaps); }, &took);
  print_latency("list_10000_4", four);
  print("list_10000_bytes", static_cast<double>(body.size()) / 1e6, "MB");
  print("server_pss_10000_configmaps", pss_mb({c.server.process().pid()}), "MB");
}

// One client patches an object that 100 others watch, and pauses so long after each patch.
static void measure_watchers(const std::string& name, const int updates, std::chrono::milliseconds pause) {
  raise_file_limit();
  Cluster c;
  constexpr int kWatchers = 100;
  c.must({"create", "configmap", "beat", "--from-literal=seq=start"});
  const std::string revision = c.jsonpath("configmap/beat", "{.metadata.resourceVersion}");
  Target target = Target::from_kubeconfig(c.server.kubeconfig());
  std::vector<std::atomic<int64_t>> sent(static_cast<size_t>(updates));
  TimePoint epoch = now();
  std::atomic<int> ready{0};
  std::atomic<int64_t> delivered{0};
  std::mutex mutex;
  std::vector<double> all;
  std::vector<std::thread> threads;
  for (int w = 0; w < kWatchers; ++w)
    threads.emplace_back([&] {
      std::vector<double> mine;
      try {
        enter_netns(c.server.netns());
        Connection x(target);
        int code =
            x.start_watch(kConfigMaps + "?watch=1&fieldSelector=metadata.name%3Dbeat&resourceVersion=" + revision);
        ++ready;
        std::string_view line;
        while (code == 200 && std::ssize(mine) < updates && x.read_line(line)) {
          size_t at = line.find("\"seq\":\"");
          if (at == std::string_view::npos) continue;
          int n = std::atoi(line.data() + at + 7);
          double latency = seconds_since(epoch) - static_cast<double>(sent[static_cast<size_t>(n)].load()) / 1e9;
          mine.push_back(latency);
          ++delivered;
        }
      } catch (const std::exception&) {
        ++ready;
      }
      std::lock_guard l(mutex);
      all.insert(all.end(), mine.begin(), mine.end());
    });
  test::wait_for("the watchers", [&] { return ready == kWatchers; });
  const double before = cpu_seconds({c.server.process().pid()});
  std::thread updater([&] {
    enter_netns(c.server.netns());
    Connection x(target);
    for (int i = 0; i < updates; ++i) {
      sent[static_cast<size_t>(i)] = static_cast<int64_t>(seconds_since(epoch) * 1e9);
      (void)x.request("PATCH", kConfigMaps + "/beat", "application/merge-patch+json",
                      R"({"data":{"seq":")" + std::to_string(i) + "\"}}");
      std::this_thread::sleep_for(pause);
    }
  });
  updater.join();
  test::wait_for("all events", [&] { return delivered == int64_t{kWatchers} * updates; });
  for (auto& t : threads) t.join();
  print_latency(name, all);
  print(name + "_cpu", (cpu_seconds({c.server.process().pid()}) - before) / kWatchers / updates * 1e6, "us");
}

// Events that follow each other closely travel together (control/apiserver/rounds.h); one on its own cannot.
TEST_CASE("watchers") {
  measure_watchers("watch_100", 1000, {});
  measure_watchers("watch_100_lone", 200, std::chrono::milliseconds(30));
}

TEST_CASE("idle watches") {
  raise_file_limit();
  Cluster c;
  constexpr int kWatches = 1000;
  Target target = Target::from_kubeconfig(c.server.kubeconfig());
  const std::string revision = c.jsonpath("configmap/kube-root-ca.crt", "{.metadata.resourceVersion}");
  auto settle = [] { std::this_thread::sleep_for(std::chrono::seconds(5)); };
  settle();
  double before = pss_mb({c.server.process().pid()});
  std::vector<std::unique_ptr<Connection>> watches;
  std::thread opener([&] {
    enter_netns(c.server.netns());
    for (int i = 0; i < kWatches; ++i) {
      watches.push_back(std::make_unique<Connection>(target));
      if (watches.back()->start_watch("/api/v1/namespaces/default/secrets?watch=1&resourceVersion=" + revision) != 200)
        return;
    }
  });
  opener.join();
  REQUIRE(watches.size() == kWatches);
  settle();
  print("memory_per_idle_watch", (pss_mb({c.server.process().pid()}) - before) * 1024 / kWatches, "kB");
}

TEST_CASE("shared watches") {
  Cluster c;
  // So many that what the allocator had to spare does not count. The connections count, too.
  constexpr int kConnections = 50, kWatchesEach = 100;
  const Target target = Target::from_kubeconfig(c.server.kubeconfig());
  const double before = anonymous_mb({c.server.process().pid()});
  std::vector<std::unique_ptr<Http2Connection>> connections;
  drive(c, 1, 600, kConnections * kWatchesEach, [&](Connection&, int64_t n) {
    if (n % kWatchesEach == 0) connections.push_back(std::make_unique<Http2Connection>(target));
    return connections.back()->start_watch(
        "/api/v1/namespaces/default/secrets?watch=1&allowWatchBookmarks=true&timeoutSeconds=600");
  });
  print("memory_per_shared_watch",
        (anonymous_mb({c.server.process().pid()}) - before) * 1024 / kConnections / kWatchesEach, "kB");
}
