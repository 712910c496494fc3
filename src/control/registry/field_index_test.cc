#include <doctest/doctest.h>

#include <random>
#include <set>

#include "control/registry/test_support.h"

using namespace skerry;
using namespace skerry::registry;
using namespace skerry::registry::test;

namespace {

using PodKeys = std::set<std::string>;

Json pod_of_node(const std::string& name, const std::string& node) {
  Json made = pod(name);
  if (!node.empty()) made["spec"]["nodeName"] = node;
  return made;
}

api::Options of_node(const std::string& node) {
  api::Options o;
  o.field_selector = "spec.nodeName=" + node;
  return o;
}

PodKeys by_index(World& w, const std::string& ns, const std::string& node, int64_t page = 0) {
  PodKeys names;
  api::Options o = of_node(node);
  o.limit = page;
  do {
    const auto list = w.list(api::kPods, ns, o);
    REQUIRE(list);
    for (const auto& object : list->items) CHECK(names.insert(object->key()).second);
    o.continue_token = list->continue_token;
  } while (!o.continue_token.empty());
  return names;
}

PodKeys by_looking(World& w, const std::string& ns, const std::string& node) {
  PodKeys names;
  const auto list = w.list(api::kPods, ns);
  REQUIRE(list);
  for (const auto& object : list->items)
    if (json::str(object->json(), {"spec", "nodeName"}) == node) names.insert(object->key());
  return names;
}

PodKeys by_watch(World& w, const std::string& node) {
  api::Options o = of_node(node);
  o.send_initial_events = true;
  o.resource_version_match = "NotOlderThan";
  const auto stream = w.watch(api::kPods, "", o);
  REQUIRE(stream);
  PodKeys names;
  while (true) {
    const auto events = (*stream)->next(3);
    REQUIRE(events);
    if (events->empty()) return names;
    for (const auto& event : *events) names.insert(event.object->key());
  }
}

}  // namespace

TEST_CASE("lists and watches of a node's pods are the same as by looking at all pods, whatever happens to them") {
  World w;
  std::mt19937 random(7);
  const std::vector<std::string> nodes = {"", "a", "b", "ab"}, namespaces = {"default", "kube-system"};
  for (int i = 0; i < 200; ++i) {
    const std::string ns = namespaces[random() % 2], name = "p" + std::to_string(random() % 12);
    api::Options now;
    now.grace_period_s = 0;
    switch (random() % 4) {
      case 0:
        (void)w.remove(api::kPods, ns, name, now);
        break;
      case 1:
        (void)w.patch(api::kPods, ns, name, {{"metadata", {{"labels", {{"turn", std::to_string(i)}}}}}});
        break;
      case 2: {
        auto bind = w.request(api::Verb::kCreate, api::kPods, ns, name);
        bind.subresource = "binding";
        bind.body = {{"target", {{"kind", "Node"}, {"name", nodes[1 + random() % 3]}}}};
        (void)w.call(std::move(bind));
        break;
      }
      default:
        (void)w.create(api::kPods, ns, pod_of_node(name, nodes[random() % 4]));
    }
    if (i == 100) w.restart();
    for (const std::string& node : nodes) {
      CAPTURE(i);
      CAPTURE(node);
      CHECK(by_index(w, ns, node) == by_looking(w, ns, node));
      CHECK(by_index(w, "", node, 2) == by_looking(w, "", node));
    }
  }
  for (const std::string& node : nodes) CHECK(by_watch(w, node) == by_looking(w, "", node));
  CHECK(by_looking(w, "", "a").size() > 1);
}
