#include <doctest/doctest.h>

#include "ops/upgrade/health.h"
#include "ops/upgrade/plan.h"
#include "ops/upgrade/release.h"
#include "ops/upgrade/staging.h"

namespace skerry::upgrade {
namespace {

TEST_CASE("a new version is judged by what it has made worse") {
  const Health::Pod well{"a/web", true, true}, sick{"a/web", false, true}, job{"a/job", false, false};
  const Health online{"", true, {{"1", well}}}, offline{"", false, {{"1", well}}};
  const struct {
    Health before, now;
    std::string worse;
    bool unusable;
  } cases[] = {
      {online, online, "", false},
      {offline, offline, "", false},
      {online, offline, "the node cannot reach the cluster's servers", false},
      {online, {"", true, {{"1", sick}}}, "pod a/web is not ready any more", false},
      {{"", true, {{"1", sick}}}, {"", true, {{"1", sick}}}, "", false},
      {online, {"", true, {{"1", job}}}, "", false},  // it is being deleted
      {online, {"", true, {{"2", sick}}}, "", false},
      {online, {"", true, {}}, "", false},
      {offline, {"", false, {}}, "the node has lost the record of its pods", true},
      {online, {"it did not become ready"}, "it did not become ready", true},
  };
  for (const auto& c : cases) {
    const Health before = health_from_json(health_to_json(c.before));
    CHECK(why_worse(before, c.now) == c.worse);
    CHECK(why_unusable(before, c.now).empty() != c.unusable);
  }
}

TEST_CASE("names and sums of a release") {
  const std::string sum(64, 'a');
  CHECK(sum_in("x\n" + sum + "  skerry-linux-arm64\n" + std::string(64, 'b') + " *version\n", "skerry-linux-arm64") ==
        sum);
  CHECK(sum_in(sum + "  skerry-linux-arm64.sig\n", "skerry-linux-arm64").empty());
  CHECK(sum_in("../" + sum.substr(3) + "  f\n", "f").empty());
  for (const char* name : {"", "..", "a/b", "a?b", "a b"}) CHECK(!is_plain_name(name));
  CHECK(check_step("0.7.3", "0.8.0"));
  CHECK(!check_step("0.7.3", "0.9.0"));
  CHECK(Releases("http://192.0.2.1", "").version_in("stable").error().is(Reason::kBadRequest));
}

TEST_CASE("whose turn it is") {
  const Order fetch{"v0.8.0", "id", false}, go{"v0.8.0", "id", true};
  const Order hold{.version = "v0.8.0", .id = "id", .hold = true};
  const auto node = [](std::string name, const Order& order = {}, std::string state = "",
                       std::string version = "0.7.0") {
    return PlannedNode{name, true, name[0] == 's', true, version, order, {state.empty() ? "" : "id", state, ""}};
  };
  const auto away = [](PlannedNode n) { return n.ready = false, n; };
  const auto left_out = [](PlannedNode n) { return n.selected = false, n; };
  const PlannedNode done = node("s", {}, "Done", "0.8.0"), a = node("a", fetch, "Fetched"),
                    b = node("b", fetch, "Fetched");
  const struct {
    std::string what;
    std::vector<PlannedNode> nodes;
    std::string state;
    std::map<std::string, Order> orders{};
    std::string not_now{};
  } cases[] = {
      {"three fetch, servers first",
       {node("a"), node("b"), node("c"), node("s")},
       "Progressing",
       {{"s", fetch}, {"a", fetch}, {"b", fetch}}},
      {"agents wait for the server", {a, node("s", fetch, "Fetching")}, "Progressing"},
      {"the server begins", {a, node("s", fetch, "Fetched")}, "Progressing", {{"s", go}}},
      {"outside a window they only fetch",
       {a, node("b"), done},
       "Waiting",
       {{"b", fetch}},
       "no maintenance window is open"},
      {"a new version on trial is not done", {a, node("s", go, "Trying", "0.8.0")}, "Progressing"},
      {"then the next", {a, b, node("s", go, "Done", "0.8.0")}, "Progressing", {{"s", {}}, {"a", go}}},
      {"one that is away is passed over", {away(a), b, done}, "Progressing", {{"b", go}}},
      {"and waited for", {away(a), done}, "Waiting"},
      {"silent in its turn", {away(node("a", go, "Trying")), b, done}, "Progressing"},
      {"away before it has begun", {away(node("a", go, "Fetched")), b, done}, "Progressing", {{"a", hold}}},
      {"it may have begun, so the others wait", {away(node("a", hold, "Fetched")), b, done}, "Progressing"},
      {"and it has", {node("a", hold, "Trying"), b, done}, "Progressing"},
      {"which its version shows first", {node("a", hold, "Fetched", "0.8.0"), b, done}, "Progressing"},
      {"or it is back in the window", {node("a", hold, "Fetched"), b, done}, "Progressing", {{"a", go}}},
      {"or after it", {node("a", hold, "Fetched"), b, done}, "Waiting", {{"a", fetch}}, "no window is open"},
      {"a server is away", {a, away(done)}, "Waiting"},
      {"one went back", {node("a", go, "Returned"), b, done}, "Stopped"},
      {"or was taken back by hand", {node("a", fetch, "Done"), b, done}, "Stopped"},
      {"and is left out", {left_out(node("a", go, "Returned")), b, done}, "Progressing", {{"a", {}}, {"b", go}}},
      {"too far", {node("s", {}, "", "0.6.0")}, "Stopped"},
      {"all", {done}, "Complete"},
  };
  for (const auto& c : cases) {
    INFO(c.what);
    const Steps steps = plan_steps({"v0.8.0", "id", c.not_now}, c.nodes);
    CHECK(steps.state == c.state);
    CHECK(steps.orders == c.orders);
  }
  CHECK(plan_steps({"v0.8.0", "again"}, {node("a", go, "Returned")}).orders.at("a") == Order{"v0.8.0", "again", false});
  CHECK(plan_steps({}, {a}).orders.at("a") == Order{});

  departure::Volume volume{"pv", "shop/data", {}};
  volume.record.formatted = true;
  volume.record.copies = {{.node = "a", .in_sync = true}, {.node = "b"}};
  CHECK(plan_steps({"v0.8.0", "id"}, {a, b, done}, {volume}).orders.at("b") == go);
  const Steps held = plan_steps({"v0.8.0", "id"}, {a, node("b", {}, "", "0.8.0"), done}, {volume});
  CHECK((held.state == "Waiting" && held.is_refused && held.orders.empty()));
  CHECK(plan_steps({"v0.8.0", "id"}, {a, away(b), done}, {volume}).orders.at("a") == go);
}

TEST_CASE("annotations are read as they were written") {
  CHECK(order_in(patch_for(Order{"v0.8.0", "id", true})) == Order{"v0.8.0", "id", true});
  CHECK(order_in(patch_for(Order{.version = "v0.8.0", .id = "id", .hold = true})).hold);
  CHECK(order_in(patch_for(Order{"../x", "id", true})) == Order{});
  for (const Report& report : {Report{"id", "Done", ""}, Report{"id", "Returned", "it ended with exit code 1"}})
    CHECK(report_in(patch_for(report)) == report);
}

TEST_CASE("a plan waits for a dead member, although all Nodes are Ready") {
  std::vector<PlannedNode> servers;
  for (const char* name : {"a", "b"})
    servers.push_back({name, true, true, true, "0.7.0", {"v0.8.0", "id", false}, {"id", "Fetched", ""}});
  servers[1] = {"b", true, true, true, "0.8.0"};
  for (const std::string dead : {"", "b", "witness"}) {
    departure::Probes probes{.responds = [&](const std::string& node) { return node != dead; }};
    CHECK(plan_steps({"v0.8.0", "id"}, servers, {}, probes).orders.empty() == (dead == "b"));  // As with etcd.
    probes.members = [&] {
      Json list;
      for (const char* name : {"a", "b", "witness"})
        list["members"].push_back(Json{{"name", name}, {"state", name == dead ? "silent" : "heard"}});
      return list;
    };
    CHECK(plan_steps({"v0.8.0", "id"}, servers, {}, probes).orders.empty() == !dead.empty());
  }
}

}  // namespace
}  // namespace skerry::upgrade
