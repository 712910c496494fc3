// A life of many agents, all cut off at once and all back at once.
#include <sys/resource.h>
#include <sys/time.h>

#include <cstdio>

#include "kube/api/autonomy.h"
#include "kube/api/pod.h"
#include "world.h"

namespace skerry::sim {
namespace {

constexpr Time kAway = 7 * kMinute;  // Kubernetes would evict after six
constexpr Time kServed = 30 * kSecond;
// Of each so many nodes one has that happen to it meanwhile.
constexpr size_t kFailsOneIn = 5, kBootsOneIn = 20, kChangedOneIn = 4;

Json pod_in_crowd(const std::string& name, const std::string& node) {
  return {{"metadata", {{"name", name + "-" + node}}},
          {"spec",
           {{"nodeName", node},
            {"terminationGracePeriodSeconds", 2},
            {"containers", {{{"name", "main"}, {"image", "till:1"}}}}}}};
}

template <class T>
void must_work(const Result<T>& done) {
  if (!done) fail(done.error().message);
}

void make_room_for_a_crowd() {
  rlimit files{};
  getrlimit(RLIMIT_NOFILE, &files);
  files.rlim_cur = files.rlim_max;
  setrlimit(RLIMIT_NOFILE, &files);
  const itimerval longest{{0, 0}, {3600, 0}};
  setitimer(ITIMER_VIRTUAL, &longest, nullptr);
}

}  // namespace

void World::live_in_a_crowd(size_t count) {
  make_room_for_a_crowd();
  const auto tell = [](const std::string& line) {
    std::printf("%s %s\n", show(now()).c_str(), line.c_str());
    std::fflush(stdout);
  };
  start_server();
  while (server_ == nullptr) (void)wait_on(&server_);
  // One more stays with the server: if all were gone it would take the fault for its own, and have nothing to do.
  for (size_t i = 0; i <= count; ++i) {
    Node& node = add_node(i);
    node.autonomy = "keep";
    node.machine.images = {"till:1", "till:2"};
    enrol(node);
  }
  const std::span crowd(nodes_.data(), count);
  for (auto& node : crowd)
    for (const char* name : {"stays", "goes"})
      must_work(server_->client()->create(api::kPods, kNamespace, pod_in_crowd(name, node->machine.name)));
  for (auto& node : nodes_) {
    start_node(*node);
    sleep(20 * kMillisecond);
  }
  settle("at first", 5 * kMinute);
  tell(std::to_string(count) + " agents run their pods, and are cut off");

  const Time cut_at = now();
  std::map<std::string, std::string> untouched;  // containers, by their pods' names
  for (auto& node : crowd) {
    node->wire.silent = true;
    node->hindrance.begin();
  }
  sleep(kMinute);
  for (size_t i = 0; i < count; ++i) {
    Node& node = *crowd[i];
    const std::string &name = node.machine.name, stays = "stays-" + name;
    const std::string runs = node.machine.running(server_->registry().find(api::kPods, kNamespace, stays)->meta().uid);
    if (i % kChangedOneIn == 1) {
      must_work(server_->client()->remove(api::kPods, kNamespace, "goes-" + name));
      must_work(server_->client()->create(api::kPods, kNamespace, pod_in_crowd("comes", name)));
      must_work(server_->client()->patch(api::kPods, kNamespace, stays, api::PatchType::kStrategic,
                                         {{"spec", {{"containers", {{{"name", "main"}, {"image", "till:2"}}}}}}}));
    } else if (i % kBootsOneIn != 2) {
      if (i % kFailsOneIn == 0) node.machine.end_container(runs, 1);
      else untouched[stays] = runs;
    }
  }
  for (int boot = 0; boot < 2; ++boot) {
    for (size_t i = 2; i < count; i += kBootsOneIn) {
      end_node(*crowd[i], End::kPowerLost);
      start_node(*crowd[i]);
    }
    sleep(2 * kMinute);
  }
  // It forgets who was where: watches cannot go on, and have to list.
  if (seed_ % 2 == 1) {
    server_hindrance_.begin();
    end_server(End::kKilled);
    start_server();
    while (server_ == nullptr) (void)wait_on(&server_);
    server_hindrance_.end();
  }
  sleep(cut_at + kAway - now());
  for (auto& pod : server_->registry().objects(api::kPods))
    if (!api::is_marked_disconnected(pod->json())) fail("pod " + pod->meta().name + " is not shown as disconnected");

  tell("all return");
  const Time back_at = now();
  const WallTime back_on = SystemClock().now();
  const uint64_t bytes_before = bytes_carried();
  for (auto& node : crowd) {
    node->wire.silent = false;
    node->hindrance.end();
  }
  settle("after the return", kServed);
  if (now() - back_at > kServed) fail("the return takes" + show(now() - back_at));
  tell("all are served after" + show(now() - back_at) + ", with " +
       std::to_string((bytes_carried() - bytes_before) / count) + " bytes on the wire for each");
  sleep(kServed);  // events are not waited for
  check_events();
  check_return(count, untouched, back_on);
}

// As its agent would, but once: a thousand that joined one after the other would each hear of all the others three
// times, which takes one process many minutes.
void World::enrol(const Node& node) {
  const agent::AgentOptions options = options_of(node, "/");
  const agent::NodeFacts facts = agent::gather_node_facts(options);
  Json object = agent::node_object(options, facts);
  const Json status = agent::node_status(options, facts, {}, {}, Json(), {});
  for (const char* key : {"addresses", "daemonEndpoints"}) object["status"][key] = status[key];
  must_work(server_->client()->create(api::kNodes, "", object));
  sleep(kMillisecond);
}

void World::check_return(size_t count, const std::map<std::string, std::string>& untouched, WallTime back_on) {
  auto& registry = server_->registry();
  std::map<std::string, int> starts, restarts;  // told of the time away: by node, by pod
  for (auto& object : registry.objects(api::kEvents)) {
    const Json event = object->json();
    const std::string about = json::str(event, {"involvedObject", "name"}), reason = json::str(event, "reason");
    const auto ago = back_on - parse_rfc3339(json::str(event, "lastTimestamp")).value_or(WallTime());
    if (ago < seconds(30) || ago > std::chrono::nanoseconds(kAway)) continue;
    if (reason == "Starting") ++starts[about];
    if (reason == "Started") ++restarts[about];
  }
  for (size_t i = 0; i < count; ++i) {
    Machine& machine = nodes_[i]->machine;
    const std::string stays = "stays-" + machine.name;
    const api::ObjectPtr pod = registry.find(api::kPods, kNamespace, stays);
    if (!pod) fail("pod " + stays + " is gone");
    const std::string runs = machine.running(pod->meta().uid);
    const bool changed = i % kChangedOneIn == 1, booted = i % kBootsOneIn == 2;
    if (untouched.contains(stays) && untouched.at(stays) != runs) fail("pod " + stays + " was begun anew for nothing");
    if (json::str(json::list_of(pod->json()["status"], "containerStatuses").at(0), "image").ends_with("till:2") !=
        changed)
      fail("pod " + stays + " does not run the image that it is to run");
    if (starts[machine.name] != (booted ? 2 : 0))
      fail(machine.name + " tells of " + std::to_string(starts[machine.name]) + " starts while it was away");
    if (!changed && !untouched.contains(stays) && restarts[stays] == 0)
      fail("no event says that " + stays + " was begun anew while its node was away");
  }
}

}  // namespace skerry::sim
