// What the API's greater features cost: server-side apply, validation, managedFields, definitions of custom kinds.
#include <doctest/doctest.h>

#include "../bench/drive.h"
#include "../bench/measure.h"
#include "lib/json/yaml.h"

using namespace skerry;
using namespace skerry::bench;
using test::Cluster;

namespace {

const char* const kDefinition = "test/bench/definition.yaml";
const std::string kPods = "/api/v1/namespaces/default/pods";

const char* const kPolicy = R"yaml(
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata: {name: orderly}
spec:
  matchConstraints:
    resourceRules: [{apiGroups: [""], apiVersions: [v1], operations: [CREATE], resources: [configmaps]}]
  validations:
  - expression: "has(object.metadata.labels) && 'app' in object.metadata.labels"
  - expression: "object.metadata.name.matches('^[a-z]+-[0-9]+$')"
  - expression: "object.data.all(key, size(object.data[key]) <= 4096)"
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata: {name: orderly}
spec: {policyName: orderly, validationActions: [Deny]}
)yaml";

std::string backup(int64_t n) {
  return R"({"apiVersion":"bench.example/v1","kind":"Backup","metadata":{"name":"b-)" + std::to_string(n) +
         R"("},"spec":{"interval":"1h30m","keep":{"most":7},"tags":{"shop":"17"},"sources":[)"
         R"({"name":"sales","path":"/data/sales","exclude":["*.tmp"]},{"name":"stock","path":"/data/stock"}],)"
         R"("target":{"url":"https://buckets.example/shop","secretRef":{"name":"bucket"}},"note":")" +
         std::string(800, 'x') + "\"}}";
}

// No scheduler takes it, so that nobody else writes to it.
std::string pod(const std::string& name) {
  return R"({"apiVersion":"v1","kind":"Pod","metadata":{"name":")" + name +
         R"(","labels":{"app":"bench"}},"spec":{"schedulerName":"none","containers":[{"name":"app","image":"till:1",)"
         R"("env":[{"name":"A","value":"b"}],"resources":{"requests":{"cpu":"10m"}},"ports":[{"containerPort":80}]}]}})";
}

std::string status(int64_t restarts) {
  return R"({"status":{"phase":"Running","conditions":[{"type":"Initialized","status":"True"},{"type":"Ready","status":")" +
         std::string(restarts % 2 == 0 ? "True" : "False") +
         R"("}],"containerStatuses":[{"name":"app","image":"till:1","state":{"running":{}},"restartCount":)" +
         std::to_string(restarts) + "}]}}";
}

// Returns how many calls were made.
int64_t measure(Cluster& c, const std::string& name, const Call& call) {
  const double before = cpu_seconds({c.server.process().pid()});
  double took = 0;
  const auto latencies = drive(c, 16, 2, INT64_MAX, call, &took);
  report(name, latencies, took);
  print(name + "_cpu", (cpu_seconds({c.server.process().pid()}) - before) / static_cast<double>(latencies.size()) * 1e6,
        "us");
  return std::ssize(latencies);
}

}  // namespace

TEST_CASE("writes") {
  Cluster c;
  auto create = [](const std::string& prefix) {
    return [prefix](Connection& x, int64_t n) {
      return x.request("POST", kConfigMaps, "application/json", config_map(prefix + std::to_string(n), "0"));
    };
  };
  auto apply = [](Connection& x, int64_t which, int64_t value) {
    const std::string name = "applied-" + std::to_string(which);
    return x.request("PATCH", kConfigMaps + "/" + name + "?fieldManager=bench", "application/apply-patch+yaml",
                     config_map(name, std::to_string(value)));
  };
  measure(c, "plain_create", create("plain-"));
  const int64_t made = measure(c, "apply_new", [&](Connection& x, int64_t n) { return apply(x, n, 0); });
  measure(c, "apply_change", [&](Connection& x, int64_t n) { return apply(x, n % made, n + 1); });

  c.apply(test::read_file(kDefinition));
  test::wait_for("the custom kind", [&] { return c.kubectl({"get", "backups"}).code == 0; });
  measure(c, "custom_create", [](Connection& x, int64_t n) {
    return x.request("POST", "/apis/bench.example/v1/namespaces/default/backups", "application/json", backup(n));
  });

  c.apply(kPolicy);
  test::wait_for("the policy", [&] {
    return c.kubectl({"create", "configmap", "odd", "--dry-run=server"}).err.find("orderly") != std::string::npos;
  });
  measure(c, "policy_create", create("checked-"));
}

