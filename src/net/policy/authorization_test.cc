#include "net/policy/authorization.h"

#include <doctest/doctest.h>

#include "lib/json/yaml.h"
#include "net/policy/mesh_state.h"

namespace skerry::policy {
namespace {

IpAddress address_of(const std::string& text) { return *IpAddress::parse(text); }

Party account_pod(const std::string& ns, const std::string& account, const std::string& address) {
  return {.kind = Party::Kind::kPod,
          .ns = ns,
          .name = account,
          .labels = {{"app", account}},
          .addresses = {address_of(address)},
          .service_account = account};
}

// The namespaces shop and office are in the mesh. The policies are in shop, and the server is shop/db.
struct MeshWorld {
  Party db = account_pod("shop", "db", "10.42.0.2");
  std::vector<Party> clients{account_pod("shop", "till", "10.42.1.2"),
                             account_pod("office", "desk", "10.42.1.3"),
                             account_pod("lab", "plain", "10.42.1.4"),
                             {Party::Kind::kIngress, "kube-system", "ingress", {}, {address_of("10.42.1.1")}}};
  std::vector<Policy> read;
  std::string problem;

  explicit MeshWorld(const std::vector<std::string>& specs) {
    for (const std::string& spec : specs) {
      const Json published{{"namespace", "shop"}, {"name", "p"}, {"spec", *json::parse_yaml(spec)}};
      const Authorization one = read_authorization(published, "shop");
      read.insert(read.end(), one.policies.begin(), one.policies.end());
      problem += one.problem;
    }
  }

