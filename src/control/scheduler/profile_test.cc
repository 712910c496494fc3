#include "control/scheduler/profile.h"

#include <doctest/doctest.h>

#include "control/scheduler/test_objects.h"

using namespace skerry;
using namespace skerry::scheduler;
using namespace skerry::scheduler::test;

namespace {
Result<std::vector<Profile>> configured(const std::string& fields) {
  return parse_profiles(*json::parse_yaml(
      "{apiVersion: kubescheduler.config.k8s.io/v1, kind: KubeSchedulerConfiguration, " + fields + "}"));
}
std::string with_args(const std::string& plugin, const std::string& args) {
  return "pluginConfig: [{name: " + plugin + ", args: {" + args + "}}]";
}
}  // namespace

TEST_CASE("profiles: each setting changes where a pod goes") {
  World w;
  w.node("empty");
  w.node("half", "{metadata: {labels: {disk: ssd}}}");
  w.place(1, make_pod("x", "{resources: {requests: {cpu: 2, memory: 4Gi}}}"));
  const std::string ssd = "{matchExpressions: [{key: disk, operator: Exists}]}";
  const std::string likes_ssd =
      "{affinity: {nodeAffinity: {preferredDuringSchedulingIgnoredDuringExecution: [{weight: 1, preference: " + ssd +
      "}]}}}";
  const struct {
    std::string profile, pod, want;
  } rows[] = {
      {with_args("NodeResourcesFit", "scoringStrategy: {type: MostAllocated}"), "{}", "half"},
      {with_args("NodeResourcesFit",
                 "scoringStrategy: {type: RequestedToCapacityRatio, requestedToCapacityRatio: {shape: [{utilization: "
                 "0, score: 0}, {utilization: 50, score: 10}, {utilization: 100, score: 0}]}}"),
       "{}", "half"},
      {with_args("NodeResourcesFit", "ignoredResourceGroups: [a.example]"), "{overhead: {a.example/b: 1}}", "empty"},
      {with_args("NodeAffinity",
                 "addedAffinity: {requiredDuringSchedulingIgnoredDuringExecution: {nodeSelectorTerms: [" + ssd + "]}}"),
       "{}", "half"},
      {with_args("PodTopologySpread",
                 "defaultingType: List, defaultConstraints: [{maxSkew: 1, topologyKey: disk, whenUnsatisfiable: "
                 "DoNotSchedule}]"),
       "{}", "half"},
      {"plugins: {score: {disabled: [{name: '*'}], enabled: [{name: NodeResourcesFit}]}}", likes_ssd, "empty"},
      {"plugins: {multiPoint: {enabled: [{name: NodeResourcesFit, weight: 9}]}}", likes_ssd, "empty"},
      {"plugins: {filter: {disabled: [{name: NodeAffinity}]}}", "{nodeSelector: {disk: ssd}}", "empty"},
  };
  for (auto& row : rows) {
    CAPTURE(row.profile);
    const PodPtr pod = make_pod("p", row.pod, "{ownerReferences: [{uid: r, controller: true}]}");
    w.profile = Profile();
    CHECK(w.where(pod) != row.want);
    const auto profiles = configured("profiles: [{" + row.profile + "}]");
    REQUIRE(profiles);
    w.profile = profiles->front();
    CHECK(w.where(pod) == row.want);
  }
}

TEST_CASE("profiles: what is wrong or not supported is refused by name") {
  const std::pair<std::string, const char*> rows[] = {
      {"extenders: [{urlPrefix: x}]", "extenders: not supported"},
      {"profiles: 1", "profiles: must be a list"},
      {"profiles: [{}, {}]", "profiles[1]: a second profile"},
      {"percentageOfNodesToScore: 101", "must be a number from 0 to 100"},
      {"profiles: [{plugins: {filter: {enabled: [{name: ImageLocality}]}}}]", "there is no plugin \"ImageLocality\""},
      {"profiles: [{plugins: {multiPoint: {disabled: [{name: PrioritySort}]}}}]", "cannot be disabled"},
      {"profiles: [{" + with_args("NodeResourcesFit", "scoringStrategy: {type: RequestedToCapacityRatio}") + "}]",
       "shape: needs at least one point"},
  };
  for (auto& row : rows) {
    const auto profiles = configured(row.first);
    REQUIRE(!profiles);
    CHECK_MESSAGE(profiles.error().message.find(row.second) != std::string::npos, profiles.error().message);
  }
}
