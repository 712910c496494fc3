#include "net/policy/planner.h"

#include <doctest/doctest.h>

#include <random>

#include "lib/json/yaml.h"

namespace skerry::policy {
namespace {

// A planner, and a copy of all that it was told, from which the same plan is made without it.
struct PlannedCluster {
  const std::vector<IpRange> ranges{*IpRange::parse("10.42.0.0/16")};
  const Party dns = dns_party({*IpAddress::parse("10.43.0.10")});
  Planner planner{"here", ranges, dns};
  std::map<std::string, Policy> policies;
  std::map<std::string, Party> identities, nodes, local_pods;

  static Party pod(const std::string& ns, const std::string& app, uint32_t number, const char* node = "far") {
    return {Party::Kind::kPod,
            ns,
            "p" + std::to_string(number),
            {{"app", app}},
            {IpAddress::v4(0x0a2a0000 + number)},
            {},
            node};
  }

  template <class T>
  static void copy(std::map<std::string, T>& all, const std::string& key, const std::optional<T>& value) {
    if (value) all[key] = *value;
    else all.erase(key);
  }
  void set_identity(const std::string& key, const std::optional<Party>& party) {
    copy(identities, key, party);
    planner.set_identity(key, party);
  }
  void set_namespace(const std::string& ns, const std::string& team) {
    set_identity(ns, Party{Party::Kind::kPod, ns, "", {{"team", team}}});
  }
  void set_node(const std::string& key, const std::optional<Party>& node) {
    copy(nodes, key, node);
    planner.set_node(key, node);
  }
  // An empty spec deletes it.
  void set_policy(const std::string& ns, const std::string& name, const std::string& spec) {
    const Tier tier = ns.empty() ? Tier::kAdmin : Tier::kNamespace;
    std::optional<Policy> policy;
    if (!spec.empty())
      policy =
          read_policy(tier, {{"metadata", {{"namespace", ns}, {"name", name}}}, {"spec", *json::parse_yaml(spec)}});
    copy(policies, api::make_key(ns, name), policy);
    planner.set_policy(tier, api::make_key(ns, name), policy);
  }

  std::vector<const Party*> pods() const {
    std::vector<const Party*> all;
    for (const auto& entry : local_pods) all.push_back(&entry.second);
    return all;
  }
  std::vector<PodPlan> plan() { return planner.plan(pods()); }

  std::vector<PodPlan> whole_plan() const {
    Policies ordered;
    for (const auto& entry : policies) ordered.push_back(&entry.second);
    put_in_order(ordered);
    std::vector<const Party*> parties;
    for (const auto& entry : nodes) parties.push_back(&entry.second);
    const Party ingress = ingress_party(parties);
    parties.push_back(&ingress);
    std::map<std::string, api::Labels> namespaces;
    for (const auto& [key, party] : identities)
      if (party.name.empty()) namespaces[party.ns] = party.labels;
    for (const auto& [key, party] : identities)
      if (!party.name.empty() && party.node != "here" && namespaces.contains(party.ns)) parties.push_back(&party);
    for (const Party* party : pods()) parties.push_back(party);
    return make_plan(pods(), ordered, Directory(parties, namespaces, ranges), dns);
  }
};

std::string plan_as_text(const std::vector<PodPlan>& plan) {
  std::string text;
  for (const PodPlan& entry : plan) {
    text += "\n" + entry.pod->name + (entry.too_much ? " too much" : "");
    for (const auto& filter : entry.filters) {
      text += filter ? " | " + std::to_string(filter->dns.size()) : " | open";
      if (!filter) continue;
      for (const Filter::Stretch& stretch : filter->stretches) {
        text += " " + stretch.addresses.from.str() + "-" + stretch.addresses.to.str();
        for (const auto& ports : filter->open[stretch.ports])
          text += ":" + std::to_string(ports.from) + "-" + std::to_string(ports.to);
      }
    }
  }
  return text;
}

class RandomChanges {
 public:
  RandomChanges(PlannedCluster& cluster, unsigned seed) : cluster_(cluster), random_(seed) {}

  // Returns whether it has changed the local pods.
  bool make_one() {
    const auto kind = random_() % 20;
    const std::string ns = any({"a", "b", "c"}), name = std::to_string(random_() % 12);
    const bool deletes = random_() % 4 == 0;
    if (kind < 12)
      cluster_.set_identity(name, deletes ? std::nullopt : std::optional(pod(ns, random_() % 8 ? "far" : "here")));
    else if (kind < 14) cluster_.set_policy(ns, any({"x", "y"}), deletes ? "" : network_policy());
    else if (kind < 15) cluster_.set_policy("", "admin", random_() % 2 ? "" : admin_policy());
    else if (kind < 16)
      deletes ? cluster_.set_identity(ns, std::nullopt) : cluster_.set_namespace(ns, any({"red", "blue"}));
    else if (kind < 17) cluster_.set_node("far", deletes ? std::nullopt : std::optional(node()));
    else
      PlannedCluster::copy(cluster_.local_pods, name.substr(0, 1),
                           deletes ? std::nullopt : std::optional(pod(ns, "here")));
    return kind >= 17;
  }

