#include "net/proxy/service_table.h"

#include <netinet/in.h>

#include <algorithm>
#include <set>

#include "lib/base/ip_families.h"

namespace skerry::proxy {
namespace {

using network::Chain;
using network::Field;
using network::Hook;
using network::Rule;
using network::Set;

constexpr uint32_t kMasqueradeMark = 0x4000;  // the bit kube-proxy uses
constexpr uint32_t kTranslated = 0x20;        // IPS_DST_NAT

// As `nft` can read it back.
std::string name_part(const IpAddress& ip) {
  std::string text = ip.str();
  std::ranges::replace(text, ':', '_');
  return text;
}

Rule packets_for(const Frontend& f) {
  Rule r;
  if (f.kind != Frontend::Kind::kNodePort) r.destination(IpRange(f.ip));
  else if (f.ip.is_v4()) r.family(true);
  else r.destination(IpRange(f.ip.plus(1)), true);  // nothing from ::1 can leave the machine
  r.protocol(f.protocol).destination_port(f.port);
  if (f.kind == Frontend::Kind::kNodePort) r.destination_is_local();
  return r;
}

// What is looked up for one family. A packet costs the same however many cluster IPs and backends there are.
struct FamilySets {
  explicit FamilySets(bool v4)
      : cluster_ips{v4 ? "cluster-ips4" : "cluster-ips6",
                    {network::destination_field(v4), Field::kProtocol, Field::kDestinationPort},
                    Set::kVerdicts},
        unserved{v4 ? "unserved4" : "unserved6", cluster_ips.key, Set::kPlain},
        hairpins{
            v4 ? "hairpins4" : "hairpins6", {network::source_field(v4), network::destination_field(v4)}, Set::kPlain} {}
  Set cluster_ips;  // to the chain that chooses a backend
  Set unserved;     // cluster IPs and ports without a backend
  Set hairpins;     // each backend's address, twice
};

class TablePlan {
 public:
  explicit TablePlan(const NftablesOptions& options) : options_(options), table_{options.table, {}, {}} {}

  void add(const std::string& service, const Frontend& f) {
    if (f.kind == Frontend::Kind::kClusterIp) return add_cluster_ip(f);
    if (f.sources.list) guard(service, f);
    if (f.kind == Frontend::Kind::kPoolAddress) pool_addresses_.insert(f.ip);
    if (f.kind == Frontend::Kind::kPoolAddress || f.kind == Frontend::Kind::kExternalIp)
      open_ports_.push_back(packets_for(f).go_back());
    const bool last = f.kind == Frontend::Kind::kNodeAddress;
    if (f.keep_source && !f.inside.empty() && f.inside != f.backends)
      inside_[last].push_back(packets_for(f).jump(spread(f, f.inside, true)));
    if (!f.backends.empty()) services_[last].push_back(packets_for(f).jump(spread(f, f.backends, false)));
    // At the node's own addresses the kernel refuses by itself, as nothing listens.
    else if (f.kind != Frontend::Kind::kNodePort && !last) refused_.push_back(packets_for(f).reject(f.protocol));
  }

  network::Table finish() {
    // Chains of the type nat see a connection's first packet only, and end with the first that changes it.
    gate_.insert(gate_.end(), open_ports_.begin(), open_ports_.end());
    for (const IpAddress& address : pool_addresses_)
      for (int protocol : {IPPROTO_TCP, IPPROTO_UDP, IPPROTO_SCTP})
        gate_.push_back(Rule().destination(IpRange(address)).protocol(static_cast<uint8_t>(protocol)).drop());
    if (!gate_.empty()) {
      chain("gate", std::move(gate_));
      chain("gate-prerouting", {Rule().jump("gate")}, Hook::kPrerouting, "nat", -110);
      chain("gate-output", {Rule().jump("gate")}, Hook::kOutput, "nat", -110);
    }
    std::vector<Rule> out;
    for (const IpAddress& ip : backends_)
      sets_of(ip).hairpins.elements.push_back({network::Key().address(ip).address(ip)});
    for (FamilySets* sets : {&sets6_, &sets4_}) {
      const auto& [cluster_ips, unserved, hairpins] = *sets;
      services_[0].insert(services_[0].begin(), Rule().verdict_from(cluster_ips.name, cluster_ips.key));
      if (!unserved.elements.empty()) {
        refused_.push_back(Rule().in_set(unserved.name, unserved.key).protocol(IPPROTO_TCP).reject(IPPROTO_TCP));
        refused_.push_back(Rule().in_set(unserved.name, unserved.key).reject(IPPROTO_UDP));
      }
      out.push_back(Rule().connection_status(kTranslated).in_set(hairpins.name, hairpins.key).masquerade());
      table_.sets.insert(table_.sets.end(), {cluster_ips, unserved, hairpins});
    }
    enter("", 0, -100);
    if (!services_[1].empty() || !inside_[1].empty()) enter("node-", 1, -90);  // pods' host ports come first

    chain("refused", std::move(refused_));
    chain("refuse-input", {Rule().jump("refused")}, Hook::kInput);
    chain("refuse-forward", {Rule().jump("refused")}, Hook::kForward);
    chain("refuse-output", {Rule().jump("refused")}, Hook::kOutput);

    // The mark is cleared, or the tunnel's packet around this one would be masqueraded too.
    out.push_back(Rule().mark_is(kMasqueradeMark).change_mark(kMasqueradeMark, false).masquerade());
    if (!options_.untracked_bridge.empty())
      for (const IpRange& pods : options_.pods)
        out.push_back(
            Rule().out_interface(options_.untracked_bridge).source(pods).connection_status(kTranslated).masquerade());
    chain("postrouting", std::move(out), Hook::kPostrouting, "nat", 99);
    return std::move(table_);
  }

