// For this module's tests: a node with one running pod, on which a test calls the parts of a worker by hand.
#pragma once

#include <atomic>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "node/common/test_runtime.h"
#include "node/pods/pod_sync.h"
#include "node/sync/test_server.h"
#include "node/sync/tokens.h"

namespace skerry::agent {

class SteppedClock final : public Clock {
 public:
  WallTime now() const override { return WallTime(elapsed_); }
  MonoTime mono() const override { return MonoTime(elapsed_); }
  void advance(milliseconds time) { elapsed_ += time; }

 private:
  milliseconds elapsed_ = seconds(1000);
};

// Notes the calls that change a container or a sandbox.
class RecordingRuntime final : public UnusedRuntime {
 public:
  Status signal_container(const std::string& id) override { return note("signal " + id); }
  Status stop_container(const std::string& id, milliseconds) override { return note("kill " + id); }
  Status update_pod_resources(const std::string& id, const runtime::Resources&) override {
    return note("resize " + id);
  }
  Status update_container_resources(const std::string& id, const runtime::Resources&) override {
    return note("resize " + id);
  }
  Status set_deadline(const std::string& id, std::optional<MonoTime> time) override {
    return note((time ? "arm " : "disarm ") + id);
  }
  std::optional<MonoTime> deadline(const std::string&) override { return inherited_deadline; }
  std::set<std::string> containers_of_replaced_layers() override { return {"c1"}; }

  // Returns the calls that have succeeded since the last time, separated by commas.
  std::string take_calls() { return std::exchange(calls_, ""); }

  bool failing = false;
  std::optional<MonoTime> inherited_deadline;

 private:
  Status note(const std::string& call) {
    if (failing) return internal_error("the runtime fails");
    calls_ += (calls_.empty() ? "" : ", ") + call;
    return {};
  }

  std::string calls_;
};

// The pod's container is named "app", has the ID "c1", and runs in the sandbox "s1". The node has 500 bytes of memory.
struct TestPod {
  TestPod() {
    spec() = {{"name", "app"}, {"image", "i:1"}};
    seen.sandbox.emplace().id = "s1";
    seen.sandbox->state = runtime::SandboxState::kReady;
    seen.containers.emplace_back().id = "c1";
    container().sandbox_id = "s1";
    container().config.name = "app";
    container().config.image_name = "i:1";
    container().state = runtime::ContainerState::kRunning;
  }
  ~TestPod() {
    tasks.stop();
    devices.stop();
    outbox.stop();
    tokens.stop();
    events.stop();
    life.end();
  }

  Json& spec() { return pod["spec"]["containers"][0]; }
  runtime::ContainerInfo& container() { return seen.containers.front(); }

  // Begins a sync from `pod` and `seen`, which replaces the previous one.
  PodSync& next_sync() {
    current.emplace(deps, capacity, PodRecord::Snapshot{api::Object::from_json(pod)});
    current->seen = seen;
    return *current;
  }

  bool start_mirror() {
    server.objects[api::kNamespaces] = {test_object("Namespace", "", "kube-system")};
    return life.mirror->start() && eventually([&] { return life.mirror->source(api::kPods).synced(); });
  }

  // How often an event with this reason has been recorded. Events are sent in order, so a marker shows when all are
  // there.
  int64_t event_count(const std::string& reason) {
    const std::string marker = "Marker" + std::to_string(++markers);
    record_pod_event(events, test_object("Pod", "default", marker)->json(), "Normal", marker, marker);
    return eventually([&] { return received_count(marker) > 0; }) ? received_count(reason) : -1;
  }
  int64_t received_count(const std::string& reason) const {
    std::map<std::string, int64_t> counts;  // By the name of the Event. A repetition is a patch.
    for (const api::Request& request : server.requests()) {
      const std::string name = request.name.empty() ? json::str(request.body, {"metadata", "name"}) : request.name;
      if (json::str(request.body, "reason") == reason || counts.contains(name))
        counts[name] = json::integer(request.body, "count");
    }
    int64_t total = 0;
    for (const auto& [name, count] : counts) total += count;
    return total;
  }

  static Json empty_status() { return {{"conditions", Json::array()}}; }
  // Returns "absent" if the status has no such condition.
  static std::string condition_reason(const Json& status, const std::string& type) {
    for (const Json& condition : json::list_of(status, "conditions"))
      if (json::str(condition, "type") == type) return json::str(condition, "reason");
    return "absent";
  }

  Json pod = test_object("Pod", "default", "p")->json();
  Observed seen;
  SteppedClock clock;
  RecordingRuntime runtime;
  const NodeRoom capacity{.memory_bytes = 500};
  std::atomic<int> enqueued = 0;
  const EnqueuePod enqueue = [this](const std::string&) { ++enqueued; };

  TestFolder folder;
  TestServer server;
  TestLife life{folder, server};
  AgentOptions options{.node_name = "node-1", .data_dir = folder.path, .log_dir = folder.path + "/log"};
  Outbox outbox{server, *life.mirror, life.state, life.uplink_work};
  client::EventRecorder events{server, life.uplink_work, "kubelet", "node-1"};
  Tokens tokens{server, *life.mirror, life.state, life.uplink_work};
  Volumes volumes{folder.path + "/pods", tokens, life.clock};
  Executor tasks{2, life.clock, "tasks"};
  Plugins plugins{folder.path + "/kubelet", life.clock};
  Devices devices{
      {"node-1", *life.mirror, life.state, plugins, server, life.uplink_work, [](const std::string&) {}, [](Json) {}}};
  const PodDependencies deps{.options = options,
                             .runtime = runtime,
                             .mirror = *life.mirror,
                             .outbox = outbox,
                             .events = events,
                             .plugins = plugins,
                             .devices = devices,
                             .volumes = volumes,
                             .tasks = tasks,
                             .pulls = tasks,
                             .workers = life.disk_work,
                             .clock = clock,
                             .uplink = server,
                             .uplink_work = life.uplink_work};
  std::optional<PodSync> current;
  int markers = 0;
};

}  // namespace skerry::agent