  // The names of those who reach the port. The plan, its JSON and judge() have to agree on each.
  std::string admitted(Port port = 80) const {
    std::vector<const Party*> parties{&db};
    for (const Party& client : clients) parties.push_back(&client);
    Directory directory(parties, {}, {*IpRange::parse("10.42.0.0/16")});
    directory.set_mesh({"shop", "office"});
    Policies policies;
    for (const Policy& policy : read) policies.push_back(&policy);
    put_in_order(policies);
    const std::vector<PodPlan> plan = make_plan({&db}, policies, directory, dns_party({}));
    MeshState state;
    state.add_local_pods(plan);
    state = MeshState::from_json(state.json());
    const Party unknown{.name = "unknown", .addresses = {address_of("10.42.1.9")}};
    const Party lan{.name = "lan", .addresses = {address_of("192.168.1.7")}};
    parties.insert(parties.end(), {&unknown, &lan});
    std::string names;
    for (const Party* client : parties) {
      if (client == &db) continue;
      const IpAddress& from = client->addresses[0];
      const bool allowed = judge(db, kIn, *client, from, port, policies, directory).allowed;
      CHECK(allowed == (!plan[0].filters[kIn] || plan[0].filters[kIn]->allows(from, port)));
      if (port < kUdp) CHECK(allowed == state.allows({from, db.addresses[0], static_cast<uint16_t>(port)}));
      if (allowed) names += (names.empty() ? "" : " ") + client->name;
    }
    return names;
  }
};

constexpr char kAllClients[] = "till desk plain ingress unknown lan";

std::string from_source(const std::string& action, const std::string& source) {
  return "{action: " + action + ", rules: [{from: [{source: {" + source + "}}]}]}";
}

TEST_CASE("authorization: a source matches as in Istio, and an unknown pod gets no benefit of the doubt") {
  const struct {
    const char *source, *allowed, *not_denied;
  } cases[] = {
      {"principals: [cluster.local/ns/shop/sa/till]", "till", "desk plain ingress lan"},
      {"principals: ['*']", "till desk", "plain ingress lan"},
      {"principals: ['*/sa/desk', 'cluster.local/ns/lab/*']", "desk", "till plain ingress lan"},
      {"notPrincipals: ['*']", "plain ingress lan", "till desk"},
      {"namespaces: [office, lab, kube-system]", "desk", "till plain ingress lan"},
      {"notNamespaces: [office]", "till plain ingress lan", "desk"},
      {"serviceAccounts: [till, office/desk, desk]", "till desk", "plain ingress lan"},
      {"serviceAccounts: [kube-system/skerry-ingress]", "ingress", "till desk plain lan"},
      {"notPrincipals: ['*', cluster.local/ns/kube-system/sa/skerry-ingress]", "plain lan", "till desk ingress"},
      {"principals: ['*'], notServiceAccounts: [till]", "desk", "till plain ingress lan"},
      {"principals: ['*'], notIpBlocks: [10.42.1.2]", "desk", "till plain ingress lan"},
      {"ipBlocks: [192.168.0.0/16]", "lan", "till desk plain ingress unknown"},
  };
  for (const auto& one : cases) {
    CAPTURE(one.source);
    const MeshWorld allowing({from_source("ALLOW", one.source)});
    CHECK(allowing.problem.empty());
    CHECK(allowing.admitted() == one.allowed);
    CHECK(MeshWorld({from_source("DENY", one.source)}).admitted() == one.not_denied);
  }
}

TEST_CASE("authorization: DENY wins, ALLOW policies add up, and only TCP is judged") {
  CHECK(MeshWorld({"{}"}).admitted().empty());
  CHECK(MeshWorld({"{}"}).admitted(kUdp + 80) == kAllClients);
  CHECK(MeshWorld({"{rules: [{}]}"}).admitted() == kAllClients);
  CHECK(MeshWorld({"{selector: {matchLabels: {app: other}}}"}).admitted() == kAllClients);
  CHECK(MeshWorld({"{}", from_source("ALLOW", "namespaces: [shop]")}).admitted() == "till");
  CHECK(MeshWorld({from_source("ALLOW", "principals: ['*']"), from_source("DENY", "namespaces: [shop]")}).admitted() ==
        "desk");
  const MeshWorld ports({"{rules: [{to: [{operation: {notPorts: ['81']}}]}]}"});
  CHECK(ports.admitted(80) == kAllClients);
  CHECK(ports.admitted(81).empty());
  CHECK(ports.admitted(82) == kAllClients);
}

TEST_CASE("authorization: a connection needs the network policies too") {
  MeshWorld world({from_source("ALLOW", "principals: ['*']")});
  const Json passing =
      *json::parse_yaml("spec: {subject: {namespaces: {}}, ingress: [{action: Pass, from: [{namespaces: {}}]}]}");
  const Json by_label = *json::parse_yaml(
      "{metadata: {namespace: shop}, spec: {policyTypes: [Ingress], ingress: [{from: [{namespaceSelector: {},"
      " podSelector: {matchExpressions: [{key: app, operator: In, values: [desk, plain]}]}}]}]}}");
  world.read.push_back(read_policy(Tier::kAdmin, passing));
  world.read.push_back(read_policy(Tier::kNamespace, by_label));
  CHECK(world.admitted() == "desk");
}

TEST_CASE("authorization: what is not understood is named, and opens nothing") {
  const struct {
    const char *spec, *field;
  } cases[] = {
      {"rules: [{to: [{operation: {methods: [GET]}}]}]", "spec.rules[0].to[0].operation.methods"},
      {"rules: [{to: [{operation: {ports: [http]}}]}]", "spec.rules[0].to[0].operation.ports"},
      {"rules: [{when: [{key: a}]}]", "spec.rules[0].when"},
      {"rules: [{form: [{source: {principals: [a]}}]}]", "spec.rules[0].form"},
      {"rules: [{from: {source: {principals: [a]}}}]", "spec.rules[0].from"},
      {"rules: [{from: [{principals: [a]}]}]", "spec.rules[0].from[0].principals"},
      {"rules: [{from: [{source: {principals: a}}]}]", "spec.rules[0].from[0].source.principals"},
      {"rules: [{from: [{source: {requestPrincipals: ['*']}}]}]", "spec.rules[0].from[0].source.requestPrincipals"},
      {"rules: [{from: [{source: {ipBlocks: [lan]}}]}]", "spec.rules[0].from[0].source.ipBlocks"},
      {"rules: [{}], selector: {app: other}", "spec.selector.app"},
  };
  for (const auto& one : cases)
    for (const std::string action : {"ALLOW", "DENY"}) {
      const MeshWorld world({"{action: " + action + ", " + one.spec + "}"});
      CAPTURE(world.problem);
      CHECK(world.problem.starts_with(std::string(one.field) + " "));
      CHECK(world.admitted().empty());
    }
}

TEST_CASE("mesh state: a tunnel needs the key of the client's node, and the identity that its address has") {
  const auto open = std::make_shared<const Filter>(Filter{{{all_addresses(), 0}}, {{kAllPorts}}, {}});
  MeshState state{.own_ranges = {*IpRange::parse("10.42.0.0/24")},
                  .pod_ranges = {*IpRange::parse("10.42.0.0/16")},
                  .service_ranges = {*IpRange::parse("10.43.0.0/16")},
                  .local_pods = {{address_of("10.42.0.2"), {"shop/db", {open, nullptr}}}},
                  .remote_pods = {{address_of("10.42.1.2"), "shop/till"}},
                  .peers = {{*IpRange::parse("10.42.1.0/24"), "one"}, {*IpRange::parse("10.42.2.0/24"), "two"}}};
  state = MeshState::from_json(state.json());
  const IpAddress db = address_of("10.42.0.2"), till = address_of("10.42.1.2");
  CHECK(state.allows({till, db, 80, "shop/till", "one"}));
  CHECK(!state.allows({till, db, 80, "shop/till", "two"}));
  CHECK(!state.allows({till, db, 80, "shop/guest", "one"}));
  CHECK(state.lacks_an_end_of({till, db, 80, "shop/guest", "one"}));
  CHECK(!state.lacks_an_end_of({till, db, 80, "shop/till", "one"}));
  CHECK(!state.allows({db, till, 80, "shop/former"}));
  CHECK(!state.allows({db, address_of("10.43.0.7"), 80, "shop/db"}));
  CHECK(state.is_remote_pod(address_of("10.42.7.2")));
  CHECK(!state.is_remote_pod(address_of("10.42.1.1")));
  CHECK(!state.is_remote_pod(db));
}

}  // namespace
}  // namespace skerry::policy
