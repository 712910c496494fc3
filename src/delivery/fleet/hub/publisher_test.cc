#include "delivery/fleet/hub/publisher.h"

#include <doctest/doctest.h>

#include <filesystem>

namespace skerry::fleet::publisher_test {

std::string new_folder() {
  std::string path = std::filesystem::temp_directory_path() / "skerry-publisher-XXXXXX";
  REQUIRE(mkdtemp(path.data()));
  return path;
}

struct Published {
  explicit Published(std::map<std::string, std::string> files) {
    REQUIRE(Commit({store}, {"a", "fleet.yaml", tree::Tree::of(std::move(files))}).save());
  }
  ~Published() { std::filesystem::remove_all(folder); }
  Result<tree::Tree> prepare(const SiteProfile& site) {
    const std::lock_guard held(lock);
    return publisher.prepare("a", site, lock, [] { return true; });
  }

  const std::string folder = new_folder();
  Mutex lock;
  CommitStore store{folder};
  Publisher publisher{{store}, {}};
};

std::string config_map(const std::string& text) {
  return R"({"apiVersion":"v1","kind":"ConfigMap","metadata":{"name":"a"},"data":{"a":")" + text + "\"}}";
}

std::map<std::string, std::string> commit_with_chart(const std::string& text) {
  return {{"fleet.yaml", "applications: [{name: c, path: c}]"},
          {"c/Chart.yaml", "{apiVersion: v2, name: c, version: 1.0.0}"},
          {"c/templates/a.yaml", text}};
}

SiteProfile site_at(const std::string& version) {
  return {"s", {}, *SiteRules::parse(R"({"version":")" + version + "\"}")};
}

TEST_CASE("publisher: what sites share is still there after much else was rendered") {
  Published hub({{"fleet.yaml", "applications: [{name: shared, path: shared.json}, {name: own, path: own.json}]"},
                 {"shared.json", config_map("all")},
                 {"own.json", config_map("${site.name}" + std::string(900'000, 'a'))}});
  SiteProfile site;
  tree::Digest index;
  for (int i = 0; i < 45; ++i) {
    site.name = "s" + std::to_string(i);
    index = hub.prepare(site).value().digest();
  }
  REQUIRE(hub.publisher.chunk("a", site, index, {}));
  REQUIRE(hub.publisher.keep_only({}));  // nothing can be rendered any more
  CHECK(hub.publisher.chunk("a", site, index, {.application = "shared"}));
}

TEST_CASE("publisher: only prepare() renders for an API that is new") {
  Published hub(commit_with_chart(config_map("{{.Capabilities.KubeVersion.Version}}")));
  const tree::Digest index = hub.prepare(site_at("v1.36.0")).value().digest();
  CHECK(hub.publisher.index("a", site_at("v1.36.0")).value().digest() == index);
  CHECK(hub.publisher.chunk("a", site_at("v1.37.0"), index, {}).error().is(Reason::kGone));
  CHECK(needs_rendering(hub.publisher.index("a", site_at("v1.37.0"))));
}

TEST_CASE("publisher: a site cannot have it remember long texts") {
  CHECK(!SiteRules::parse(R"({"version":"v1.36.0-)" + std::string(100, 'a') + "\"}"));
  Published hub(commit_with_chart(R"({{fail (repeat 5000 "a")}})"));
  CHECK(hub.prepare(site_at("v1.36.0")).error().message.size() == 500);
  CHECK(hub.publisher.index("a", site_at("v1.36.0")).error().message.size() == 500);
}

}  // namespace skerry::fleet::publisher_test
