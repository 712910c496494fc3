#include "../bench/simulated_agents.h"

#include <sys/epoll.h>
#include <unistd.h>

#include "kube/api/heartbeat.h"

namespace skerry::bench {
namespace {

// The first string member with this key.
std::string member(std::string_view text, const std::string& key) {
  const std::string start = "\"" + key + "\":\"";
  const size_t at = text.find(start);
  if (at == std::string_view::npos) return "";
  text.remove_prefix(at + start.size());
  return std::string(text.substr(0, text.find('"')));
}

// With the fields that a real agent reports.
std::string running_status(const std::string& uid, const std::string& revision, int node, int pod) {
  const std::string time = "\"2026-01-01T00:00:00Z\"", host = node_address(node);
  const std::string ip =
      "100." + std::to_string(64 + node / 256) + "." + std::to_string(node % 256) + "." + std::to_string(2 + pod);
  std::string conditions;
  for (const char* type : {"PodReadyToStartContainers", "Initialized", "Ready", "ContainersReady", "PodScheduled"})
    conditions +=
        R"({"lastProbeTime":null,"lastTransitionTime":)" + time + R"(,"status":"True","type":")" + type + "\"},";
  conditions.pop_back();
  return R"({"metadata":{"resourceVersion":")" + revision + R"(","uid":")" + uid + R"("},"status":{"conditions":[)" +
         conditions + R"(],"containerStatuses":[{"containerID":"skerry://)" + uid +
         R"(","image":"registry.example/shop/till:1.4.2","imageID":"registry.example/shop/till@sha256:)" +
         std::string(64, 'a') + R"(","lastState":{},"name":"app","ready":true,"restartCount":0,"started":true,)" +
         R"("state":{"running":{"startedAt":)" + time + R"(}}}],"hostIP":")" + host + R"(","hostIPs":[{"ip":")" + host +
         R"("}],"phase":"Running","podIP":")" + ip + R"(","podIPs":[{"ip":")" + ip + R"("}],"startTime":)" + time +
         "}}";
}

}  // namespace

SimulatedAgents::SimulatedAgents(test::Cluster& c, std::vector<Box> boxes, const std::string& node_status)
    : epoll_(epoll_create1(EPOLL_CLOEXEC)) {
  for (Box& box : boxes) agents_.push_back({.number = static_cast<int>(agents_.size()), .box = std::move(box)});
  loop_ = std::jthread([this](const std::stop_token& stop) { run(stop); });
  for_all(c, static_cast<int>(agents_.size()), [&](Connection&, int i) {
    connect(agents_[static_cast<size_t>(i)], node_status);
    return 200;
  });
}

SimulatedAgents::~SimulatedAgents() {
  loop_ = {};
  close(epoll_);
}

std::string SimulatedAgents::failure() const {
  const std::lock_guard lock(mutex_);
  return failure_;
}

std::vector<double> SimulatedAgents::latencies() const {
  const std::lock_guard lock(mutex_);
  return latencies_;
}

void SimulatedAgents::fail(const std::string& what) {
  const std::lock_guard lock(mutex_);
  if (failure_.empty()) failure_ = what;
}

// On a thread of the caller, which hands the agent to the loop at the end.
void SimulatedAgents::connect(Agent& agent, const std::string& node_status) {
  agent.box.connection = std::make_unique<Http2Connection>(agent.box.target);
  const int fd = agent.box.connection->stop_blocking();
  const std::vector<std::string> paths = watches_of_node(agent.box, agent.number);
  agent.steps_to_connect = static_cast<int>(paths.size());  // The Node's status counts instead of the first.
  watch(agent, paths[0], [this, &agent](std::string_view data) {
    agent.unread.append(data);
    size_t at = 0;
    for (size_t end; (end = agent.unread.find('\n', at)) != std::string::npos; at = end + 1)
      on_pod(agent, std::string_view(agent.unread).substr(at, end - at));
    agent.unread = agent.unread.substr(at);
    return true;
  });
  for (size_t i = 1; i < paths.size(); ++i) {
    const bool goes_on = i > 1 && agent.number % kDecodingOneIn == 0;
    if (goes_on) ++watches_before_last_service_;
    watch(agent, paths[i], [=, this, &agent, tail = std::string(), current = false](std::string_view data) mutable {
      const std::string_view wanted = current ? kLastService : "initial-events-end";
      const bool has_come = tail.append(data).find(wanted) != std::string::npos;
      tail = tail.substr(tail.size() - std::min(tail.size(), wanted.size()));
      if (!has_come) return true;
      if (std::exchange(current, true)) {
        --watches_before_last_service_;
        return false;
      }
      step_connected(agent);
      return goes_on;
    });
  }
  watch(agent, "/v1-skerry/tunnel", nullptr);
  write(agent, "PATCH", "/api/v1/nodes/" + node_name(agent.number) + "/status", node_status,
        [this, &agent] { step_connected(agent); });
  beat(agent);
  const std::lock_guard lock(mutex_);
  epoll_event event{EPOLLIN | EPOLLOUT | EPOLLET, {.ptr = &agent}};
  epoll_ctl(epoll_, EPOLL_CTL_ADD, fd, &event);
  arrivals_.push_back(&agent);
}

