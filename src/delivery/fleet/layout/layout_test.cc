#include "delivery/fleet/layout/layout.h"

#include <doctest/doctest.h>

#include "delivery/fleet/layout/fleet_file.h"
#include "delivery/render/render.h"
#include "lib/tree/tree.h"

namespace skerry::fleet::layout_test {

using Files = std::map<std::string, std::string>;

const std::string kMap = "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: m}\ndata:\n  v: ";
const SiteProfile kOslo{"oslo", {{"region", "north"}}}, kBodo{"bodo", {{"region", "north"}}},
    kRome{"rome", {{"region", "south"}}};

std::unique_ptr<Layout> layout_of(const Files& files) {
  auto layout = Layout::read(tree::Tree::of(files));
  if (!layout) FAIL(layout.error().message);
  return std::move(*layout);
}

PackagePtr package_of(const Files& files, const SiteProfile& site) {
  auto package = layout_of(files)->package(site, "a");
  if (!package) FAIL(package.error().message);
  return *package;
}

// As the site will make it.
std::string value_at(const Files& files, const SiteProfile& site) {
  const PackagePtr package = package_of(files, site);
  const auto out = render::render(tree::Tree::of(package->files()), *render::Recipe::from_spec(package->spec));
  return out ? json::str(out->objects.at(0), {"data", "v"}) : out.error().message;
}

std::string all_of(const Package& package) { return json::dump(package.spec) + json::dump(package.files()); }

TEST_CASE("fleet file: mistakes are refused, with their place") {
  const std::pair<const char*, const char*> cases[] = {
      {"", "it must be one document"},
      {"values: {}", "applications is missing"},
      {"applications: [{name: a, path: a, site: x=y}]",
       "applications[a].site is not a known field (did you mean \"sites\"?)"},
      {"applications: [{name: a, path: a, sites: }]", "applications[a].sites must be a label selector"},
      {"applications: [{name: a, path: a, sites: 'a in b'}]", "applications[a].sites must be a label selector"},
      {"applications: [{name: a, path: a}, {name: a, path: b, sites: x}]", "applications[a] appears twice"},
      {"applications: [{name: a, path: a, dependsOn: [zz]}]", "there is no zz"},
      {"applications: [{name: a, path: a, dependsOn: [b]}, {name: b, path: a, dependsOn: [a]}]", "cycle: a, b"},
      {"{applications: [], siteValues: site}", "there is no directory site"},
      {"{applications: [], rollout: {waves: [{name: a}, {name: b}]}}", "rollout.waves[b] has no sites left"},
      {"{applications: [], rollout: {waves: [{name: a, soak: 5}]}}", "rollout.waves[a].soak must be a duration"},
      {"{applications: [], rollout: {windows: [{from: '25:00', to: '1:00'}]}}", "windows[0].from must be a time"},
  };
  for (const auto& one : cases) {
    const auto layout = Layout::read(tree::Tree::of({{"fleet.yaml", one.first}}));
    REQUIRE_FALSE(layout);
    CHECK_MESSAGE(layout.error().message.find(one.second) != std::string::npos, layout.error().message);
  }
}

TEST_CASE("layout: values by default, group and site; inputs differ only where something that is used does") {
  Files files{{"fleet.yaml", R"(
values: {t: {a: default, b: default}}
groups: [{sites: region=north, values: {t: {b: north}}}]
sites: {rome: {values: {t: {a: inline}}}}
siteValues: sites
applications: [{name: a, path: new, sites: canary}, {name: a, path: a}])"},
              {"sites/oslo.yaml", "unused: 1"},
              {"new/m.yaml", kMap + "new"},
              {"a/m.yaml", kMap + "${values.t.a} ${values.t.b} $${site.labels.region}"}};
  const auto inputs = [&](const SiteProfile& site) { return layout_of(files)->assignments(site)->at(0).inputs; };
  CHECK(value_at(files, kOslo) == "default north ${site.labels.region}");
  CHECK(value_at(files, kRome) == "inline default ${site.labels.region}");
  CHECK(value_at(files, {"x", {{"canary", ""}}}) == "new");
  const std::string north = inputs(kOslo);
  CHECK(inputs(kRome) != north);
  files["sites/oslo.yaml"] = "t: {b: own}";
  files["a/README.md"] = "words";
  CHECK(value_at(files, kOslo).starts_with("default own"));
  CHECK(inputs(kOslo) != north);
  CHECK(inputs(kBodo) == north);
  files["a/m.yaml"] += "!";
  CHECK(inputs(kBodo) != north);
}

TEST_CASE("layout: a site can tell which of the hub's manifests come from a chart's crds/") {
  const std::string crd = "{apiVersion: apiextensions.k8s.io/v1, kind: CustomResourceDefinition, metadata: {name: ";
  const PackagePtr package = package_of({{"fleet.yaml", "applications: [{name: a, path: a}]"},
                                         {"a/Chart.yaml", "{apiVersion: v2, name: a, version: 1.0.0}"},
                                         {"a/crds/a.yaml", crd + "bundled}}"},
                                         {"a/templates/a.yaml", crd + "templated}}"}},
                                        kOslo);
  REQUIRE(package->sources.empty());
  const auto out = render::render(tree::Tree::of(package->files()), *render::Recipe::from_spec(package->spec));
  REQUIRE(out);
  REQUIRE(out->objects.size() == 2);
  CHECK(out->definitions == 1);
  CHECK(json::str(out->objects[0], {"metadata", "name"}) == "bundled");
}

TEST_CASE("layout: a chart with chance travels as files, the same each time, without anything of other sites") {
  Files files{{"fleet.yaml", R"(
sites: {oslo: {values: {pin: oslo-pin}}, rome: {values: {pin: rome-pin}}}
applications: [{name: a, path: ., helm: {valuesFiles: ['values-${site.name}.yaml'], values: {pin: '${values.pin}'}}}])"},
              {"Chart.yaml", "{apiVersion: v2, name: c, version: 1.0.0}"},
              {"values-oslo.yaml", "word: oslo-word"},
              {"values-rome.yaml", "word: rome-word"},
              {"templates/m.yaml", kMap + "{{.Release.Name}} {{.Values.pin}} {{.Values.word}}"}};
  CHECK(package_of(files, kOslo)->sources.empty());
  CHECK(value_at(files, kOslo) == "a oslo-pin oslo-word");
  files["templates/upgrade.yaml"] = "{{if .Release.IsUpgrade}}{{end}}";
  CHECK_FALSE(package_of(files, kOslo)->sources.empty());
  files["templates/upgrade.yaml"] = "{{with .Release}}{{if .IsInstall}}{{end}}{{end}}";
  CHECK_FALSE(package_of(files, kOslo)->sources.empty());
  files.erase("templates/upgrade.yaml");
  files["templates/m.yaml"] += " {{randAlpha 20}}";
  CHECK(value_at(files, kOslo).starts_with("a oslo-pin oslo-word "));
  CHECK(value_at(files, kOslo) != value_at(files, kOslo));
  CHECK(all_of(*package_of(files, kOslo)) == all_of(*package_of(files, kOslo)));
  CHECK(all_of(*package_of(files, kOslo)).find("rome") == std::string::npos);
}

TEST_CASE("layout: what SOPS has encrypted travels as it is, to its site alone") {
  const std::string sealed =
      "apiVersion: v1\nkind: Secret\nmetadata: {name: s}\ndata:\n  a: ENC[AES256_GCM,data:AA==,type:str]\n"
      "sops:\n    age: []\n    lastmodified: x\n    mac: ENC[AES256_GCM,data:AA==,type:str]\n";
  Files files{{"fleet.yaml", "applications: [{name: a, path: 's/${site.name}', decryption: {secretName: age}}]"},
              {"s/oslo/s.yaml", sealed},
              {"s/rome/s.yaml", sealed}};
  CHECK(package_of(files, kOslo)->files() == Files{{"s/oslo/s.yaml", sealed}});
  CHECK(value_at(files, kOslo).starts_with("s/oslo/s.yaml: it is encrypted by SOPS, and no key"));
  CHECK_FALSE(layout_of(files)->package(kBodo, "a"));
  files["fleet.yaml"] = "applications: [{name: a, path: 's/${site.labels.of}', decryption: {secretName: age}}]";
  CHECK(layout_of(files)->package({"x", {{"of", ""}}}, "a").error().message.find("cannot be part") !=
        std::string::npos);
}

TEST_CASE("layout: no branch of the fleet's repository reaches a site with the values of others") {
  Files files{{"fleet.yaml", "{clusters: [], siteValues: ./s/}"}};
  const auto branch = tree::Tree::of({{"fleet.yaml", "{broken"}, {"s/oslo.yaml", "pin: 1"}, {"shop/a.yaml", ""}});
  CHECK(without_site_values(branch, tree::Tree::of(files), "fleet.yaml")->listing() ==
        tree::Tree::of({{"shop/a.yaml", ""}}).listing());
  files["fleet.yaml"] = "defaultNamespace: of-rancher-fleet";
  CHECK(without_site_values(branch, tree::Tree::of(files), "fleet.yaml")->files().size() == 3);
  const tree::Tree without_contents({*branch.find("fleet.yaml")}, tree::Tree::of({}).contents());
  CHECK_FALSE(without_site_values(branch, without_contents, "fleet.yaml"));
}

}  // namespace skerry::fleet::layout_test
