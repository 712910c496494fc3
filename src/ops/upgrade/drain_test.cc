#include "ops/upgrade/drain.h"

#include <doctest/doctest.h>

namespace skerry::upgrade {
namespace {

Json with_ready_condition(const char* text, const char* status = "True") {
  Json object = json::parse_json(text).value(), condition;
  condition["type"] = "Ready";
  condition["status"] = status;
  object["status"]["conditions"].push_back(condition);
  return object;
}

TEST_CASE("drain: a node that is down, cordoned or tainted accepts no pod") {
  const Json pod = with_ready_condition(R"({"spec": {"tolerations": [{"key": "a", "operator": "Exists"}]}})");
  CHECK(accepts_pod(with_ready_condition("{}"), pod));
  CHECK(accepts_pod(with_ready_condition(R"({"spec": {"taints": [{"key": "a", "effect": "NoSchedule"}]}})"), pod));
  CHECK(!accepts_pod(with_ready_condition(R"({"spec": {"taints": [{"key": "b", "effect": "NoSchedule"}]}})"), pod));
  CHECK(!accepts_pod(with_ready_condition(R"({"spec": {"unschedulable": true}})"), pod));
  CHECK(!accepts_pod(with_ready_condition("{}", "Unknown"), pod));
}

TEST_CASE("drain: the ready pods of a budget count together") {
  Json budget;
  budget["metadata"]["namespace"] = "shop";
  budget["spec"]["selector"]["matchLabels"]["app"] = "db";
  budget["status"]["disruptionsAllowed"] = 1;
  const char* text = R"({"metadata": {"namespace": "shop", "labels": {"app": "db"}}})";
  const Json db = with_ready_condition(text), unready = with_ready_condition(text, "False");
  Json web = db, foreign = db;
  web["metadata"]["labels"]["app"] = "web";
  foreign["metadata"]["namespace"] = "other";
  CHECK(allows_disruption(budget, {db, unready, web, foreign}));
  CHECK(!allows_disruption(budget, {db, db}));
}

}  // namespace
}  // namespace skerry::upgrade
