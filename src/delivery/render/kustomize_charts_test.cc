// The expected values are those that `kustomize build --enable-helm` 5.8.1 gives with Helm 4.2.
#include <doctest/doctest.h>

#include "delivery/render/render.h"
#include "lib/base/strings.h"
#include "lib/tree/tree.h"

namespace skerry::render::kustomize_charts_test {

using Files = std::map<std::string, std::string>;

std::string config_map(const std::string& name, const std::string& value, const std::string& hook = "") {
  return "apiVersion: v1\nkind: ConfigMap\nmetadata:\n  name: " + name +
         (hook.empty() ? "" : "\n  annotations: {helm.sh/hook: " + hook + "}") + "\ndata:\n  v: \"" + value + "\"\n";
}

// A chart whose ConfigMap holds `expression`.
Files chart_at(const std::string& directory, const std::string& expression) {
  return {{directory + "Chart.yaml", "{apiVersion: v2, name: till, version: 1.0.0}"},
          {directory + "values.yaml", "{a: default, b: default, c: default}"},
          {directory + "large.yaml", "a: large"},
          {directory + "templates/a.yaml", config_map("{{ .Release.Name }}", expression)}};
}

// "namespace/name=value" for each object of the directory `app`, or the error.
std::string outline(const std::string& kustomization, Files files, const Cluster& cluster = {}, Recipe recipe = {}) {
  files["app/kustomization.yaml"] = kustomization;
  recipe.path = "app";
  recipe.target_namespace = "target";
  const Result<Rendered> out = render(tree::Tree::of(files), recipe, cluster);
  if (!out) return out.error().message;
  std::vector<std::string> words;
  for (const Json& object : out->objects)
    words.push_back(json::str(object, {"metadata", "namespace"}) + "/" + json::str(object, {"metadata", "name"}) + "=" +
                    json::str(object, {"data", "v"}));
  return join(words, " ");
}

bool has(const std::string& text, const char* part) { return text.find(part) != std::string::npos; }

TEST_CASE("helmCharts: values are merged as valuesMerge says, and additional files come last") {
  Files files = chart_at("app/charts/till/", "{{ .Values.a }},{{ .Values.b }},{{ .Values.c }}");
  files["app/first.yaml"] = "{a: file, b: file}";
  files["app/more.yaml"] = "{c: more}";
  const std::string both = "valuesFile: first.yaml, valuesInline: {b: inline, c: inline}";
  const std::pair<std::string, std::string> cases[] = {
      {"", "default,default,default"},
      {"valuesFile: first.yaml", "file,file,default"},
      {"valuesInline: {a: inline}, valuesMerge: merge", "default,default,default"},
      {both, "file,inline,inline"},
      {both + ", valuesMerge: merge", "file,file,inline"},
      {both + ", valuesMerge: replace", "default,inline,inline"},
      {both + ", additionalValuesFiles: [more.yaml]", "file,inline,more"}};
  for (const auto& [options, wanted] : cases)
    CHECK(outline("helmCharts: [{name: till, " + options + "}]", files) == "target/release-name=" + wanted);
}

TEST_CASE("helmCharts: a release gets the nearest namespace, and its objects keep their own") {
  Files files = chart_at("base/charts/till/", "{{ .Release.Namespace }}");
  files["base/kustomization.yaml"] =
      "helmCharts: [{name: till, releaseName: a}, {name: till, releaseName: b, namespace: own}]";
  CHECK(outline("resources: [../base]", files) == "target/a=default target/b=own");
  CHECK(outline("{resources: [../base], namespace: top, namePrefix: x-}", files) == "target/x-a=top target/x-b=own");
  files["base/kustomization.yaml"] += "\nnamespace: base";
  CHECK(outline("{resources: [../base], namespace: top}", files) == "target/a=base target/b=own");
}

TEST_CASE("helmCharts: CRDs and hooks follow their options, and an Application leaves out tests") {
  Files files = chart_at("app/charts/till/", "x");
  files["app/charts/till/crds/a.yaml"] = config_map("crd", "x");
  files["app/charts/till/templates/hook.yaml"] = config_map("hook", "x", "pre-install");
  files["app/charts/till/templates/test.yaml"] = config_map("test", "x", "test");
  files["app/charts/till/templates/both.yaml"] = config_map("both", "x", "'test,post-install'");
  const auto with = [&](const std::string& option) {
    return outline("helmCharts: [{name: till, releaseName: r, " + option + "}]", files);
  };
  CHECK(with("") == "target/both=x target/hook=x target/r=x");
  CHECK(with("skipTests: true") == "target/hook=x target/r=x");
  CHECK(with("skipHooks: true, includeCRDs: true") == "target/crd=x target/r=x");
}

TEST_CASE("helmCharts: the plugin and the deprecated field do the same") {
  Files files = chart_at("app/vendor/till/", "{{ .Values.a }}");
  files["app/plugin.yaml"] =
      "{apiVersion: builtin, kind: HelmChartInflationGenerator, metadata: {name: p}, name: till, chartHome: vendor, "
      "nameTemplate: '{{ lower `R` }}', valuesInline: {a: given}}";
  CHECK(outline("generators: [plugin.yaml]", files) == "target/r=given");
  CHECK(outline("helmChartInflationGenerator: [{chartName: till, chartHome: vendor, releaseName: r, valuesLocal: {a: "
                "given}}]",
                files) == "target/r=given");
}

TEST_CASE("helmCharts: a chart is fetched once, unless its directory exists") {
  std::vector<std::string> asked;
  const Cluster cluster{.fetch = [&](const Remote& remote) {
    asked.push_back(join({remote.kind, remote.url, remote.name, remote.version}, " "));
    return tree::Tree::of(chart_at("", "{{ .Values.a }}"));
  }};
  const std::string start = "helmCharts: [{name: till, releaseName: r, repo: 'oci://shop.test', ";
  CHECK(outline(start + "version: 1.0.0, valuesFile: charts/till-1.0.0/till/large.yaml}]", {}, cluster) ==
        "target/r=large");
  CHECK(outline(start + "devel: true}]", {}, cluster) == "target/r=default");
  CHECK(outline(start + "version: 1.0.0}]", chart_at("app/charts/till-1.0.0/till/", "local"), cluster) ==
        "target/r=local");
  CHECK(join(asked, "; ") == "chart oci://shop.test till 1.0.0; chart oci://shop.test till >0.0.0-0");
  CHECK(has(outline(start + "}]", {}), "chart till: it is not in the Source, and nothing can be fetched here"));
}

TEST_CASE("helmCharts: a remote base has its own charts, and cannot use those of the Source") {
  Files remote = chart_at("charts/till/", "remote");
  const Cluster cluster{.fetch = [&](const Remote&) { return tree::Tree::of(remote); }};
  Files files = chart_at("app/charts/till/", "local");
  const std::string kustomization = "resources: ['https://git.test/shop/till.git']";
  remote["kustomization.yaml"] = "helmCharts: [{name: till, releaseName: r}]";
  CHECK(outline(kustomization, files, cluster) == "target/r=remote");
  remote["kustomization.yaml"] += "\nhelmGlobals: {chartHome: /app/charts}";
  CHECK(has(outline(kustomization, files, cluster), "chart '/app/charts/till' is not in or below '/.remote-"));
}

TEST_CASE("helmCharts: a chart may be anywhere in the Source, but its values must be in the root") {
  Files files = chart_at("shared/till/", "{{ .Values.a }}");
  files["app/values.yaml"] = "a: own";
  const std::string start = "helmGlobals: {chartHome: ../shared}\nhelmCharts: [{name: till, releaseName: r, ";
  CHECK(outline(start + "valuesFile: values.yaml}]", files) == "target/r=own");
  CHECK(has(outline(start + "}]", files), "file '/shared/till/values.yaml' is not in or below '/app'"));
}

TEST_CASE("helmCharts: each release keeps its own passwords, and a hub refuses to make any") {
  const Files files = chart_at("app/charts/till/", "{{ randAlphaNum 20 }}");
  const std::string kustomization = "helmCharts: [{name: till, releaseName: a}, {name: till, releaseName: b}]";
  const std::string first = outline(kustomization, files, {.seed = "one"});
  const auto words = split(first, ' ');
  REQUIRE(words.size() == 2);
  CHECK(split(words[0], '=').back() != split(words[1], '=').back());
  CHECK(outline(kustomization, files, {.seed = "one"}) == first);
  CHECK(outline(kustomization, files, {.seed = "two"}) != first);
  CHECK(outline(kustomization, files, {.keep_encrypted = true, .seed = "one"}) == first);
}

TEST_CASE("helmCharts: two uses of one release get different passwords, which stay when a directory moves") {
  const auto passwords = [](const std::string& base, const std::string& overlays) {
    Files files = chart_at(base + "/charts/till/", "{{ randAlphaNum 20 }}");
    files[base + "/kustomization.yaml"] = "helmCharts: [{name: till, releaseName: db}]";
    files["a/kustomization.yaml"] = "{namePrefix: a-, resources: [../" + base + "]}";
    files["b/kustomization.yaml"] = "{namePrefix: b-, resources: [../" + base + "]}";
    return outline("resources: [" + overlays + "]", files, {.seed = "one"});
  };
  const std::string both = passwords("base", "../a, ../b");
  const auto words = split(both, ' ');
  REQUIRE(words.size() == 2);
  CHECK(split(words[0], '=').back() != split(words[1], '=').back());
  CHECK(passwords("moved", "../b") == words[1]);

  Files files = chart_at("app/charts/till/", "");
  files["app/charts/till/templates/a.yaml"] = config_map("{{ .Values.a }}", "{{ randAlphaNum 20 }}");
  const std::string unnamed =
      outline("helmCharts: [{name: till}, {name: till, valuesInline: {a: x}}]", files, {.seed = "one"});
  const auto others = split(unnamed, ' ');
  REQUIRE(others.size() == 2);
  CHECK(split(others[0], '=').back() != split(others[1], '=').back());
}

TEST_CASE("helmCharts: the output of a chart is read as kustomize reads a file") {
  Files files = chart_at("app/charts/till/", "");
  files["app/charts/till/templates/a.yaml"] =
      "apiVersion: shop.test/v1\nkind: Till\nmetadata:\n  name: a\n  annotations: {v: 1.10, w: 010}\n"
      "spec:\n  mode: on\n  y: 1\n  limits: null\n  unset:\n\t\n";
  files["app/kustomization.yaml"] =
      "helmCharts: [{name: till}]\n"
      "patches: [{patch: '{apiVersion: shop.test/v1, kind: Till, metadata: {name: a}, spec: {more: 2}}'}]";
  const Result<Rendered> out = render(tree::Tree::of(files), {.path = "app"}, {});
  REQUIRE_MESSAGE(out, (out ? "" : out.error().message));
  REQUIRE(out->objects.size() == 1);
  CHECK(out->objects[0]["spec"] == *json::parse_json(R"({"mode": "on", "y": 1, "limits": null, "more": 2})"));
  CHECK(out->objects[0]["metadata"]["annotations"] == *json::parse_json(R"({"v": "1.10", "w": "010"})"));
}

TEST_CASE("helmCharts: a chart needs no values.yaml") {
  Files files = chart_at("app/charts/till/", "{{ .Values.a }}"), remote = chart_at("", "remote");
  files.erase("app/charts/till/values.yaml");
  remote.erase("values.yaml");
  const Cluster cluster{.fetch = [&](const Remote&) { return tree::Tree::of(remote); }};
  CHECK(outline("helmCharts: [{name: till, releaseName: r, valuesInline: {a: x}}]", files) == "target/r=x");
  CHECK(outline("helmCharts: [{name: till, releaseName: r, repo: 'oci://shop.test'}]", {}, cluster) ==
        "target/r=remote");
}

TEST_CASE("the errors of a kustomization show neither the contents of encrypted files nor the password of a repo") {
  const std::string secret = "apiVersion: v1\nkind: Secret\nmetadata: {name: s}\nstringData: {pin: open-sesame}\n";
  const std::string sops = "sops: {mac: 'ENC[AES256_GCM,data:AA==,iv:AA==,tag:AA==,type:str]', version: 3.9.0}\n";
  const std::string patched = "resources: [s.yaml]\n";
  for (const std::string& kustomization :
       {std::string(
            "helmCharts: [{name: till, valuesFile: s.yaml, valuesMerge: merge, valuesInline: {stringData: [a]}}]"),
        patched + "labels: [{pairs: {a: b}, fields: [{path: stringData/pin/x, create: true}]}]",
        patched +
            "replacements: [{source: {kind: Secret, fieldPath: stringData.pin, options: {delimiter: /, index: 3}}, "
            "targets: [{select: {kind: Secret}, fieldPaths: [metadata.name]}]}]"}) {
    Files files = chart_at("app/charts/till/", "x");
    files["app/s.yaml"] = secret;
    const std::string plain = outline(kustomization, files, {.keep_encrypted = true});
    CHECK_MESSAGE(has(plain, "open-sesame"), plain);
    files["app/s.yaml"] = secret + sops;
    const std::string hidden = outline(kustomization, files, {.keep_encrypted = true});
    CHECK_MESSAGE((has(hidden, "kustomization.yaml: ") && !has(hidden, "open-sesame")), hidden);
  }
  const std::string got = outline("helmCharts: [{name: till, repo: 'http://u:hunter2@shop.test', valuesMerge: x}]", {});
  CHECK_MESSAGE((has(got, "valuesMerge must be") && !has(got, "hunter2")), got);
}

TEST_CASE("a kustomization beside Chart.yaml is named in a note, unless the format is given") {
  Files files = chart_at("app/", "x");
  files["app/kustomization.yaml"] = "{namePrefix: k-, helmGlobals: {chartHome: ..}, helmCharts: [{name: app}]}";
  const Result<Rendered> detected = render(tree::Tree::of(files), {.path = "app"}, {});
  REQUIRE(detected);
  CHECK(has(join(detected->notes, "\n"), "set format: Kustomize"));
  CHECK(outline(files["app/kustomization.yaml"], files, {}, {.format = Format::kKustomize}) ==
        "target/k-release-name=x");
}

TEST_CASE("helmCharts: capabilities come from the chart's entry, Argo CD's options and the cluster") {
  const Files files = chart_at("app/charts/till/",
                               "{{ .Capabilities.KubeVersion.Minor }},{{ .Capabilities.APIVersions.Has `a.test/v1` }}");
  const std::string start = "helmCharts: [{name: till, releaseName: r, ";
  CHECK(outline(start + "}]", files, {.kube_version = "v1.31.0", .api_versions = {"a.test/v1"}}) == "target/r=31,true");
  CHECK(outline(start + "kubeVersion: '1.29'}]", files, {.kube_version = "v1.31.0"}) == "target/r=29,false");
  CHECK(outline(start + "kubeVersion: '1.29', apiVersions: [a.test/v1]}]", files) == "target/r=29,true");
  const Json argo_cd = *json::parse_json(
      R"({"sources": [{"path": "app", "kustomize": {"kubeVersion": "1.28.0", "apiVersions": ["a.test/v1"]}}]})");
  CHECK(outline(start + "}]", files, {}, {.argo_cd = argo_cd}) == "target/r=28,true");
}

TEST_CASE("helmCharts: errors name their cause") {
  Files files = chart_at("app/charts/till/", "{{ required `a is needed` .Values.a }}");
  files["outside.yaml"] = "a: 1";
  files["app/bad.yaml"] = "[";
  const std::pair<std::string, const char*> cases[] = {
      {"repo: x", "chart name cannot be empty"},
      {"name: none", "no repo specified for pull, no chart found at '/app/charts/none'"},
      {"name: till, values: {}", "unknown field \"values\""},
      {"name: till, valuesMerge: all", "valuesMerge must be one of"},
      {"name: till, valuesInline: [a]", "valuesInline must be a map"},
      {"name: till, valuesInline: {a: ''}", "a is needed"},
      {"name: till, valuesFile: ../outside.yaml", "is not in or below"},
      {"name: till, valuesFile: bad.yaml", "chart till: bad.yaml: "},
      {"name: till, additionalValuesFiles: [none.yaml]", "could not load additionalValuesFile"},
      {"name: till, kubeVersion: new", "kubeVersion: \"new\" is not a version"},
      {"name: till, releaseName: a, nameTemplate: b", "cannot both be set"}};
  for (const auto& [entry, wanted] : cases) {
    const std::string got = outline("helmCharts: [{" + entry + "}]", files);
    CHECK_MESSAGE(has(got, wanted), got);
  }
  CHECK(has(outline("helmCharts: [{name: till}]", files, {}, {.flux = Json::object()}), "not supported by Flux"));
}

TEST_CASE("helmCharts: the number of charts and the size of their objects are bounded") {
  const auto releases = [](int count) {
    std::string text = "helmCharts:\n";
    for (int i = 0; i < count; ++i) text += "- {name: till, releaseName: r" + std::to_string(i) + "}\n";
    return text;
  };
  CHECK(has(outline(releases(101), chart_at("app/charts/till/", "x")), "more than 100 Helm charts"));
  CHECK(has(outline(releases(70), chart_at("app/charts/till/", "{{ repeat 1000000 `x` }}")), "too much memory"));
}

}  // namespace skerry::render::kustomize_charts_test
