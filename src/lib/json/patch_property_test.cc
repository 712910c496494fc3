#include <doctest/doctest.h>

#include "lib/json/patch.h"
#include "lib/json/testing/random_json.h"

namespace skerry::test_support {
namespace {

// Changes a document at random, directly, and records each change as an operation of a JSON patch.
class RecordedEdits {
 public:
  RecordedEdits(Random& random, Json start) : document(std::move(start)), random_(random) {}

  void edit() {
    const uint64_t what = random_.below(6);
    if (what == 0) {
      const Json value = random_json(random_, 2);
      patch.push_back({{"op", "add"}, {"path", insert(value)}, {"value", value}});
      return;
    }
    const Json::json_pointer place = existing_place();
    if (place.empty()) return;
    const std::string path = place.to_string();
    const Json old = document.at(place);
    if (what == 1) {
      erase(place);
      patch.push_back({{"op", "remove"}, {"path", path}});
    } else if (what == 2) {
      document.at(place) = random_json(random_, 2);
      patch.push_back({{"op", "replace"}, {"path", path}, {"value", document.at(place)}});
    } else if (what == 3) {
      patch.push_back({{"op", "test"}, {"path", path}, {"value", old}});
    } else if (what == 4) {
      patch.push_back({{"op", "copy"}, {"from", path}, {"path", insert(old)}});
    } else {
      const Json before = document;
      erase(place);
      const std::string target = insert(old);
      // RFC 6902 forbids such a target, even where it names the array element that has moved up.
      if (target.starts_with(path + "/")) document = before;
      else patch.push_back({{"op", "move"}, {"from", path}, {"path", target}});
    }
  }

  Json::json_pointer existing_place() {
    Json::json_pointer place;
    for (const Json* at = &document; at->is_structured() && !at->empty() && (place.empty() || !one_in(random_, 3));) {
      const size_t index = random_.below(at->size());
      const auto child = std::next(at->begin(), static_cast<std::ptrdiff_t>(index));
      place.push_back(at->is_object() ? child.key() : std::to_string(index));
      at = &*child;
    }
    return place;
  }

  Json document;
  Json patch = Json::array();

 private:
  // Returns the path at which the value was inserted.
  std::string insert(const Json& value) {
    Json::json_pointer place = existing_place();
    if (!document.at(place).is_structured()) place.pop_back();
    Json& parent = document.at(place);
    if (parent.is_object()) {
      const std::string key = awkward_string(random_);
      parent[key] = value;
      return (place / key).to_string();
    }
    const size_t index = random_.below(parent.size() + 1);
    const bool appends = index == parent.size() && one_in(random_, 2);
    parent.insert(parent.begin() + static_cast<std::ptrdiff_t>(index), value);
    return (place / (appends ? "-" : std::to_string(index))).to_string();
  }

  void erase(const Json::json_pointer& place) {
    Json& parent = document.at(place.parent_pointer());
    if (parent.is_object()) parent.erase(place.back());
    else parent.erase(std::stoul(place.back()));
  }

  Random& random_;
};

TEST_CASE("property: a JSON patch repeats recorded edits, and a failed test operation rejects it") {
  for_each_seed(400, [](Random& random) {
    const Json start = random_json_object(random, 3);
    RecordedEdits edits(random, start);
    for (uint64_t left = 1 + random.below(8); left > 0; --left) edits.edit();
    CAPTURE(start);
    CAPTURE(edits.patch);
    const auto patched = json::apply_json_patch(start, edits.patch);
    REQUIRE(patched);
    REQUIRE(patched->dump() == edits.document.dump());

    edits.patch.push_back({{"op", "test"}, {"path", edits.existing_place().to_string()}, {"value", "never generated"}});
    const auto rejected = json::apply_json_patch(start, edits.patch);
    REQUIRE_FALSE(rejected);
    REQUIRE(rejected.error().is(Reason::kInvalid));
  });
}

TEST_CASE("property: the JSON patch that another implementation computes leads to its target") {
  for_each_seed(400, [](Random& random) {
    const Json from = random_json(random, 3), to = random_json(random, 3);
    const Json patch = Json::diff(from, to);
    CAPTURE(from);
    CAPTURE(patch);
    const auto patched = json::apply_json_patch(from, patch);
    REQUIRE(patched);
    REQUIRE(*patched == to);
  });
}

TEST_CASE("property: a computed merge patch leads to its target, and every merge patch is idempotent") {
  for_each_seed(400, [](Random& random) {
    // A merge patch cannot set a member to null.
    const Json from = random_json_object(random, 3), to = random_json_object(random, 3, Nulls::kNone);
    CAPTURE(from);
    CAPTURE(to);
    REQUIRE(json::apply_merge_patch(from, json::make_merge_patch(from, to)) == to);
    REQUIRE(json::make_merge_patch(from, from) == Json::object());

    const Json patch = random_json(random, 3);
    CAPTURE(patch);
    const Json once = json::apply_merge_patch(from, patch);
    REQUIRE(json::apply_merge_patch(once, patch) == once);
  });
}

}  // namespace
}  // namespace skerry::test_support
