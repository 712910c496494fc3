#include "node/agent/machine_claim.h"

#include <doctest/doctest.h>

#include "kube/api/node_faults.h"
#include "lib/json/patch.h"
#include "node/pods/test_pod.h"

namespace skerry::agent {
namespace {

// Stores one Node, which the machine "first" holds, and counts the requests for anything else.
struct ClaimedNode : client::Client {
  ClaimedNode() { node["metadata"]["annotations"][api::node_faults::kMachine] = "first"; }

  Result<api::Response> send(api::Request request) override {
    if (is_offline) return Error(Reason::kServiceUnavailable, "offline");
    if (request.gvr != api::kNodes) ++other_requests;
    if (request.verb == api::Verb::kPatch) {
      if (refused_patches-- > 0) return internal_error("a webhook has failed");
      node = json::apply_merge_patch(node, request.body);
      if (after_patch) std::exchange(after_patch, nullptr)();
    }
    api::Response response;
    response.object = api::Object::from_json(node);
    return response;
  }
  Result<std::unique_ptr<api::Watch>> watch(api::Request, api::WatchHandler) override { return Error(); }

  MachineClaim boot(const std::string& machine) {
    return {*this,
            clock,
            {"till", machine, [this] { return is_outranked; }, [this, machine] { stopped += machine; },
             [machine] { return machine == "impaired"; }}};
  }

  SteppedClock clock;
  Json node;
  std::function<void()> after_patch;
  bool is_offline = false, is_outranked = false;
  int other_requests = 0, refused_patches = 0;
  std::string stopped;
};

bool deletes_pod(MachineClaim& machine) { return machine.remove(api::kPods, "default", "ledger").has_value(); }

TEST_CASE_FIXTURE(ClaimedNode, "machine claim: no request of a clone passes") {
  std::string running = "first";
  SUBCASE("if the holder runs") {}
  SUBCASE("if its first claim fails") { refused_patches = 1; }
  SUBCASE("if an earlier claimant runs") { running = "rebooted"; }
  MachineClaim original = boot(running), clone = boot("clone");
  REQUIRE(original.advance());
  after_patch = [&] { CHECK(original.advance()); };
  CHECK(!deletes_pod(clone));
  CHECK(other_requests == 0);
  CHECK(stopped == "clone");
  CHECK(clone.is_disputed());
  clock.advance(seconds(2));
  CHECK(deletes_pod(original));
}

TEST_CASE_FIXTURE(ClaimedNode, "machine claim: after reboots, a machine acts in 2 s and holds the node in 30 s") {
  REQUIRE(boot("short-lived").advance());
  MachineClaim machine = boot("rebooted");
  REQUIRE(machine.advance());
  clock.advance(seconds(2));
  CHECK(deletes_pod(machine));
  CHECK(!machine.is_settled(node));
  clock.advance(seconds(28));
  REQUIRE(machine.advance());
  CHECK(machine.is_settled(node));
  CHECK(stopped.empty());
}

TEST_CASE_FIXTURE(ClaimedNode, "machine claim: a former holder sends nothing when it returns") {
  MachineClaim original = boot("first"), clone = boot("clone");
  REQUIRE(original.advance());
  for (int round = 0; round < 2; ++round) {
    is_offline = true;
    CHECK(!deletes_pod(original));
    is_offline = false;
    REQUIRE(clone.advance());
    clock.advance(seconds(30));
  }
  after_patch = [&] { CHECK(clone.advance()); };
  CHECK(!deletes_pod(original));
  CHECK(stopped == "first");
}

TEST_CASE_FIXTURE(ClaimedNode, "machine claim: a server that does not serve gives way") {
  MachineClaim earlier = boot("impaired"), later = boot("serving");
  for (MachineClaim* machine : {&earlier, &later, &earlier, &later, &earlier}) REQUIRE(machine->advance());
  CHECK(stopped == "impaired");
}

TEST_CASE_FIXTURE(ClaimedNode, "machine claim: a machine does not wait") {
  SUBCASE("for an unreachable holder") { node["status"]["conditions"][0] = {{"type", "Ready"}, {"status", "Unknown"}}; }
  SUBCASE("if the server refuses its claim") { refused_patches = 100; }
  MachineClaim machine = boot("rebooted");
  CHECK(deletes_pod(machine));
}

TEST_CASE_FIXTURE(ClaimedNode, "machine claim: only another machine disputes the node") {
  MachineClaim machine = boot("rebooted");
  is_offline = true;
  CHECK(!machine.is_disputed());
  is_offline = false;
  is_outranked = true;
  const Json before = node;
  CHECK(machine.is_disputed());
  CHECK(node == before);
}

}  // namespace
}  // namespace skerry::agent
