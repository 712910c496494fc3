#include "control/apiserver/node_outlines.h"

#include <doctest/doctest.h>

#include "control/registry/test_support.h"

using namespace skerry;

TEST_CASE("node outlines: a node that is current needs no list, until an outline changes") {
  registry::test::World w;
  const apiserver::NodeOutlines outlines(*w.registry);
  api::OutlineDigests of_b(2);
  REQUIRE(w.create(api::kNodes, "", {{"metadata", {{"name", "a"}}}}));
  REQUIRE(w.create(api::kNodes, "", {{"metadata", {{"name", "b"}}}}));
  api::Options initial;
  initial.send_initial_events = initial.allow_bookmarks = true;
  initial.resource_version_match = "NotOlderThan";
  api::Options options = initial;
  const auto skip = [&] { return outlines.skip_list("a", of_b, options = initial); };
  CHECK(skip().empty());

  const auto listed = *outlines.cut(std::move(*w.watch(api::kNodes, "", initial, [] {})), "a", of_b, [] {})->next();
  REQUIRE(listed.size() == 3);
  CHECK(skip().empty());
  of_b.add("b", api::outline_hash(*listed[1].object));
  REQUIRE(w.patch(api::kNodes, "", "b", {{"metadata", {{"annotations", {{"not", "in the outline"}}}}}}));
  const auto first = skip();
  REQUIRE(first.size() == 2);
  CHECK(first[0].object == listed[0].object);
  CHECK(first[1].object->meta().revision == w.registry->revision());
  CHECK(json::str(first[1].object->json(), {"metadata", "annotations", api::OutlineDigests::kLeftOut}) == "==");

  SUBCASE("a label") { REQUIRE(w.patch(api::kNodes, "", "b", {{"metadata", {{"labels", {{"new", "label"}}}}}})); }
  SUBCASE("a new node") { REQUIRE(w.create(api::kNodes, "", {{"metadata", {{"name", "c"}}}})); }
  SUBCASE("a deletion") { REQUIRE(w.remove(api::kNodes, "", "b")); }
  const auto stream = outlines.cut(
      std::move(*w.watch(api::kNodes, "", options, [] {})), "a", {}, [] {}, first);
  CHECK(stream->next()->size() == 2);
  CHECK(stream->next()->size() == 1);
  CHECK(skip().empty());
  CHECK(options.send_initial_events);
}
