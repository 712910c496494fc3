#include "control/apiserver/quick_get.h"

#include <doctest/doctest.h>

#include "control/apiserver/test_server.h"
#include "lib/base/testing/temp_dir.h"

namespace skerry::apiserver {
namespace {

struct QuickGets {
  void create(const api::Gvr& gvr, Json object) {
    api::Request request;
    request.verb = api::Verb::kCreate;
    request.gvr = gvr;
    request.ns = "default";
    request.user = {.name = "admin", .uid = "", .groups = {"system:masters"}, .extra = {}};
    request.body = std::move(object);
    Warnings warnings;
    REQUIRE(server.control_plane().pipeline().handle(std::move(request), warnings, nullptr));
  }

  bool is_quick(const std::string& name, const std::string& query = "", http::Headers headers = {}) {
    auto peer = std::make_shared<http::PeerCertificate>();
    peer->verified = true;
    peer->common_name = "alice";
    http::Request request;
    request.raw_query = query;
    request.headers = std::move(headers);
    request.peer = peer;
    const Route route = parse_route("GET", "/api/v1/namespaces/default/configmaps" + name, request.query());
    return is_quick_get(request, route, server.control_plane().pipeline());
  }

  test_support::TempDir dir;
  TestServer server{dir.path() + "/server"};
};

TEST_CASE_FIXTURE(QuickGets, "quick get: only what cannot wait or take long is answered on the connections' thread") {
  const api::Gvr config_maps{"", "v1", "configmaps"};
  create(config_maps, {{"metadata", {{"name", "small"}}}});
  create(config_maps, {{"metadata", {{"name", "large"}}}, {"data", {{"a", std::string(40'000, 'x')}}}});
  CHECK(is_quick("/small"));
  CHECK(is_quick("/small", "timeout=5s", {{"Accept", "application/json, */*"}}));
  CHECK(!is_quick(""));
  CHECK(!is_quick("/large"));
  CHECK(!is_quick("/small", "resourceVersion=999999"));
  CHECK(!is_quick("/small", "", {{"Accept", "application/yaml"}}));
  CHECK(!is_quick("/small", "", {{"impersonate-user", "bob"}}));

  const std::string rbac = "rbac.authorization.k8s.io";
  const Json rule{{"apiGroups", {""}}, {"resources", {"pods"}}, {"verbs", {"get"}}};
  create({rbac, "v1", "roles"}, {{"metadata", {{"name", "long"}}}, {"rules", Json(1000, rule)}});
  CHECK(is_quick("/small"));
  create({rbac, "v1", "rolebindings"}, {{"metadata", {{"name", "long"}}},
                                        {"roleRef", {{"apiGroup", rbac}, {"kind", "Role"}, {"name", "long"}}},
                                        {"subjects", Json::array({{{"kind", "User"}, {"name", "alice"}}})}});
  CHECK(!is_quick("/small"));
}

}  // namespace
}  // namespace skerry::apiserver
