#include "control/registry/object_packer.h"

#include <doctest/doctest.h>

#include "lib/base/random.h"
#include "lib/base/strings.h"

namespace skerry::registry {
namespace {

struct PackedObjects {
  api::ObjectPtr add(const std::string& ns, const std::string& name, const std::string& payload) {
    const Json value{{"metadata", {{"name", name}, {"namespace", ns}}}, {"spec", payload}};
    const auto whole = api::Object::from_json(value, R"([{"manager":"test"}])");
    api::ObjectPtr packed = packer.pack(whole->meta(), *whole->bytes());
    CHECK(*packed->bytes() == *whole->bytes());
    CHECK(packed->size() == whole->size());
    CHECK(packed->json() == value);
    CHECK(packed->managed_fields() == whole->managed_fields());
    CHECK(json::str(packed->json(), {"metadata", "name"}) == name);
    return packed;
  }
  std::string random_payload(size_t bytes = 1000) { return hex_encode(random.bytes(bytes / 2)); }

  ObjectPacker packer;
  SeededRandom random{1};
};

bool is_delta(const api::ObjectPtr& object) { return object->bytes() != object->bytes(); }

TEST_CASE_FIXTURE(PackedObjects, "object packer: objects of one family share equal labels and owners") {
  const auto pod = [&](const std::string& label) {
    const Json owner{{"uid", "1"}, {"name", "web"}, {"controller", true}};
    const auto whole = api::Object::from_json(
        {{"metadata", {{"labels", {{"app", label}}}, {"ownerReferences", Json::array({owner})}}}});
    return packer.pack(whole->meta(), *whole->bytes());
  };
  const auto first = pod("a"), second = pod("a"), third = pod("b");
  CHECK(&first->meta().labels[0] == &second->meta().labels[0]);
  CHECK(first->meta().controller() == third->meta().controller());
  CHECK(second->meta().labels == api::Labels{{"app", "a"}});
  CHECK(third->meta().labels == api::Labels{{"app", "b"}});
}

TEST_CASE_FIXTURE(PackedObjects, "object packer: only similar objects of one namespace are deltas") {
  const std::string payload = random_payload();
  const auto first = add("a", "one", payload), elsewhere = add("b", "one", payload);
  CHECK(!is_delta(first));
  CHECK(!is_delta(elsewhere));
  CHECK(is_delta(add("a", "two", payload)));
  CHECK(!is_delta(add("a", "other", random_payload())));
  const std::string large = random_payload(70'000);
  const auto too_large = add("c", "one", large);
  CHECK(!is_delta(add("c", "two", large)));
}

TEST_CASE_FIXTURE(PackedObjects, "object packer: a base lives as long as its last user") {
  const std::string payload = random_payload();
  api::ObjectPtr first = add("a", "one", payload), second = add("a", "two", payload);
  const std::weak_ptr<const std::string> base = first->bytes();
  first.reset();
  CHECK(second->json()["spec"] == payload);
  CHECK(!base.expired());
  second.reset();
  CHECK(base.expired());
}

TEST_CASE_FIXTURE(PackedObjects, "object packer: a family gets a new base when all its deltas have become large") {
  const std::string payload = random_payload(), addition = random_payload(300);
  std::vector<api::ObjectPtr> objects{add("a", "old", payload)};
  for (int i = 0; i < 100; ++i) objects.push_back(add("a", "new-" + std::to_string(i), payload + addition));
  CHECK(std::ranges::count_if(objects, is_delta) == 99);
}

TEST_CASE_FIXTURE(PackedObjects, "object packer: the watchers of a delta share one text") {
  const std::string payload = random_payload();
  const auto first = add("a", "one", payload), second = add("a", "two", payload);
  REQUIRE(is_delta(second));
  const Bytes held = second->shared_bytes();
  CHECK(second->shared_bytes() == held);
  CHECK(*held == *second->bytes());
}

}  // namespace
}  // namespace skerry::registry
