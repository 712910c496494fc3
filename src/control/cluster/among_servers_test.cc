#include "control/cluster/among_servers.h"

#include <doctest/doctest.h>
#include <unistd.h>

#include "control/apiserver/test_server.h"
#include "lib/os/files.h"
#include "lib/tree/store.h"
#include "store/store/faulty_store.h"

using namespace skerry;
using namespace skerry::app;

namespace {

struct SharingServer {
  store::FaultyStore* store = nullptr;
  apiserver::TestServer server{"/tmp/skerry-among-servers-test." + std::to_string(::getpid()), 0, false,
                               [this](std::unique_ptr<store::Store> inner) {
                                 auto wrapped = std::make_unique<store::FaultyStore>(std::move(inner));
                                 store = wrapped.get();
                                 return wrapped;
                               }};
};

}  // namespace

TEST_CASE("among servers: who takes the lead from another lets go of his trees, and is the same site") {
  SharingServer s;
  SystemRandom random;
  ClusterOptions options;
  options.is_site = true;
  options.node_name = [] { return "a"; };
  CHECK(check_among_servers(options, StoreKind::kSqlite));
  CHECK(check_among_servers(options, StoreKind::kRaft).error().message.starts_with("site-name"));

  const auto client = s.server.control_plane().client("test");
  const auto layout = [&](const std::string& name) { return Layout{s.server.dir() + "/" + name, "", ""}; };
  const auto leads = [&](const std::string& name) {
    REQUIRE(take_over(name, *s.store, *client, options, layout(name), random));
  };
  const std::string trees = layout("a").server_dir() + "/site/trees";
  REQUIRE(os::make_dirs(trees, 0700));
  REQUIRE(tree::Store(trees).set_root("taken", tree::Store(trees).tree({})));
  leads("a");
  leads("a");
  CHECK(tree::Store(trees).root("taken"));
  leads("b");
  CHECK(*os::read_file(layout("b").server_dir() + "/site/key") ==
        *os::read_file(layout("a").server_dir() + "/site/key"));
  leads("a");
  CHECK_FALSE(tree::Store(trees).root("taken"));
}

TEST_CASE("among servers: a controller writes nothing once its barrier has shown that another server leads") {
  SharingServer s;
  apiserver::LocalClient controller(s.server.control_plane().pipeline(), s.server.executor(),
                                    apiserver::component_identity("c"), apiserver::LocalClient::When::kWhileLeading);
  CHECK(controller.create(api::kConfigMaps, "default", {{"metadata", {{"name", "a"}}}}));
  s.store->hold_back([&](store::Store&) { s.store->set_role(store::Role::kFollows); });
  CHECK(controller.remove(api::kConfigMaps, "default", "a").error().is(Reason::kServiceUnavailable));
  CHECK(s.server.control_plane().client("test")->get(api::kConfigMaps, "default", "a"));
}
