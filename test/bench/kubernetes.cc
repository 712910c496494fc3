// Skerry beside kube-apiserver with etcd, in turn, on the same CPUs and disk. One client sends both the same requests
// over HTTP/1.1 with a client certificate and without compression. nginx and a bare fdatasync give the floors.
// kubernetes.sh provides the peers. Results are named kubernetes_<figure>_<skerry, peer, nginx or a ratio>.
#include <doctest/doctest.h>
#include <fcntl.h>
#include <unistd.h>

#include <map>
#include <random>
#include <thread>
#include <utility>

#include "../bench/measure.h"
#include "../bench/peers.h"

using namespace skerry;
using namespace skerry::bench;

namespace {

constexpr int kConnections = 16, kObjects = 10000, kFirstObjects = 1000, kLoneCreates = 500, kGets = 20000;
constexpr int kUpdates = 5000, kListConnections = 4, kShortLists = 40, kLongLists = 10;
constexpr int kNodes = kConnections, kPodsEach = 100, kStatusWritesEach = 2;
constexpr double kNoTimeLimit = 1e6;
const std::string kNamespace = "/api/v1/namespaces/load", kLoadMaps = kNamespace + "/configmaps";
const char* const kJson = "application/json";

struct Figure {
  double value;
  std::string unit;
};
using Figures = std::map<std::string, Figure>;

// Of the ConfigMaps. Skerry's memory and its flight recorder gain from equal data.
enum class Data { kEqual, kDistinct };

struct Subject {
  Endpoint administrator;
  std::vector<pid_t> pids;
  std::function<Endpoint(const std::string& name)> node;  // a client with that node's identity
  Data data = Data::kEqual;
};

struct Answers {
  std::string object, list;
};

std::string map_name(int64_t n) { return "cm-" + std::to_string(1000000 + n).substr(1); }
std::string map_path(int64_t n) { return kLoadMaps + "/" + map_name(n); }
std::string node_name(int node) { return "box-" + std::to_string(node); }
std::string pod_name(int64_t n) { return "pod-" + std::to_string(n); }

std::string random_payload(int64_t seed) {
  const std::string_view letters = "abcdefghijklmnopqrstuvwxyz0123456789";
  std::minstd_rand random(1 + seed);
  std::string text(kPayload, ' ');
  for (char& letter : text) letter = letters[random() % letters.size()];
  return text;
}

std::string load_map(int64_t n, int64_t sequence, Data data = Data::kEqual) {
  static const std::string equal_payload = random_payload(0);
  const std::string payload = data == Data::kEqual ? equal_payload : random_payload(n);
  return R"({"apiVersion":"v1","kind":"ConfigMap","metadata":{"name":")" + map_name(n) +
         R"(","namespace":"load","labels":{"app":"load","shard":"s)" + std::to_string(n % 10) +
         R"("}},"data":{"seq":")" + std::to_string(sequence) + R"(","payload":")" + payload + "\"}}";
}

std::string named(const std::string& kind, const std::string& name) {
  return R"({"apiVersion":"v1","kind":")" + kind + R"(","metadata":{"name":")" + name + "\"}}";
}

std::string bound_pod(int64_t n) {
  return R"({"apiVersion":"v1","kind":"Pod","metadata":{"name":")" + pod_name(n) +
         R"(","labels":{"app":"load"}},"spec":{"nodeName":")" + node_name(static_cast<int>(n / kPodsEach)) +
         R"(","containers":[{"name":"app","image":"registry.example/shop/till:1.4.2","env":[{"name":"A","value":"b"}],)"
         R"("resources":{"requests":{"cpu":"10m","memory":"16Mi"}},"ports":[{"containerPort":8080}]}]}})";
}

// What a node reports when the pod's container has started, and then when it is ready.
std::string running_status(int node, int64_t pod, bool is_ready) {
  const std::string ip = "10.42." + std::to_string(100 + node) + "." + std::to_string(2 + pod);
  const auto condition = [](const std::string& type, bool holds) {
    return R"({"type":")" + type + R"(","status":")" + (holds ? "True" : "False") +
           R"(","lastTransitionTime":"2026-01-01T00:00:00Z"})";
  };
  return R"({"status":{"phase":"Running","podIP":")" + ip + R"(","podIPs":[{"ip":")" + ip +
         R"("}],"startTime":"2026-01-01T00:00:00Z","conditions":[)" + condition("Initialized", true) + "," +
         condition("ContainersReady", is_ready) + "," + condition("Ready", is_ready) +
         R"(],"containerStatuses":[{"name":"app","image":"registry.example/shop/till:1.4.2","imageID":"till",)"
         R"("restartCount":0,"started":true,"state":{"running":{"startedAt":"2026-01-01T00:00:00Z"}},"ready":)" +
         (is_ready ? "true" : "false") + "}]}}";
}

