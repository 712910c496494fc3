#include "control/registry/decided_write.h"

#include <doctest/doctest.h>

#include "control/registry/test_support.h"

namespace skerry::registry {
namespace {

struct DecidingWorld : test::World {
  // Nothing if the write was committed at once.
  std::optional<DecidedWrite> decide(api::Verb verb, const api::Gvr& gvr, const std::string& name, Json body,
                                     const std::string& subresource = "") {
    api::Request asked = request(verb, gvr, "default", name);
    asked.body = std::move(body);
    asked.subresource = subresource;
    if (verb == api::Verb::kPatch) asked.patch_type = api::PatchType::kMerge;
    std::optional<DecidedWrite> decided;
    Hooks hooks;
    hooks.decided = &decided;
    REQUIRE(call(std::move(asked), hooks));
    return decided;
  }
  static std::optional<Result<api::Response>> commit(std::optional<DecidedWrite> decided) {
    REQUIRE(decided);
    std::optional<Result<api::Response>> result;
    std::move(*decided).commit([&](auto given) { result = std::move(given); });
    return result;
  }
};

TEST_CASE_FIXTURE(DecidingWorld, "decided write: nothing is written before its commit, which gives the response") {
  auto decided = decide(api::Verb::kCreate, api::kConfigMaps, "", test::config_map("a"));
  CHECK(!get(api::kConfigMaps, "default", "a"));
  const api::Response created = **commit(std::move(decided));
  CHECK(created.code == 201);
  CHECK(*created.object->bytes() == *(*get(api::kConfigMaps, "default", "a"))->bytes());
  const api::Response patched = **commit(decide(api::Verb::kPatch, api::kConfigMaps, "a", {{"data", {{"k", "2"}}}}));
  CHECK(patched.code == 200);
  CHECK(patched.object->meta().revision == registry->revision());

  REQUIRE(create(api::kPods, "default", test::pod("p")));
  const api::Response bound =
      **commit(decide(api::Verb::kCreate, api::kPods, "p", {{"target", {{"name", "n"}}}}, "binding"));
  CHECK(bound.code == 201);
  CHECK(bound.object->json()["status"] == "Success");
  CHECK((*get(api::kPods, "default", "p"))->json()["spec"]["nodeName"] == "n");
}

TEST_CASE_FIXTURE(DecidingWorld,
                  "decided write: if another write was faster, a create fails and a patch has to be repeated") {
  auto late_create = decide(api::Verb::kCreate, api::kConfigMaps, "", test::config_map("a", "late"));
  REQUIRE(create(api::kConfigMaps, "default", test::config_map("a", "first")));
  CHECK(commit(std::move(late_create)).value().error().is(Reason::kAlreadyExists));
  auto late_patch = decide(api::Verb::kPatch, api::kConfigMaps, "a", {{"data", {{"k", "late"}}}});
  REQUIRE(patch(api::kConfigMaps, "default", "a", {{"data", {{"other", "2"}}}}));
  CHECK(!commit(std::move(late_patch)));
  CHECK((*get(api::kConfigMaps, "default", "a"))->json()["data"] == Json{{"k", "first"}, {"other", "2"}});
}

TEST_CASE_FIXTURE(DecidingWorld, "decided write: an exception in its response becomes that write's error") {
  store::Transaction transaction;
  transaction.operations.push_back({store::Operation::Kind::kPut, "/other/key", make_bytes("value")});
  const auto throws = [](int64_t) -> Result<api::Response> { throw std::runtime_error("on purpose"); };
  const auto result = commit(DecidedWrite(*store, std::move(transaction), throws));
  CHECK(result->error().is(Reason::kInternalError));
}

TEST_CASE_FIXTURE(DecidingWorld, "decided write: large objects, companions and scales are committed at once") {
  const std::string large(DecidedWrite::kLargestBytes, 'x');
  CHECK(!decide(api::Verb::kCreate, api::kConfigMaps, "", test::config_map("large", large)));
  CHECK(get(api::kConfigMaps, "default", "large"));
  CHECK(!decide(api::Verb::kCreate, api::kServices, "", test::service("web")));
  CHECK(get(api::kServices, "default", "web"));
  REQUIRE(create(api::kDeployments, "default", test::deployment("web")));
  CHECK(!decide(api::Verb::kPatch, api::kDeployments, "web", {{"spec", {{"replicas", 5}}}}, "scale"));
  CHECK((*get(api::kDeployments, "default", "web"))->json()["spec"]["replicas"] == 5);
}

}  // namespace
}  // namespace skerry::registry
