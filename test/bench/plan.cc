// `skerry hub plan` for 10,000 sites with 50 applications each, from the commits' trees to the text.
//
// An application is a Deployment, a Service, a ServiceAccount and a ConfigMap. 25 are the same everywhere, 10 are
// kustomizations with an overlay for each of 8 regions, 10 are charts with the region's values; 4 sets of manifests and
// one chart take values from each site's own file. Sites have 20 different sets of policies, and each its own room.
#include <doctest/doctest.h>
#include <sys/resource.h>

#include "delivery/fleet/plan/report.h"
#include "delivery/fleet/plan/what_if.h"
#include "harness/process.h"
#include "lib/json/yaml.h"
#include "lib/tree/tree.h"
#include "measure.h"

namespace skerry::bench::plan {

constexpr int kSites = 10000, kApplications = 50, kRegions = 8, kRuleSets = 20;

constexpr const char* kManifests = R"(apiVersion: apps/v1
kind: Deployment
metadata:
  name: NAME
spec:
  selector:
    matchLabels:
      app: NAME
  template:
    metadata:
      labels:
        app: NAME
    spec:
      serviceAccountName: NAME
      containers:
      - name: main
        image: example.com/NAME:VERSION
        ports:
        - containerPort: 8080
        env:
        - name: PLACE
          value: IN_POD
        readinessProbe:
          httpGet: {path: /ready, port: 8080}
        resources:
          requests: {cpu: VERSION0m, memory: 32Mi}
---
apiVersion: v1
kind: Service
metadata:
  name: NAME
spec:
  selector:
    app: NAME
  ports:
  - port: 8080
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: NAME
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: NAME
data:
  place: IN_MAP
  release: "VERSION"
)";

constexpr const char* kRules = R"(
version: v1.36.0
kinds: {v1: [Service, ServiceAccount, ConfigMap], apps/v1: [Deployment]}
objects:
- {apiVersion: v1, kind: Namespace, metadata: {name: default, labels: {pod-security.kubernetes.io/enforce: baseline}}}
- {apiVersion: v1, kind: ResourceQuota, metadata: {name: q, namespace: default}, spec: {hard: {cpu: LIMIT}}}
- apiVersion: admissionregistration.k8s.io/v1
  kind: ValidatingAdmissionPolicy
  metadata: {name: p}
  spec:
    matchConstraints: {resourceRules: [{apiGroups: [''], apiVersions: [v1], operations: ['*'], resources: [pods]}]}
    validations:
    - expression: object.spec.containers.all(c, c.image.startsWith('example.com/'))
- apiVersion: admissionregistration.k8s.io/v1
  kind: ValidatingAdmissionPolicyBinding
  metadata: {name: p}
  spec: {policyName: p, validationActions: [Deny]}
)";

std::string filled(std::string text, const std::map<std::string, std::string>& words) {
  for (const auto& [word, with] : words)
    for (size_t at; (at = text.find(word)) != text.npos;) text.replace(at, word.size(), with);
  return text;
}

// Each application whose number `every` divides has a new version; 0: none.
tree::Tree commit(int every) {
  std::map<std::string, std::string> files;
  std::string& fleet = files["fleet.yaml"] = "siteValues: sites\ngroups:\n";
  for (int r = 0; r < kRegions; ++r)
    fleet += filled("- {sites: region=rR, values: {depot: depot-R}}\n", {{"R", std::to_string(r)}});
  for (int s = 0; s < kSites; ++s)
    files["sites/shop-" + std::to_string(s) + ".yaml"] = filled(
        "address: S High Street\nnumber: S\n", {{"S ", std::to_string(s) + " "}, {"S\n", std::to_string(s) + "\n"}});
  fleet += "applications:\n";
  for (int a = 0; a < kApplications; ++a) {
    const std::string name = "app-" + std::to_string(a), version = every && a % every == 0 ? "2" : "1";
    const auto manifests = [&](const std::string& called, const char* in_pod, const char* in_map) {
      return filled(kManifests, {{"NAME", called}, {"VERSION", version}, {"IN_POD", in_pod}, {"IN_MAP", in_map}});
    };
    fleet += "- name: " + name + "\n  path: " + name;
    if (a < 29) {
      files[name + "/all.yaml"] =
          manifests(name, a == 0 ? "${values.number}" : "shop", a < 4 ? "${values.address}" : "shop");
    } else if (a < 39) {
      fleet += "/${site.labels.region}";
      files[name + "/base/all.yaml"] = manifests(name, "shop", "shop");
      files[name + "/base/kustomization.yaml"] = "resources: [all.yaml]";
      for (int r = 0; r < kRegions; ++r)
        files[name + "/r" + std::to_string(r) + "/kustomization.yaml"] =
            "resources: [../base]\ncommonAnnotations: {region: r" + std::to_string(r) + "}";
    } else {
      fleet += filled("\n  helm: {values: {place: '${values.X}'}}", {{"X", a == 49 ? "address" : "depot"}});
      files[name + "/Chart.yaml"] = "{apiVersion: v2, name: chart, version: 1.0.0}";
      files[name + "/templates/_helpers.tpl"] =
          R"({{define "name"}}{{.Release.Name | trunc 63 | trimSuffix "-"}}{{end}})";
      files[name + "/templates/all.yaml"] = manifests(R"({{include "name" .}})", "shop", "{{quote .Values.place}}");
    }
    fleet += "\n";
  }
  return tree::Tree::of(std::move(files));
}

// One in a hundred is full.
std::vector<fleet::PlannedSite> sites() {
  std::vector<fleet::PlannedSite> all;
  Json room =
      *json::parse_yaml("{nodes: 1, allocatable: &a {cpu: 4000, memory: 4000000000000, pods: 110000}, largest: *a}");
  for (int s = 0; s < kSites; ++s) {
    const auto rules = s >= kRuleSets ? all[s % kRuleSets].profile.rules
                                      : *fleet::SiteRules::parse(json::dump(
                                            *json::parse_yaml(filled(kRules, {{"LIMIT", std::to_string(4 + s)}}))));
    room["taken"]["cpu"] = s % 100 == 0 ? 4000 : 500 + s / 5;
    all.push_back({{"shop-" + std::to_string(s), {{"region", "r" + std::to_string(s / kRuleSets % kRegions)}}, rules},
                   json::dump(room),
                   "before"});
  }
  return all;
}

TEST_CASE("plan") {
  const auto all = sites();
  const tree::Tree before = commit(0);
  const render::IsolatedRenderer renderer(render::Limits::for_memory(2ULL << 30),
                                          {test::skerry(), render::kChildCommand});
  for (const auto& [name, every] : {std::pair{"plan_five_applications", 10}, {"plan_all_applications", 1}}) {
    const tree::Tree after = commit(every);
    const TimePoint began = now();
    const Json report =
        fleet::what_if("after", **fleet::Layout::read(after, "fleet.yaml", &renderer), all,
                       [&](const std::string&) { return fleet::Layout::read(before, "fleet.yaml", &renderer); });
    const std::string text = fleet::plan_as_text(report);
    print(name, seconds_since(began), "s");
    REQUIRE_MESSAGE(text.starts_with("after: 10000 of 10000 sites would change, 100 would break"),
                    text.substr(0, 2000));
    REQUIRE(std::ssize(report["changes"]) == kApplications / every);
  }
  rusage usage{};
  getrusage(RUSAGE_SELF, &usage);
  print("plan_peak_memory", static_cast<double>(usage.ru_maxrss) / 1024, "MB");
}

}  // namespace skerry::bench::plan
