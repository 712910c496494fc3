#include "kube/api/discovery.h"

#include <doctest/doctest.h>

using namespace skerry;
using namespace skerry::api;

TEST_CASE("discovery: lists name resources, subresources and their verbs") {
  Catalog catalog;
  Json core = *api_resource_list(catalog, "", "v1");
  CHECK(core["groupVersion"] == "v1");
  CHECK(core["resources"][0]["name"] == "bindings");
  bool eviction = false, exec = false;
  for (auto& r : core["resources"]) {
    if (r["name"] == "pods/eviction")
      eviction = r["group"] == "policy" && r["kind"] == "Eviction" && r["verbs"] == Json::array({"create"});
    if (r["name"] == "pods/exec") exec = r["verbs"] == Json::array({"create", "get"});
    if (r["name"] == "pods") CHECK(r["shortNames"] == Json::array({"po"}));
  }
  CHECK(eviction);
  CHECK(exec);
  CHECK(!api_resource_list(catalog, "x", "v1"));
  CHECK(api_group_list(catalog)["groups"][1]["preferredVersion"]["groupVersion"] == "apps/v1");
  CHECK((*api_group(catalog, "autoscaling"))["preferredVersion"]["version"] == "v2");
  CHECK(!api_group(catalog, ""));
  CHECK(api_versions("a:1")["versions"][0] == "v1");
}

TEST_CASE("discovery: the aggregated form holds everything at once") {
  Catalog catalog;
  Json core = aggregated_discovery(catalog, true, "v2");
  CHECK(core["apiVersion"] == "apidiscovery.k8s.io/v2");
  CHECK(core["items"].size() == 1);
  CHECK(core["items"][0]["versions"][0]["resources"][0]["responseKind"]["kind"] == "Binding");
  Json rest = aggregated_discovery(catalog, false, "v2beta1");
  CHECK(rest["items"].size() == catalog.groups().size());
  CHECK(rest["items"][1]["metadata"]["name"] == "apps");
}

TEST_CASE("discovery: what other servers answer for stands where its priority puts it") {
  Catalog catalog;
  const Json resources = Json::parse(R"({"resources":[
      {"name":"nodes","singularName":"","namespaced":false,"kind":"NodeMetrics","verbs":["get","list"]},
      {"name":"nodes/peak","kind":"Peak","group":"other.example","version":"v2","verbs":["get"]}]})");
  auto api = [](const char* group, const char* version, int group_priority, int version_priority) {
    RemoteApi remote;
    remote.group = group;
    remote.version = version;
    remote.priority = {group_priority, version_priority};
    remote.available = true;
    return remote;
  };
  const RemoteApi metrics = api("metrics.k8s.io", "v1beta1", 100, 100), newer = api("metrics.k8s.io", "v1", 100, 200),
                  first = api("first.example", "v1", 19000, 1);
  const Json unknown;
  const RemotePart remotes[] = {{&metrics, &resources}, {&newer, &unknown}, {&first, &resources}};
  const Json groups = api_group_list(catalog, remotes)["groups"];
  CHECK(groups.size() == catalog.groups().size() + 2);
  CHECK(groups[0]["name"] == "apiregistration.k8s.io");
  CHECK(groups[1]["name"] == "first.example");
  CHECK(groups[2]["name"] == "apps");
  CHECK(groups.back()["name"] == "metrics.k8s.io");
  CHECK(groups.back()["preferredVersion"]["version"] == "v1");
  CHECK((*api_group(catalog, "metrics.k8s.io", remotes))["versions"].size() == 2);
  const Json versions = aggregated_discovery(catalog, false, "v2", remotes)["items"].back()["versions"];
  CHECK(versions[0]["freshness"] == "Stale");
  CHECK(versions[1]["freshness"] == "Current");
  const Json node = versions[1]["resources"][0];
  CHECK(node["responseKind"] == Json::parse(R"({"group":"metrics.k8s.io","version":"v1beta1","kind":"NodeMetrics"})"));
  CHECK(node["subresources"][0]["responseKind"]["group"] == "other.example");
  CHECK(node["scope"] == "Cluster");
}

TEST_CASE("discovery: the catalog's groups stand in the order of their priorities") {
  Catalog catalog;
  int64_t last = 1 << 20;
  for (const auto& group : catalog.groups()) {
    const int64_t priority = discovery_priority(group, "v1").group;
    CAPTURE(group);
    CHECK(priority <= last);
    CHECK(priority > 1000);
    last = priority;
  }
}
