#include "control/spares/plan.h"

#include <doctest/doctest.h>

#include "control/spares/obstacles.h"
#include "kube/api/replication.h"
#include "lib/json/yaml.h"

namespace skerry::spares {
namespace {

using namespace api::spare;
using std::chrono::minutes;

Json yaml(const std::string& text) { return *json::parse_yaml(text); }
api::ObjectPtr object(const std::string& text) { return api::Object::from_json(yaml(text)); }

// The node "main" and the spare "s". Spares follow their orders, and each node has 4 CPUs.
struct Site {
  Site() {
    add_node("main", false);
    add_node("s", true);
  }
  void add_node(const std::string& name, bool is_spare) {
    nodes[name] = yaml("{metadata: {name: " + name + ", labels: {host: " + name +
                       "}}, status: {allocatable: {cpu: 4, memory: 8Gi, pods: 110}, nodeInfo: {bootID: first}}}");
    if (is_spare) nodes[name]["metadata"]["labels"][kLabel] = "true";
    set_ready(name, "True");
  }
  void set_ready(const std::string& name, const char* status) {
    nodes[name]["status"]["conditions"] = Json::array({json::object_of("type", "Ready", "status", status)});
  }
  void boot(const std::string& name) {
    nodes[name]["status"]["nodeInfo"]["bootID"] = std::to_string(now.time_since_epoch().count());
    set_ready(name, "True");
  }
  // Without a node, it is unschedulable.
  void add_pod(const std::string& node, int cpus = 1, const std::string& patch = "{}") {
    Json pod = yaml(
        "{metadata: {namespace: a, labels: {app: x}, ownerReferences: [{controller: true, kind: ReplicaSet, uid: r}]},"
        " spec: {containers: [{name: c, resources: {requests: {cpu: " +
        std::to_string(cpus) + "}}}]}, status: {phase: Running}}");
    pod["metadata"]["name"] = "p" + std::to_string(cluster.pods.size());
    if (!node.empty()) pod["spec"]["nodeName"] = node;
    else pod["status"] = yaml("{phase: Pending, conditions: [{type: PodScheduled, reason: Unschedulable}]}");
    pod.merge_patch(yaml(patch));
    cluster.pods.push_back(api::Object::from_json(pod));
  }
  void follow(const std::string& name) {
    Json& node = nodes[name];
    const State state = State::of(node);
    if (state.phase == kAsleep && powers_off) set_ready(name, "Unknown");
    if (state.phase == kAsleep || state.phase == kWaking || state.phase == kWakeFailed) return;
    const Report report{json::str(node, {"status", "nodeInfo", "bootID"}),
                        "02:00:00:00:00:01",
                        "",
                        state.id,
                        wakers,
                        state.phase == kPoweringOff && accepts};
    node["metadata"]["annotations"][kReport] = report.text();
  }
  // One step every ten seconds.
  void run(seconds time) {
    for (const MonoTime end = now + time; now < end; now += seconds(10), wall_time += seconds(10)) {
      cluster.nodes.clear();
      for (auto& [name, node] : nodes) {
        if (is_spare(node)) follow(name);
        cluster.nodes.push_back(api::Object::from_json(node));
      }
      for (const Step& step : plan(cluster, memories, now, wall_time)) {
        const std::string& name = step.node->meta().name;
        nodes[name]["metadata"]["annotations"][kState] = step.state == State() ? "" : step.state.text();
        memories[name] = step.memory;
        statuses[name] = step.status;
        if (evicts)
          for (const api::ObjectPtr& pod : step.evictions) std::erase(cluster.pods, pod);
      }
      if (forgets && !phase().empty()) memories.clear();
    }
  }
  std::string phase(const std::string& name = "s") { return State::of(nodes[name]).phase; }
  std::string phase_after(seconds time) {
    run(time);
    return phase();
  }
  bool says(const std::string& words) { return statuses["s"].find(words) != std::string::npos; }

