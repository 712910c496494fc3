#include "control/apiserver/remote_apis.h"

#include <doctest/doctest.h>

#include <thread>

namespace skerry::apiserver {
namespace {

TEST_CASE("remote APIs: a metrics group is left out of namespace deletion unless it lists deletable resources") {
  RemoteApis apis;
  const std::string name = "v1.custom.metrics.k8s.io";
  const auto set_available = [&](const char* status) {
    Json service = Json::parse(R"({"spec": {"group": "custom.metrics.k8s.io", "version": "v1",
                                            "service": {"namespace": "default", "name": "adapter"}}})");
    service["metadata"]["name"] = name;
    service["status"]["conditions"].push_back({{"type", "Available"}, {"status", status}});
    apis.set(name, api::Object::from_json(service));
  };
  set_available("False");
  CHECK(apis.kinds().away.empty());

  set_available("True");
  apis.learn(name,
             {Json::parse(R"({"resources": [{"name": "rules", "namespaced": true, "verbs": ["list", "delete"]}]})")});
  CHECK(apis.kinds().deletable.size() == 1);
  set_available("False");
  CHECK(apis.kinds().away.size() == 1);
}

TEST_CASE("remote APIs: lists are consistent while APIServices are added and deleted") {
  RemoteApis apis;
  const auto add = [&](const std::string& group) {
    Json service = Json::parse(R"({"spec": {"version": "v1", "service": {"namespace": "default", "name": "api"}}})");
    service["metadata"]["name"] = "v1." + group;
    service["spec"]["group"] = group;
    apis.set("v1." + group, api::Object::from_json(service));
  };
  add("a.example.com");
  std::atomic<bool> is_done{false};
  // At least one of the two exists at every moment.
  std::jthread writer([&] {
    for (int round = 0; round < 2000; ++round) {
      add("b.example.com");
      apis.set("v1.a.example.com", api::ObjectPtr());
      add("a.example.com");
      apis.set("v1.b.example.com", api::ObjectPtr());
    }
    is_done = true;
  });
  const auto is_possible = [](size_t count) { return count == 1 || count == 2; };
  bool is_consistent = true;
  do {
    is_consistent = is_possible(apis.all().size()) && is_possible(apis.behind("default", "api").size());
  } while (is_consistent && !is_done);
  CHECK(is_consistent);
}

}  // namespace
}  // namespace skerry::apiserver
