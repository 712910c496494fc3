#include "delivery/gitops/restore/restored_secrets.h"

#include <doctest/doctest.h>

#include "delivery/gitops/expansion/memory_cluster.h"

using namespace skerry;

TEST_CASE("restored secrets: they go to another Application only if that one has data in their namespace") {
  const auto secret = [](const char* application, const char* password) {
    Json object = Json::parse(R"({"apiVersion":"v1","kind":"Secret","metadata":{"name":"db","namespace":"shop"}})");
    object["metadata"]["annotations"][gitops::kApplicationMark] = application;
    object["data"]["password"] = password;
    return object;
  };
  const Json contents = json::object_of("objects", Json::array({secret("kube-system/old", "b2xk")}));
  Json other = Json::parse(
      R"({"apiVersion":"skerry.io/v1","kind":"Application","metadata":{"name":"other","namespace":"kube-system"}})");
  const gitops::DeliveryKinds kinds;
  gitops::MemoryCluster cluster(kinds);
  cluster.add(secret("kube-system/other", "bmV3"));
  gitops::Release release;
  const auto owner = [&] {
    const auto load = [&](const std::string&, const std::string&) { return Result<gitops::Release>(release); };
    return gitops::find_changed_secrets(cluster, load, "shop", "kube-system/old", contents).value().owner;
  };

  SUBCASE("it does not exist") { CHECK(owner() == "kube-system/old"); }
  SUBCASE("it is elsewhere") {
    other["status"]["objects"].push_back(gitops::ObjectId{"v1", "Secret", "bank", "db"}.entry());
    cluster.add(other);
    CHECK(owner() == "kube-system/old");
  }
  SUBCASE("the Secret is a hook, which only its release lists") {
    release.items.emplace_back().id = {"v1", "Secret", "shop", "db"};
    cluster.add(other);
    CHECK(owner() == "kube-system/other");
  }
  SUBCASE("it has taken the Secret over") {
    other["status"]["objects"].push_back(gitops::ObjectId{"v1", "Secret", "shop", "db"}.entry());
    cluster.add(other);
    CHECK(owner() == "kube-system/other");
  }
}
