#include "delivery/render/flux_root.h"

#include <doctest/doctest.h>

#include "lib/tree/tree.h"

namespace skerry::render {
namespace {

struct FluxRepository {
  static std::string config_map(const std::string& name, const std::string& data) {
    return "{apiVersion: v1, kind: ConfigMap, metadata: {name: " + name + ", namespace: flux-system}, data: " + data +
           "}";
  }
  static std::string kustomization(const std::string& name, const std::string& fields) {
    return "{apiVersion: kustomize.toolkit.fluxcd.io/v1, kind: Kustomization, metadata: {name: " + name +
           ", namespace: flux-system}, spec: {sourceRef: {kind: GitRepository, name: flux-system}, " + fields + "}}\n";
  }
  void bootstrap(const std::string& fields) {
    files["north/flux-system/kustomization.yaml"] = "resources: [gotk-sync.yaml]";
    files["north/flux-system/gotk-sync.yaml"] = kustomization("flux-system", fields);
  }
  // The value of the ConfigMap till, or the error.
  std::string value() const {
    const auto out = render(tree::Tree::of(files), recipe, cluster);
    if (!out) return out.error().message;
    for (const Json& object : out->objects) {
      if (json::str(object, {"metadata", "name"}) != "till") continue;
      CHECK(json::str(object, {"metadata", "labels", "kustomize.toolkit.fluxcd.io/name"}) == "flux-system");
      return json::str(object, {"data", "value"});
    }
    return "missing";
  }

  std::map<std::string, std::string> files{{"north/till.yaml", config_map("till", "{value: 'at-${site}'}")}};
  Recipe recipe{.path = "north", .owner = {{"namespace", "kube-system"}, {"name", "gitops"}}};
  Cluster cluster;
};

TEST_CASE_FIXTURE(FluxRepository, "flux root: the settings come from the commit, not from the previous sync") {
  bootstrap(R"(postBuild: {substitute: {site: oslo}},
      patches: [{target: {name: till}, patch: '[{"op": "add", "path": "/data/value", "value": "near-${site}"}]'}])");
  CHECK(value() == "near-oslo");
  recipe.flux = {{"cluster", true}, {"substitute", {{"site", "stale"}}}, {"kustomize", {{"namePrefix", "old-"}}}};
  recipe.flux["fromRepository"] = true;
  CHECK(value() == "near-oslo");
}

TEST_CASE_FIXTURE(FluxRepository, "flux root: live settings apply where the commit has none") {
  const Json live = {{"cluster", true}, {"substitute", {{"site", "live"}}}};
  SUBCASE("as an earlier version has stored them") { recipe.flux = live; }
  SUBCASE("as additions") { recipe.flux = {{"cluster", true}, {"fromRepository", true}, {"additions", live}}; }
  bootstrap("postBuild: {substitute: {other: a}}");
  CHECK(value() == "at-live");
  bootstrap("postBuild: {substitute: {site: oslo}}");
  CHECK(value() == "at-oslo");
}

TEST_CASE_FIXTURE(FluxRepository, "flux root: its Kustomization may patch itself") {
  bootstrap(R"(patches: [{target: {kind: Kustomization},
      patch: '[{"op": "add", "path": "/spec/postBuild", "value": {"substitute": {"site": "bergen"}}}]'}])");
  CHECK(value() == "at-bergen");
}

TEST_CASE_FIXTURE(FluxRepository, "flux root: variables come from the same commit before the cluster") {
  bootstrap("postBuild: {substituteFrom: [{kind: ConfigMap, name: settings}]}");
  CHECK(value() == "postBuild.substituteFrom: there is no ConfigMap flux-system/settings");
  cluster.keep_encrypted = true;
  CHECK(value() == "at-${site}");  // As in Flux, nothing is substituted without any variable.
  cluster.lookup = [](auto&&...) { return json::parse_json(R"({"data": {"site": "live", "land": "no"}})"); };
  CHECK(value() == "at-live");
  files["north/settings.yaml"] = config_map("settings", "{site: 'oslo.${land}'}");
  CHECK(value() == "at-oslo.no");
}

TEST_CASE_FIXTURE(FluxRepository, "flux root: an error does not show a variable from a Secret") {
  bootstrap("postBuild: {substituteFrom: [{kind: Secret, name: settings}]}");
  cluster.lookup = [](auto&&...) { return json::parse_json(R"({"kind": "Secret", "data": {"site": "dGlsbA=="}})"); };
  files["north/twin.yaml"] = config_map("'${site}'", "{}");
  CHECK(value().find("flux-system/(hidden) is there already") != std::string::npos);
}

TEST_CASE_FIXTURE(FluxRepository, "flux root: ignored files are left out of the first build") {
  bootstrap("prune: true");
  files["north/flux-system/gotk-sync.yaml"] +=
      "---\n{apiVersion: source.toolkit.fluxcd.io/v1, kind: GitRepository, spec: {ignore: a.yaml}, "
      "metadata: {name: flux-system, namespace: flux-system}}";
  files["north/a.yaml"] = files["north/b.yaml"] = "not: a manifest";
  files[".sourceignore"] = "b.yaml";
  CHECK(value() == "at-${site}");
}

TEST_CASE_FIXTURE(FluxRepository, "flux root: a directory without flux-system is recognized by its objects") {
  files["north/apps/apps.yaml"] = kustomization("apps", "path: apps");
  CHECK(value() == "at-${site}");
  files["north/apps/kustomization.yaml"] = "resources: [apps.yaml]";
  CHECK(value() == "at-${site}");
  files["north/instance.yaml"] = R"({apiVersion: fluxcd.controlplane.io/v1, kind: FluxInstance, metadata: {name: flux},
      spec: {kustomize: {patches: [{target: {kind: Deployment}, patch: '[{"op": "remove", "path": "/spec/replicas"}]'},
      {target: {kind: Kustomization},
       patch: '[{"op": "add", "path": "/spec/postBuild", "value": {"substitute": {"site": "alta"}}}]'}]}}})";
  CHECK(value() == "at-alta");
}

TEST_CASE_FIXTURE(FluxRepository, "flux root: a broken JSON manifest is an error, so that it is not pruned") {
  files["north/apps.yaml"] = kustomization("apps", "path: apps");
  files["north/a.json"] = R"({"kind":)";
  recipe.known_manifests = {"north/a.json"};
  CHECK(value().starts_with("north/a.json"));
}

TEST_CASE_FIXTURE(FluxRepository, "flux root: an entry of images replaces that of the kustomization") {
  files = {
      {"north/kustomization.yaml", "{resources: [a.yaml], images: [{name: till, newName: own/till, digest: d}]}"},
      {"north/a.yaml", "{apiVersion: v1, kind: Pod, metadata: {name: a}, spec: {containers: [{image: till}]}}\n---\n" +
                           kustomization("flux-system", "images: [{name: till, newTag: v2}]")}};
  const auto out = render(tree::Tree::of(files), recipe);
  REQUIRE(out);
  CHECK(json::dump(Json(out->objects)).find("\"till:v2\"") != std::string::npos);
}

}  // namespace
}  // namespace skerry::render
