#include "node/pods/fence/fence_plan.h"

#include <doctest/doctest.h>

namespace skerry::agent {
namespace {

api::ObjectPtr object_of_text(const std::string& text) { return api::Object::from_json(*json::parse_json(text)); }
MonoTime second(int n) { return MonoTime(seconds(1000 + n)); }

TEST_CASE("fence: a pod is at stake if it must not run twice and could") {
  const auto pod = [](const std::string& owner, const std::string& spec = "{}") {
    return object_of_text(R"({"metadata":{"ownerReferences":[{"controller":true,"kind":")" + owner + R"("}]},"spec":)" +
                          spec + "}");
  };
  const auto claim = [](const std::string& mode) {
    return object_of_text(R"({"metadata":{},"spec":{"accessModes":[")" + mode + R"("]}})");
  };
  const auto here = object_of_text(R"({"metadata":{},"spec":{"nodeAffinity":{"required":{"nodeSelectorTerms":[
      {"matchExpressions":[{"key":"shop","operator":"In","values":["here"]}]}]}}}})");
  const auto anywhere = object_of_text(R"({"metadata":{},"spec":{}})");
  const std::vector others = {object_of_text(R"({"metadata":{"name":"b","labels":{"shop":"there"}}})")};
  CHECK(is_at_stake(*pod("StatefulSet"), {}, others));
  CHECK(!is_at_stake(*pod("StatefulSet"), {}, {}));
  CHECK(!is_at_stake(*pod("StatefulSet", R"({"nodeSelector":{"shop":"here"}})"), {}, others));
  CHECK(!is_at_stake(*pod("StatefulSet"), {{claim("ReadWriteOnce"), here}}, others));
  CHECK(!is_at_stake(*pod("ReplicaSet"), {}, others));
  CHECK(is_at_stake(*pod("ReplicaSet"), {{claim("ReadWriteOnce"), anywhere}}, others));
  CHECK(is_at_stake(*pod("ReplicaSet"), {{nullptr, nullptr}}, others));
  CHECK(!is_at_stake(*pod("ReplicaSet"), {{claim("ReadWriteMany"), anywhere}}, others));
  CHECK(!is_at_stake(*pod("ReplicaSet"), {{claim("ReadWriteOnce"), anywhere, true}}, others));
}

TEST_CASE("fence: what is promised covers the time, a missed question and the grace") {
  CHECK(promise_for(seconds(0), seconds(10), 30) == seconds(80));
  CHECK(promise_for(seconds(3600), seconds(10), 600) == seconds(4530));
}

TEST_CASE("fence: when a pod is held, and until when it may run") {
  const seconds p(60), day(86400);
  const std::optional<MonoTime> never;
  const struct {
    const char* name;
    FenceFacts facts;  // with a grace of 10 s: it is asked for each 10 s, stopped after 50, killed after 60
    bool hold, promise, ask;
    std::optional<MonoTime> deadline;
  } cases[] = {
      {"new, or after a boot", {second(0), 10, p, {}, {}, {}, false}, true, false, true, never},
      {"running when the word comes", {second(0), 10, p, {}, {}, {}, true}, false, false, true, never},
      {"answered", {second(1), 10, p, {}, second(0), {}, false}, false, true, false, second(60)},
      {"time to ask", {second(10), 10, p, p, second(0), {}, true}, false, true, true, second(60)},
      {"no answer", {second(49), 10, p, p, second(0), {}, true}, false, false, true, second(60)},
      {"for too long", {second(50), 10, p, p, second(0), {}, true}, true, false, true, second(60)},
      {"a new agent goes on", {second(0), 10, p, p, {}, second(20), true}, false, false, true, second(20)},
      {"until the old time", {second(10), 10, p, p, {}, second(20), true}, true, false, true, second(20)},
      {"promised, and no deadline known", {second(0), 10, p, p, {}, {}, true}, true, false, true, never},
      {"a longer time waits for the server",
       {second(50), 10, day, p, second(0), {}, true},
       true,
       true,
       true,
       second(60)},
      {"so does none", {second(50), 10, {}, p, second(0), {}, true}, true, false, true, second(60)},
      {"a shorter for an answer", {second(99), 10, p, day, second(0), {}, true}, false, false, true, second(86400)},
  };
  for (const auto& c : cases) {
    INFO(std::string(c.name));
    const FencePlan plan = plan_fence(c.facts);
    CHECK(plan.hold == c.hold);
    CHECK(plan.promise == c.promise);
    CHECK(plan.ask == c.ask);
    CHECK(plan.deadline == c.deadline);
  }
}

}  // namespace
}  // namespace skerry::agent