void SimulatedAgents::step_connected(Agent& agent) {
  if (--agent.steps_to_connect == 0) ++connected_;
}

void SimulatedAgents::watch(Agent& agent, const std::string& path, const Http2Connection::OnData& data) {
  const auto end = [=, this, &agent](int status) {
    if (status != 429) return fail("a watch ended with status " + std::to_string(status) + ": " + path);
    ++refused_;
    retries_.push_back({now() + std::chrono::seconds(1), &agent, [=, this, &agent] { watch(agent, path, data); }});
  };
  agent.box.connection->send("GET", path, "", {data, end});
}

void SimulatedAgents::write(Agent& agent, const char* method, const std::string& path, const std::string& body,
                            const std::function<void()>& done, TimePoint begun) {
  const auto end = [=, this, &agent](int status) {
    if (status == 429) {
      ++refused_;
      return retries_.push_back({now() + std::chrono::seconds(1), &agent,
                                 [=, this, &agent] { write(agent, method, path, body, done, begun); }});
    }
    if (status < 200 || status >= 300) return fail("status " + std::to_string(status) + ": " + path);
    done();
    const std::lock_guard lock(mutex_);
    latencies_.push_back(seconds_since(begun));
  };
  agent.box.connection->send(method, path, body, {nullptr, end});
}

void SimulatedAgents::beat(Agent& agent) {
  write(agent, "HEAD", api::kBeatPath, "", [] {});
}

void SimulatedAgents::on_pod(Agent& agent, std::string_view event) {
  if (!event.starts_with(R"({"type":"ADDED")")) return;
  // Members are sorted, so the owners' names come after the pod's own, and their uids before it.
  const std::string name = member(event, "name"), ns = member(event, "namespace");
  const std::string_view last = event.substr(event.rfind(R"("resourceVersion":")"));
  ++bound_;
  if (agent.namespaces.insert(ns).second) watch(agent, watch_of_root_ca(ns), nullptr);
  write(agent, "PATCH", "/api/v1/namespaces/" + ns + "/pods/" + name + "/status",
        running_status(member(event.substr(event.rfind(R"("uid":")")), "uid"), member(last, "resourceVersion"),
                       agent.number, agent.pods++),
        [this] { ++running_; });
}

void SimulatedAgents::poll(Agent& agent) {
  try {
    received_ += agent.box.connection->poll();
  } catch (const std::exception& e) {
    fail(node_name(agent.number) + ": " + e.what());
  }
}

void SimulatedAgents::run(const std::stop_token& stop) {
  std::deque<std::pair<TimePoint, Agent*>> beats;  // in order of time
  std::vector<epoll_event> events(256);
  while (!stop.stop_requested()) {
    const int ready = epoll_wait(epoll_, events.data(), static_cast<int>(events.size()), 50);
    {
      const std::lock_guard lock(mutex_);
      for (Agent* agent : std::exchange(arrivals_, {})) beats.emplace_back(now() + api::kUsualBeat, agent);
    }
    for (int i = 0; i < ready; ++i) poll(*static_cast<Agent*>(events[static_cast<size_t>(i)].data.ptr));
    for (; !retries_.empty() && retries_.front().due <= now(); retries_.pop_front()) {
      retries_.front().run();
      poll(*retries_.front().agent);
    }
    for (; !beats.empty() && beats.front().first <= now(); beats.pop_front()) {
      Agent* agent = beats.front().second;
      beat(*agent);
      poll(*agent);
      beats.emplace_back(now() + api::kUsualBeat, agent);
    }
  }
}

}  // namespace skerry::bench
