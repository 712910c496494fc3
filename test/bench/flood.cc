// One client that asks a thousand things at once, again and again, and what another one feels of it.
#include <doctest/doctest.h>

#include <atomic>
#include <thread>

#include "../bench/http.h"
#include "../bench/measure.h"
#include "../harness/cluster.h"

using namespace skerry;
using namespace skerry::bench;
using test::Cluster;

namespace {

constexpr int kAtOnce = 1000, kRequests = 5000;
constexpr double kMostSeconds = 30;
const std::string kMaps = "/api/v1/namespaces/default/configmaps";

// Of two users alike, who are no administrators.
std::string token_of(Cluster& c, const std::string& name) {
  c.must({"create", "serviceaccount", name});
  c.must({"create", "rolebinding", name, "--clusterrole=edit", "--serviceaccount=default:" + name});
  std::string token = c.must({"create", "token", name});
  while (!token.empty() && token.back() == '\n') token.pop_back();
  return token;
}

}  // namespace

TEST_CASE("flood") {
  raise_file_limit();
  Cluster c;
  for (int i = 0; i < 100; ++i) c.must({"create", "configmap", "m" + std::to_string(i), "--from-literal=a=b"});
  const std::string greedy = token_of(c, "greedy"), modest = token_of(c, "modest");
  const Target target = Target::anonymous();
  std::atomic<bool> stop{false};
  std::atomic<int> connected{0};
  std::atomic<int64_t> answered{0}, refused{0};
  std::vector<std::thread> threads;
  for (int i = 0; i < kAtOnce; ++i)
    threads.emplace_back([&] {
      try {
        enter_netns(c.server.netns());
        Connection x(target, greedy);
        ++connected;
        while (!stop) {
          if (x.request("GET", kMaps) == 429) ++refused;
          ++answered;
        }
      } catch (const std::exception&) {  // it may be cut off
      }
    });
  std::vector<double> took;
  std::thread bystander([&] {
    enter_netns(c.server.netns());
    Connection x(target, modest);
    while (connected < kAtOnce * 9 / 10) std::this_thread::yield();
    const TimePoint begun = now();
    for (int i = 0; i < kRequests && seconds_since(begun) < kMostSeconds; ++i) {
      const TimePoint t = now();
      CHECK(x.request("GET", kMaps + "/m" + std::to_string(i % 100)) == 200);
      took.push_back(seconds_since(t));
    }
  });
  bystander.join();
  stop = true;
  for (auto& t : threads) t.join();
  print_latency("flood_bystander", took);
  print("flood_answered", static_cast<double>(answered), "requests");
  print("flood_refused", static_cast<double>(refused), "requests");
}
