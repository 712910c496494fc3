#include "delivery/kustomize/remote.h"

#include <doctest/doctest.h>

#include "delivery/kustomize/kustomize.h"

using namespace skerry;
using namespace skerry::kustomize;

namespace {

// Every repository is the directory "/clone".
struct OneRepository : MemoryFiles {
  Result<std::string> checkout(const std::string& url, const std::string& ref, bool submodules) override {
    asked = url + " " + ref + (submodules ? "" : " without submodules");
    return std::string("/clone");
  }
  std::string asked;
};

std::string build_or_error(FileSource& files) {
  const auto out = build_output(files, "/site", {.load_restrictions = false, .warn = nullptr});
  return out ? to_yaml(out->resources) : out.error().message;
}

}  // namespace

TEST_CASE("kustomize: the URL of a remote base gives a repository, a ref and a directory") {
  const std::pair<std::string, std::string> rows[] = {
      {"https://git.example/shop/till//deploy/base?ref=v1.2", "https://git.example/shop/till|v1.2|deploy/base"},
      {"https://git.example/a/b/till.git/deploy?timeout=9&version=a%2Fb",
       "https://git.example/a/b/till.git|a/b|deploy"},
      {"github.com/shop/till/deploy", "https://github.com/shop/till||deploy"},
      {"git::https://git.example:8443/shop/till", "https://git.example:8443/shop/till||"},
      {"git@git.example:shop/till.git//deploy", "git@git.example:shop/till.git||deploy"},
      {"ssh://git@git.example:2222/shop/till/deploy", "ssh://git@git.example:2222/shop/till||deploy"},
      {"https://git.example/a/b/_git/till/deploy", "https://git.example/a/b/_git/till||deploy"},
      {"file:///srv/git/till//deploy", "file:///srv/git/till||deploy"},
      {"https://git.example/shop/till//../other", "none"},
      {"../base", "none"},
      {"overlays/a@b/c", "none"},
      {"", "none"},
  };
  for (const auto& [text, expected] : rows) {
    const auto base = parse_remote_base(text);
    CHECK((base ? base->url + "|" + base->ref + "|" + base->directory : "none") == expected);
  }
}

TEST_CASE("kustomize: a remote base cannot leave its repository, even without load restrictions") {
  OneRepository files;
  files.put("/site/kustomization.yaml", "resources: ['https://git.example/shop/till//base?ref=v1']\nnamePrefix: a-\n");
  files.put("/private/kustomization.yaml", "resources: []\n");
  files.put("/clone/base/map.yaml", "{apiVersion: v1, kind: ConfigMap, metadata: {name: till}}\n");
  const auto with_base = [&](const std::string& kustomization) {
    files.put("/clone/base/kustomization.yaml", kustomization);
    return build_or_error(files);
  };
  CHECK(with_base("resources: [map.yaml]\n") == "apiVersion: v1\nkind: ConfigMap\nmetadata:\n  name: a-till\n");
  CHECK(files.asked == "https://git.example/shop/till v1");
  CHECK(with_base("resources: [../../private]\n").find("must be within the repo") != std::string::npos);
  CHECK(
      with_base("configMapGenerator: [{name: a, files: [/private/kustomization.yaml]}]\n").find("is not in or below") !=
      std::string::npos);
  CHECK(with_base("resources: ['https://git.example/shop/till//base?ref=v1']\n").find("cycle detected") !=
        std::string::npos);
}