  Cluster cluster;
  std::map<std::string, Json> nodes;
  std::map<std::string, std::string> statuses;
  Memories memories;
  MonoTime now{};
  WallTime wall_time{};
  std::vector<std::string> wakers{"main"};
  bool accepts = true, powers_off = true, evicts = true, forgets = false;
};

TEST_CASE("spares: a spare is drained and sleeps after its delay, also if the server restarts in each step") {
  for (const bool forgets : {false, true}) {
    Site site;
    site.forgets = forgets;
    site.add_pod("s");
    CHECK(site.phase_after(minutes(9)) == "");
    CHECK(site.phase_after(minutes(3)) == kAsleep);
    CHECK(site.cluster.pods.empty());
  }
}

TEST_CASE("spares: pods keep a spare awake by the rules of the cluster autoscaler") {
  const std::string prefix = "metadata: {annotations: {cluster-autoscaler.kubernetes.io/safe-to-evict";
  const std::string scratch = "spec: {volumes: [{name: v, emptyDir: {}}]}";
  const std::pair<std::string, std::string> cases[] = {
      {prefix + ": 'false'}}", "safe-to-evict"},
      {"metadata: {ownerReferences: []}", "no controller"},
      {"metadata: {namespace: kube-system}", "no disruption budget"},
      {prefix + ": 'x€€€€€€€€'}}", "x€€€€€€\""},
      {scratch, "local data"},
      {prefix + ": 'true'}}, spec: {tolerations: [{operator: Exists}]}", "tolerates the taint"},
      {"spec: {tolerations: [{operator: Exists, effect: NoExecute}]}", "Asleep"},
      {prefix + ": 'true'}, ownerReferences: [{controller: true, kind: Job}]}", "Asleep"},
      {"spec: {runtimeClassName: vm}", "depends on"},
      {"spec: {nodeSelector: {host: s}}", "fits on no other node"},
      {"spec: {containers: [{name: c, resources: {requests: {cpu: 2}}}]}", "at least half"},
      {prefix + ": 'true'}}, " + scratch, "Asleep"},
      {prefix + "-local-volumes: 'u,v'}}, " + scratch, "Asleep"},
      {"spec: {volumes: [{name: v, emptyDir: {medium: Memory}}]}", "Asleep"},
      {"metadata: {ownerReferences: []}, status: {phase: Succeeded}", "Asleep"},
      {"metadata: {ownerReferences: [{controller: true, kind: Node}]}", "Asleep"}};
  for (const auto& one : cases) {
    Site site;
    site.add_pod("s", 1, "{" + one.first + "}");
    site.run(minutes(12));
    CHECK_MESSAGE(site.says(one.second), one.first, " -> ", site.statuses["s"]);
  }
}

TEST_CASE("spares: a node with a duty neither sleeps nor stays asleep") {
  for (const bool was_asleep : {false, true})
    for (int duty = 0; duty < 11; ++duty) {
      Site site;
      if (was_asleep) REQUIRE(site.phase_after(minutes(12)) == kAsleep);
      Json& metadata = site.nodes["s"]["metadata"];
      if (duty == 0) metadata["labels"]["node-role.kubernetes.io/control-plane"] = "true";
      if (duty == 1) metadata["annotations"][kScaleDownDisabled] = "true";
      if (duty == 2) metadata["annotations"]["skerry.io/os-update"] = "2 id fetch";
      if (duty == 3) metadata["annotations"]["skerry.io/settings"] = "id";
      if (duty == 4) site.nodes["main"]["metadata"]["annotations"]["skerry.io/estate"] = "kept by t, s";
      if (duty == 5) site.cluster.locally_changed = {"s"};
      if (duty == 6) {
        site.nodes["s"]["status"]["addresses"] = yaml("[{type: InternalIP, address: 10.0.0.2}]");
        site.cluster.voter_hosts = {"10.0.0.2"};
      }
      if (duty == 7)
        site.cluster.volumes = {
            object("{metadata: {name: v}, spec: {local: {path: /v}, nodeAffinity: {required: {nodeSelectorTerms: "
                   "[{matchExpressions: [{key: host, operator: In, values: [s]}]}]}}}}")};
      if (duty == 8) {
        Json volume = yaml("{metadata: {name: v}, spec: {csi: {driver: synchronous.skerry.io}}}");
        api::replication::set_record(volume, {.version = 1, .copies = {{"s"}}});
        site.cluster.volumes = {api::Object::from_json(volume)};
      }
      if (duty >= 9)
        site.cluster.services = {
            object("{metadata: {name: web}, status: {loadBalancer: {ingress: [{ip: 10.0.0.9}]}, "
                   "conditions: [{type: skerry.io/LoadBalancer, reason: AddressPool}]}}")};
      if (duty == 9) site.nodes["s"]["status"]["addresses"] = yaml("[{type: InternalIP, address: 10.0.0.2}]");
      if (duty == 10) site.nodes["main"]["spec"]["unschedulable"] = true;
      CAPTURE(duty);
      CHECK(site.phase_after(minutes(was_asleep ? 1 : 30)) == (was_asleep ? kWaking : ""));
    }
}

TEST_CASE("spares: a spare sleeps only if a node that stays awake can wake it") {
  Site site;
  site.add_node("t", true);
  SUBCASE("only another spare reaches it") {
    site.wakers = {"t"};
    CHECK(site.phase_after(minutes(30)) == kChecking);
  }
  SUBCASE("all nodes are spares") {
    site.nodes["main"]["metadata"]["labels"][kLabel] = "true";
    CHECK(site.phase_after(minutes(30)) == "");
    CHECK(site.says("is ready to wake it"));
  }
}

TEST_CASE("spares: two spares do not both count on the same free capacity") {
  Site site;
  site.add_node("t", true);
  site.add_pod("main", 3);
  site.add_pod("s");
  site.add_pod("t");
  site.evicts = false;
  CHECK(site.phase_after(minutes(12)) == kDraining);
  CHECK(site.phase("t") == kChecking);
}

TEST_CASE("spares: pending pods wake only as many spares as help them") {
  Site site;
  site.add_node("t", true);
  site.add_pod("main", 4);
  site.run(minutes(15));
  site.add_pod("", 5);
  site.add_pod("", 1, "{spec: {priority: -11}}");
  site.add_pod("", 1, "{spec: {volumes: [{name: v, persistentVolumeClaim: {claimName: missing}}]}}");
  CHECK(site.phase_after(minutes(1)) == kAsleep);
  site.add_pod("", 2);
  site.add_pod("", 2);
  CHECK(site.phase_after(minutes(1)) == kWaking);
  site.boot("s");
  site.run(minutes(1));
  site.cluster.pods.resize(site.cluster.pods.size() - 2);
  site.add_pod("s", 2);
  site.add_pod("s", 2);
  CHECK(site.phase_after(minutes(60)) == "");
  CHECK(site.phase("t") == kAsleep);
  site.add_pod("", 1);
  site.run(minutes(1));
  CHECK(site.phase("t") == kWaking);
}

TEST_CASE("spares: a dead node wakes one spare, and the next if that fails") {
  Site site;
  site.add_node("t", true);
  site.add_node("worker", false);
  site.run(minutes(15));
  site.set_ready("worker", "Unknown");
  CHECK(site.phase_after(minutes(9)) == kWaking);
  CHECK(site.phase("t") == kAsleep);
  CHECK(site.phase_after(minutes(2)) == kWakeFailed);
  CHECK(site.phase("t") == kWaking);
  site.boot("s");
  CHECK(site.phase_after(minutes(1)) == "");
}

TEST_CASE("spares: an unreachable spare gets magic packets, unless it is off on purpose") {
  Site site;
  site.run(minutes(1));
  site.set_ready("s", "Unknown");
  site.run(minutes(30));
  CHECK(State::of(site.nodes["s"]) == State{.mac = "02:00:00:00:00:01"});
  CHECK(!is_asleep(site.nodes["s"]));
  SUBCASE("it returns") { site.boot("s"); }
  SUBCASE("it is cordoned") { site.nodes["s"]["spec"]["unschedulable"] = true; }
  SUBCASE("it is fenced") { site.nodes["s"]["spec"]["taints"] = yaml("[{key: node.kubernetes.io/out-of-service}]"); }
  SUBCASE("it is no spare any more") { site.nodes["s"]["metadata"]["labels"].erase(kLabel); }
  site.run(minutes(1));
  CHECK(State::of(site.nodes["s"]) == State());
}

TEST_CASE("spares: a pod that stays pending tries the spares one by one, and ever less often") {
  Site site;
  site.add_node("t", true);
  site.run(minutes(15));
  site.add_pod("", 5);
  site.add_pod("", 1, "{spec: {nodeSelector: {host: other}}}");
  REQUIRE(site.phase_after(minutes(30)) == kAsleep);
  SUBCASE("it needs a device plugin") {
    site.add_pod("", 1, "{spec: {containers: [{name: c, resources: {requests: {example.com/gpu: 1}}}]}}");
  }
  SUBCASE("it seems to fit on a node in service") { site.add_pod(""); }
  CHECK(site.phase_after(minutes(1)) == kAsleep);
  CHECK(site.phase_after(minutes(5)) == kWaking);
  site.boot("s");
  site.run(minutes(1));
  CHECK(site.phase("t") == kAsleep);
  site.run(minutes(2));
  CHECK(site.phase("t") == kWaking);
  site.boot("t");

  int wakes = 0;
  for (int minute = 0; minute < 8 * 60; ++minute) {
    wakes += site.phase_after(minutes(1)) == kWaking;
    for (const char* name : {"s", "t"})
      if (site.phase(name) == kWaking) site.boot(name);
  }
  CHECK(wakes == 3);  // after 1, 3 and 7 hours
}

TEST_CASE("spares: a pod that the spare has not helped does not wake it again at once") {
  Site site;
  site.add_pod("");
  CHECK(site.phase_after(minutes(55)) == kAsleep);
}

TEST_CASE("spares: the pod of a Job is left to finish, and does not restart the delay") {
  const std::string of_job = "{metadata: {ownerReferences: [{controller: true, kind: Job}]}}";
  Site site;
  site.add_pod("s", 1, of_job);
  CHECK(site.phase_after(minutes(30)) == "");
  CHECK(site.says("has not finished"));
  site.cluster.pods.clear();
  REQUIRE(site.phase_after(seconds(20)) == kDraining);
  site.add_pod("s", 1, of_job);
  CHECK(site.phase_after(minutes(5)) == kDraining);
  CHECK(site.cluster.pods.size() == 1);
  site.cluster.pods.clear();
  CHECK(site.phase_after(minutes(1)) == kAsleep);
}

TEST_CASE("spares: a pod that returns to the spare ends the drain") {
  Site site;
  site.add_pod("s");
  site.evicts = false;
  REQUIRE(site.phase_after(minutes(12)) == kDraining);
  site.evicts = true;
  site.add_pod("s", 0, "{metadata: {creationTimestamp: '1970-01-01T00:12:00Z'}}");
  CHECK(site.phase_after(seconds(10)) == "");
  CHECK(site.cluster.pods.size() == 2);
}

TEST_CASE("spares: the host of a witness is recognized by its address or its name") {
  const std::pair<const char*, bool> cases[] = {
      {"10.0.0.2:6444", true},   {"[FD00:0::2]:6444", true}, {"s:6444", true},       {"Till.shop.example:6444", true},
      {"10.0.0.20:6444", false}, {"t.example:6444", false},  {"/mnt/s.share", false}};
  for (const auto& one : cases) {
    Site site;
    site.nodes["s"]["status"]["addresses"] = yaml(
        "[{type: InternalIP, address: 10.0.0.2}, {type: InternalIP, address: 'fd00::2'}, {type: Hostname, address: "
        "till}]");
    site.cluster.voter_hosts = hosts_of_members(yaml(std::string("{members: [{address: '") + one.first + "'}]}"));
    site.run(minutes(12));
    CHECK_MESSAGE(site.says(one.second ? "witness" : "Asleep"), one.first);
  }
}

TEST_CASE("spares: a delay of centuries does not overflow") {
  Site site;
  site.nodes["s"]["metadata"]["annotations"][kSleepAfter] = "2000000h";
  site.memories["s"].setbacks = 1;
  CHECK(site.phase_after(minutes(12)) == "");
}

TEST_CASE("spares: a spare wakes after 30 days") {
  Site site;
  site.run(minutes(12));
  site.wall_time += std::chrono::days(29);
  CHECK(site.phase_after(minutes(1)) == kAsleep);
  site.wall_time += std::chrono::days(1);
  CHECK(site.phase_after(minutes(1)) == kWaking);
}

TEST_CASE("spares: a short sleep doubles the delay") {
  Site site;
  site.run(minutes(12));
  site.nodes["s"]["metadata"]["annotations"][kScaleDownDisabled] = "true";
  site.run(minutes(1));
  site.nodes["s"]["metadata"]["annotations"][kScaleDownDisabled] = "false";
  site.boot("s");
  CHECK(site.phase_after(minutes(19)) == "");
  CHECK(site.phase_after(minutes(3)) == kAsleep);
}

TEST_CASE("spares: an attempt that gets stuck ends") {
  Site site;
  const char* stuck_in = kDraining;
  SUBCASE("an eviction is refused") {
    site.add_pod("s");
    site.evicts = false;
  }
  SUBCASE("a replacement does not start") {
    site.add_pod("main", 1, "{metadata: {creationTimestamp: '2000-01-01T00:00:00Z'}, status: {phase: Pending}}");
  }
  SUBCASE("the pod of a DaemonSet stays") {
    site.add_pod("s", 3, "{metadata: {ownerReferences: [{controller: true, kind: DaemonSet}]}}");
    stuck_in = kStopping;
  }
  SUBCASE("the node ignores the order") {
    site.accepts = false;
    stuck_in = kPoweringOff;
  }
  SUBCASE("the host keeps running") {
    site.powers_off = false;
    stuck_in = kAsleep;
  }
  CHECK(site.phase_after(minutes(12)) == stuck_in);
  CHECK(site.phase_after(minutes(15)) == "");
}

TEST_CASE("spares: a node that dies before it accepts the order does not count as asleep") {
  Site site;
  site.accepts = false;
  REQUIRE(site.phase_after(minutes(12)) == kPoweringOff);
  site.set_ready("s", "Unknown");
  CHECK(site.phase_after(seconds(10)) == "");
}

}  // namespace
}  // namespace skerry::spares
