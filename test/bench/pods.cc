// Pods: how long they take to start, and what each costs.
#include <doctest/doctest.h>

#include <condition_variable>
#include <map>
#include <mutex>
#include <thread>

#include "../bench/bare_crun.h"
#include "../bench/http.h"
#include "../bench/measure.h"
#include "../harness/cluster.h"
#include "lib/os/cgroup.h"

using namespace skerry;
using namespace skerry::bench;
using test::Cluster;

namespace {

const std::string kPods = "/api/v1/namespaces/default/pods";

std::string pod(const std::string& name) {
  return R"({"apiVersion":"v1","kind":"Pod","metadata":{"name":")" + name +
         R"("},"spec":{"terminationGracePeriodSeconds":0,"containers":[{"name":"c","image":"skerry.local/busybox:1","imagePullPolicy":"IfNotPresent","command":["sleep","1000000"]}]}})";
}

// Watches all pods and keeps when each was first seen running, and gone.
class Observer {
 public:
  Observer(Cluster& c, const Target& target) {
    thread_ = std::thread([this, &c, target] {
      enter_netns(c.server.netns());
      connection_ = std::make_unique<Connection>(target);
      connection_->start_watch(kPods + "?watch=1");
      {
        std::lock_guard l(mutex_);
        ready_ = true;
      }
      changed_.notify_all();
      std::string_view line;
      while (connection_->read_line(line)) {
        TimePoint t = now();
        Json event = Json::parse(line, nullptr, false);
        if (!event.is_object()) continue;
        const Json& object = json::find(event, "object");
        std::lock_guard l(mutex_);
        auto& seen = seen_[json::str(object, {"metadata", "name"})];
        if (seen.running == TimePoint() && json::str(object, {"status", "phase"}) == "Running") seen.running = t;
        if (json::str(event, "type") == "DELETED") seen.gone = true;
        changed_.notify_all();
      }
    });
    std::unique_lock l(mutex_);
    changed_.wait(l, [&] { return ready_; });
  }
  ~Observer() {
    connection_->shut_down();
    thread_.join();
  }
  TimePoint wait_running(const std::string& name) {
    std::unique_lock l(mutex_);
    REQUIRE_MESSAGE(changed_.wait_for(l, std::chrono::seconds(120), [&] { return seen_[name].running != TimePoint(); }),
                    name << " did not run");
    return seen_[name].running;
  }
  void wait_gone(const std::string& name) {
    std::unique_lock l(mutex_);
    REQUIRE_MESSAGE(changed_.wait_for(l, std::chrono::seconds(120), [&] { return seen_[name].gone; }),
                    name << " did not go");
  }

 private:
  struct Seen {
    TimePoint running;
    bool gone = false;
  };
  std::mutex mutex_;
  std::condition_variable changed_;
  std::map<std::string, Seen> seen_;
  bool ready_ = false;
  std::unique_ptr<Connection> connection_;
  std::thread thread_;
};

// Runs f on a thread inside the server's network.
template <class F>
void inside(Cluster& c, F f) {
  std::string failure;
  std::thread t([&] {
    try {
      enter_netns(c.server.netns());
      f();
    } catch (const std::exception& e) {
      failure = e.what();
    }
  });
  t.join();
  REQUIRE_MESSAGE(failure.empty(), failure);
}

double seconds_between(TimePoint a, TimePoint b) { return std::chrono::duration<double>(b - a).count(); }

// The CPU time of the server, its shims, crun and the containers. The kernel's own threads are not counted.
class CpuMeter {
 public:
  // Moves the server below the cgroup that has the others. On cgroup v1, only its accounting moves.
  explicit CpuMeter(test::Machine& server) : cgroups_(os::Cgroups::detect("skerry-" + server.instance()).value()) {
    REQUIRE(cgroups_.create("server"));
    test::write_file(cgroups_.directory("cpuacct", "server") + "/cgroup.procs", std::to_string(server.process().pid()));
  }
  // It first waits for the work that follows a start or a deletion: events, the mirror's sync and idle shims.
  double settled_ms() const {
    std::this_thread::sleep_for(std::chrono::milliseconds(1500));
    return static_cast<double>(cgroups_.stats("").value().cpu_usage_ns) / 1e6;
  }

 private:
  const os::Cgroups cgroups_;
};

constexpr int kBurstPods = 30;

// The server deletes a pod without a grace period at once, so each start overlaps the node's removal of the last pod.
// Returns the median in seconds.
double start_back_to_back(Connection& x, Observer& observer) {
  std::vector<double> starts, ends;
  for (int i = 0; i < 50; ++i) {
    const std::string name = "one-" + std::to_string(i);
    TimePoint t = now();
    x.request("POST", kPods, "application/json", pod(name));
    starts.push_back(seconds_between(t, observer.wait_running(name)));
    t = now();
    x.request("DELETE", kPods + "/" + name);
    observer.wait_gone(name);
    ends.push_back(seconds_since(t));
  }
  print_latency("pod_start", starts);
  print_latency("pod_end", ends);
  return percentile(starts, 0.5);
}