// One cipher for all servers: the one that Kubernetes' own clients prefer.
std::vector<double> run(const Endpoint& endpoint, int connections, int64_t calls, const Call& call) {
  SSL_CTX_set_ciphersuites(endpoint.target.tls.get(), "TLS_AES_128_GCM_SHA256");
  std::vector<double> latencies = drive(endpoint, connections, kNoTimeLimit, calls, call);
  CHECK(std::ssize(latencies) == calls);
  return latencies;
}

Figure median_of(const std::vector<double>& seconds) { return {percentile(seconds, 0.5) * 1000, "ms"}; }

// The server's CPU time once it has done the work that it put off, and uses less than a tenth of a CPU.
double cpu_when_idle(const Subject& subject) {
  constexpr std::chrono::duration<double> kStep{0.25};
  constexpr int kMostSteps = 40;
  double used = cpu_seconds(subject.pids);
  for (int step = 0; step < kMostSteps; ++step) {
    std::this_thread::sleep_for(kStep);
    const double before = std::exchange(used, cpu_seconds(subject.pids));
    if (used - before < kStep.count() / 10) break;
  }
  return used;
}

// The server's CPU time for each of the `calls` that `load` makes, with the handshakes.
Figure cpu_per_call(const Subject& subject, int64_t calls, const std::function<void()>& load) {
  const double before = cpu_when_idle(subject);
  load();
  return {(cpu_when_idle(subject) - before) / static_cast<double>(calls) * 1e6, "us"};
}

Figure cpu_per_call(const Subject& subject, int64_t calls, const Call& call) {
  return cpu_per_call(subject, calls, [&] { run(subject.administrator, kConnections, calls, call); });
}

std::string fetch(const Endpoint& endpoint, const std::string& path) {
  std::string body;
  run(endpoint, 1, 1, [&](Connection& x, int64_t) { return x.request("GET", path, "", "", &body); });
  return body;
}

void create_unless_present(const Endpoint& endpoint, const std::string& path, const std::string& body) {
  run(endpoint, 1, 1, [&](Connection& x, int64_t) {
    const int code = x.request("POST", path, kJson, body);
    return code == 409 ? 200 : code;
  });
}

size_t occurrences(const std::string& text, std::string_view part) {
  size_t count = 0;
  for (size_t at = text.find(part); at != std::string::npos; at = text.find(part, at + 1)) ++count;
  return count;
}

void measure_gets(const Subject& subject, Figures& figures) {
  const Call get = [](Connection& x, int64_t n) { return x.request("GET", map_path(n % kFirstObjects)); };
  figures["lone_get_p50"] = median_of(run(subject.administrator, 1, kGets / 10, get));
  figures["get_cpu"] = cpu_per_call(subject, kGets, get);
}

void measure_long_lists(const Subject& subject, const std::string& path, Figures& figures) {
  const Call list = [&](Connection& x, int64_t) { return x.request("GET", path); };
  figures["list_cpu"] = cpu_per_call(subject, kLongLists, [&] {
    figures["list_p50"] = median_of(run(subject.administrator, kListConnections, kLongLists, list));
  });
}

