#include "kube/departure/datastore.h"

#include <doctest/doctest.h>

namespace skerry::departure {
namespace {

TEST_CASE("departure: only a live server with all writes can stand in for a datastore") {
  const auto is_current = [](const char* role, const char* state, const Json& behind = {}, const char* name = "a") {
    Json list;
    list["members"].push_back(Json{{"name", name}, {"role", role}, {"state", state}, {"behind", behind}});
    list["members"].push_back(Json{{"name", "b"}, {"state", "self"}});
    return has_current_peer(list);
  };
  CHECK(is_current("leader", "heard"));
  CHECK(is_current("voter", "heard", 0));
  CHECK_FALSE(is_current("leader", "heard", 0, "c"));
  CHECK_FALSE(is_current("leader", "self", 0));
  CHECK_FALSE(is_current("voter", "silent", 0));
  CHECK_FALSE(is_current("voter", "heard", 3));
  CHECK_FALSE(is_current("voter", "heard"));
  CHECK_FALSE(is_current("witness", "heard"));
  CHECK_FALSE(has_current_peer(Json()));
}

TEST_CASE("departure: an agent counts as uninstalled until it reports again") {
  Json node;
  CHECK(is_installed_agent(node));
  node["status"]["conditions"].push_back(Json{{"type", "Ready"}, {"lastHeartbeatTime", "1"}});
  node["metadata"] = uninstalled_patch(node)["metadata"];
  CHECK_FALSE(is_installed_agent(node));
  node["status"]["conditions"][0]["lastHeartbeatTime"] = "2";
  CHECK(is_installed_agent(node));
}

}  // namespace
}  // namespace skerry::departure
