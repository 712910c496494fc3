#include "app/server/cluster_work.h"

#include <doctest/doctest.h>
#include <unistd.h>

#include <thread>

#include "control/apiserver/test_server.h"
#include "store/store/faulty_store.h"

using namespace skerry;
using namespace skerry::app;

namespace {

bool eventually(const std::function<bool()>& condition) {
  for (int i = 0; i < 12000; ++i) {
    if (condition()) return true;
    std::this_thread::sleep_for(milliseconds(5));
  }
  return false;
}

}  // namespace

TEST_CASE("cluster work: it is done while this server leads, ends when another one does, and begins anew") {
  store::FaultyStore* store = nullptr;
  apiserver::TestServer server("/tmp/skerry-cluster-work-test." + std::to_string(::getpid()), 0, false,
                               [&](std::unique_ptr<store::Store> inner) {
                                 auto wrapped = std::make_unique<store::FaultyStore>(std::move(inner));
                                 store = wrapped.get();
                                 return wrapped;
                               });
  SystemRandom random;
  api::Catalog catalog;
  controllers::ManagerOptions options;
  options.root_ca_pem = "CA";
  ClusterWork work({*store, server.control_plane(), catalog, server.clock(), random}, options);
  auto client = server.control_plane().client("test");
  auto create = [&](const std::string& name) {
    Json labels = {{"app", name}};
    REQUIRE(client->create(api::kDeployments, "default",
                           {{"metadata", {{"name", name}}},
                            {"spec",
                             {{"selector", {{"matchLabels", labels}}},
                              {"template",
                               {{"metadata", {{"labels", labels}}},
                                {"spec", {{"containers", Json::array({{{"name", "c"}, {"image", "busybox"}}})}}}}}}}}));
  };
  auto pods = [&](const std::string& name) {
    api::Options selected;
    selected.label_selector = "app=" + name;
    return client->list(api::kPods, "default", selected)->items.size();
  };

  store->set_role(store::Role::kFollows);
  REQUIRE(work.start());
  CHECK_FALSE(work.works());
  CHECK(work.ready());
  create("a");
  for (int term = 1; term <= 3; ++term) {
    CAPTURE(term);
    store->set_role(store::Role::kLeads);
    REQUIRE(eventually([&] { return work.works() && work.ready(); }));
    CHECK(eventually([&] { return pods("a") == 1; }));
    CHECK(work.metrics().find("controller=\"deployment\"") != std::string::npos);

    store->set_role(store::Role::kFollows);
    REQUIRE(eventually([&] { return !work.works(); }));
    REQUIRE(client->remove(api::kPods, "default", client->list(api::kPods, "default")->items[0]->meta().name));
    CHECK(pods("a") == 0);
  }
  // To and fro: the last word counts.
  for (int i = 0; i < 7; ++i) store->set_role(i % 2 == 0 ? store::Role::kLeads : store::Role::kFollows);
  CHECK(eventually([&] { return work.works() && pods("a") == 1; }));
}
