#include <doctest/doctest.h>

#include "delivery/render/render.h"
#include "lib/json/yaml.h"
#include "lib/tree/missing.h"

namespace skerry::render {
namespace {

TEST_CASE("render: a missing submodule is left out with a note, unless it is needed") {
  const std::string placeholder = tree::placeholder_text("abc", "submodule sub: it is down");
  const std::string name = std::string("/sub/") + tree::kPlaceholderName;
  const std::string manifest = "{apiVersion: v1, kind: ConfigMap, metadata: {name: a}}";
  const std::string chart = "{apiVersion: v2, name: a, version: 1.0.0}";
  const tree::Tree files = tree::Tree::of({{"plain/a.yaml", manifest},
                                           {"plain" + name, placeholder},
                                           {"listed/kustomization.yaml", "resources: [a.yaml]"},
                                           {"listed/a.yaml", manifest},
                                           {"listed" + name, placeholder},
                                           {"overlay/kustomization.yaml", "resources: [../plain/sub/base]"},
                                           {"chart/Chart.yaml", chart},
                                           {"umbrella/Chart.yaml", chart},
                                           {"umbrella/charts" + name, placeholder}});
  const tree::Tree required = tree::mark_required(files, [](const std::string&) { return true; });
  const auto error_of = [&](const std::string& spec) {
    Recipe recipe = *Recipe::from_spec(*json::parse_yaml(spec));
    const auto out = render(required, recipe), optional = render(files, recipe);
    if (out) return std::string();
    CHECK(out.error().is(Reason::kServiceUnavailable));
    if (recipe.path == "overlay" || recipe.path == "plain/sub/base") {
      CHECK_FALSE(optional);
    } else {
      REQUIRE_MESSAGE(optional, spec);
      CHECK(optional->notes.at(0) == "left out submodule sub: it is down");
      CHECK_MESSAGE(std::ranges::count_if(optional->files, tree::is_placeholder) == 1, spec);
      recipe.known_manifests = optional->files;
      CHECK_MESSAGE(render(files, recipe), spec);
    }
    return out.error().message;
  };
  CHECK(render(files, {.path = "typo"}).error().is(Reason::kNotFound));
  CHECK_FALSE(render(files, {.path = "plain", .known_manifests = {"plain/sub/b.yaml"}}));
  for (const std::string spec : {
           "{path: listed}",
           "{path: chart}",
           "{path: listed, flux: {}}",
           "{path: plain, flux: {sources: [{filter: true, ignore: sub}]}}",
           "{argoCD: {sources: [{path: plain}]}}",
           "{argoCD: {sources: [{path: plain, directory: {recurse: true, exclude: 'sub/*'}}]}}",
       })
    CHECK_MESSAGE(error_of(spec).empty(), spec);
  for (const std::string spec : {
           "{path: plain}",
           "{path: plain/sub/base}",
           "{path: overlay}",
           "{path: umbrella}",
           "{path: plain, flux: {}}",
           R"({path: plain, flux: {sources: [{filter: true, ignore: "sub\n!/plain/sub/base"}]}})",
           "{path: listed, flux: {ignoreMissingComponents: true, kustomize: {components: [sub/extra]}}}",
           "{flux: {copy: [{from: 'plain/**/a.yaml'}]}}",
           "{argoCD: {sources: [{path: plain, directory: {recurse: true, include: '*a.yaml'}}]}}",
           "{argoCD: {sources: [{path: listed, kustomize: {ignoreMissingComponents: true, components: [sub/a]}}]}}",
           "{argoCD: {sources: [{path: chart, helm: {ignoreMissingValueFiles: true, valueFiles: [/plain/sub/a]}}]}}",
       })
    CHECK_MESSAGE(error_of(spec).starts_with("submodule sub: it is down"), spec);
}

}  // namespace
}  // namespace skerry::render
