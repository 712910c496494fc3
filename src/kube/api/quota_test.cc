#include "kube/api/quota.h"

#include <doctest/doctest.h>

#include "lib/base/strings.h"
#include "lib/json/yaml.h"

using namespace skerry;
using namespace skerry::api;

namespace {

Json read(const std::string& text) {
  auto value = json::parse_yaml(text);
  REQUIRE_MESSAGE(value, text);
  return std::move(*value);
}

// "cpu=2,pods=1"
std::string shown(const ResourceAmounts& amounts) {
  std::vector<std::string> parts;
  for (const auto& [name, amount] : amounts) parts.push_back(name + "=" + amount.to_string());
  return join(parts, ",");
}

}  // namespace

TEST_CASE("quota: what objects use, by all names that quotas limit") {
  constexpr int64_t now = 1'800'000'000;
  const std::string pod =
      "{spec: {containers: [{name: a, resources: {requests: {cpu: 100m, example.com/gpu: 1}, limits: {cpu: 1, "
      "example.com/gpu: 1}}}, {name: b, resources: {requests: {cpu: 100m, hugepages-2Mi: 4Mi}}}]}";
  struct Row {
    std::string resource, hard, object, expected;
  };
  for (const Row& row : std::vector<Row>{
           {"pods", "{pods: 1, cpu: 1, requests.cpu: 1, limits.cpu: 1, limits.memory: 1, count/pods: 1, secrets: 1}",
            pod + "}", "count/pods=1,cpu=200m,limits.cpu=1,pods=1,requests.cpu=200m"},
           {"pods", "{requests.example.com/gpu: 1, example.com/gpu: 1, hugepages-2Mi: 1, requests.hugepages-2Mi: 1}",
            pod + "}", "hugepages-2Mi=4Mi,requests.example.com/gpu=1,requests.hugepages-2Mi=4Mi"},
           {"pods", "{pods: 1, cpu: 1, count/pods: 1}", pod + ", status: {phase: Succeeded}}", "count/pods=1"},
           {"pods", "{pods: 1}",
            pod + ", metadata: {deletionTimestamp: \"2027-01-15T08:00:00Z\", deletionGracePeriodSeconds: 30}}",
            "pods=1"},
           {"pods", "{pods: 1}",
            pod + ", metadata: {deletionTimestamp: \"2027-01-15T07:59:00Z\", deletionGracePeriodSeconds: 30}}", ""},
           {"services", "{services: 1, services.nodeports: 1, services.loadbalancers: 1, count/services: 1}",
            "{spec: {type: NodePort, ports: [{port: 1}, {port: 2}]}}",
            "count/services=1,services=1,services.loadbalancers=0,services.nodeports=2"},
           {"services", "{services.nodeports: 1, services.loadbalancers: 1}",
            "{spec: {type: LoadBalancer, allocateLoadBalancerNodePorts: false, ports: [{port: 1}, {nodePort: 3}]}}",
            "services.loadbalancers=1,services.nodeports=1"},
           {"persistentvolumeclaims",
            "{requests.storage: 1, persistentvolumeclaims: 1, gold.storageclass.storage.k8s.io/requests.storage: 1, "
            "tin.storageclass.storage.k8s.io/persistentvolumeclaims: 1}",
            "{spec: {storageClassName: gold, resources: {requests: {storage: 2Gi}}}}",
            "gold.storageclass.storage.k8s.io/requests.storage=2Gi,persistentvolumeclaims=1,requests.storage=2Gi"},
           {"jobs.batch", "{count/jobs.batch: 1, pods: 1}", "{}", "count/jobs.batch=1"},
           {"secrets", "{secrets: 1, configmaps: 1}", "{}", "secrets=1"},
       }) {
    CAPTURE(row.hard);
    const Json hard = read(row.hard);
    CHECK(shown(quota_usage({{"status", {{"hard", hard}}}}, row.resource, read(row.object), now)) == row.expected);
    if (!row.expected.empty()) CHECK(counted_by_quota(hard).contains(row.resource));
  }
}

