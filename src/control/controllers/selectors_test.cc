#include "control/controllers/selectors.h"

#include <doctest/doctest.h>

#include <algorithm>
#include <random>

using namespace skerry;
using namespace skerry::controllers;

TEST_CASE("selectors: a pod finds exactly the selectors that match it, as they come, change and go") {
  Selectors selectors([](const Json& object) { return *api::LabelSelector::parse(json::str(object, "selector")); });
  const std::vector<std::string> texts = {
      "", "app=a", "app=b", "app=a,tier=x", "tier=x,app!=a", "app in (a,b)", "tier notin (x)", "!app"};
  std::map<std::string, api::ObjectPtr> model;
  std::mt19937 random(1);
  const auto pick = [&](const std::vector<std::string>& values) { return values[random() % values.size()]; };
  for (int step = 0; step < 1000; ++step) {
    const auto object =
        api::Object::from_json({{"metadata", {{"namespace", pick({"m", "n"})}, {"name", pick({"p", "q", "r", "s"})}}},
                                {"selector", pick(texts)}});
    api::ObjectPtr& kept = model[object->key()];
    const api::ObjectPtr before = std::exchange(kept, kept && random() % 3 == 0 ? nullptr : object);
    selectors.on_object(before, kept);

    api::Labels labels = {{"app", pick({"a", "b", ""})}, {"tier", pick({"x", "y", ""})}};
    std::erase_if(labels, [](const auto& label) { return label.second.empty(); });
    std::vector<std::string> expected, found = selectors.matching("n", labels);
    for (const auto& [key, one] : model)
      if (one && one->meta().ns == "n" &&
          api::LabelSelector::parse(json::str(one->json(), "selector"))->matches(labels))
        expected.push_back(key);
    std::ranges::sort(found);
    REQUIRE(found == expected);
  }
}
