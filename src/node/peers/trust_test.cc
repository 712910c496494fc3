#include "node/peers/trust.h"

#include <doctest/doctest.h>

#include "kube/auth/certificates.h"

using namespace skerry;
using namespace skerry::neighbours;
using std::chrono::days;

TEST_CASE("neighbours: a node's certificate counts when it has expired, unless one's own is much newer") {
  const auto ours = *auth::Authority::create("ours"), other = *auth::Authority::create("other");
  const WallTime then(days(20000));
  const auto issue = [&](const auth::Authority& by, const char* name, bool server, days later) {
    auth::CertificateSpec spec;
    spec.common_name = name;
    spec.server = server;
    spec.client = !server;
    return by.issue(spec, then + later)->cert_pem;
  };
  const auto named = [&](const std::string& certificate, days own_is_newer, days now) {
    const Credentials own{issue(ours, "system:node:a", true, own_is_newer), "",
                          auth::Authority::create("earlier")->cert_pem() + ours.cert_pem()};
    return node_named_by(certificate, own, then + now).value_or("");
  };
  const std::string b = issue(ours, "system:node:b", true, days(0));
  CHECK(named(b, days(0), days(0)) == "b");
  CHECK(named(b, days(5), days(3000)) == "b");
  CHECK(named(b, days(400), days(400)) == "");
  CHECK(named(issue(other, "system:node:b", true, days(0)), days(0), days(0)) == "");
  CHECK(named(issue(ours, "system:node:b", false, days(0)), days(0), days(0)) == "");
  CHECK(named(issue(ours, "kube-apiserver-kubelet-client", true, days(0)), days(0), days(0)) == "");
  CHECK(named("nonsense", days(0), days(0)) == "");
}

TEST_CASE("neighbours: a Node is one at its first address in a network of this machine") {
  const std::vector<IpRange> networks{*IpRange::parse("192.168.1.7/24"), *IpRange::parse("fd00::7/64")};
  const auto at = [&](std::initializer_list<const char*> addresses) {
    Json node;
    for (const char* address : addresses) node["status"]["addresses"].push_back({{"address", address}});
    return as_neighbour(node, networks).address.str();
  };
  CHECK(at({"box", "10.0.0.1", "192.168.1.8", "fd00::8"}) == "192.168.1.8");
  CHECK(at({"192.168.2.8", "fd00::8"}) == "fd00::8");
  CHECK(at({"192.168.2.8", "127.0.0.1"}) == "");
}
