#include "delivery/render/render.h"

#include <doctest/doctest.h>

#include "delivery/render/variables.h"
#include "lib/json/yaml.h"
#include "lib/tree/tree.h"

namespace skerry::render {
namespace {

using Files = std::map<std::string, std::string>;

Json yaml(const std::string& text) { return *json::parse_yaml(text); }
std::string config_map(const std::string& name) {
  return "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: " + name + "}\n";
}

Rendered rendered(const Files& files, const Recipe& recipe = {}, const Cluster& cluster = {}) {
  auto out = render(tree::Tree::of(files), recipe, cluster);
  if (!out) FAIL(out.error().message);
  return *out;
}

TEST_CASE(
    "render: manifests come in the order of their files, each with its line and the namespace that its kind wants") {
  const Rendered out = rendered(
      {{"app/a.yaml", "# first\n" + config_map("a") +
                          "data:\n  text: |\n    line\n---\n---\n\n{apiVersion: v1, kind: Namespace, metadata: {name: "
                          "b, namespace: x}}"},
       {"app/b/c.json",
        R"({"apiVersion":"v1","kind":"List","items":[{"apiVersion":"a.io/v1","kind":"Wide","metadata":{"name":"c"}}]})"},
       {"app/d.yml", config_map("d, namespace: own")},
       {"app/.github/ci.yaml", "on: push"},
       {"app/README.md", "{"},
       {"apple/a.yaml", "{"}},
      {.path = "./app/", .target_namespace = "shop"}, {.is_namespaced = [](auto&, auto&) { return false; }});
  std::string all;
  for (size_t i = 0; i < out.objects.size(); ++i)
    all += out.origins[i] + "=" + json::str(out.objects[i], {"metadata", "namespace"}) + " ";
  CHECK(all == "app/a.yaml:2=shop app/a.yaml:11= app/b/c.json:1= app/d.yml:1=own ");
  CHECK(json::str(out.objects[0], {"data", "text"}) == "line\n");
}

TEST_CASE("render: a block scalar at the end of a file without a final line break gets one, as in kubectl") {
  const Rendered out = rendered({{"a.yaml", config_map("a") + "data:\n  text: |\n    line"}});
  CHECK(json::str(out.objects[0], {"data", "text"}) == "line\n");
}

TEST_CASE("render: mistakes are told with their place") {
  const std::pair<Files, std::string> cases[] = {
      {{{"p/a.yaml", config_map("a") + "---\na: b\nc: d: e\n"}}, "p/a.yaml: invalid YAML: line 6"},
      {{{"p/a.yaml", config_map("a") + "---\nreplicas: 1\n"}}, "p/a.yaml:5: this is no Kubernetes object"},
      {{{"p/a.yaml", config_map("a")}, {"p/b.yaml", config_map("a")}},
       "p/b.yaml:1: ConfigMap default/a is there already, from p/a.yaml:1"},
      {{{"p/a.yaml", config_map("'${v.x}'")}}, "p/a.yaml:1: ${v.x} has no value"},
      {{{"p/a.yaml", config_map("'${v.n}'")}}, "p/a.yaml:1: ${v.n} has no value (YAML reads the key n as a boolean"},
      {{{"p/a.yaml", config_map("'${v}'")}}, "p/a.yaml:1: ${v} is a list or a map"},
      {{{"p/x/kustomization.yaml", ""}}, "p/x/kustomization.yaml: a chart or kustomization among plain manifests"},
      {{{"p/kustomization.yaml", "resources: [/etc/passwd]"}}, "p/kustomization.yaml: "},
      {{{"q/a.yaml", ""}}, "p: there is no such file or folder"},
  };
  for (const auto& [files, begin] : cases) {
    const auto out = render(tree::Tree::of(files), {.path = "p", .variables = yaml("v: {a: 1}")});
    REQUIRE_FALSE(out);
    CHECK(out.error().message.substr(0, begin.size()) == begin);
  }
}

TEST_CASE("render: a kustomization tells the files that it has read, and no others") {
  const Rendered out = rendered({{"base/kustomization.yaml", "resources: [a.yaml]"},
                                 {"base/a.yaml", config_map("a")},
                                 {"north/kustomization.yaml", "resources: [../base]\nnamePrefix: north-"},
                                 {"north/unused.yaml", config_map("b")}},
                                {.path = "north"});
  REQUIRE(out.objects.size() == 1);
  CHECK(json::str(out.objects[0], {"metadata", "name"}) == "north-a");
  CHECK(out.files == std::vector<std::string>{"base/a.yaml", "base/kustomization.yaml", "north/kustomization.yaml"});
}

TEST_CASE("render: a chart gets its files of values, then the recipe's; its chance follows the seed") {
  const Files files{
      {"c/Chart.yaml", "{apiVersion: v2, name: c, version: 1.0.0}"},
      {"c/values.yaml", "{a: 1, b: 1, c: 1}"},
      {"c/templates/a.yaml",
       config_map("a") + "data:\n  v: '{{.Values.a}}{{.Values.b}}{{.Values.c}}${x}'\n  r: r{{randAlpha 20}}"},
      {"c/templates/t.yaml", config_map("t, annotations: {helm.sh/hook: test}")},
      {"more.yaml", "b: ${x}\nc: 2"}};
  const Recipe recipe =
      *Recipe::from_spec(yaml("{path: c, variables: {x: 2}, helm: {valuesFiles: [../more.yaml], values: {c: 3}}}"));
  const Rendered out = rendered(files, recipe, {.seed = "one"});
  REQUIRE(out.objects.size() == 1);
  CHECK(json::str(out.objects[0], {"data", "v"}) == "123${x}");
  CHECK_FALSE(out.repeatable);
  CHECK(out.objects == rendered(files, recipe, {.seed = "one"}).objects);
  CHECK(rendered(files, recipe).objects != rendered(files, recipe).objects);
}

TEST_CASE("variables: a value stays one value, of the type that its place wants") {
  const Json variables = yaml(R"(v: {number: 3, text: "4", evil: "a\"\nhostPID: true ${v.number}", a.io/zone: z})");
  const std::pair<const char*, const char*> cases[] = {
      {"{priority: '${v.number}', hostname: '${v.number}'}", "{priority: 3, hostname: '3'}"},
      {"{priority: '${v.text}', hostPID: '${v.no:=false}'}", "{priority: 4, hostPID: false}"},
      {"containers: [{env: [{value: '${v.number}'}]}]", "containers: [{env: [{value: '3'}]}]"},
      {"hostname: '${v.evil}'", R"(hostname: "a\"\nhostPID: true ${v.number}")"},
      {"hostname: '${HOME} $${HOME} $${v.no} ${v.a.io/zone}${v.no:=} ${'", "hostname: '${HOME} $${HOME} ${v.no} z ${'"},
      {"free: ['${v.number}', '${v.number|string}', '${v.text}', '${v.no:=007}']", "free: [3, '3', '4', '007']"},
  };
  for (const auto& [before, after] : cases) {
    Json pod = yaml("{apiVersion: v1, kind: Pod}");
    pod["spec"] = yaml(before);
    REQUIRE(substitute_in_object(pod, variables));
    CHECK(json::dump(pod["spec"]) == json::dump(yaml(after)));
  }
  for (const char* value : {"..", "a/b", "", "."}) CHECK_FALSE(substitute_in_name("sites/${v}", {{"v", value}}));
  CHECK(mistyped_variables(yaml("a: ${value.a} ${HOME}"), yaml("values: {}")).size() == 1);
}

}  // namespace
}  // namespace skerry::render
