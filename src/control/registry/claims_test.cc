#include "control/registry/claims.h"

#include <doctest/doctest.h>

#include <atomic>
#include <thread>

#include "control/registry/test_support.h"

using namespace skerry;
using namespace skerry::registry;
using namespace skerry::registry::test;

namespace {

std::map<std::string, std::string> claims_in(store::Store& store) {
  std::map<std::string, std::string> found;
  const auto page = store.read(Claims::kPrefix);
  REQUIRE(page);
  for (auto& value : page->values) found[value.key.substr(Claims::kPrefix.size())] = *value.value;
  return found;
}
void write(store::Store& store, const std::string& claim, const char* holder) {
  store::Transaction t;
  t.operations.push_back({holder ? store::Operation::Kind::kPut : store::Operation::Kind::kDelete,
                          std::string(Claims::kPrefix) + claim, holder ? make_bytes(holder) : nullptr,
                          store::Operation::kAny});
  REQUIRE(store.commit(std::move(t)));
}
Json node(const std::string& name, const std::string& range) {
  return {{"metadata", {{"name", name}}}, {"spec", {{"podCIDR", range}, {"podCIDRs", Json::array({range})}}}};
}

}  // namespace

TEST_CASE("claims: they come, change and go with what makes them") {
  World w;
  auto made = w.create(api::kServices, "default", service("a", {{"clusterIP", "10.43.7.7"}, {"type", "NodePort"}}));
  REQUIRE_MESSAGE(made, (made ? "" : made.error().message));
  const std::string port = "node-port/" + std::to_string((*made)->json()["spec"]["ports"][0]["nodePort"].get<int>());
  using Expected = std::map<std::string, std::string>;
  CHECK(claims_in(*w.store) == Expected{{"address/10.43.7.7", "services/default/a"}, {port, "services/default/a"}});
  REQUIRE(w.patch(api::kServices, "default", "a", {{"spec", {{"type", "ClusterIP"}}}}));
  CHECK(claims_in(*w.store) == Expected{{"address/10.43.7.7", "services/default/a"}});
  REQUIRE(w.patch(api::kServices, "default", "a", {{"metadata", {{"finalizers", {"example.com/wait"}}}}}));
  REQUIRE(w.remove(api::kServices, "default", "a"));
  CHECK(claims_in(*w.store).size() == 1);
  REQUIRE(w.patch(api::kServices, "default", "a", {{"metadata", {{"finalizers", nullptr}}}}));
  CHECK(claims_in(*w.store).empty());
}

TEST_CASE("claims: who asks at the same time gets different ports, down to the last one") {
  Options few;
  few.node_port_first = 30000;
  few.node_port_last = 30015;
  World w(few);
  std::atomic<int> made{0}, refused{0};
  std::vector<std::thread> threads;
  for (int t = 0; t < 20; ++t)
    threads.emplace_back([&, t] {
      auto done = w.create(api::kServices, "default", service("s" + std::to_string(t), {{"type", "NodePort"}}));
      if (done) ++made;
      else if (done.error().message.find("range is full") != std::string::npos) ++refused;
    });
  for (auto& t : threads) t.join();
  CHECK(made == 16);
  CHECK(refused == 4);
  std::set<int64_t> ports;
  for (auto& s : w.registry->objects(api::kServices))
    ports.insert(s->json()["spec"]["ports"][0]["nodePort"].get<int>());
  CHECK(ports.size() == 16);
}

TEST_CASE("claims: what another server has taken is taken; who asks for it is told as by Kubernetes") {
  World w;
  write(*w.store, "address/10.43.7.7", "services/default/elsewhere");
  auto refused = w.create(api::kServices, "default", service("a", {{"clusterIP", "10.43.7.7"}}));
  REQUIRE_FALSE(refused);
  CHECK(refused.error().is(Reason::kInvalid));
  CHECK(refused.error().message.find("provided IP is already allocated") != std::string::npos);
}

TEST_CASE("claims: a node's range of pod addresses is its own") {
  World w;
  REQUIRE(w.create(api::kNodes, "", node("a", "10.42.1.0/24")));
  auto refused = w.create(api::kNodes, "", node("b", "10.42.1.0/24"));
  REQUIRE_FALSE(refused);
  CHECK(refused.error().is(Reason::kInvalid));
  CHECK(refused.error().message == "pod-range/10.42.1.0-24 is already allocated to nodes/a");
  REQUIRE(w.remove(api::kNodes, "", "a"));
  CHECK(w.create(api::kNodes, "", node("b", "10.42.1.0/24")));
}

TEST_CASE("claims: Services of an earlier version get theirs from who leads, and what nobody has is free") {
  World w;
  REQUIRE(w.create(api::kServices, "default", service("a", {{"clusterIP", "10.43.7.7"}})));
  write(*w.store, "address/10.43.7.7", nullptr);
  write(*w.store, "address/10.43.8.8", "services/default/gone");
  write(*w.store, "address/10.43.9.9", "services/default/b");
  REQUIRE(w.create(api::kServices, "default", service("c", {{"clusterIP", "10.43.10.10"}})));
  write(*w.store, "address/10.43.10.10", "services/default/gone");
  REQUIRE(w.registry->mend_claims());
  CHECK(claims_in(*w.store) == std::map<std::string, std::string>{{"address/10.43.7.7", "services/default/a"},
                                                                  {"address/10.43.10.10", "services/default/c"}});
  CHECK_FALSE(w.create(api::kServices, "default", service("b", {{"clusterIP", "10.43.7.7"}})));
  CHECK(w.create(api::kServices, "default", service("b", {{"clusterIP", "10.43.8.8"}})));
  const int64_t revision = w.store->revision();
  w.restart();
  REQUIRE(w.registry->mend_claims());
  CHECK(w.store->revision() == revision);  // nothing is written where nothing is missing
}

TEST_CASE("claims: mending them takes nothing from those who write meanwhile") {
  World w;
  std::atomic<bool> done{false};
  std::thread mender([&] {
    while (!done) CHECK(w.registry->mend_claims());
  });
  for (int i = 0; i < 50; ++i) {
    const std::string name = "s" + std::to_string(i % 5);
    if (i >= 5) REQUIRE(w.remove(api::kServices, "default", name));
    REQUIRE(w.create(api::kServices, "default", service(name, {{"type", "NodePort"}})));
  }
  done = true;
  mender.join();
  const int64_t revision = w.store->revision();
  CHECK(claims_in(*w.store).size() == 10);  // an address and a port each
  REQUIRE(w.registry->mend_claims());
  CHECK(w.store->revision() == revision);
}
