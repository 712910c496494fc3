#include "control/registry/quotas.h"

#include <doctest/doctest.h>

#include <atomic>
#include <thread>

#include "control/registry/test_support.h"

using namespace skerry;
using namespace skerry::registry;
using namespace skerry::registry::test;

namespace {

// A quota as the controller leaves it, when nothing was there.
void set_quota(World& w, const std::string& name, const std::map<std::string, std::string>& hard) {
  Json used = Json::object();
  for (const auto& [what, amount] : hard) used[what] = "0";
  Json quota = {{"metadata", {{"name", name}}}, {"spec", {{"hard", hard}}}};
  REQUIRE(w.create(api::kResourceQuotas, "default", quota));
  quota["status"] = {{"hard", hard}, {"used", used}};
  REQUIRE(w.update(api::kResourceQuotas, "default", quota, "status"));
}

std::string used_of(World& w, const std::string& name, const std::string& what) {
  return json::str((*w.get(api::kResourceQuotas, "default", name))->json(), {"status", "used", what});
}

}  // namespace

TEST_CASE("quotas: what is written is charged with it, and given back when it goes") {
  World w;
  set_quota(w, "q", {{"configmaps", "2"}, {"count/configmaps", "5"}, {"pods", "1"}, {"resourcequotas", "2"}});
  set_quota(w, "other", {{"configmaps", "9"}});
  CHECK(used_of(w, "q", "resourcequotas") == "1");  // "other"; whoever counts anew finds "q" itself
  REQUIRE(w.create(api::kConfigMaps, "default", config_map("a")));
  REQUIRE(w.create(api::kConfigMaps, "default", config_map("b")));
  REQUIRE(w.create(api::kConfigMaps, "kube-system", config_map("c")));
  auto refused = w.create(api::kConfigMaps, "default", config_map("c"));
  REQUIRE_FALSE(refused);
  CHECK(refused.error().is(Reason::kForbidden));
  CHECK(refused.error().message ==
        "configmaps \"c\" is forbidden: exceeded quota: q, requested: configmaps=1, used: configmaps=2, limited: "
        "configmaps=2");
  auto dry = w.request(api::Verb::kCreate, api::kConfigMaps, "default");
  dry.options.dry_run = true;
  dry.body = config_map("c");
  CHECK(w.call(dry).error().is(Reason::kForbidden));
  REQUIRE(w.patch(api::kConfigMaps, "default", "a", {{"data", {{"k", "2"}}}}));
  CHECK(used_of(w, "q", "configmaps") == "2");
  CHECK(used_of(w, "other", "configmaps") == "2");
  REQUIRE(w.remove(api::kConfigMaps, "default", "a"));
  CHECK(used_of(w, "q", "configmaps") == "1");
  CHECK(used_of(w, "q", "count/configmaps") == "1");
  CHECK(w.create(api::kConfigMaps, "default", config_map("c")));

  // A pod that has ended makes room for another.
  REQUIRE(w.create(api::kPods, "default", pod("p")));
  CHECK(w.create(api::kPods, "default", pod("p2")).error().is(Reason::kForbidden));
  REQUIRE(w.patch(api::kPods, "default", "p", {{"status", {{"phase", "Succeeded"}}}}, "status"));
  CHECK(w.create(api::kPods, "default", pod("p2")));
  REQUIRE(w.remove(api::kResourceQuotas, "default", "q"));
  CHECK(w.create(api::kPods, "default", pod("p3")));
  w.restart();
  CHECK(used_of(w, "other", "configmaps") == "2");
}

TEST_CASE("quotas: of many who create at once as many get through as there is room, and none is turned away wrongly") {
  World w;
  constexpr int kRoom = 100, kThreads = 16, kEach = 20;
  set_quota(w, "q", {{"configmaps", std::to_string(kRoom)}});
  set_quota(w, "wide", {{"count/configmaps", "1000"}});
  std::atomic<int> made{0}, refused{0}, removed{0};
  std::vector<std::thread> threads;
  for (int t = 0; t < kThreads; ++t)
    threads.emplace_back([&, t] {
      for (int i = 0; i < kEach; ++i) {
        const std::string name = "c" + std::to_string(t) + "-" + std::to_string(i);
        auto done = w.create(api::kConfigMaps, "default", config_map(name));
        if (done) ++made;
        else if (done.error().message.find("exceeded quota: q,") != std::string::npos) ++refused;
        if (done && i == 0 && w.remove(api::kConfigMaps, "default", name)) ++removed;
      }
    });
  for (auto& t : threads) t.join();
  CHECK(made + refused == kThreads * kEach);
  CHECK(removed == kThreads);
  CHECK(made - removed == kRoom);
  CHECK(w.list(api::kConfigMaps, "default")->items.size() == kRoom);
  for (const auto& [name, what] : std::map<std::string, std::string>{{"q", "configmaps"}, {"wide", "count/configmaps"}})
    CHECK(used_of(w, name, what) == std::to_string(kRoom));
}
