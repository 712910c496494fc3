#include "ops/local_api/overlay.h"

#include <doctest/doctest.h>

#include "node/sync/test_server.h"

namespace skerry::onsite {
namespace {

// Each object carries a tag, and `events` records notifications as "before>after ".
struct OverlayFixture {
  OverlayFixture() {
    server.objects = {{api::kNamespaces, {agent::test_object("Namespace", "", "kube-system")}},
                      {api::kEndpointSlices, {slice("a", "server")}}};
    source.add_handler([this](const api::ObjectPtr& before, const api::ObjectPtr& after) {
      events += tag(before) + ">" + tag(after) + " ";
    });
  }
  ~OverlayFixture() { node.end(); }

  static api::ObjectPtr slice(const std::string& name, const std::string& text) {
    return agent::test_object("EndpointSlice", "ns", name, {{"tag", text}});
  }
  static std::string tag(const api::ObjectPtr& object) {
    return object ? json::str(object->json(), {"spec", "tag"}) : "";
  }
  static std::string tags(const std::vector<api::ObjectPtr>& objects) {
    std::string text;
    for (const api::ObjectPtr& object : objects) text += tag(object) + " ";
    return text;
  }
  void start() {
    REQUIRE(node.mirror->start());
    REQUIRE(agent::eventually([this] { return node.mirror->fresh(api::kEndpointSlices); }));
  }

  std::string events;
  agent::TestFolder folder;
  agent::TestServer server;
  agent::TestLife node{folder, server};
  client::ObjectSource& source = node.mirror->source(api::kEndpointSlices);
  Overlay overlay{*node.mirror, api::kEndpointSlices};
};

TEST_CASE_FIXTURE(OverlayFixture, "overlay: readers see local objects until they are erased") {
  start();
  overlay.put("ns/a", slice("a", "local"));
  overlay.put("ns/b", slice("b", "added"));
  CHECK(tag(source.get("ns/a")) == "local");
  CHECK(tags(source.all()) == "local added ");
  for (const std::string& key : overlay.keys()) overlay.erase(key);
  CHECK(overlay.empty());
  CHECK(tags(source.all()) == "server ");
  CHECK(events == ">server server>local >added local>server added> ");
}

TEST_CASE_FIXTURE(OverlayFixture, "overlay: a change that readers cannot see is not reported") {
  start();
  overlay.put("ns/a", slice("a", "server"));
  overlay.erase("ns/a");
  overlay.erase("ns/missing");
  CHECK(events == ">server ");
}

TEST_CASE_FIXTURE(OverlayFixture, "overlay: the server's change to a hidden object is reported but stays hidden") {
  overlay.put("ns/a", slice("a", "local"));
  start();
  overlay.erase("ns/a");
  CHECK(events == ">local local>local local>server ");
}

TEST_CASE_FIXTURE(OverlayFixture, "overlay: the mirror caches and stores only the server's objects") {
  start();
  overlay.put("ns/a", slice("a", "local"));
  overlay.put("ns/b", slice("b", "added"));
  CHECK(tags(node.mirror->copies(api::kEndpointSlices)) == "server ");
  node.end();
  server.be(agent::TestServer::Mood::kRefuses);
  const agent::TestLife restarted(folder, server);
  REQUIRE(restarted.mirror->start());
  CHECK(tags(restarted.mirror->source(api::kEndpointSlices).all()) == "server ");
}

}  // namespace
}  // namespace skerry::onsite