Answers measure_config_maps(const Subject& subject, Figures& figures) {
  const Endpoint& client = subject.administrator;
  const Data data = subject.data;
  const auto create_from = [data](int64_t first) -> Call {
    return [=](Connection& x, int64_t n) { return x.request("POST", kLoadMaps, kJson, load_map(first + n, 0, data)); };
  };
  create_unless_present(client, "/api/v1/namespaces", named("Namespace", "load"));
  run(client, kConnections, kFirstObjects, create_from(0));
  figures["lone_create_p50"] = median_of(run(client, 1, kLoneCreates, create_from(kObjects)));
  run(client, 1, kLoneCreates, [](Connection& x, int64_t n) { return x.request("DELETE", map_path(kObjects + n)); });
  run(client, kListConnections, kShortLists, [](Connection& x, int64_t) { return x.request("GET", kLoadMaps); });
  figures["create_cpu"] = cpu_per_call(subject, kObjects - kFirstObjects, create_from(kFirstObjects));
  Answers answers{.object = fetch(client, map_path(0)), .list = {}};
  measure_gets(subject, figures);
  figures["patch_cpu"] = cpu_per_call(subject, kUpdates, [](Connection& x, int64_t n) {
    return x.request("PATCH", map_path(n % kFirstObjects), "application/merge-patch+json",
                     R"({"data":{"seq":")" + std::to_string(n + 1) + "\"}}");
  });
  figures["put_cpu"] = cpu_per_call(subject, kUpdates, [data](Connection& x, int64_t n) {
    return x.request("PUT", map_path(n % kFirstObjects), kJson, load_map(n % kFirstObjects, n + 1, data));
  });
  measure_long_lists(subject, kLoadMaps, figures);
  figures["memory"] = {rss_mb(subject.pids), "MB"};

  answers.list = fetch(client, kLoadMaps);
  CHECK(occurrences(answers.list, R"("payload":")") == kObjects);
  CHECK(occurrences(answers.list, R"("managedFields":)") >= kObjects);
  return answers;
}

// Each node writes the status of its own pods, on one connection.
void measure_pod_status(const Subject& subject, Figures& figures) {
  const Endpoint& client = subject.administrator;
  create_unless_present(client, kNamespace + "/serviceaccounts", named("ServiceAccount", "default"));
  std::vector<Endpoint> nodes;
  for (int node = 0; node < kNodes; ++node) {
    nodes.push_back(subject.node(node_name(node)));
    create_unless_present(nodes.back(), "/api/v1/nodes", named("Node", node_name(node)));
  }
  figures["pod_create_cpu"] = cpu_per_call(subject, kNodes * kPodsEach, [](Connection& x, int64_t n) {
    return x.request("POST", kNamespace + "/pods", kJson, bound_pod(n));
  });
  const auto report_pods = [&](int node) {
    run(nodes[node], 1, kPodsEach * kStatusWritesEach, [node](Connection& x, int64_t n) {
      const int64_t pod = n % kPodsEach;
      return x.request("PATCH", kNamespace + "/pods/" + pod_name(node * kPodsEach + pod) + "/status",
                       "application/strategic-merge-patch+json", running_status(node, pod, n >= kPodsEach));
    });
  };
  figures["pod_status_cpu"] = cpu_per_call(subject, kNodes * kPodsEach * kStatusWritesEach, [&] {
    std::vector<std::jthread> threads;
    for (int node = 0; node < kNodes; ++node) threads.emplace_back(report_pods, node);
  });
  CHECK(occurrences(fetch(client, kNamespace + "/pods"), R"("ready":true)") == kNodes * kPodsEach);
}

// One write and fdatasync after another. Writes to blocks that the file already has need no journal commit.
Figure bare_sync(const std::string& path, const std::string& bytes) {
  const int fd = open(path.c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
  REQUIRE(fd >= 0);
  std::vector<double> latencies;
  for (int i = 0; i < kLoneCreates; ++i) {
    const TimePoint start = now();
    const bool is_durable = write(fd, bytes.data(), bytes.size()) == std::ssize(bytes) && fdatasync(fd) == 0;
    latencies.push_back(seconds_since(start));
    CHECK(is_durable);
  }
  close(fd);
  return median_of(latencies);
}

Endpoint join_as_node(test::Cluster& cluster, const std::string& token, const std::string& name) {
  std::string text;
  run({cluster.server.netns(), Target::anonymous()}, 1, 1, [&](Connection&, int64_t) {
    return Connection(Target::anonymous(), token)
        .request("POST", "/v1-skerry/join", kJson,
                 R"({"nodeName":")" + name + R"(","nodePassword":")" + std::string(32, 'a') + "\"}", &text);
  });
  const Json answer = json::parse_json(text).value_or(Json());
  return {cluster.server.netns(),
          Target::with_certificate(json::str(answer, "clientCertificate"), json::str(answer, "clientKey"))};
}

