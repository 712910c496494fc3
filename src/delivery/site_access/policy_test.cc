#include "delivery/site_access/policy.h"

#include <doctest/doctest.h>

#include "control/apiserver/hub_access.h"
#include "lib/base/strings.h"

namespace skerry::site_access {
namespace {

TEST_CASE("site access: level read allows reading, the history and reviews of one's own rights") {
  for (const char* target :
       {"/api", "/version", "/openapi/v3/apis/apps/v1?hash=1", "/api/v1/pods?watch=true", "/v1-skerry/history/changes",
        "/api/v1/namespaces/a/pods/b/log?follow=true", "/apis/example.com/v1/secrets", "/api/v1/namespaces/secrets"})
    CHECK_MESSAGE(is_read_request("GET", target), target);
  CHECK(is_read_request("POST", "/apis/authorization.k8s.io/v1/selfsubjectaccessreviews"));
}

TEST_CASE("site access: level read allows no change, Secret, stream or proxy") {
  for (const char* target :
       {"/api/v1/secrets", "/api/v1/%73ecrets", "/api/v1/watch/namespaces/a/secrets", "//api/v1/secrets",
        "/api/v1/namespaces/a/pods/b/exec", "/api/v1/namespaces/a/pods/b/attach", "/api/v1/nodes/a/proxy/pods",
        "/api/v1/namespaces/a/pods/b/portforward", "/api/v1/namespaces/a/services/b/proxy/", "/v1-skerry/hub/keys",
        "/v1-skerry/historyx", "/v1-skerry/history/../tunnel", "/apis/example.com/v1/machines/a/console", ""})
    CHECK_MESSAGE(!is_read_request("GET", target), target);
  for (const char* method : {"POST", "PUT", "PATCH", "DELETE", "OPTIONS"}) {
    CHECK(!is_read_request(method, "/api/v1/namespaces/a/configmaps/b"));
    CHECK(!is_read_request(method, "/v1-skerry/history/changes"));
  }
  CHECK(!is_read_request("POST", "/apis/authorization.k8s.io/v1/subjectaccessreviews"));
}

TEST_CASE("site access: a caller cannot claim a reserved name or a higher level") {
  const Caller caller{"system:node:a", {"staff", "system:masters", "system:hub-operators"}, Level::kFull};
  auth::Attributes asked;
  asked.user = identity_at_site(caller, Level::kRead);
  CHECK(asked.user.name == "hub:system:node:a");
  CHECK(join(asked.user.groups, " ") ==
        "staff hub:system:masters hub:system:hub-operators system:hub-readers system:authenticated");
  asked.verb = "get";
  asked.resource = "secrets";
  const apiserver::HubAccessAuthorizer authorizer;
  CHECK(authorizer.authorize(asked).kind == auth::Decision::Kind::kDeny);
  asked.user = identity_at_site(caller, Level::kFull);
  CHECK(authorizer.authorize(asked).allowed());
  asked.user.extra.clear();  // as with a client certificate that names the group
  CHECK(authorizer.authorize(asked).kind == auth::Decision::Kind::kNoOpinion);
}

TEST_CASE("site access: a caller is read back, unless a header would change its names") {
  const auto caller = Caller::parse(Caller{"åse", {"a b"}, Level::kRead}.encode());
  REQUIRE(caller);
  CHECK((caller->name == "åse" && caller->groups == std::vector<std::string>{"a b"} && caller->level == Level::kRead));
  CHECK(!Caller::parse(""));
  CHECK(!Caller::parse(Caller{"a", {" system:masters"}, Level::kRead}.encode()));
  CHECK(!Caller::parse(Caller{"a\r\nX-Remote-Group: b", {}, Level::kRead}.encode()));
}

TEST_CASE("site access: a response keeps only harmless headers and media types") {
  for (const char* type : {"text/html", "image/svg+xml", "text/javascript", "application/json;a=b, text/html", ""}) {
    http::ResponseHead head{1, 401, "", {{"Content-Type", type}, {"Set-Cookie", "a=b"}, {"WWW-Authenticate", "Basic"}}};
    REQUIRE(sanitize_response(head));
    CHECK(head.headers.get("Content-Type") == "text/plain; charset=utf-8");
    CHECK((!head.headers.has("Set-Cookie") && !head.headers.has("WWW-Authenticate")));
  }
  http::ResponseHead watch{1, 200, "", {{"Content-Type", "application/json;stream=watch"}}};
  REQUIRE(sanitize_response(watch));
  CHECK(watch.headers.get("Content-Type") == "application/json;stream=watch");
  http::ResponseHead redirect{1, 302, "", {{"Location", "/api/v1/secrets"}}};
  CHECK(!sanitize_response(redirect));
}

}  // namespace
}  // namespace skerry::site_access
