#include <doctest/doctest.h>

#include "delivery/render/render.h"
#include "lib/base/strings.h"
#include "lib/json/yaml.h"
#include "lib/tree/tree.h"

namespace skerry::render::other_tools_test {

using Files = std::map<std::string, std::string>;

const std::string kChart = "{apiVersion: v2, name: c, version: 1.0.0}";

std::string map_named(const std::string& name, const std::string& value = "x") {
  return "apiVersion: v1\nkind: ConfigMap\nmetadata:\n  name: " + name + "\ndata:\n  v: \"" + value + "\"\n";
}

Result<Rendered> render_spec(const Files& files, const std::string& spec) {
  Recipe recipe = Recipe::from_spec(json::parse_yaml(spec).value()).value();
  recipe.owner = {{"namespace", "kube-system"}, {"name", "repo"}};
  return render(tree::Tree::of(files), recipe);
}

// "namespace/name=value" for each object, or the error.
std::string outline(const Files& files, const std::string& spec = "{}") {
  const Result<Rendered> out = render_spec(files, spec);
  if (!out) return out.error().message;
  std::vector<std::string> words;
  for (const Json& object : out->objects) {
    const std::string value = json::str(object, {"data", "v"}, json::str(object, {"spec", "v"}));
    words.push_back(json::str(object, {"metadata", "namespace"}) + "/" + json::str(object, {"metadata", "name"}) +
                    (value.empty() ? "" : "=" + value));
  }
  return join(words, " ");
}

TEST_CASE("manifests: files of other tools are skipped with a note") {
  const Files others{{"renovate.json", R"({"extends": []})"},
                     {"tsconfig.json", "{ // a comment\n}"},
                     {"values.yaml", "kind: DaemonSet\nreplicas: 1"},
                     {"skaffold.yaml", "apiVersion: skaffold/v4\nkind: Config"},
                     {"site.yml", "- hosts: all"},
                     {"fleet.yaml", "applications: []"}};
  for (const auto& [name, text] : others) {
    const Result<Rendered> out = render_spec({{"a.yaml", map_named("a")}, {name, text}}, "{}");
    REQUIRE(out);
    CHECK(out->objects.size() == 1);
    CHECK(out->notes == std::vector<std::string>{name + " is skipped: it is not a manifest"});
  }
}

TEST_CASE("manifests: a broken manifest is an error") {
  for (const char* text : {"kind: Pod\nmetadata: {name: a}", "apiversion: v1\nKind: Pod", "apiVersion: v1", "a: [",
                           "metadata: {name: a}\nspec: {}", "- {apiVersion: v1, kind: Pod}"})
    CHECK_FALSE(render_spec({{"a.yaml", map_named("a")}, {"b.yaml", text}}, "{}"));
  CHECK_FALSE(render_spec({{"b.yaml", "a: b"}}, "path: b.yaml"));
  CHECK_FALSE(render(tree::Tree::of({{"b.yaml", "a: b"}}), {.known_manifests = {"b.yaml"}}));
  CHECK(outline({{"main.jsonnet", "[]"}}).starts_with("main.jsonnet: Jsonnet is not supported"));
}

TEST_CASE("argo cd: the options of a source") {
  const Files files{
      {"d/a.yaml", map_named("a")},
      {"d/e/b.yaml", map_named("b")},
      {"k/kustomization.yaml", "{resources: [a.yaml], namePrefix: old-}"},
      {"k/a.yaml", map_named("a")},
      {"c/Chart.yaml", kChart},
      {"c/more.yaml", "{a: file, b: file, c: file}"},
      {"c/templates/a.yaml", map_named("{{ .Release.Name }}", "{{.Values.a}} {{.Values.b}} {{typeOf .Values.c}}")}};
  const std::pair<const char*, const char*> cases[] = {
      {"{path: d}", "ns/a=x"},
      {"{path: d, directory: {recurse: true}}", "ns/a=x ns/b=x"},
      {"{path: d, directory: {recurse: true, exclude: '{a.*,z}'}}", "ns/b=x"},
      {"{path: k, kustomize: {namePrefix: new-, namespace: other}}", "other/new-a=x"},
      {"{path: c, helm: {valueFiles: [more.yaml], values: 'b: text', parameters: [{name: c, value: '3'}]}}",
       "ns/app=file text int64"},
      {"{path: c, helm: {valueFiles: [none.yaml]}}", "c/none.yaml: there is no such file"},
      {"{path: d, plugin: {name: p}}", "source.plugin: the config management plugin \"p\" is not supported"}};
  for (const auto& [source, wanted] : cases)
    CHECK(outline(files, "{targetNamespace: ns, argoCD: {name: app, sources: [" + std::string(source) + "]}}") ==
          wanted);
}

TEST_CASE("argo cd: patterns in valueFiles, escapes in parameters, and skipSchemaValidation") {
  const Files files{{"c/Chart.yaml", kChart},
                    {"c/values.schema.json", R"({"properties": {"a": {"type": "string"}}})"},
                    {"c/templates/a.yaml", map_named("a", "{{.Values.a}} {{.Values.b}}")},
                    {"v/x.yaml", "{a: x, b: x}"},
                    {"v/z.yaml", "a: z"},
                    {"v/below/w.yaml", "a: w"}};
  const std::pair<const char*, const char*> cases[] = {
      {"{valueFiles: ['../v/*.yaml']}", "ns/a=z x"},
      {"{valueFiles: ['/v/**/*.yaml']}", "ns/a=w x"},
      {"{valueFiles: ['/v/z.yaml', '/v/*.yaml']}", "ns/a=x x"},
      {"{valueFiles: ['/v/x.yaml', 'none/*'], ignoreMissingValueFiles: true}", "ns/a=x x"},
      {"{valueFiles: ['none/*']}", "c/none/*: no values file matches this pattern"},
      {"{parameters: [{name: a, value: 'p\\,q'}, {name: b, value: 'p,q'}]}", "ns/a=p,q p,q"},
      {"{values: '{a: 1, b: 2}', skipSchemaValidation: true}", "ns/a=1 2"}};
  const auto rendered = [&](const std::string& helm) {
    return outline(files, "{targetNamespace: ns, argoCD: {name: app, sources: [{path: c, helm: " + helm + "}]}}");
  };
  for (const auto& [helm, wanted] : cases) CHECK(rendered(helm) == wanted);
  CHECK(rendered("{values: '{a: 1, b: 2}'}").find("schema") != std::string::npos);
}

TEST_CASE("argo cd: the top of a repository stands for its only app of apps") {
  const std::string application = "apiVersion: argoproj.io/v1alpha1\nkind: Application\nmetadata: {name: shop}";
  Files files{{"apps/Chart.yaml", kChart}, {"apps/templates/a.yaml", application}, {"shop/a.yaml", map_named("a")}};
  CHECK(outline(files) == "default/shop");
  Recipe applied_before;
  applied_before.owner = {{"name", "repo"}};
  applied_before.known_manifests = {"shop/a.yaml"};
  CHECK_FALSE(render(tree::Tree::of(files), applied_before));
  files.insert({{"more/Chart.yaml", kChart}, {"more/templates/a.yaml", application}});
  CHECK_FALSE(render_spec(files, "{}"));
}

TEST_CASE("argo cd: the generators of an ApplicationSet, in both template syntaxes") {
  const Files files{{"apps/A_1/x", ""}, {"apps/b/x", ""}, {"c/d/config.json", R"({"site": {"id": 7}})"}};
  const struct {
    bool go;
    const char *generator, *name, *wanted;
  } cases[] = {
      {false, "list: {elements: [{e: a}, {e: b}]}", "{{ e }}{{f}}", "n/a{{f}} n/b{{f}}"},
      {true, "list: {elements: [{e: a}, {e: b}]}, selector: {matchLabels: {e: b}}", "{{ upper .e }}", "n/B"},
      {false, "git: {directories: [{path: 'apps/*'}, {path: apps/b, exclude: true}]}",
       "{{path[0]}}-{{path.basenameNormalized}}", "n/apps-a-1"},
      {false, "git: {files: [{path: '**/config.json'}]}", "{{site.id}}-{{path.basename}}", "n/7-d"},
      {true, "git: {files: [{path: 'c/*.json'}]}", "{{.site.id}}-{{index .path.segments 0}}", "n/7-c"},
      {true, "clusters: {values: {v: '{{.name}}'}}", "{{.values.v}}", "n/in-cluster n/oslo"},
      {false, "clusters: {selector: {matchLabels: {env: prod}}}", "{{name}}-{{metadata.labels.env}}", "n/oslo-prod"},
      {true, "matrix: {generators: [{list: {elements: [{e: apps}]}}, {git: {directories: [{path: '{{.e}}/b'}]}}]}",
       "{{.e}}-{{.path.basename}}", "n/apps-b"},
      {false,
       "merge: {mergeKeys: [k], generators: [{list: {elements: [{k: a, v: o}, {k: b, v: o}]}}, "
       "{list: {elements: [{k: b, v: p}, {k: c, v: p}]}}]}",
       "{{k}}{{v}}", "n/ao n/bp"},
      {true, "pullRequest: {}", "x", "generators: the generator \"pullRequest\" is not supported"}};
  for (const auto& one : cases) {
    const std::string set =
        "{metadata: {namespace: 'n'}, spec: {goTemplate: " + std::string(one.go ? "true" : "false") +
        ", generators: [{" + one.generator + "}], template: {metadata: {name: '" + one.name + "'}}}}";
    CHECK(outline(files,
                  "argoCD: {repositories: [{}], clusters: [{name: in-cluster, implicit: true}, "
                  "{name: oslo, labels: {env: prod}}], applicationSet: " +
                      set + "}") == one.wanted);
  }
}

TEST_CASE("rancher fleet: the objects of a bundle") {
  const std::string spec =
      "{path: b, targetNamespace: ns, helm: {releaseName: r}, fleet: {bundle: true, file: b/fleet.yaml}}";
  CHECK(outline({{"b/fleet.yaml",
                  "{namespace: ns, targetCustomizations: [{clusterName: other, yaml: {overlays: [p]}}, "
                  "{clusterSelector: {}, yaml: {overlays: [o]}}]}"},
                 {"b/.fleetignore", "# drafts\ndraft*\n"},
                 {"b/a.yaml", map_named("a")},
                 {"b/d/draft.yaml", "{"},
                 {"b/nested/fleet.yaml", ""},
                 {"b/nested/n.yaml", map_named("nested")},
                 {"b/overlays/o/a_patch.yaml", "data: {v: patched}"},
                 {"b/overlays/o/c.yaml", map_named("c")},
                 {"b/overlays/p/e.yaml", map_named("e")}},
                spec) == "ns/a=patched ns/c=x");
  CHECK(outline({{"b/fleet.yaml",
                  "{defaultNamespace: ns, kustomize: {dir: k}, "
                  "helm: {chart: c, valuesFiles: [v.yaml], values: {a: inline, b: '${ .ClusterName }'}}}"},
                 {"b/v.yaml", "a: file"},
                 {"b/k/kustomization.yaml", "nameSuffix: -k"},
                 {"b/c/Chart.yaml", kChart},
                 {"b/c/templates/a.yaml", map_named("{{ .Release.Name }}", "{{.Values.a}} {{.Values.b}}")}},
                spec) == "ns/r-k=file local");
  CHECK(outline(
            {{"b/fleet.yaml", "namespace: ns"}, {"b/a.yaml", "{apiVersion: v1, kind: Namespace, metadata: {name: a}}"}},
            spec)
            .find("is cluster-scoped") != std::string::npos);
}

TEST_CASE("rancher fleet: a repository gives an Application for each bundle that is for the cluster") {
  CHECK(outline({{"a/fleet.yaml", ""},
                 {"a/b/fleet.yml", "name: own"},
                 {"c/fleet.yaml", "targetCustomizations: [{clusterName: local, doNotDeploy: true}]"}}) ==
        "kube-system/repo-a kube-system/own");
}

TEST_CASE("rancher fleet: a fleet.yaml that cannot be read once fails the rendering, and drops no bundle") {
  struct FailsOnce final : tree::Contents {
    Result<std::string> get(const tree::Digest& digest) const override {
      if (digest == files.find("b/fleet.yaml")->digest && reads_left-- == 0) return internal_error("I/O error");
      return files.contents()->get(digest);
    }
    tree::Tree files = tree::Tree::of({{"a/fleet.yaml", "name: a"}, {"b/fleet.yaml", "name: own"}});
    mutable int reads_left = 0;
  };
  Recipe recipe;
  recipe.owner = {{"namespace", "kube-system"}, {"name", "repo"}};
  for (const int good_reads : {0, 1}) {
    const auto contents = std::make_shared<FailsOnce>();
    contents->reads_left = good_reads;
    const auto listed = contents->files.files();
    const Result<Rendered> out = render(tree::Tree({listed.begin(), listed.end()}, contents), recipe);
    REQUIRE_FALSE(out);
    CHECK(out.error().message.ends_with("I/O error"));
  }
}

}  // namespace skerry::render::other_tools_test