// A whole server, with its controllers, scheduler and node. The peer runs none of these.
Answers measure_skerry(Data data, Figures& figures, Figures& floors) {
  test::Cluster cluster({"--node-monitor-grace-period=1h"});
  const std::string token = cluster.token();
  const Subject subject{.administrator = {cluster.server.netns(), Target::from_kubeconfig(cluster.server.kubeconfig())},
                        .pids = skerry_processes(cluster.server.dir()),
                        .node = [&](const std::string& name) { return join_as_node(cluster, token, name); },
                        .data = data};
  REQUIRE(!subject.pids.empty());
  const std::string file = cluster.server.dir() + "/bare-sync";
  floors["append"] = bare_sync(file, load_map(0, 0));
  floors["overwrite"] = bare_sync(file, load_map(0, 1));
  Answers answers = measure_config_maps(subject, figures);
  if (data == Data::kEqual) measure_pod_status(subject, figures);
  // A recorder that has paused has left out work.
  CHECK(occurrences(fetch(subject.administrator, kQuietTimeline), "Overloaded") == 0);
  return answers;
}

Figures measure_kubernetes(const std::string& programs, Data data) {
  PeerMachine machine;
  const Subject subject{
      .administrator = start_kubernetes(machine, programs),
      .pids = machine.pids(),
      .node = [&](const std::string& name) { return machine.client("/O=system:nodes/CN=system:node:" + name); },
      .data = data};
  Figures figures;
  measure_config_maps(subject, figures);
  if (data == Data::kEqual) measure_pod_status(subject, figures);
  return figures;
}

Figures measure_nginx(const std::string& program, const Answers& answers) {
  PeerMachine machine;
  const Subject subject{
      .administrator = start_nginx(machine, program, answers.object, answers.list), .pids = machine.pids(), .node = {}};
  CHECK((fetch(subject.administrator, map_path(0)) == answers.object));
  CHECK((fetch(subject.administrator, "/list") == answers.list));
  Figures figures;
  measure_gets(subject, figures);
  measure_long_lists(subject, "/list", figures);
  return figures;
}

void print_figure(const std::string& name, const std::string& side, const Figure& figure) {
  print("kubernetes_" + name + "_" + side, figure.value, figure.unit);
}

std::string variable(const char* name) {
  const char* value = getenv(name);
  return value != nullptr ? value : "";
}

}  // namespace

TEST_CASE("kubernetes") {
  Figures ours, floors, peer, nginx;
  const Answers answers = measure_skerry(Data::kEqual, ours, floors);
  if (const std::string program = variable("BENCH_NGINX"); !program.empty()) nginx = measure_nginx(program, answers);
  if (const std::string programs = variable("BENCH_KUBERNETES"); !programs.empty()) {
    peer = measure_kubernetes(programs, Data::kEqual);
    Figures distinct, unused_floors;
    measure_skerry(Data::kDistinct, distinct, unused_floors);
    for (const auto& [name, figure] : distinct) ours["distinct_" + name] = figure;
    for (const auto& [name, figure] : measure_kubernetes(programs, Data::kDistinct)) peer["distinct_" + name] = figure;
  }

  for (const auto& [name, figure] : ours) {
    print_figure(name, "skerry", figure);
    if (const auto other = peer.find(name); other != peer.end()) {
      print_figure(name, "peer", other->second);
      print_figure(name, "lead", {other->second.value / figure.value, "x"});
    }
    if (const auto other = nginx.find(name); other != nginx.end()) {
      print_figure(name, "nginx", other->second);
      print_figure(name, "over_nginx", {figure.value / other->second.value, "x"});
    }
  }
  for (const auto& [name, floor] : floors) {
    print_figure("lone_create_p50", name, floor);
    print_figure("lone_create_p50", "over_" + name, {ours.at("lone_create_p50").value / floor.value, "x"});
  }
}