TEST_CASE("quota: scopes say which pods it is for") {
  const std::string plain = "{spec: {containers: [{name: a}]}}";
  struct Row {
    std::string spec, pod;
    bool expected;
  };
  auto by_class = [](const std::string& rest) {
    return "{scopeSelector: {matchExpressions: [{scopeName: PriorityClass, operator: " + rest + "}]}}";
  };
  const std::string high =
      "{spec: {priorityClassName: high, activeDeadlineSeconds: 5, containers: [{name: a, "
      "resources: {requests: {cpu: 1}}}], affinity: {podAffinity: "
      "{requiredDuringSchedulingIgnoredDuringExecution: [{namespaces: [b]}]}}}}";
  for (const Row& row : std::vector<Row>{
           {"{scopes: [BestEffort]}", plain, true},
           {"{scopes: [BestEffort]}", high, false},
           {"{scopes: [NotBestEffort, Terminating]}", high, true},
           {"{scopes: [NotTerminating]}", high, false},
           {"{scopes: [NotTerminating]}", plain, true},
           {"{scopes: [CrossNamespacePodAffinity]}", plain, false},
           {"{scopes: [CrossNamespacePodAffinity]}", high, true},
           {by_class("In, values: [high]"), high, true},
           {by_class("In, values: [low]"), high, false},
           {by_class("NotIn, values: [low]"), high, true},
           {by_class("NotIn, values: [low]"), plain, true},
           {by_class("Exists"), plain, false},
           {by_class("DoesNotExist"), plain, true},
       }) {
    CAPTURE(row.spec);
    const Json quota = {{"spec", read(row.spec)}, {"status", {{"hard", {{"pods", "5"}, {"secrets", "5"}}}}}};
    CHECK(quota_usage(quota, "pods", read(row.pod), 0).size() == row.expected);
    CHECK(quota_usage(quota, "secrets", Json(), 0).empty());  // scopes are for pods
  }
}

TEST_CASE("quota: charges, what is given back, and what Kubernetes says where there is not enough") {
  const Json quota = read(
      "{metadata: {name: q}, status: {hard: {pods: 3, requests.cpu: 1, limits.memory: 1Gi}, used: {pods: 2, "
      "requests.cpu: 700m, limits.memory: 0}}}");
  auto pod = [](const std::string& cpu, const std::string& phase = "Running") {
    return read("{spec: {containers: [{name: a, resources: {requests: {cpu: " + cpu +
                "}, limits: {memory: 1Mi}}}]}, status: {phase: " + phase + "}}");
  };
  const Json fits = pod("300m"), large = pod("301m"), ended = pod("300m", "Failed"),
             bare = read("{spec: {containers: [{name: a}, {name: b, resources: {requests: {cpu: 1}}}]}}");
  auto created = charge_quota(quota, {"pods", nullptr, &fits, 0});
  REQUIRE(created);
  CHECK(**created == read("{pods: \"3\", requests.cpu: \"1\", limits.memory: 1Mi}"));
  CHECK(charge_quota(quota, {"pods", nullptr, &large, 0}).error().message ==
        "exceeded quota: q, requested: requests.cpu=301m, used: requests.cpu=700m, limited: requests.cpu=1");
  CHECK(charge_quota(quota, {"pods", nullptr, &bare, 0}).error().message ==
        "failed quota: q: must specify limits.memory for: a,b; requests.cpu for: a");
  CHECK(!*charge_quota(quota, {"pods", &fits, &fits, 0}));
  CHECK(!*charge_quota(quota, {"secrets", nullptr, &fits, 0}));
  for (const Json* after : {&ended, static_cast<const Json*>(nullptr)})
    CHECK(**charge_quota(quota, {"pods", &fits, after, 0}) ==
          read("{pods: \"1\", requests.cpu: 400m, limits.memory: \"0\"}"));  // never below nothing
}
