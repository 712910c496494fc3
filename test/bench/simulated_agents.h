// SimulatedAgents: many agents on one epoll thread. Each has its own certificate and HTTP/2 connection, holds an
// agent's watches and tunnel, sends heartbeats, and reports every pod that is bound to it as running. It requests no
// tokens and records no events.
#pragma once

#include <atomic>
#include <deque>
#include <mutex>
#include <set>
#include <thread>

#include "../bench/measure.h"
#include "../bench/node_identities.h"

namespace skerry::bench {

class SimulatedAgents {
 public:
  // Few agents decode Services and EndpointSlices after the initial ones, and they only look for this name.
  static constexpr std::string_view kLastService = "last-of-the-benchmark";
  static constexpr int kDecodingOneIn = 500;

  // Connects all of them. `node_status` is the patch that each sends to its Node.
  SimulatedAgents(test::Cluster& c, std::vector<Box> boxes, const std::string& node_status);
  ~SimulatedAgents();

  // Any thread.
  int connected() const { return connected_; }  // Their Node's status is written and their watches are current.
  bool have_last_service() const { return watches_before_last_service_ == 0; }
  int bound() const { return bound_; }
  int running() const { return running_; }
  int refused() const { return refused_; }  // requests that got 429 and were repeated
  double received_mb() const { return static_cast<double>(received_) / (1 << 20); }
  std::string failure() const;  // the first unexpected answer, or ""
  // Seconds until the server answered each write and heartbeat, including repetitions.
  std::vector<double> latencies() const;

 private:
  struct Agent {
    int number = 0, pods = 0, steps_to_connect = 0;
    Box box;
    std::string unread{};  // of its watch of pods
    std::set<std::string> namespaces{};
  };
  struct Timer {
    TimePoint due;
    Agent* agent;
    std::function<void()> run;
  };
  void connect(Agent& agent, const std::string& node_status);
  void step_connected(Agent& agent);
  void watch(Agent& agent, const std::string& path, const Http2Connection::OnData& data);
  void write(Agent& agent, const char* method, const std::string& path, const std::string& body,
             const std::function<void()>& done, TimePoint begun = now());
  void beat(Agent& agent);
  void on_pod(Agent& agent, std::string_view event);
  void poll(Agent& agent);
  void run(const std::stop_token& stop);
  void fail(const std::string& what);

  const int epoll_;
  std::deque<Agent> agents_;
  std::deque<Timer> retries_;  // The loop's own, in order of time.
  std::atomic<int> connected_{0}, bound_{0}, running_{0}, refused_{0}, watches_before_last_service_{0};
  std::atomic<size_t> received_{0};
  mutable std::mutex mutex_;  // guards the next three
  std::vector<Agent*> arrivals_;
  std::string failure_;
  std::vector<double> latencies_;
  std::jthread loop_;
};

}  // namespace skerry::bench
