#include "../bench/drive.h"

#include <doctest/doctest.h>

#include <atomic>
#include <mutex>
#include <thread>

#include "../bench/endpoint.h"
#include "../bench/measure.h"

namespace skerry::bench {

std::string config_map(const std::string& name, const std::string& seq) {
  static const std::string payload(kPayload, 'x');
  return R"({"apiVersion":"v1","kind":"ConfigMap","metadata":{"name":")" + name +
         R"(","labels":{"app":"bench"}},"data":{"seq":")" + seq + R"(","payload":")" + payload + "\"}}";
}

std::vector<double> drive(test::Cluster& c, int connections, double seconds, int64_t limit, const Call& f, double* took,
                          double rate) {
  return drive(Endpoint{c.server.netns(), Target::from_kubeconfig(c.server.kubeconfig())}, connections, seconds, limit,
               f, took, rate);
}

std::vector<double> drive(const Endpoint& endpoint, int connections, double seconds, int64_t limit, const Call& f,
                          double* took, double rate) {
  std::atomic<int64_t> next{0};
  std::atomic<int> ready{0}, errors{0};
  std::atomic<bool> go{false};
  std::mutex mutex;
  std::vector<double> all;
  std::string complaint;
  std::vector<std::thread> threads;
  TimePoint start;
  for (int i = 0; i < connections; ++i)
    threads.emplace_back([&] {
      std::vector<double> mine;
      try {
        enter_netns(endpoint.netns);
        Connection connection(endpoint.target);
        (void)connection.request("GET", "/readyz");
        ++ready;
        while (!go) std::this_thread::yield();
        for (;;) {
          int64_t n = next++;
          if (n >= limit || seconds_since(start) > seconds) break;
          TimePoint t = now();
          if (rate > 0) {
            t = start + std::chrono::duration_cast<std::chrono::nanoseconds>(
                            std::chrono::duration<double>(static_cast<double>(n) / rate));
            std::this_thread::sleep_until(t);
          }
          int code = f(connection, n);
          mine.push_back(seconds_since(t));
          if (code >= 300) {
            ++errors;
            std::lock_guard l(mutex);
            complaint = "status " + std::to_string(code);
          }
        }
      } catch (const std::exception& e) {
        ++errors;
        std::lock_guard l(mutex);
        complaint = e.what();
        ++ready;
      }
      std::lock_guard l(mutex);
      all.insert(all.end(), mine.begin(), mine.end());
    });
  while (ready < connections) std::this_thread::yield();
  start = now();
  go = true;
  for (auto& t : threads) t.join();
  if (took != nullptr) *took = seconds_since(start);
  CHECK_MESSAGE(errors == 0, complaint);
  return all;
}

void report(const std::string& name, const std::vector<double>& latencies, double took) {
  print(name + "_rate", static_cast<double>(latencies.size()) / took, "1/s");
  print_latency(name, latencies);
}

}  // namespace skerry::bench
