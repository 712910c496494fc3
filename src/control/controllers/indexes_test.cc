#include "control/controllers/indexes.h"

#include <doctest/doctest.h>

#include <atomic>

#include "kube/api/kinds.h"
#include "lib/base/executor.h"

namespace skerry::controllers {
namespace {

// Gives the test the handler of the one watch.
struct WatchGiver : client::Client {
  Result<api::Response> send(api::Request) override { return internal_error("not expected"); }
  Result<std::unique_ptr<api::Watch>> watch(api::Request, api::WatchHandler given) override {
    handler = std::move(given);
    is_watching.store(1);
    return std::make_unique<api::Watch>();
  }

  api::WatchHandler handler;
  Awaited<uint32_t> is_watching{0};
};

TEST_CASE("indexes: an object that is being adopted or released is found exactly once") {
  constexpr size_t kObjects = 200;
  SystemClock clock;
  WatchGiver server;
  Executor executor(1, clock);
  client::Cache cache(server, executor, api::kPods);
  index_by_owner(cache);
  cache.start();
  server.is_watching.wait(0);

  int revision = 0;
  const auto changes = [&](bool is_owned) {
    std::vector<api::WatchEvent> events;
    events.reserve(kObjects);
    for (size_t i = 0; i < kObjects; ++i) {
      Json metadata{{"namespace", "ns"}, {"name", std::to_string(i)}, {"resourceVersion", std::to_string(++revision)}};
      if (is_owned) metadata["ownerReferences"].push_back({{"uid", "owner"}, {"controller", true}});
      events.push_back({api::EventType::kModified, api::Object::from_json({{"metadata", metadata}})});
    }
    return events;
  };
  server.handler(changes(false));
  api::Meta owner;
  owner.ns = "ns";
  owner.uid = "owner";
  size_t wrong = 0;
  for (int round = 0; round < 50; ++round) {
    std::atomic<bool> is_done{false};
    const Thread writer("writer", [&, events = changes(round % 2 == 0)] {
      server.handler(events);
      is_done = true;
    });
    while (!is_done) wrong += owned_or_orphaned(cache, owner).size() != kObjects ? 1 : 0;
  }
  CHECK(wrong == 0);
}

}  // namespace
}  // namespace skerry::controllers