 private:
  std::string any(const std::vector<std::string>& all) { return all[random_() % all.size()]; }
  std::string apps() { return any({"{}", "{matchLabels: {app: web}}", "{matchLabels: {app: db}}"}); }
  std::string teams() { return any({"{}", "{matchLabels: {team: red}}"}); }

  // There are so few addresses that pods sometimes share one.
  Party pod(const std::string& ns, const char* node_name) {
    Party party =
        PlannedCluster::pod(ns, any({"web", "db", "other"}), static_cast<uint32_t>(random_() % 60), node_name);
    if (random_() % 3 == 0) party.named_ports.emplace("http", kTcp + 80 + static_cast<Port>(random_() % 2));
    return party;
  }
  Party node() { return {Party::Kind::kNode, "", "far", {}, {IpAddress::v4(0x0a2a0100 + random_() % 3)}, {}, "far"}; }

  std::string network_policy() {
    const auto rule = [&](const std::string& peers) {
      return "[{" + peers + ": [" +
             any({"{podSelector: " + apps() + "}", "{namespaceSelector: " + teams() + ", podSelector: " + apps() + "}",
                  "{ipBlock: {cidr: 10.42.0.0/27}}"}) +
             "], ports: [" + any({"", "", "{port: http}"}) + "]}]";
    };
    return "{podSelector: " + apps() + ", policyTypes: [" + any({"Ingress", "Egress", "Ingress, Egress"}) +
           "], ingress: " + rule("from") + ", egress: " + rule("to") + "}";
  }
  std::string admin_policy() {
    return "{subject: {namespaces: " + teams() + "}, egress: [{action: " + any({"Allow", "Deny", "Pass"}) + ", to: [" +
           any({"{namespaces: " + teams() + "}", "{nodes: {}}"}) + "]}]}";
  }

  PlannedCluster& cluster_;
  std::mt19937 random_;
};

}  // namespace

TEST_CASE("planner: after random changes its plan is the one made from nothing") {
  for (unsigned seed = 0; seed < 40; seed++) {
    CAPTURE(seed);
    PlannedCluster cluster;
    RandomChanges changes(cluster, seed);
    for (const char* ns : {"a", "b", "c"}) cluster.set_namespace(ns, "red");
    std::string last;
    for (unsigned step = 0; step < 200; step++) {
      CAPTURE(step);
      bool pods_changed = false;
      for (unsigned i = 0; i <= step % 2; i++) pods_changed |= changes.make_one();
      const std::string whole = plan_as_text(cluster.whole_plan());
      if (!pods_changed && cluster.planner.is_current()) REQUIRE(last == whole);
      last = plan_as_text(cluster.plan());
      REQUIRE(last == whole);
    }
  }
}

TEST_CASE("planner: a pod's change plans only the namespaces whose rules choose it") {
  PlannedCluster cluster;
  for (uint32_t n = 0; n < 10; n++) {
    const std::string ns = "t" + std::to_string(n);
    cluster.set_namespace(ns, "red");
    cluster.local_pods[ns] = PlannedCluster::pod(ns, "db", n, "here");
    cluster.set_policy(ns, "db",
                       "{policyTypes: [Ingress], ingress: [{from: [{podSelector: {matchLabels: {app: web}}}]}]}");
  }
  cluster.plan();
  CHECK(cluster.planner.namespaces_planned() == 10);

  for (uint32_t n = 100; n < 1100; n++) cluster.set_identity(std::to_string(n), PlannedCluster::pod("t3", "other", n));
  CHECK(cluster.planner.is_current());
  cluster.plan();
  CHECK(cluster.planner.namespaces_planned() == 10);

  const Party web = PlannedCluster::pod("t3", "web", 50);
  cluster.set_identity("web", web);
  CHECK_FALSE(cluster.planner.is_current());
  CHECK(cluster.plan()[3].filters[kIn]->allows(web.addresses[0], kTcp + 80));
  CHECK(cluster.planner.namespaces_planned() == 11);

  cluster.set_policy("t4", "db", "");
  cluster.set_policy("elsewhere", "db", "{policyTypes: [Ingress]}");
  CHECK(cluster.plan()[4].filters[kIn] == nullptr);
  CHECK(cluster.planner.namespaces_planned() == 12);
}

TEST_CASE("planner: pods that no rule chooses count towards the limit of work as in a plan made from nothing") {
  PlannedCluster cluster;
  cluster.set_namespace("a", "red");
  cluster.local_pods["db"] = PlannedCluster::pod("a", "db", 1, "here");
  std::string expressions;
  for (int i = 0; i < 2000; i++) expressions += "{key: k" + std::to_string(i) + ", operator: Exists},";
  cluster.set_policy(
      "a", "db",
      "{policyTypes: [Ingress], ingress: [{from: [{podSelector: {matchExpressions: [" + expressions + "]}}]}]}");
  uint32_t pods = 2;
  for (; !cluster.plan()[0].too_much; pods++) {
    REQUIRE(pods < 1000);
    cluster.set_identity(std::to_string(pods), PlannedCluster::pod("a", "other", pods));
  }
  CHECK(cluster.whole_plan()[0].too_much);
  cluster.set_identity("2", std::nullopt);
  CHECK_FALSE(cluster.whole_plan()[0].too_much);
  CHECK_FALSE(cluster.plan()[0].too_much);
}

}  // namespace skerry::policy
