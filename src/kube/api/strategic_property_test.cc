#include <doctest/doctest.h>

#include "kube/api/builtin.h"
#include "kube/api/patch_strategy.h"
#include "kube/api/strategic_diff.h"
#include "kube/api/strategic_merge.h"
#include "kube/api/testing/random_objects.h"
#include "lib/json/patch.h"

namespace skerry::test_support {
namespace {

// The three objects from which `kubectl apply` computes a patch, or the same part of each. Null means absent.
struct ThreeWay {
  Json original, modified, current;
};

const Json& merge_id(const api::Field& list, const Json& element) {
  return list.schema->merge_key().empty() ? element : json::find(element, list.schema->merge_key());
}

Json element_like(const api::Field& field, const Json& list, const Json& element) {
  for (const Json& candidate : json::array_or_empty(list))
    if (merge_id(field, candidate) == merge_id(field, element)) return candidate;
  return nullptr;
}

void require_applied(const api::Field* field, const ThreeWay& inputs, const Json& result);

// What the user sets is set, what the user has removed is absent, and what others have set stays. With retainKeys,
// what others have set is removed too.
void require_applied_object(const api::Schema* schema, bool retains_keys, const ThreeWay& inputs, const Json& result) {
  REQUIRE(result.is_object());
  Json all = inputs.current;
  all.update(inputs.modified);
  all.update(result);
  for (const auto& member : all.items()) {
    const std::string& name = member.key();
    CAPTURE(name);
    const ThreeWay below{json::find(inputs.original, name), json::find(inputs.modified, name),
                         json::find(inputs.current, name)};
    const bool removed = !below.original.is_null() || (retains_keys && !inputs.modified.empty());
    if (below.modified.is_null()) REQUIRE(json::find(result, name) == (removed ? Json() : below.current));
    else require_applied(schema != nullptr ? schema->find(name) : nullptr, below, json::find(result, name));
  }
}

// The user's elements are in the user's order, and those that others have added keep theirs.
void require_applied_list(const api::Field& field, const ThreeWay& inputs, const Json& result) {
  Json users = Json::array(), others = Json::array(), expected_others = Json::array();
  for (const Json& element : result)
    (element_like(field, inputs.modified, element).is_null() ? others : users).push_back(element);
  for (const Json& element : inputs.current)
    if (element_like(field, inputs.modified, element).is_null() &&
        element_like(field, inputs.original, element).is_null())
      expected_others.push_back(element);
  REQUIRE(others == expected_others);
  REQUIRE(users.size() == inputs.modified.size());
  for (size_t i = 0; i < users.size(); ++i) {
    const Json& wanted = inputs.modified[i];
    const ThreeWay below{element_like(field, inputs.original, wanted), wanted,
                         element_like(field, inputs.current, wanted)};
    if (!wanted.is_object() || below.current.is_null()) REQUIRE(users[i] == wanted);
    else require_applied_object(field.schema->items, (field.patch & api::kPatchRetainKeys) != 0, below, users[i]);
  }
}

// Without a field, the rules are those of a JSON merge patch.
void require_applied(const api::Field* field, const ThreeWay& inputs, const Json& result) {
  const uint8_t strategy = field != nullptr ? field->patch : 0;
  if (inputs.modified.is_array() && inputs.current.is_array() && field != nullptr && (strategy & api::kPatchMerge) != 0)
    return require_applied_list(*field, inputs, result);
  if (inputs.modified.is_object() && inputs.current.is_object() && (strategy & api::kPatchReplaceObject) == 0)
    return require_applied_object(field != nullptr ? field->schema->object() : nullptr,
                                  (strategy & api::kPatchRetainKeys) != 0, inputs, result);
  REQUIRE(result == inputs.modified);
}

Json strategically_merged(const api::Schema& schema, const Json& document, const Json& patch) {
  auto merged = api::apply_strategic_merge(&schema, document, patch);
  if (!merged) FAIL(merged.error().message);
  return std::move(*merged);
}

// Half of the rounds take any kind. The others take a type with merged lists or another patch strategy.
template <class Check>
void for_each_three_way(Check check) {
  static constexpr std::string_view kTypes[] = {"core/v1.PodSpec",        "core/v1.Container",
                                                "core/v1.ServiceSpec",    "meta/v1.ObjectMeta",
                                                "apps/v1.DeploymentSpec", "policy/v1.PodDisruptionBudgetSpec"};
  for_each_seed(250, [&](Random& random) {
    RandomObjects objects(random);
    const bool any_kind = one_in(random, 2);
    const api::Schema& schema =
        any_kind ? *api::kResources[random.below(api::kResourceCount)].schema : *api::find_schema(pick(random, kTypes));
    const Json original = any_kind ? objects.object(schema, 5) : objects.full_object(schema, 2);
    const ThreeWay inputs{original, objects.edited(schema, original, 3), objects.edited(schema, original, 3)};
    INFO(std::string(schema.name));
    check(schema, inputs);
  });
}

TEST_CASE("property: a strategic merge patch between two objects leads from one to the other, and is idempotent") {
  for_each_three_way([](const api::Schema& schema, const ThreeWay& inputs) {
    const Json patch = api::three_way_strategic_patch(schema, inputs.original, inputs.modified, inputs.original);
    CAPTURE(patch);
    REQUIRE(Json::diff(strategically_merged(schema, inputs.original, patch), inputs.modified) == Json::array());
    REQUIRE(Json::diff(strategically_merged(schema, inputs.modified, patch), inputs.modified) == Json::array());
  });
}

TEST_CASE("property: a three-way strategic merge patch makes the user's changes and keeps those of others") {
  for_each_three_way([](const api::Schema& schema, const ThreeWay& inputs) {
    const Json patch = api::three_way_strategic_patch(schema, inputs.original, inputs.modified, inputs.current);
    CAPTURE(patch);
    const Json result = strategically_merged(schema, inputs.current, patch);
    require_applied_object(&schema, false, inputs, result);
    REQUIRE(api::three_way_strategic_patch(schema, inputs.modified, inputs.modified, result) == Json::object());
  });
}

TEST_CASE("property: a three-way JSON merge patch makes the user's changes and keeps those of others") {
  for_each_seed(400, [](Random& random) {
    const ThreeWay inputs{random_json_object(random, 3, Nulls::kNone), random_json_object(random, 3, Nulls::kNone),
                          random_json_object(random, 3, Nulls::kNone)};
    const Json patch = api::three_way_merge_patch(inputs.original, inputs.modified, inputs.current);
    INFO("original: ", inputs.original, "\nmodified: ", inputs.modified, "\ncurrent: ", inputs.current);
    const Json result = json::apply_merge_patch(inputs.current, patch);
    require_applied_object(nullptr, false, inputs, result);
    REQUIRE(api::three_way_merge_patch(inputs.modified, inputs.modified, result) == Json::object());
  });
}

}  // namespace
}  // namespace skerry::test_support
