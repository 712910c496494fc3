#include "net/policy/plan.h"

#include <doctest/doctest.h>

#include <random>

#include "lib/json/yaml.h"
#include "net/policy/rows.h"

namespace skerry::policy {
namespace {

IpAddress ip(const std::string& text) { return *IpAddress::parse(text); }
Json yaml(const std::string& text) { return *json::parse_yaml(text); }

Party pod(const std::string& ns, const std::string& app, int number, Port http = 80) {
  const std::string n = std::to_string(number);
  return {Party::Kind::kPod, ns, app, {{"app", app}}, {ip("10.42.0." + n), ip("fd00::" + n)}, {{"http", kTcp + http}}};
}

struct World {
  std::vector<Party> parties{pod("a", "web", 2), pod("a", "db", 3, 81), pod("b", "web", 4, 82), pod("b", "db", 5)};
  Party ingress{Party::Kind::kIngress, "kube-system", kIngressName, {{kIngressLabel, kIngressName}}, {ip("10.42.1.0")}};
  Party dns = dns_party({ip("10.43.0.10")});
  std::vector<Policy> read;

  // "NP: {...}" in namespace a, "ANP: {...}", "BANP: {...}".
  World& add(const std::string& text) {
    const Json entry = yaml(text);
    const std::string kind = entry.begin().key();
    Json object{{"metadata", {{"name", "p" + std::to_string(read.size())}}}, {"spec", entry.front()}};
    if (kind == "NP") object["metadata"]["namespace"] = "a";
    read.push_back(read_policy(kind == "NP"    ? Tier::kNamespace
                               : kind == "ANP" ? Tier::kAdmin
                                               : Tier::kBaseline,
                               object));
    return *this;
  }
  Policies policies() const {
    Policies all;
    for (const Policy& one : read) all.push_back(&one);
    put_in_order(all);
    return all;
  }
  std::vector<const Party*> pods() const {
    std::vector<const Party*> all;
    for (const Party& one : parties) all.push_back(&one);
    return all;
  }
  Directory directory() const {
    auto all = pods();
    all.push_back(&ingress);
    return {all,
            {{"a", {{"team", "a"}}}, {"b", {{"team", "b"}}}, {"kube-system", {{"team", "system"}}}},
            {*IpRange::parse("10.42.0.0/16"), *IpRange::parse("fd00::/56")}};
  }
  std::vector<PodPlan> plan() const { return make_plan(pods(), policies(), directory(), dns); }
};

bool lets(const PodPlan& entry, Direction direction, const IpAddress& peer, Port port) {
  return !entry.filters[direction] || entry.filters[direction]->allows(peer, port);
}

const std::string kIngressOf = "NP: {podSelector: {}, policyTypes: [Ingress], ingress: ";
const std::string kEgressOf = "NP: {podSelector: {}, policyTypes: [Egress], egress: ";
const std::string kAdminIngress = "ANP: {priority: 5, subject: {namespaces: {}}, ingress: ";
const std::string kBaselineDenies =
    "BANP: {subject: {namespaces: {}}, ingress: [{action: Deny, from: [{namespaces: {}}]}]}";

}  // namespace

// As the eBPF program reads them.
bool rows_let(const std::vector<plan_row>& rows, Direction way, const IpAddress& pod, const IpAddress& peer,
              Port port) {
  plan_list list = rows[way].next;
  for (const plan_point& point : {point_of(pod), point_of(peer), point_of(port)})
    for (uint32_t at = list.first, end = at + list.count; at < end; ++at)
      if (const plan_point& from = rows.at(at).from;
          std::tie(from.bits, from.high, from.low) <= std::tie(point.bits, point.high, point.low))
        list = rows[at].next;
  return list.count == 0 && list.first == 1;
}

TEST_CASE("policy: in the rows for eBPF, the port of the node's DNS is open by the rules for DNS alone") {
  const Party web = pod("a", "web", 2);
  const IpAddress own = web.addresses[0], bridge = ip("10.42.0.1");
  const auto rows = [&](const Filter& filter) {
    return plan_rows({{&web, {nullptr, std::make_shared<Filter>(filter)}}}, {"", {{bridge, 24}}, 5353});
  };
  const auto all_but_dns = rows({{{all_addresses(), 0}}, {{kAllPorts}}, {}});
  CHECK_FALSE(rows_let(all_but_dns, kOut, own, bridge, kUdp + 5353));
  CHECK(rows_let(all_but_dns, kOut, own, bridge, kUdp + 5354));
  CHECK(rows_let(all_but_dns, kOut, own, bridge.plus(1), kUdp + 5353));
  const auto dns_alone = rows({{}, {}, {{kUdp + 53, kUdp + 54}}});
  CHECK(rows_let(dns_alone, kOut, own, bridge, kUdp + 5353));
  CHECK_FALSE(rows_let(dns_alone, kOut, own, bridge, kTcp + 5353));
  CHECK_FALSE(rows_let(dns_alone, kOut, own, bridge.plus(2), kUdp + 5353));
}

TEST_CASE("policy: what policies say about the pod a/web") {
  struct Case {
    const char* what;
    std::vector<std::string> policies;
    Direction direction;
    const char* peer;
    Port port;
    bool allowed;
  };
  const std::string block = kIngressOf + "[{from: [{ipBlock: {cidr: 0.0.0.0/0, except: [8.8.0.0/16]}}]}]}";
  const std::string passes =
      kAdminIngress + "[{action: Pass, from: [{namespaces: {}}]}, {action: Allow, from: [{namespaces: {}}]}]}";
  const Case cases[] = {
      {"no rule", {kIngressOf + "[]}"}, kIn, "10.42.0.3", 80, false},
      {"the other direction", {kIngressOf + "[]}"}, kOut, "10.42.0.3", 80, true},
      {"an empty rule, for ICMP too", {kIngressOf + "[{}]}"}, kIn, "2001:db8::1", kOtherProtocols, true},
      {"ports are not for ICMP",
       {kIngressOf + "[{ports: [{protocol: TCP}]}]}"},
       kIn,
       "8.8.8.8",
       kOtherProtocols,
       false},
      {"rules of a type that is not named",
       {kEgressOf + "[], ingress: [{ports: [{port: 1}]}]}"},
       kIn,
       "8.8.8.8",
       2,
       true},
      {"pods of the own namespace", {kIngressOf + "[{from: [{podSelector: {}}]}]}"}, kIn, "fd00::3", 80, true},
      {"not of another", {kIngressOf + "[{from: [{podSelector: {}}]}]}"}, kIn, "10.42.0.4", 80, false},
      {"all namespaces are not the street",
       {kIngressOf + "[{from: [{namespaceSelector: {}}]}]}"},
       kIn,
       "8.8.8.8",
       80,
       false},
      {"nor nodes", {kIngressOf + "[{from: [{namespaceSelector: {}}]}]}"}, kIn, "10.42.1.0", 80, false},
      {"a block's end", {block}, kIn, "255.255.255.255", 80, true},
      {"its hole", {block}, kIn, "8.8.255.255", 80, false},
      {"the other family", {block}, kIn, "::", 80, false},
      {"endPort",
       {kIngressOf + "[{ports: [{protocol: SCTP, port: 5, endPort: 9}]}]}"},
       kIn,
       "8.8.8.8",
       kSctp + 9,
       true},
      {"another protocol", {kIngressOf + "[{ports: [{protocol: SCTP, port: 5}]}]}"}, kIn, "8.8.8.8", kTcp + 5, false},
      {"a name is the peer's port", {kEgressOf + "[{ports: [{port: http}]}]}"}, kOut, "10.42.0.3", 81, true},
      {"not the own", {kEgressOf + "[{ports: [{port: http}]}]}"}, kOut, "10.42.0.3", 80, false},
      {"the baseline", {kBaselineDenies}, kIn, "10.42.0.3", 80, false},
      {"behind a NetworkPolicy", {kBaselineDenies, kIngressOf + "[{}]}"}, kIn, "10.42.0.3", 80, true},
      {"Pass skips the administrator's", {passes, kBaselineDenies}, kIn, "10.42.0.3", 80, false},
      {"a pod nobody knows yet may be a denied one", {kBaselineDenies}, kIn, "10.42.7.7", 80, false},
      {"the street is none", {kBaselineDenies}, kIn, "8.8.8.8", 80, true},
      {"what is not understood denies",
       {kAdminIngress + "[{action: Pass, from: [{x: 1}]}]}"},
       kIn,
       "8.8.8.8",
       80,
       false},
  };
  for (const Case& c : cases) {
    CAPTURE(std::string(c.what));
    World world;
    for (const std::string& text : c.policies) world.add(text);
    CHECK(lets(world.plan()[0], c.direction, ip(c.peer), c.port) == c.allowed);
  }
}

TEST_CASE("policy: the plan says what skerry policy says, for random policies") {
  const std::vector<std::string> selectors{"{}", "{matchLabels: {app: web}}", "{matchLabels: {team: b}}",
                                           "{matchExpressions: [{key: app, operator: NotIn, values: [web]}]}"};
  const std::vector<std::string> blocks{"10.42.0.0/30", "10.0.0.0/8", "fd00::4/127", "::/0"};
  for (unsigned seed = 0; seed < 100; ++seed) {
    CAPTURE(seed);
    std::mt19937 random(seed);
    const auto any = [&](const std::vector<std::string>& all) { return all[random() % all.size()]; };
    const auto rules = [&](const std::string& kind, const std::string& key) {
      std::string text;
      for (auto n = random() % 4; n > 0; --n)
        if (kind == "NP")
          text += "{" + key + ": [" +
                  any({"", "{podSelector: " + any(selectors) + "}", "{namespaceSelector: " + any(selectors) + "}",
                       "{ipBlock: {cidr: '" + any(blocks) + "', except: [10.42.0.3/32]}}"}) +
                  "], ports: [" + any({"", "{port: http}", "{port: 80, endPort: 81}", "{protocol: UDP}"}) + "]},";
        else
          text += "{action: " + any({"Allow", "Deny", "Pass"}) + ", " + key + ": [" +
                  any({"{namespaces: " + any(selectors) + "}", "{networks: ['" + any(blocks) + "']}"}) + "], ports: [" +
                  any({"", "{namedPort: http}", "{portRange: {start: 81, end: 82}}"}) + "]},";
      return "[" + text + "]";
    };
    World world;
    for (int i = 0; i < 4; ++i) {
      const std::string kind = any({"NP", "NP", "ANP", "BANP"});
      world.add(kind + ": {podSelector: " + any(selectors) + ", subject: {namespaces: " + any(selectors) +
                "}, policyTypes: [" + any({"Ingress", "Egress", "Ingress, Egress"}) +
                "], ingress: " + rules(kind, "from") + ", egress: " + rules(kind, "to") + "}");
    }
    const Directory directory = world.directory();
    const Policies policies = world.policies();
    const Party street{.addresses = {ip("10.1.1.1"), ip("10.42.9.9"), ip("2001:db8::1")}};
    auto peers = directory.all();
    peers.push_back(&street);
    int differences = 0;
    const std::vector<PodPlan> plan = world.plan();
    const std::vector<plan_row> rows = plan_rows(plan, {});
    for (const PodPlan& entry : plan)
      for (const Party* peer : peers)
        for (const IpAddress& address : peer->addresses)
          for (const Port port : {kTcp + 80, kTcp + 81, kTcp + 82, kUdp + 80, kOtherProtocols})
            for (const Direction way : {kIn, kOut}) {
              const bool allowed = judge(*entry.pod, way, *peer, address, port, policies, directory).allowed;
              differences += lets(entry, way, address, port) != allowed;
              for (const IpAddress& own : entry.pod->addresses)
                differences += rows_let(rows, way, own, address, port) != allowed;
            }
    CHECK(differences == 0);
  }
}

TEST_CASE("policy: a tenant whose policies are too much loses only his own pods' connections") {
  World world;
  Policy huge = World().add(kIngressOf + "[]}").read[0];
  for (uint32_t i = 0; i < 5000; ++i)
    huge.rules[kIn].push_back(
        {.peers = {{.addresses = {{IpAddress::v4(i), IpAddress::v4(1 << 30)}}}}, .ports = {{2 * i, 2 * i + 1}}});
  world.add(kAdminIngress + "[{action: Deny, from: [{namespaces: {matchLabels: {team: a}}}]}]}").read.push_back(huge);
  for (const PodPlan& entry : world.plan()) {
    CHECK(entry.too_much == (entry.pod->ns == "a"));
    CHECK(lets(entry, kIn, ip("10.42.0.5"), 2) == (entry.pod->ns == "b"));
  }
}

TEST_CASE("policy: nobody becomes somebody else by what his status says") {
  const Json node = yaml("spec: {podCIDRs: [10.42.1.0/24, 'fd00:1::/64']}");
  const auto addresses = [&](const std::string& text) {
    return json::dump(json::find(identity_of_pod(yaml(text), node), "addresses"));
  };
  CHECK(addresses("status: {podIPs: [{ip: 10.42.1.5}, {ip: 'fd00:1::5'}]}") == R"(["10.42.1.5","fd00:1::5"])");
  CHECK(addresses("status: {podIP: 10.42.2.5}") == "null");
  CHECK(addresses("status: {podIP: 10.42.1.1}") == "null");
  CHECK(addresses("status: {podIP: 10.42.1.5, phase: Succeeded}") == "null");
  CHECK(addresses("{spec: {hostNetwork: true}, status: {podIP: 10.42.1.5}}") == "null");
  CHECK(party_of_node(yaml("status: {addresses: [{type: InternalIP, address: 10.42.1.5}]}"),
                      {*IpRange::parse("10.42.0.0/16")})
            .addresses.empty());

  World world;
  world.add(kIngressOf + "[{from: [{podSelector: {}}]}]}").parties.push_back(pod("a", "twin", 4));
  CHECK_FALSE(lets(world.plan()[0], kIn, ip("10.42.0.4"), 80));
}

TEST_CASE("parties: of a pod's ports with one name the first counts") {
  const Json pod =
      yaml("{spec: {containers: [{ports: [{name: a, containerPort: 1}]}, {ports: [{name: a, containerPort: 2}]}]}}");
  const auto ports = party_of_identity(identity_of_pod(pod, Json())).named_ports;
  REQUIRE(ports.size() == 1);
  CHECK(ports.begin()->second == kTcp + 1);
}

}  // namespace skerry::policy
