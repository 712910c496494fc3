#include "ops/local_api/local_api.h"

#include <doctest/doctest.h>

#include "kube/api/catalog.h"

using namespace skerry;
using namespace skerry::app;

namespace {

std::string names_in(const Result<api::Response>& response) {
  if (!response) return response.error().message;
  if (response->object) return response->object->key();
  std::string out;
  for (auto& item : response->list->items) out += (out.empty() ? "" : " ") + item->key();
  return out;
}

}  // namespace

TEST_CASE("local api: copies are read as the API is, with namespaces and selectors") {
  std::vector<api::ObjectPtr> pods;
  for (auto [ns, name, app, phase] :
       {std::tuple{"b", "two", "web", "Running"}, {"a", "one", "web", "Pending"}, {"a", "three", "db", "Running"}})
    pods.push_back(
        api::Object::from_json({{"metadata", {{"namespace", ns}, {"name", name}, {"labels", {{"app", app}}}}},
                                {"status", {{"phase", phase}}}}));
  const auto row = api::Catalog().find(api::kPods);
  REQUIRE(row);
  struct Case {
    std::string target, names;
  };
  for (const Case& c : std::vector<Case>{{"/api/v1/pods", "a/one a/three b/two"},
                                         {"/api/v1/namespaces/a/pods", "a/one a/three"},
                                         {"/api/v1/pods?labelSelector=app%3Dweb", "a/one b/two"},
                                         {"/api/v1/pods?fieldSelector=status.phase%3DRunning", "a/three b/two"},
                                         {"/api/v1/pods?labelSelector=app%3D%3D%3D", "unable to parse"},
                                         {"/api/v1/namespaces/b/pods/two", "b/two"},
                                         {"/api/v1/namespaces/a/pods/two", "pods \"two\" not found"}}) {
    CAPTURE(c.target);
    const http::Query query(c.target.find('?') == std::string::npos ? "" : c.target.substr(c.target.find('?') + 1));
    const auto route = apiserver::parse_route("GET", c.target.substr(0, c.target.find('?')), query);
    CHECK(names_in(read_copies(*row, route, *apiserver::parse_options(query), pods)).substr(0, c.names.size()) ==
          c.names);
  }
}

TEST_CASE("local api: each answer says whose copy it is, and how old") {
  using std::chrono::seconds;
  CHECK(copy_warning("n1", {true, seconds(4)}) == "this is the local data of node n1; its server answered 4s ago");
  CHECK(copy_warning("n1", {false, seconds(7200)}) ==
        "the server cannot be reached, it last answered 120m ago; this is the local data of node n1");
  CHECK(silence_text({false, std::nullopt, true}).starts_with("no server that has quorum"));
  CHECK(copy_warning("n1", {false, std::nullopt}) ==
        "the server has not answered since skerry was started here; this is the local data of node n1");
}
