// What an idle day costs, with all that happens once an hour or once a day.
#include <cstdio>

#include "world.h"

namespace skerry::sim {
namespace {

constexpr uint64_t kMostOnWireInAnHour = 30'000, kMostWrittenInADay = 5'000'000;
constexpr uint64_t kIdleHours = 25;  // so that what comes a day after the start is in it

void make_object(client::Client& client, const api::Gvr& gvr, const std::string& text) {
  if (auto made = client.create(gvr, "default", *json::parse_json(text)); !made) fail(made.error().message);
}

}  // namespace

void World::idle() {
  start_server();
  while (server_ == nullptr) (void)wait_on(&server_);
  for (int i = 0; i < 2; ++i) {
    nodes_.push_back(std::make_unique<Node>("node-" + std::to_string(i), "192.168.1." + std::to_string(i + 1)));
    nodes_.back()->machine.on_sandbox = nodes_.back()->machine.on_container = [](const runtime::SandboxConfig&) {};
    start_node(*nodes_.back());
  }
  settle("at first", 3 * kMinute);
  Node& node = *nodes_[0];
  finish(start(*server_process_, [this] {
    const auto client = server_->client();
    make_object(*client, api::kConfigMaps, R"({"metadata":{"name":"prices"},"data":{"tea":"2"}})");
    make_object(*client, api::kServices,
                R"({"metadata":{"name":"till"},"spec":{"selector":{"app":"till"},"ports":[{"port":80}]}})");
    for (int i = 0; i < 10; ++i)
      make_object(*client, api::kPods,
                  R"({"metadata":{"labels":{"app":"till"},"name":"till-)" + std::to_string(i) + R"("},
        "spec":{"nodeName":"node-0","volumes":[{"name":"prices","configMap":{"name":"prices"}}],
        "containers":[{"name":"main","image":"till:1","volumeMounts":[{"name":"prices","mountPath":"/prices"}]}]}})");
  }));
  const auto all_run = [&] {
    size_t running = 0;
    for (auto& [id, c] : node.machine.containers) running += c.state == runtime::ContainerState::kRunning;
    if (running != 10) fail(std::to_string(running) + " of 10 pods run");
  };
  sleep(10 * kMinute);
  all_run();

  node.wire.bytes = node.process->written = server_process_->written = 0;
  sleep(static_cast<Time>(kIdleHours) * 60 * kMinute);
  all_run();
  const uint64_t wire = node.wire.bytes / kIdleHours, agent = node.process->written * 24 / kIdleHours;
  const uint64_t server = server_process_->written * 24 / kIdleHours;
  std::printf("idle_day_wire %.1f kB/h\nidle_day_agent_written %.2f MB/day\nidle_day_server_written %.2f MB/day\n",
              static_cast<double>(wire) / 1e3, static_cast<double>(agent) / 1e6, static_cast<double>(server) / 1e6);
  if (wire > kMostOnWireInAnHour) fail("an idle agent has " + std::to_string(wire) + " bytes an hour on the wire");
  if (agent + server > kMostWrittenInADay)
    fail("an idle server and a node write " + std::to_string(agent + server) + " bytes a day");
}

}  // namespace skerry::sim