TEST_CASE("status") {
  Cluster c;
  struct Side {
    std::string name;
    std::vector<double> latencies{};
    double cpu = 0;
  } with{"managed"}, without{"unmanaged"};
  for (const Side* side : {&with, &without})
    c.must({"create", "-f", "-"}, {.input = pod(side->name), .env = {}, .netns = {}});
  // Once they are reset, no account is kept until somebody applies.
  c.must({"patch", "pod", without.name, "--type=merge", "-p", R"({"metadata":{"managedFields":[{}]}})"});
  // In turns, so that whatever else the machine does hits both.
  constexpr int kTurns = 20, kWrites = 100;
  drive(c, 1, 600, 2 * kTurns, [&](Connection& x, int64_t turn) {
    Side& side = turn % 2 == 0 ? with : without;
    const double before = cpu_seconds({c.server.process().pid()});
    std::string answer;
    for (int i = 0; i < kWrites; ++i) {
      const TimePoint start = now();
      const int code = x.request("PATCH", kPods + "/" + side.name + "/status?fieldManager=node",
                                 "application/strategic-merge-patch+json", status(turn * kWrites + i), &answer);
      if (code != 200) return code;
      side.latencies.push_back(seconds_since(start));
    }
    side.cpu += cpu_seconds({c.server.process().pid()}) - before;
    CHECK((answer.find("f:containerStatuses") != std::string::npos) == (&side == &with));
    return 200;
  });
  for (const Side* side : {&with, &without}) print_latency("status_" + side->name, side->latencies);
  print("status_managed_slower", (percentile(with.latencies, 0.5) / percentile(without.latencies, 0.5) - 1) * 100, "%");
  print("status_managed_more_cpu", (with.cpu / without.cpu - 1) * 100, "%");
}

TEST_CASE("definitions") {
  Cluster c;
  constexpr int kDefinitions = 1000, kInGroup = 10;
  const auto model = json::parse_yaml(test::read_file(kDefinition));
  REQUIRE(model);
  auto group = [](int64_t n) { return "g" + std::to_string(n / kInGroup) + ".bench.example"; };
  auto plural = [](int64_t n) { return "backups" + std::to_string(n); };
  const double before = anonymous_mb({c.server.process().pid()});
  auto added_when_served = [&] {
    drive(c, 1, 600, kDefinitions, [&](Connection& x, int64_t n) {
      const std::string path = "/apis/" + group(n) + "/v1/" + plural(n);
      test::wait_for(path, [&] { return x.request("GET", path) == 200; });
      return 200;
    });
    return anonymous_mb({c.server.process().pid()}) - before;
  };
  drive(c, 2, 600, kDefinitions, [&](Connection& x, int64_t n) {
    Json definition = *model;
    definition["metadata"]["name"] = plural(n) + "." + group(n);
    definition["spec"]["group"] = group(n);
    definition["spec"]["names"] = {{"plural", plural(n)}, {"kind", "Backup" + std::to_string(n)}};
    return x.request("POST", "/apis/apiextensions.k8s.io/v1/customresourcedefinitions", "application/json",
                     json::dump(definition));
  });
  print("definition_size", static_cast<double>(json::dump(*model).size()) / 1024, "kB");
  print("definitions_memory", added_when_served(), "MB");
  c.server.stop();
  c.server.start_server();
  c.wait_node(c.server.name());
  print("definitions_memory_restarted", added_when_served(), "MB");
}
