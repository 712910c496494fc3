#include "delivery/gitops/applications/tool_rules.h"

#include <doctest/doctest.h>

#include "delivery/gitops/applications/blockers.h"
#include "delivery/gitops/applications/job_results.h"
#include "delivery/gitops/applications/release.h"
#include "delivery/gitops/applications/retry.h"
#include "delivery/gitops/applications/takeover.h"
#include "lib/json/yaml.h"

namespace skerry::gitops {
namespace {

std::string steps_of_tool(const char* tool, const char* occasion) {
  const Json objects = *json::parse_yaml(R"([
    {apiVersion: v1, kind: Pod, metadata: {name: a, annotations: {helm.sh/hook: pre-install}}},
    {apiVersion: v1, kind: Secret, metadata: {name: b, annotations: {helm.sh/hook: pre-install}}},
    {apiVersion: v1, kind: Pod, metadata: {name: c, annotations: {argocd.argoproj.io/sync-wave: '-1'}}},
    {apiVersion: v1, kind: Secret, metadata: {name: d}},
    {apiVersion: v1, kind: Pod, metadata: {name: e, annotations: {argocd.argoproj.io/hook: PostSync}}}])");
  Release release = *Release::of(objects.get<std::vector<Json>>());
  release.interpret(rules_named(tool));
  std::string text;
  for (const ReleaseStep& step : steps_of(release, occasion, rules_named(tool))) {
    text += step.kind == ReleaseStep::kWave ? "(" : step.kind == ReleaseStep::kHook ? "run(" : "clear(";
    for (const Release::Item* item : step.items) text += item->id.name;
    text += ") ";
  }
  return text;
}

TEST_CASE("tool rules: each tool has its own steps, and a run of an earlier version keeps those that it had") {
  CHECK(steps_of_tool("", "install") == "() run(b) run(a) clear(ba) (c) (d) run(e) clear(e) ");
  CHECK(steps_of_tool("HelmRelease", "install") == "() run(a) run(b) clear(ab) (dce) ");
  CHECK(steps_of_tool("ArgoCD", "install") == "() run(b) run(a) (c) (d) run(e) clear(ba) clear(e) ");
  CHECK(steps_of_tool("Skerry", "restore") == "() run(b) clear(b) (c) (d) ");
}

TEST_CASE("blockers: a workload fits an empty node by its labels, taints and size") {
  const Json workload = *json::parse_yaml(R"({apiVersion: apps/v1, kind: Deployment, spec: {template: {spec: {
    nodeSelector: {room: shop}, containers: [{resources: {requests: {cpu: '1'}, limits: {cpu: '9', memory: 1Gi}}}]}}}})");
  const std::pair<const char*, bool> cases[] = {{"{}", true},
                                                {"{metadata: {labels: {room: office}}}", false},
                                                {"{spec: {unschedulable: true}}", false},
                                                {"{spec: {taints: [{key: a, effect: NoSchedule}]}}", false},
                                                {"{status: {allocatable: {cpu: 900m}}}", false},
                                                {"{status: {allocatable: {memory: null}}}", false}};
  for (const auto& c : cases) {
    Json node = *json::parse_yaml("{metadata: {labels: {room: shop}}, status: {allocatable: {cpu: '1', memory: 2Gi}}}");
    node.merge_patch(*json::parse_yaml(c.first));
    CHECK_MESSAGE(fits_empty_node(workload, node) == c.second, std::string(c.first));
  }
}

TEST_CASE("retry: the delay grows to its maximum, until the limit is reached") {
  const struct {
    const char* policy;
    bool installing;
    int64_t retries, seconds;
  } cases[] = {{"{}", false, 0, -1},
               {"{limit: 3}", true, 2, 20},
               {"{limit: 3}", false, 3, -1},
               {"{limit: -1}", false, 100000, 180},
               {"{installLimit: 1}", true, 0, 5},
               {"{installLimit: 1}", false, 0, -1},
               {"{limit: 9, backoff: {duration: 0s, factor: 3}}", false, 2, 9}};
  for (const auto& c : cases) {
    const auto delay = retry_delay(*json::parse_yaml(c.policy), c.installing, c.retries);
    CHECK_MESSAGE((delay ? delay->count() : -1) == c.seconds, std::string(c.policy));
  }
}

TEST_CASE("job results: those of the release and the newest others are stored") {
  JobResults results;
  results.set("failed", {Health::kDegraded, "", true});
  for (int i = 0; i < 40; ++i) results.set(std::to_string(i), {});
  results.trim({"failed"}, WallTime());
  results = JobResults::from_json(results.to_json());
  CHECK(results.find("failed").value_or(Health()).final);
  CHECK(!results.find("7"));
  CHECK(results.find("8"));
}

TEST_CASE("placeholders: an empty caBundle is left to the controller that has filled it in") {
  const Json manifest = *json::parse_yaml("{webhooks: [{name: a, clientConfig: {caBundle: '', url: ''}}]}");
  const std::string fields = R"({"f:webhooks":{"k:{\"name\":\"a\"}":{"f:clientConfig":{"f:caBundle":{},"f:url":{}}}}})";
  Json wanted = manifest;
  drop_filled_placeholders(wanted, {{{"kubectl-edit", "v1", "", false}, "", fields}});
  CHECK(json::dump(wanted) == json::dump(manifest));
  drop_filled_placeholders(wanted, {{{"cainjector", "v1", "", false}, "", fields}});
  CHECK(json::dump(wanted["webhooks"][0]["clientConfig"]) == R"({"url":""})");
}

TEST_CASE("job results: a moved Job stays completed, unless its new Application has dropped it since") {
  JobResults former, heir;
  former.set("seed", Health());
  former.trim({}, WallTime());
  former = JobResults::from_json(former.to_json());
  CHECK(heir.inherit(former, "seed"));
  CHECK(JobResults::from_json(heir.to_json()).is_inherited("seed"));
  heir.settle("seed");
  heir.trim({}, WallTime(std::chrono::hours(1)));
  CHECK_FALSE(heir.inherit(former, "seed"));
}

}  // namespace
}  // namespace skerry::gitops