// A pause precedes each start, so that neither side pays for the other's removal. Returns crun's median in seconds.
double start_in_turns_with_crun(Connection& x, Observer& observer) {
  BareCrun crun;
  const auto pause = [] { std::this_thread::sleep_for(std::chrono::milliseconds(120)); };
  std::vector<double> pods, with_cgroups, without_cgroups;
  for (int i = 0; i < 30; ++i) {
    const std::string name = "turn-" + std::to_string(i);
    pause();
    const TimePoint t = now();
    x.request("POST", kPods, "application/json", pod(name));
    pods.push_back(seconds_between(t, observer.wait_running(name)));
    x.request("DELETE", kPods + "/" + name);
    observer.wait_gone(name);
    pause();
    with_cgroups.push_back(crun.time_start(/*with_cgroups=*/true));
    pause();
    without_cgroups.push_back(crun.time_start(/*with_cgroups=*/false));
  }
  print_latency("pod_start_in_turns", pods);
  print_latency("crun_run", with_cgroups);
  print_latency("crun_run_without_cgroups", without_cgroups);
  print("pod_start_in_turns_to_crun", percentile(pods, 0.5) / percentile(with_cgroups, 0.5), "x");
  return percentile(with_cgroups, 0.5);
}

// Returns the CPU time for each pod in milliseconds, and deletes the pods.
double start_one_by_one(Connection& x, Observer& observer, const CpuMeter& cpu) {
  const double before = cpu.settled_ms();
  for (int i = 0; i < kBurstPods; ++i) {
    x.request("POST", kPods, "application/json", pod("each-" + std::to_string(i)));
    observer.wait_running("each-" + std::to_string(i));
  }
  const double used = cpu.settled_ms() - before;
  x.request("DELETE", kPods);
  for (int i = 0; i < kBurstPods; ++i) observer.wait_gone("each-" + std::to_string(i));
  return used / kBurstPods;
}

// Returns the CPU time for each pod in milliseconds.
double start_at_once(Connection& x, Observer& observer, const CpuMeter& cpu) {
  const double before = cpu.settled_ms();
  std::vector<double> together;
  std::vector<TimePoint> created;
  TimePoint t = now(), last = t;
  for (int i = 0; i < kBurstPods; ++i) {
    created.push_back(now());
    x.request("POST", kPods, "application/json", pod("all-" + std::to_string(i)));
  }
  for (size_t i = 0; i < created.size(); ++i) {
    TimePoint r = observer.wait_running("all-" + std::to_string(i));
    together.push_back(seconds_between(created[i], r));
    last = std::max(last, r);
  }
  print("pods_30_all_running", seconds_between(t, last), "s");
  print_latency("pods_30_start", together);
  return (cpu.settled_ms() - before) / kBurstPods;
}

}  // namespace

TEST_CASE("pods") {
  BareCrun::fetch();
  Cluster c;
  Target target = Target::from_kubeconfig(c.server.kubeconfig());
  Observer observer(c, target);
  inside(c, [&] {
    Connection x(target);
    const double back_to_back = start_back_to_back(x, observer);
    print("pod_start_to_crun", back_to_back / start_in_turns_with_crun(x, observer), "x");
    const CpuMeter cpu(c.server);
    const double alone = start_one_by_one(x, observer, cpu), together = start_at_once(x, observer, cpu);
    print("pod_cpu_alone", alone, "ms");
    print("pod_cpu_30_at_once", together, "ms");
    print("pod_cpu_30_to_alone", together / alone, "x");
  });
}

TEST_CASE("pod memory") {
  Cluster c;
  Target target = Target::from_kubeconfig(c.server.kubeconfig());
  Observer observer(c, target);
  inside(c, [&] {
    auto settle = [] { std::this_thread::sleep_for(std::chrono::seconds(30)); };
    settle();
    Connection x(target);  // the server does not wait so long for a first request
    auto before = skerry_processes(c.server.dir());
    double all_before = pss_mb(before), server_before = pss_mb({c.server.process().pid()});
    for (int i = 0; i < 50; ++i) {
      x.request("POST", kPods, "application/json", pod("m-" + std::to_string(i)));
      observer.wait_running("m-" + std::to_string(i));
    }
    settle();
    auto after = skerry_processes(c.server.dir());
    double all_after = pss_mb(after), server_after = pss_mb({c.server.process().pid()});
    print("pods_50_processes", static_cast<double>(after.size()), "processes");
    print("pod_memory", (all_after - all_before) * 1024 / 50, "kB");
    print("pod_memory_in_server", (server_after - server_before) * 1024 / 50, "kB");
    double cpu = cpu_seconds(after);
    std::this_thread::sleep_for(std::chrono::seconds(30));
    print("pods_50_cpu", (cpu_seconds(after) - cpu) / 30 * 100, "%");
  });
}
