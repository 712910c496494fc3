#include "control/apiserver/behind.h"

#include <doctest/doctest.h>

using namespace skerry;
using namespace skerry::apiserver;

TEST_CASE("behind: who is answered what by a server without a majority") {
  const struct {
    const char *method, *path, *query;
    bool from_outside, administrator, user, node;
  } cases[] = {
      {"GET", "/readyz", "", false, true, true, true},
      {"GET", "/apis/apps/v1", "", false, true, true, false},
      {"GET", "/api/v1/pods", "", false, true, true, false},
      {"GET", "/api/v1/namespaces/a/secrets/b", "", false, true, true, false},
      {"GET", "/api/v1/pods", "watch=true", false, false, false, false},
      {"GET", "/api/v1/namespaces/a/pods/b/log", "", false, true, false, false},
      {"POST", "/api/v1/namespaces/a/pods/b/exec", "", false, true, false, false},
      {"GET", "/apis/metrics.k8s.io/v1beta1/nodes", "", true, true, false, false},
      {"POST", "/v1-skerry/join", "", false, true, false, false},
      {"POST", "/api/v1/namespaces/a/serviceaccounts/b/token", "", false, false, false, false},
      {"POST", "/apis/authentication.k8s.io/v1/tokenreviews", "", false, false, false, false},
      {"DELETE", "/api/v1/namespaces/a/pods/b", "", false, false, false, false},
  };
  for (const auto& c : cases) {
    CAPTURE(std::string(c.path));
    const Need need = need_of(parse_route(c.method, c.path, http::Query(c.query)), c.path, c.from_outside);
    CHECK(may_be_answered_behind(need, {"a", "", {"system:masters"}, {}}) == c.administrator);
    CHECK(may_be_answered_behind(need, {"u", "", {"system:authenticated"}, {}}) == c.user);
    CHECK(may_be_answered_behind(need, {"system:node:n", "", {"system:nodes"}, {}}) == c.node);
  }
}
