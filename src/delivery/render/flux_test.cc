#include "delivery/render/flux.h"

#include <doctest/doctest.h>

#include "delivery/render/envsubst.h"
#include "delivery/render/flux_artifact.h"
#include "lib/base/strings.h"
#include "lib/tree/tree.h"

namespace skerry::render {
namespace {

std::string artifact_paths(std::map<std::string, std::string> files, const char* options) {
  const auto artifact = flux_artifact(tree::Tree::of(std::move(files)), *json::parse_json(options));
  if (!artifact) return artifact.error().message;
  std::vector<std::string> paths;
  for (const tree::File& file : artifact->files()) paths.push_back(file.path);
  return join(paths, " ");
}

TEST_CASE("flux: variables are expanded as by flux envsubst") {
  const Json variables = {{"a", "north.example.com"}, {"e", ""}, {"p", "x/y"}};
  for (const auto& [text, expected] : std::vector<std::pair<std::string, std::string>>{
           {"${a} $a ${nope}.", "north.example.com $a ."},
           {"$${a} $$ $$$", "${a} $ $$"},
           {"${e:=d} ${e:-${p}!} ${p:=d} ${e=}", "d x/y! x/y "},
           {"${a^} ${p^^} ${#p}", "North.example.com X/Y 3"},
           {"${a:6} ${a:0:5} ${a:99}", "example.com north "},
           {"${a#*.} ${a##*.} ${a%.*} ${a%%.*}", "example.com com north.example north"},
           {"${a/./-} ${a//./} ${p/\\//_} ${a/#n/N} ${a/%m/M}",
            "north-example.com northexamplecom x_y North.example.com north.example.coM"}})
    CHECK(envsubst(text, variables).value_or("error") == expected);
  for (const char* malformed : {"${", "${a", "${a.b}", "${a-b}", "${}", "${a/x}"})
    CHECK(!envsubst(malformed, variables));
}

TEST_CASE("flux: a .sourceignore replaces the default patterns, and the last pattern that matches decides") {
  CHECK(artifact_paths({{".github/a.yaml", ""}, {"a/.sops.yaml", ""}, {"a/b.yaml", ""}, {"a/c.png", ""}},
                       R"({"sources": [{"filter": true}]})") == "a/b.yaml");
  CHECK(artifact_paths({{".sourceignore", "/*\n!/apps/\n"},
                        {"apps/.sourceignore", "old/\n"},
                        {"apps/a.png", ""},
                        {"apps/b.md", ""},
                        {"apps/x/old/c.yaml", ""},
                        {"apps/y/old", ""},
                        {"docs/apps/d.yaml", ""}},
                       R"({"sources": [{"filter": true, "ignore": "*.md\n.sourceignore"}]})") ==
        "apps/a.png apps/y/old");
}

TEST_CASE("flux: an artifact is copied together from several sources") {
  const std::map<std::string, std::string> files{
      {"a/b/c.yaml", ""}, {"a/b/d.md", ""}, {"top.yaml", ""}, {"other/v.yaml", ""}};
  CHECK(artifact_paths(files, R"({"sources": [{}, {"at": "other"}], "copy": [
      {"from": "a/**", "to": "contents/", "exclude": ["*.md"]}, {"from": "a/b/", "to": "directory/"},
      {"from": "**/*.yaml", "to": "glob/"}, {"source": 1, "from": "v.yaml", "to": "renamed.yaml"}]})") ==
        "contents/b/c.yaml directory/b/c.yaml directory/b/d.md glob/a/b/c.yaml glob/top.yaml renamed.yaml");
  CHECK(artifact_paths(files, R"({"copy": [{"from": "gone/**", "to": ""}]})") == "copy from gone/**: no file matches");
  CHECK(artifact_paths(files, R"({"copy": [{"from": "top.yaml", "to": "../"}]})") ==
        "copy to ../: it leads out of the artifact");
}

TEST_CASE("flux: without a path, the one bootstrapped cluster is taken, and several are named") {
  std::map<std::string, std::string> files{
      {"apps/other.yaml", "{apiVersion: v1, kind: ConfigMap, metadata: {name: other}}"},
      {"clusters/a/own.yaml", "{apiVersion: v1, kind: ConfigMap, metadata: {name: own}}"},
      {"clusters/a/flux-system/gotk-sync.yaml", "# empty\n"},
      {"clusters/a/flux-system/kustomization.yaml", "resources: [gotk-sync.yaml]"}};
  const auto one = render(tree::Tree::of(files), {});
  REQUIRE(one);
  REQUIRE(one->objects.size() == 1);
  CHECK(json::str(one->objects[0], {"metadata", "name"}) == "own");
  files["clusters/b/flux-system/gotk-sync.yaml"] = files["clusters/b/flux-system/kustomization.yaml"] = "";
  const auto two = render(tree::Tree::of(files), {});
  REQUIRE(!two);
  CHECK(two.error().message.ends_with("--gitops-path: clusters/a, clusters/b"));
}

}  // namespace
}  // namespace skerry::render
