#include "kube/client/tenant_calls.h"

#include <doctest/doctest.h>

namespace skerry::client {

TEST_CASE("tenant calls: which addresses a list of hosts allows") {
  const auto allows = [](const char* list, const char* host, const char* address) {
    return host_list_allows(list, host, IpAddress::parse(address).value_or(IpAddress()));
  };
  for (const char* address : {"127.0.0.1", "0.0.0.0", "10.43.0.1", "169.254.169.254", "100.100.100.200", "192.168.1.1",
                              "::1", "::", "fd00::1", "fe80::1", "::ffff:10.0.0.1", "64:ff9b::a00:1", ""})
    CHECK_MESSAGE(!allows("public", "public", address), std::string(address));
  for (const char* address : {"203.0.114.1", "2a00::1", "64:ff9b::cb00:7201"}) {
    CHECK(allows("public", "h", address));
    CHECK(!allows("", "h", address));
  }
  for (const char* list : {"*", "public, 10.0.0.0/24", "Git.corp", "*.corp"})
    CHECK(allows(list, "git.corp", "10.0.0.1"));
  CHECK(!allows("*.corp,10.0.1.0/24", "evilcorp", "10.0.0.1"));
}

TEST_CASE("tenant calls: an invitation for auth-url is none for other calls") {
  const auto invited = [](const char* annotation, const char* value, const char* caller, CallKind kind) {
    const Json service = {
        {"metadata", {{"namespace", "bank"}, {"name", "books"}, {"annotations", {{annotation, value}}}}}};
    return check_invitation(service, caller, kind).has_value();
  };
  for (const CallKind kind : {CallKind::kAnalysis, CallKind::kSource, CallKind::kAuthUrl}) {
    CHECK(invited("other", "", "bank", kind));
    CHECK(invited("skerry.io/calls-from", "shop, team", "team", kind));
    CHECK(invited("skerry.io/calls-from", "*", "team", kind));
    CHECK(!invited("skerry.io/calls-from", "teams", "team", kind));
    CHECK(invited("skerry.io/auth-url-from", "team", "team", kind) == (kind == CallKind::kAuthUrl));
  }
}

}  // namespace skerry::client
