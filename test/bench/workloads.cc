// Jobs, StatefulSets and claims: from their creation until their pods have done what they are for.
#include <doctest/doctest.h>

#include <future>
#include <set>

#include "../bench/http.h"
#include "../bench/measure.h"
#include "../harness/cluster.h"
#include "kube/api/pod.h"

using namespace skerry;
using namespace skerry::bench;

namespace {

// One collection of the namespace default, watched from the start.
class WatchedKind {
 public:
  WatchedKind(const Target& target, const std::string& api, const std::string& resource)
      : path_(api + "/namespaces/default/" + resource), requests_(target), watch_(target) {
    REQUIRE(watch_.start_watch(path_ + "?watch=1&timeoutSeconds=120") == 200);
  }
  void create(const std::string& name, const Json& spec) {
    const Json object = {{"metadata", {{"name", name}}}, {"spec", spec}};
    REQUIRE(requests_.request("POST", path_, "application/json", object.dump()) == 201);
  }
  // Until so many of its objects have been seen in that state, since the start.
  void await(size_t count, bool (*reached)(const Json&)) {
    for (std::string_view line; done_.size() < count;) {
      REQUIRE(watch_.read_line(line));
      const Json object = Json::parse(line)["object"];
      if (reached(object)) done_.insert(json::str(object, {"metadata", "name"}));
    }
  }

 private:
  const std::string path_;
  Connection requests_, watch_;
  std::set<std::string> done_;
};

Json pod_that_runs(const std::vector<std::string>& command) {
  const Json container = {{"name", "c"}, {"image", "skerry.local/busybox:1"}, {"command", command}};
  return {{"terminationGracePeriodSeconds", 0}, {"containers", Json::array({container})}};
}

void measure_claims(const Target& target) {
  WatchedKind claims(target, "/api/v1", "persistentvolumeclaims"), pods(target, "/api/v1", "pods");
  const Json claim = Json::parse(R"({"accessModes":["ReadWriteOnce"],"resources":{"requests":{"storage":"100Mi"}}})");
  Json pod = pod_that_runs({"sleep", "1000000"});
  pod["containers"][0]["volumeMounts"][0] = {{"name", "data"}, {"mountPath", "/data"}};
  std::vector<double> times;
  for (size_t i = 1; i <= 10; ++i) {
    const std::string name = "data-" + std::to_string(i);
    pod["volumes"][0] = {{"name", "data"}, {"persistentVolumeClaim", {{"claimName", name}}}};
    const TimePoint start = now();
    claims.create(name, claim);
    pods.create(name, pod);
    pods.await(i, api::is_pod_ready);
    times.push_back(seconds_since(start));
  }
  print_latency("claim_to_mounted", times);
}

void measure_stateful_set(const Target& target) {
  WatchedKind sets(target, "/apis/apps/v1", "statefulsets");
  Json spec = {{"replicas", 10}};
  spec["selector"]["matchLabels"]["app"] = spec["template"]["metadata"]["labels"]["app"] = "set";
  spec["template"]["spec"] = pod_that_runs({"sleep", "1000000"});
  const TimePoint start = now();
  sets.create("set", spec);
  sets.await(1, [](const Json& set) { return json::integer(set, {"status", "readyReplicas"}) == 10; });
  print("stateful_set_10_ready", seconds_since(start), "s");
}

void measure_jobs(const Target& target) {
  constexpr size_t kCount = 50;
  WatchedKind jobs(target, "/apis/batch/v1", "jobs");
  Json spec;
  spec["template"]["spec"] = pod_that_runs({"true"});
  spec["template"]["spec"]["restartPolicy"] = "Never";
  const TimePoint start = now();
  for (size_t i = 0; i < kCount; ++i) jobs.create("job-" + std::to_string(i), spec);
  jobs.await(kCount, [](const Json& job) { return api::condition_is_true(job, "Complete"); });
  print("jobs_completed", kCount / seconds_since(start), "/s");
}

}  // namespace

TEST_CASE("workloads") {
  test::Cluster c;
  const Target target = Target::from_kubeconfig(c.server.kubeconfig());
  std::async(std::launch::async, [&] {
    enter_netns(c.server.netns());
    measure_claims(target);
    measure_stateful_set(target);
    measure_jobs(target);
  }).get();
}
