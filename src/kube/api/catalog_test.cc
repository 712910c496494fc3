#include "kube/api/catalog.h"

#include <doctest/doctest.h>

#include "kube/api/custom_kind.h"

using namespace skerry;
using namespace skerry::api;

TEST_CASE("catalog: built-in rows are found by names and kinds") {
  Catalog catalog;
  auto pods = catalog.find(kPods);
  REQUIRE(pods);
  CHECK(pods->kind == "Pod");
  CHECK(pods->list_kind == "PodList");
  CHECK(pods->namespaced);
  CHECK(pods->has_status);
  CHECK(pods->allows(Verb::kDeleteCollection));
  CHECK(pods->subresource("eviction")->group == "policy");
  CHECK(pods->subresource("status")->allows(Verb::kPatch));
  CHECK(catalog.find_kind("apps/v1", "Deployment")->group_resource() == "deployments.apps");
  CHECK(catalog.find_kind("v1", "Deployment") == nullptr);
  CHECK(catalog.versions("autoscaling") == std::vector<std::string>{"v2", "v1"});
  CHECK(catalog.groups().front() == "apiregistration.k8s.io");
  CHECK(catalog.find("events.k8s.io", "v1", "events")->stored_as == catalog.find(kEvents).get());
  CHECK(!catalog.find(kServices)->subresource("nope"));
  for (const auto& row : catalog.all()) CHECK(row->schema != nullptr);
}

TEST_CASE("catalog: types know their fields, also inlined ones") {
  const Schema* volume = find_schema("core/v1.Volume");
  REQUIRE(volume);
  CHECK(volume->find("emptyDir")->schema->short_name() == "EmptyDirVolumeSource");
  CHECK(volume->find("nope") == nullptr);
  CHECK(find_schema("core/v1.Secret")->find("type") != nullptr);  // a field named like a keyword of types.txt
  const Schema* pod_spec = find_schema("core/v1.PodSpec");
  CHECK(pod_spec->find("containers")->schema->merge_key() == "name");
  CHECK(pod_spec->find("volumes")->patch == (kPatchMerge | kPatchRetainKeys));
  CHECK(pod_spec->openapi_name() == "io.k8s.api.core.v1.PodSpec");
  CHECK(find_schema("meta/v1.ObjectMeta")->openapi_name() == "io.k8s.apimachinery.pkg.apis.meta.v1.ObjectMeta");
  CHECK(find_schema("x") == nullptr);
}

TEST_CASE("catalog: rows come and go at run time") {
  Catalog catalog;
  static const CustomKind kind;
  auto row = std::make_shared<Resource>();
  row->group = "example.com", row->version = "v1beta1", row->plural = "foos", row->kind = "Foo", row->custom = &kind;
  row->stored = true;
  auto newer = std::make_shared<Resource>(*row);
  newer->version = "v1";
  std::vector<size_t> seen;  // by who is told of changes
  catalog.on_change(&seen, [&](std::string_view group, std::string_view plural) {
    CHECK(group == "example.com");
    CHECK(plural == "foos");
    seen.push_back(catalog.versions(group).size());
  });
  int others = 0;
  catalog.on_change(&others, [&](auto, auto) { ++others; });
  CHECK(catalog.set_custom("example.com", "foos", {row, newer}));
  const size_t built_in = Catalog().collections().size();
  CHECK(catalog.collections().size() == built_in + 1);
  CHECK(catalog.versions("example.com") == std::vector<std::string>{"v1", "v1beta1"});
  CHECK(catalog.groups().back() == "example.com");
  CHECK(catalog.find_any_version("example.com", "foos")->version == "v1");
  CHECK(catalog.set_custom("example.com", "foos", {newer}));
  CHECK(catalog.find(row->gvr()) == nullptr);
  CHECK(catalog.find(newer->gvr()) == newer);
  CHECK(catalog.set_custom("example.com", "foos", {}));
  CHECK(catalog.find(newer->gvr()) == nullptr);
  CHECK(seen == std::vector<size_t>{2, 1, 0});
  catalog.on_change(&seen, nullptr);
  CHECK(catalog.set_custom("example.com", "foos", {newer}));
  CHECK(seen.size() == 3);
  CHECK(others == 4);
  auto pod = std::make_shared<Resource>();
  pod->group = "", pod->version = "v1", pod->plural = "pods", pod->kind = "Pod";
  CHECK(!catalog.set_custom("", "pods", {pod}));
  // Another version, or another plural of the same kind, is the built-in one all the same.
  auto roles = std::make_shared<Resource>(*newer);
  roles->group = "rbac.authorization.k8s.io", roles->version = "v9", roles->plural = "clusterroles";
  CHECK(!catalog.set_custom(roles->group, "clusterroles", {roles}));
  roles->plural = "others", roles->kind = "ClusterRole";
  CHECK(!catalog.set_custom(roles->group, "others", {roles}));
  CHECK(catalog.find_custom("rbac.authorization.k8s.io", "clusterroles") == nullptr);
  CHECK(catalog.find_any_version("rbac.authorization.k8s.io", "clusterroles")->custom == nullptr);
  CHECK(!catalog.set_custom("example.com", "bars", {newer}));
}

TEST_CASE("Status: errors travel to JSON and back") {
  Error error(Reason::kNotFound, "pods \"x\" not found");
  auto details = std::make_shared<ErrorDetails>();
  details->name = "x";
  details->kind = "pods";
  error.details = details;
  Json status = status_json(error);
  CHECK(json::dump(status) ==
        R"({"apiVersion":"v1","code":404,"details":{"kind":"pods","name":"x"},"kind":"Status",)"
        R"("message":"pods \"x\" not found","metadata":{},"reason":"NotFound","status":"Failure"})");
  Error back = error_from_status(status, 404);
  CHECK(back.reason == Reason::kNotFound);
  CHECK(back.message == error.message);
  CHECK(back.details->name == "x");
  CHECK(error_from_status(Json(), 503).reason == Reason::kServiceUnavailable);
}