 private:
  FamilySets& sets_of(const IpAddress& ip) { return ip.is_v4() ? sets4_ : sets6_; }

  void add_cluster_ip(const Frontend& f) {
    const network::Key key = network::Key().address(f.ip).protocol(f.protocol).port(f.port);
    FamilySets& sets = sets_of(f.ip);
    if (f.backends.empty()) sets.unserved.elements.push_back({key});
    else sets.cluster_ips.elements.push_back({key, {}, {network::Verdict::kJump, spread(f, f.backends, false)}});
  }

  void chain(std::string name, std::vector<Rule> rules, std::optional<Hook> hook = {}, const char* type = "filter",
             int priority = 0) {
    table_.chains.push_back({std::move(name), hook, type, priority, std::move(rules)});
  }

  void enter(const std::string& prefix, int which, int priority) {
    const std::string inside = prefix + "inside", services = prefix + "services";
    chain(inside, std::move(inside_[which]));
    chain(services, std::move(services_[which]));
    std::vector<Rule> arriving;
    for (const IpRange& pods : options_.pods) arriving.push_back(Rule().source(pods).jump(inside));
    arriving.push_back(Rule().jump(services));
    chain(prefix + "prerouting", std::move(arriving), Hook::kPrerouting, "nat", priority);
    chain(prefix + "output", {Rule().jump(inside), Rule().jump(services)}, Hook::kOutput, "nat", priority);
  }

  // At a node's address the gate comes before a host port's rule, so there the ranges stand in the frontend's own way.
  void guard(const std::string& service, const Frontend& f) {
    const network::Field source = network::source_field(f.ip.is_v4());
    const std::string name = (f.ip.is_v4() ? "from4-" : "from6-") + service;
    if (guarded_.insert(name).second) {
      network::Set set{name, {source}, network::Set::kIntervals};
      for (const IpRange& range : *f.sources.list)
        if (range.address.bits() == f.ip.bits()) set.elements.push_back(network::Element::of(range));
      table_.sets.push_back(std::move(set));
    }
    const Rule strangers = packets_for(f).in_set(name, {source}, true).drop();
    if (f.kind != Frontend::Kind::kNodeAddress) return gate_.push_back(strangers);
    inside_[1].push_back(strangers);
    services_[1].push_back(strangers);
  }

  // The chain that chooses among backends. Names stay the same from one change to the next, so that sets keep who is
  // tied to which backend.
  std::string spread(const Frontend& f, const std::vector<Backend>& backends, bool inside) {
    const std::string name =
        (inside ? "i-" : "s-") + name_part(f.ip) + "-" + std::to_string(f.protocol) + "-" + std::to_string(f.port);
    const bool v4 = f.ip.is_v4();
    std::vector<Rule> rules;
    const IpRange* pods = of_family(options_.pods, f.ip);
    if (pods && (inside || f.kind == Frontend::Kind::kClusterIp))
      rules.push_back(Rule().source(*pods, true).change_mark(kMasqueradeMark, true));
    else if (!f.keep_source || f.ip == kLocalhost) rules.push_back(Rule().change_mark(kMasqueradeMark, true));
    if (f.kind != Frontend::Kind::kClusterIp) rules.push_back(Rule().change_mark(network::kAdmissionMark, true));
    const auto set_of = [&](const Backend& b) { return name + "-" + name_part(b.ip) + "-" + std::to_string(b.port); };
    const auto lead = [&](Rule& r, const Backend& b) {
      if (f.affinity_s > 0) r.remember_source(set_of(b), f.affinity_s, v4);
      // Naming the protocol is what lets the kernel accept a port in dnat.
      rules.push_back(r.protocol(f.protocol).dnat(b.ip, b.port));
    };
    if (f.affinity_s > 0)
      for (const Backend& b : backends) {
        table_.sets.push_back({set_of(b), {network::source_field(v4)}});
        lead(Rule().source_in(set_of(b), v4), b);
      }
    for (size_t i = 0; i < backends.size(); ++i) {
      Rule r;
      if (i + 1 < backends.size()) r.one_in(static_cast<uint32_t>(backends.size() - i));
      lead(r, backends[i]);
      backends_.insert(backends[i].ip);
    }
    // A set that is full takes nobody, and its rule then does not apply.
    if (f.affinity_s > 0) rules.push_back(Rule().protocol(f.protocol).dnat(backends[0].ip, backends[0].port));
    chain(name, std::move(rules));
    return name;
  }

  const NftablesOptions& options_;
  network::Table table_;
  FamilySets sets4_{true}, sets6_{false};
  std::vector<Rule> gate_, open_ports_, refused_;
  std::vector<Rule> inside_[2], services_[2];  // the second: at the node's own addresses
  std::set<IpAddress> pool_addresses_, backends_;
  std::set<std::string> guarded_;
};

}  // namespace

network::Table plan_service_table(const NftablesOptions& options,
                                  const std::map<std::string, std::vector<Frontend>>& services) {
  TablePlan plan(options);
  for (const auto& [service, frontends] : services)
    for (const Frontend& f : frontends) plan.add(service, f);
  return plan.finish();
}

}  // namespace skerry::proxy
