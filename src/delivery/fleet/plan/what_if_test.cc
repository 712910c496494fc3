#include "delivery/fleet/plan/what_if.h"

#include <doctest/doctest.h>

#include "delivery/fleet/plan/report.h"
#include "lib/json/yaml.h"
#include "lib/tree/tree.h"

namespace skerry::fleet::what_if_test {

std::string object(const std::string& api_version, const std::string& kind, const std::string& name,
                   const std::string& rest = "") {
  return "---\n{apiVersion: " + api_version + ", kind: " + kind + ", metadata: {name: " + name + "}, " + rest + "}\n";
}

std::string till(const std::string& container = "", int replicas = 1, const std::string& label = "till") {
  return object("apps/v1", "Deployment", "till",
                "spec: {replicas: " + std::to_string(replicas) + ", selector: {matchLabels: {app: " + label +
                    "}}, template: {metadata: {labels: {app: " + label +
                    "}}, spec: {containers: [{name: c, image: i, " + container + "}]}}}");
}

std::string job(const std::string& container) {
  return object(
      "batch/v1", "Job", "j",
      "spec: {template: {spec: {restartPolicy: Never, containers: [{name: c, image: i, " + container + "}]}}}");
}

std::string cpu(const std::string& amount) { return "resources: {requests: {cpu: " + amount + "}}"; }

std::string widget_definition() {
  return object(
      "apiextensions.k8s.io/v1", "CustomResourceDefinition", "widgets.a.io",
      "spec: {group: a.io, scope: Cluster, names: {plural: widgets, kind: Widget}, versions: [{name: v1, served: "
      "true, storage: true, schema: {openAPIV3Schema: {type: object, properties: {size: {type: integer}}}}}]}");
}

// One node with two processors, of which one is taken.
PlannedSite site_with(const std::string& name, const std::string& objects = "") {
  Json rules = *json::parse_yaml(
      "{version: v1.36.0, kinds: {v1: [ConfigMap, Secret, Service, Namespace, ResourceQuota, PersistentVolumeClaim], "
      "apps/v1: [Deployment], batch/v1: [Job], apiextensions.k8s.io/v1: [CustomResourceDefinition]}}");
  rules["objects"] = *json::parse_yaml_stream(object("v1", "Namespace", "default") + objects);
  return {{name, {}, *SiteRules::parse(json::dump(rules))},
          json::dump(*json::parse_yaml("{nodes: 1, allocatable: &a {cpu: 2000, pods: 9000}, largest: *a, taken: {cpu: "
                                       "1000, 'quota default/q: cpu': 1000}}")),
          "before"};
}

// The application a changes, and b stays.
Json plan(const std::string& before, const std::string& after, const std::vector<PlannedSite>& sites,
          const std::string& stays = "") {
  const auto commit = [&](const std::string& text) {
    return Layout::read(
        tree::Tree::of({{"fleet.yaml", "applications: [{name: a, path: a.yaml}, {name: b, path: b.yaml}]"},
                        {"a.yaml", text},
                        {"b.yaml", stays}}));
  };
  return what_if("after", **commit(after), sites, [&](const std::string&) { return commit(before); });
}

TEST_CASE("what if: each way to break a site is found, and what is harmless is not") {
  const std::string admission = "admissionregistration.k8s.io/v1";
  const auto policy = [&](const std::string& resource, const std::string& expression) {
    return object(admission, "ValidatingAdmissionPolicy", "p",
                  "spec: {validations: [{expression: '" + expression +
                      "'}], matchConstraints: {resourceRules: [{apiGroups: ['*'], apiVersions: [v1], operations: "
                      "['*'], resources: [" +
                      resource + "]}]}}") +
           object(admission, "ValidatingAdmissionPolicyBinding", "p",
                  "spec: {policyName: p, validationActions: [Deny]}");
  };
  const auto claim = [](const std::string& size) {
    return object("v1", "PersistentVolumeClaim", "c",
                  "spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: " + size + "}}}");
  };
  const auto service = [](const std::string& spec) {
    return object("v1", "Service", "s", "spec: {ports: [{port: 80}], " + spec + "}");
  };
  const auto runtime_class = [](const std::string& name, const std::string& rest) {
    return object("node.k8s.io/v1", "RuntimeClass", name, rest);
  };
  const auto till_of_class = [](const std::string& name) {
    std::string text = till(cpu("1"));
    return text.insert(text.find("containers:"), "runtimeClassName: " + name + ", ");
  };
  const std::string baseline =
                        object("v1", "Namespace", "default, labels: {pod-security.kubernetes.io/enforce: baseline}"),
                    privileged = till("securityContext: {privileged: true}"),
                    quota = object("v1", "ResourceQuota", "q, namespace: default", "spec: {hard: {cpu: 1200m}}"),
                    limits = object("v1", "LimitRange", "l, namespace: default",
                                    "spec: {limits: [{type: Container, max: {cpu: 100m}}]}"),
                    widgets = widget_definition();
  const struct {
    std::string found, before, after, at_site = "", stays = "";
  } cases[] = {
      {"", "",
       till() + job("") + claim("1Gi") + service("clusterIP: None") + widgets + object("a.io/v1", "Widget", "w")},
      {"", claim("1Gi") + service(""), claim("2Gi") + service("type: NodePort")},
      {"", service("type: LoadBalancer"), service("")},
      {"", claim("1Gi"), ""},
      {"render!", "", "a: b: c"},
      {"schema!", "", till("imagee: x")},
      {"schema!", till(), till("", -1)},
      {"schema!", "", object("a.io/v1", "Widget", "w", "size: big"), "", widgets},
      {"immutable!", till(), till("", 1, "other")},
      {"immutable!", job(""), job("args: [a]")},
      {"immutable!", claim("2Gi"), claim("1Gi")},
      {"immutable!", service(""), service("clusterIP: None")},
      {"prune!", till(), ""},
      {"", till(cpu("1")), till(cpu("1"), 2)},
      {"capacity!", till(cpu("1")), till(cpu("1"), 3)},
      {"capacity?", till(cpu("1")), till(cpu("1500m"))},
      {"capacity!", "", job(cpu("3"))},
      {"capacity!", "", till("resources: {limits: {a.io/gpu: 1}}")},
      {"quota!", "", till(cpu("300m")), quota},
      {"quota!", "", till(), quota},
      {"", "", till(), quota + limits},
      {"quota!", "", object("v1", "ResourceQuota", "new", "spec: {hard: {pods: 1}}"), "", till("", 2)},
      {"policy!", "", till(cpu("200m")), limits},
      {"policy!", "", privileged, baseline},
      {"policy!", "", baseline, "", privileged},
      {"", baseline, object("v1", "Namespace", "default") + privileged, baseline},
      {"policy!", till("", 2), till(), policy("deployments", "object.spec.replicas >= oldObject.spec.replicas")},
      {"", till(), till("", 2), policy("deployments", "object.spec.replicas >= oldObject.spec.replicas")},
      {"policy!", "", till(), policy("pods", "false")},
      {"", "", till_of_class("vendor"), runtime_class("vendor", "handler: skerry-host")},
      {"policy!", "", till_of_class("vendor"), baseline + runtime_class("vendor", "handler: skerry-host")},
      {"capacity!", "", till_of_class("vm"), runtime_class("vm", "handler: skerry-vm, overhead: {podFixed: {cpu: 2}}")},
      {"api?", "", till_of_class("vm")},
      {"", "", till_of_class("gvisor")},
      {"api!", "", object("extensions/v1beta1", "Ingress", "i")},
      {"api!", "", object("v1", "ServiceAccount", "not-at-this-site")},
      {"api!", "", object("v1", "ConfigMap", "m, namespace: none")},
  };
  for (const auto& one : cases) {
    const Json report = plan(one.before, one.after, {site_with("s", one.at_site)}, one.stays);
    std::string found;
    for (const Json& finding : report["findings"])
      found += json::str(finding, "check") + (json::boolean(finding, "breaks") ? "!" : "?");
    CHECK_MESSAGE(found == one.found, one.after, plan_as_text(report));
  }
}

TEST_CASE("what if: sites that fare alike are told once, each by its own room") {
  std::vector<PlannedSite> sites{site_with("oslo"), site_with("rome"), site_with("bodo")};
  sites[1].room = R"({"nodes":0})";
  CHECK(plan_as_text(plan(till(), till("workingDir: '/${site.name}'"), sites)) ==
        R"(after: 3 of 3 sites would change, 1 would break.

Would break:
  capacity, at 1 site: rome
    it has no schedulable node

Changes:
  ~ a, at 3 sites: bodo, oslo, rome (they differ; shown for bodo)
    ~ Deployment.apps default/till
        spec.template.spec.containers[c].workingDir: (none) -> "/bodo"
)");
  CHECK(json::integer(plan(till(), "# words\n" + till(), sites), "changed") == 0);
}

// Minutes of work for each write.
PlannedSite costly_site() {
  const std::string admission = "admissionregistration.k8s.io/v1";
  std::string numbers = "[0";
  for (int i = 1; i < 50; ++i) numbers += "," + std::to_string(i);
  numbers += "]";
  std::string validations;
  for (int i = 0; i < 12; ++i)
    validations += "{expression: '" + numbers + ".all(a," + numbers + ".all(b," + numbers + ".all(c,a+b+c>=0)))'},";
  std::string rules = object(admission, "ValidatingAdmissionPolicy", "p",
                             "spec: {failurePolicy: Ignore, validations: [" + validations +
                                 "], matchConstraints: {resourceRules: [{apiGroups: ['*'], apiVersions: ['*'], "
                                 "operations: ['*'], resources: ['*']}]}}");
  for (int i = 0; i < 1200; ++i)
    rules += object(admission, "ValidatingAdmissionPolicyBinding", "b" + std::to_string(i),
                    "spec: {policyName: p, validationActions: [Warn]}");
  return site_with("costly", rules);
}

TEST_CASE("what if: a site whose rules take too long is told as unchecked, and the others are checked") {
  const Json report = plan("", till(cpu("3")), {costly_site(), site_with("plain")});
  std::map<std::string, int64_t> found;
  for (const Json& finding : report["findings"]) found[json::str(finding, "check")] += json::integer(finding, "sites");
  CHECK_MESSAGE((found == std::map<std::string, int64_t>{{"capacity", 1}, {"unchecked", 1}}), plan_as_text(report));
}

TEST_CASE("what if: it can be called off in the middle of a site") {
  const auto commit = [](const std::string& text) {
    return Layout::read(tree::Tree::of({{"fleet.yaml", "applications: [{name: a, path: a.yaml}]"}, {"a.yaml", text}}));
  };
  const auto report = [&](int allowed, int& asked) {
    return what_if(
        "after", **commit(till() + job("")), {site_with("s")}, [&](const std::string&) { return commit(""); },
        [&] { return ++asked <= allowed; });
  };
  int all = 0;
  CHECK(!report(1000, all).is_null());
  CHECK(all >= 3);  // the site and its two writes
  for (int allowed = 0; allowed < all; ++allowed) {
    int asked = 0;
    CHECK(report(allowed, asked).is_null());
  }
}

std::vector<PlannedSite> hundred_sites() {
  std::vector<PlannedSite> sites(100, site_with(""));
  for (size_t i = 0; i < sites.size(); ++i) sites[i].profile.name = "s" + std::to_string(100 + i);
  return sites;
}

TEST_CASE("what if: the report is the same with any number of threads") {
  std::vector<PlannedSite> sites = hundred_sites();
  for (size_t i = 0; i < sites.size(); i += 7) sites[i].room = R"({"nodes":0})";
  for (size_t i = 0; i < sites.size(); i += 9) sites[i].revision = i % 2 ? "" : "lost";
  // Two of the objects that all sites share are called as one of them is.
  const auto commit = [](const std::string& word) {
    return Layout::read(tree::Tree::of(
        {{"fleet.yaml", "applications: [{name: own, path: own.yaml}, {name: shared, path: shared.yaml}]"},
         {"own.yaml", till("workingDir: '/${site.name}/" + word + "'") + object("v1", "Secret", "s150", word + ": 1")},
         {"shared.yaml", object("v1", "ConfigMap", "s150", "data: {a: " + word + "}")}}));
  };
  const LayoutAt layout_at = [&](const std::string& revision) {
    return revision == "lost" ? Error(Reason::kNotFound, "it is lost") : commit("old");
  };
  const Json alone = what_if("after", **commit("new"), sites, layout_at, {}, 1);
  // Each application is added or changed, and s150's own change is taken for one that has its name in it.
  CHECK_MESSAGE(alone["changes"].size() == 5, plan_as_text(alone));
  CHECK_MESSAGE(alone["findings"].size() == 3, plan_as_text(alone));
  for (size_t threads : {2, 5}) CHECK(what_if("after", **commit("new"), sites, layout_at, {}, threads) == alone);

  std::atomic<int> asked{0};
  CHECK(what_if("after", **commit("new"), sites, layout_at, [&] { return ++asked < 60; }).is_null());
}

TEST_CASE("what if: each site is judged by its own objects, also when they are too many to be kept") {
  const std::vector<PlannedSite> sites = hundred_sites();
  const auto commit = [&](bool after) {
    std::map<std::string, std::string> files{
        {"fleet.yaml", "{siteValues: sites, applications: [{name: a, path: a.yaml}]}"},
        {"a.yaml", till(cpu("'${values.cpu}'")) + object("v1", "Secret", "shared", after ? "wrong: 1" : "")}};
    // Every third site asks for more than is free, and only its file changes.
    for (size_t i = 0; i < sites.size(); ++i)
      files["sites/" + sites[i].profile.name + ".yaml"] =
          "cpu: " + std::to_string(i + 1) + (after && i % 3 == 0 ? "001m" : "m");
    return Layout::read(tree::Tree::of(std::move(files)));
  };
  const Json report = what_if(
      "after", **commit(true), sites, [&](const std::string&) { return commit(false); }, {}, 1);
  std::map<std::string, int64_t> found;
  for (const Json& finding : report["findings"]) found[json::str(finding, "check")] += json::integer(finding, "sites");
  CHECK_MESSAGE((found == std::map<std::string, int64_t>{{"capacity", 34}, {"schema", 100}}), plan_as_text(report));
}

TEST_CASE("what if: that an application defines kinds holds from the site at which it is learnt") {
  std::vector<PlannedSite> sites = hundred_sites();
  for (size_t i = 0; i < sites.size(); ++i)
    sites[i].profile.labels = {{"b", i < 40 ? "none" : i == 40 ? "new" : "old"}};
  const auto commit = [](bool after) {
    return Layout::read(tree::Tree::of(
        {{"fleet.yaml", "applications: [{name: a, path: a.yaml}, {name: b, path: '${site.labels.b}.yaml'}]"},
         {"a.yaml", after ? object("a.io/v1", "Widget", "w", "size: big") : ""},
         {"none.yaml", ""},
         {"new.yaml", after ? widget_definition() : ""},
         {"old.yaml", widget_definition()}}));
  };
  const Json report = what_if("after", **commit(true), sites, [&](const std::string&) { return commit(false); });
  std::map<std::string, int64_t> found;
  for (const Json& finding : report["findings"]) found[json::str(finding, "check")] += json::integer(finding, "sites");
  CHECK_MESSAGE((found == std::map<std::string, int64_t>{{"api", 40}, {"schema", 60}}), plan_as_text(report));
}

TEST_CASE("what if: no secret stands in a report, and nothing breaks out of the comment") {
  const auto all = [](const std::string& word) {
    const std::string container = "env: [{name: DB_PASSWORD, value: " + word + "}, {name: DB, value: 'pg://me:" + word +
                                  "@db'}], args: [--token, " + word + "]";
    return object("v1", "Secret", "a", "stringData: {a: " + word + "}") +
           object("v1", "Secret", "b", "data: {a: " + word + "}") + till(container) + job(container);
  };
  const Json report =
      plan(all("hunter1"), all("hunter2") + object("v1", "ConfigMap", R"("\n```\n<img>")"), {site_with("s")});
  CHECK(report["findings"].size() == 3);
  CHECK_MESSAGE(json::dump(report).find("hunter") == std::string::npos, plan_as_text(report));
  CHECK(plan_as_markdown(report).find("default/ ''' <img>") != std::string::npos);
}

}  // namespace skerry::fleet::what_if_test
