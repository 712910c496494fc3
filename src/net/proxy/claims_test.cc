#include "net/proxy/claims.h"

#include <doctest/doctest.h>

using namespace skerry;
using namespace skerry::proxy;

namespace {

Frontend claimed(uint32_t ip, Frontend::Kind kind) {
  Frontend f;
  f.kind = kind;
  f.ip = IpAddress::v4(ip);
  f.port = 53;
  return f;
}

// "a:1 b:0": the shares in the order told, with how many addresses each has.
std::string told(const std::vector<Claims::Share>& shares) {
  std::string out;
  for (auto& s : shares) out += (out.empty() ? "" : " ") + s.service + ":" + std::to_string(s.frontends.size());
  return out;
}

constexpr auto kCluster = Frontend::Kind::kClusterIp, kExternal = Frontend::Kind::kExternalIp;

}  // namespace

TEST_CASE("claims: nobody takes the cluster's own addresses, nor another Service's, whoever comes first") {
  Claims claims;
  claims.set("", "", {claimed(10, kCluster)});
  CHECK(told(claims.set("a/dns", "2026", {claimed(10, kCluster)})) == "a/dns:0");
  CHECK(told(claims.set("a/thief", "2020", {claimed(11, kExternal)})) == "a/thief:1");
  CHECK(told(claims.set("b/bank", "2026", {claimed(11, kCluster)})) == "a/thief:0 b/bank:1");
  CHECK(told(claims.set("a/thief", "2020", {})) == "a/thief:0");
  CHECK(told(claims.set("a/dns", "2026", {})) == "a/dns:0");
  CHECK(told(claims.set("b/bank", "2026", {claimed(11, kCluster)})) == "b/bank:1");
}

TEST_CASE("claims: of two that want an external address the older has it, and the other after it") {
  Claims claims;
  claims.set("b/old", "2025", {claimed(7, kExternal)});
  CHECK(told(claims.set("a/new", "2026", {claimed(7, kExternal), claimed(8, kExternal), claimed(8, kExternal)})) ==
        "a/new:1");
  CHECK(told(claims.set("b/old", "2025", {})) == "b/old:0 a/new:2");
  CHECK(told(claims.set("b/old", "2025", {claimed(7, kExternal)})) == "a/new:1 b/old:1");
}
