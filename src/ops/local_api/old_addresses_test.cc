#include "ops/local_api/old_addresses.h"

#include <doctest/doctest.h>

namespace skerry::onsite {
namespace {

// Of the Deployment `app`; its uid is its name.
Json pod(const std::string& name, const std::string& address, bool ready = true, const std::string& app = "web") {
  Json made =
      json::parse_json(R"({"metadata":{"namespace":"shop","ownerReferences":[{"kind":"ReplicaSet","controller":true}]},
    "status":{"phase":"Running","podIPs":[{}],"conditions":[{"type":"Ready"}]}})")
          .value();
  Json& metadata = made["metadata"];
  metadata["uid"] = metadata["name"] = metadata["labels"]["pod-template-hash"] = name;
  metadata["labels"]["app"] = app;
  metadata["ownerReferences"][0]["name"] = app + "-" + name;
  made["status"]["podIPs"][0]["ip"] = "10.42.0." + address;
  made["status"]["conditions"][0]["status"] = ready ? "True" : "False";
  return made;
}

struct Node {
  std::vector<Json> of_api;
  std::set<std::string> held;
  OldAddresses old{};
  MonoTime now{};

  // "2>a 3>b ": the last number of each address, and where it leads.
  std::string with(const std::vector<Json>& pods) {
    std::vector<api::ObjectPtr> objects;
    std::map<std::string, Json> running;
    for (const Json& one : of_api) objects.push_back(api::Object::from_json(one));
    for (const Json& one : pods) running[json::str(one, {"metadata", "uid"})] = one;
    old = next_old_addresses(old, objects, held, running, now);
    std::string text;
    for (const auto& [address, uid] : forwards_of(old)) text += address.str().substr(8) + ">" + uid + " ";
    return text;
  }
};

TEST_CASE("on site: an old address follows the pods that stand in, and ends a while after the API's word") {
  Node node{{pod("api", "2")}, {}};
  CHECK(node.with({pod("api", "2"), pod("a", "3", false)}) == "");
  node.held = {"api"};
  CHECK(node.with({}) == "2> ");
  CHECK(node.with({pod("a", "3")}) == "2>a ");
  CHECK(node.with({pod("a", "3", false), pod("b", "4")}) == "2>b ");
  node.held = {};  // undone, and skerry starts again
  node.old = read_old_addresses(write_old_addresses(node.old));
  CHECK(node.with({}) == "2>b ");
  CHECK(node.with({pod("api", "5", false), pod("b", "4")}) == "2>b ");
  node.now += 10 * kOthersFollow;
  CHECK(node.with({pod("api", "5")}) == "2>api ");
  node.of_api = {pod("api", "5")};
  CHECK(node.with(node.of_api) == "2>api ");
  node.now += kOthersFollow;
  CHECK(node.with(node.of_api) == "");
}

TEST_CASE("on site: old addresses are spread, lead to no stranger, and take nothing from one") {
  Node node{{pod("p", "2"), pod("q", "3")}, {"p"}};
  CHECK(node.with({pod("q", "3"), pod("z", "4")}) == "2>z ");
  node.held = {"p", "q"};
  CHECK(node.with({pod("y", "5"), pod("z", "4")}) == "2>y 3>z ");
  CHECK(node.with({pod("z", "4"), pod("till", "3", true, "till")}) == "2>z 3> ");
  Json relabelled = pod("a", "6");
  relabelled["metadata"]["labels"]["app"] = "secret";
  node.old = {};
  CHECK(node.with({relabelled, pod("till", "7", true, "till")}) == "2> 3> ");
  Json with_more = pod("b", "8");
  with_more["metadata"]["labels"]["version"] = "2";
  CHECK(node.with({relabelled, with_more}) == "2>b 3>b ");
}

}  // namespace
}  // namespace skerry::onsite
