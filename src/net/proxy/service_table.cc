#include "net/proxy/service_table.h"

#include <netinet/in.h>

#include <algorithm>
#include <array>
#include <optional>
#include <utility>

#include "lib/base/ip_families.h"

namespace skerry::proxy {
namespace {

using network::Element;
using network::Field;
using network::Hook;
using network::Key;
using network::Rule;
using network::Set;

constexpr uint32_t kMasqueradeMark = 0x4000;  // the bit kube-proxy uses
constexpr uint32_t kTranslated = 0x20;        // IPS_DST_NAT
// Each new connection to a mapped cluster IP may pass this many rules.
constexpr size_t kMaxMappedBackends = 32;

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

template <class T>
void append_all(std::vector<T>& to, const std::vector<T>& more) {
  to.insert(to.end(), more.begin(), more.end());
}

}  // namespace

network::Set ServiceTable::SharedSet::declaration() const {
  const std::string family = v4 ? "4" : "6";
  const Field address = network::destination_field(v4);
  const std::vector<Field> frontend{address, Field::kProtocol, Field::kDestinationPort};
  switch (kind) {
    case kChained:  // cluster IPs that have a chain of their own, to that chain
      return {"chained-ips" + family, frontend, Set::kVerdicts};
    case kMapped:  // the other cluster IPs that have backends
      return {"cluster-ips" + family, frontend, Set::kPlain};
    case kUnserved:  // cluster IPs without a backend
      return {"unserved" + family, frontend, Set::kPlain};
    case kHairpins:  // each backend's address, twice
      return {"hairpins" + family, {network::source_field(v4), address}, Set::kPlain};
    default:
      return {"backends" + family + "-" + std::to_string(slot), frontend, Set::kDestinations};
  }
}

// The elements of shared sets, before and after a change. One that is the same in both is not written.
class ServiceTable::ElementChanges {
 public:
  enum Side : uint8_t { kBefore, kNow };

  void note(Side side, const SharedSet& set, const Element& element) { sets_[set][element.key][side] = element; }

  void write(network::TableChange& change, std::map<SharedSet, int>& sizes) const {
    for (const auto& [set, elements] : sets_) {
      Set removed = set.declaration(), added = removed;
      for (const auto& [key, sides] : elements) {
        if (sides[kBefore] == sides[kNow]) continue;
        if (sides[kBefore]) removed.elements.push_back({key});
        if (sides[kNow]) added.elements.push_back(*sides[kNow]);
      }
      if ((sizes[set] += static_cast<int>(std::ssize(added.elements) - std::ssize(removed.elements))) == 0)
        sizes.erase(set);
      if (!removed.elements.empty()) change.removed.push_back(std::move(removed));
      if (!added.elements.empty()) change.added.push_back(std::move(added));
    }
  }

 private:
  std::map<SharedSet, std::map<Key, std::array<std::optional<Element>, 2>>> sets_;
};

// What one Service puts into the table. Its own chains and sets are added to `own`.
class ServiceTable::ServicePlan {
 public:
  ServicePlan(const NftablesOptions& options, network::Table& own, ElementChanges& elements, ElementChanges::Side side)
      : options_(options), own_(own), elements_(elements), side_(side) {}

  void add(const std::string& service, const Frontend& f) {
    if (f.kind == Frontend::Kind::kClusterIp) return add_cluster_ip(f);
    if (f.sources.list) guard(service, f);
    if (f.kind == Frontend::Kind::kPoolAddress) shared.pool_addresses.insert(f.ip);
    if (f.kind == Frontend::Kind::kPoolAddress || f.kind == Frontend::Kind::kExternalIp)
      shared.open_ports.push_back(packets_for(f).go_back());
    const bool last = f.kind == Frontend::Kind::kNodeAddress;
    if (f.keep_source && !f.inside.empty() && f.inside != f.backends)
      shared.inside[last].push_back(packets_for(f).jump(spread(f, f.inside, true)));
    if (!f.backends.empty()) shared.services[last].push_back(packets_for(f).jump(spread(f, f.backends, false)));
    // At the node's own addresses the kernel refuses by itself, as nothing listens.
    else if (f.kind != Frontend::Kind::kNodePort && !last) shared.refused.push_back(packets_for(f).reject(f.protocol));
  }

  SharedRules shared;
  std::set<IpAddress> backend_addresses;

 private:
  void add_cluster_ip(const Frontend& f) {
    const Key key = Key().address(f.ip).protocol(f.protocol).port(f.port);
    const bool v4 = f.ip.is_v4();
    if (f.backends.empty()) return elements_.note(side_, {SharedSet::kUnserved, v4}, {key});
    if (f.affinity_s > 0 || f.backends.size() > kMaxMappedBackends)
      return elements_.note(side_, {SharedSet::kChained, v4},
                            {key, {}, {network::Verdict::kJump, spread(f, f.backends, false)}});
    elements_.note(side_, {SharedSet::kMapped, v4}, {key});
    uint32_t slot = 0;
    for (const Backend& b : f.backends) {
      elements_.note(side_, {SharedSet::kBackends, v4, ++slot},
                     {.key = key, .destination = Key().address(b.ip).port(b.port)});
      backend_addresses.insert(b.ip);
    }
  }

  // At a node's address the gate comes before a host port's rule, so there the ranges stand in the frontend's own way.
  void guard(const std::string& service, const Frontend& f) {
    const network::Field source = network::source_field(f.ip.is_v4());
    const std::string name = (f.ip.is_v4() ? "from4-" : "from6-") + service;
    if (guarded_.insert(name).second) {
      network::Set set{name, {source}, network::Set::kIntervals};
      for (const IpRange& range : *f.sources.list)
        if (range.address.bits() == f.ip.bits()) set.elements.push_back(network::Element::of(range));
      own_.sets.push_back(std::move(set));
    }
    const Rule strangers = packets_for(f).in_set(name, {source}, true).drop();
    if (f.kind != Frontend::Kind::kNodeAddress) return shared.gate.push_back(strangers);
    shared.inside[1].push_back(strangers);
    shared.services[1].push_back(strangers);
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
        own_.sets.push_back({set_of(b), {network::source_field(v4)}});
        lead(Rule().source_in(set_of(b), v4), b);
      }
    for (size_t i = 0; i < backends.size(); ++i) {
      Rule r;
      if (i + 1 < backends.size()) r.one_in(static_cast<uint32_t>(backends.size() - i));
      lead(r, backends[i]);
      backend_addresses.insert(backends[i].ip);
    }
    // A set that is full takes nobody, and its rule then does not apply.
    if (f.affinity_s > 0) rules.push_back(Rule().protocol(f.protocol).dnat(backends[0].ip, backends[0].port));
    own_.chains.push_back({name, std::nullopt, "filter", 0, std::move(rules)});
    return name;
  }

  const NftablesOptions& options_;
  network::Table& own_;
  ElementChanges& elements_;
  const ElementChanges::Side side_;
  std::set<std::string> guarded_;
};

// The chains that all Services share, and the declarations of the shared sets.
class ServiceTable::SharedPlan {
 public:
  explicit SharedPlan(const ServiceTable& of)
      : options_(of.options_), sizes_(of.set_sizes_), table_{options_.table, {}, {}} {
    for (const bool v4 : {true, false}) add_cluster_ips(v4);
    for (const auto& [service, rules] : of.shared_rules_) add_rules(rules);
  }

  network::Table finish() {
    add_gate();
    enter("", 0, -100);
    if (!all_.services[1].empty() || !all_.inside[1].empty()) enter("node-", 1, -90);  // pods' host ports come first

    chain("refused", std::move(all_.refused));
    chain("refuse-input", {Rule().jump("refused")}, Hook::kInput);
    chain("refuse-forward", {Rule().jump("refused")}, Hook::kForward);
    chain("refuse-output", {Rule().jump("refused")}, Hook::kOutput);

    // The mark is cleared, or the tunnel's packet around this one would be masqueraded too.
    leaving_.push_back(Rule().mark_is(kMasqueradeMark).change_mark(kMasqueradeMark, false).masquerade());
    if (!options_.untracked_bridge.empty())
      for (const IpRange& pods : options_.pods)
        leaving_.push_back(
            Rule().out_interface(options_.untracked_bridge).source(pods).connection_status(kTranslated).masquerade());
    chain("postrouting", std::move(leaving_), Hook::kPostrouting, "nat", 99);
    return std::move(table_);
  }

 private:
  Set declare(const SharedSet& set) { return table_.sets.emplace_back(set.declaration()); }

  void add_cluster_ips(bool v4) {
    const Set chained = declare({SharedSet::kChained, v4}), mapped = declare({SharedSet::kMapped, v4});
    const Set unserved = declare({SharedSet::kUnserved, v4}), hairpins = declare({SharedSet::kHairpins, v4});
    all_.services[0].push_back(Rule().in_set(mapped.name, mapped.key).jump(choose_backend(v4)));
    all_.services[0].push_back(Rule().verdict_from(chained.name, chained.key));
    if (sizes_.contains({SharedSet::kUnserved, v4})) {
      all_.refused.push_back(Rule().in_set(unserved.name, unserved.key).protocol(IPPROTO_TCP).reject(IPPROTO_TCP));
      all_.refused.push_back(Rule().in_set(unserved.name, unserved.key).reject(IPPROTO_UDP));
    }
    leaving_.push_back(Rule().connection_status(kTranslated).in_set(hairpins.name, hairpins.key).masquerade());
  }

  // From the highest slot down, slot n is taken with the probability 1/n if the frontend has it. That gives its
  // backends equal shares, however many they are.
  std::string choose_backend(bool v4) {
    std::vector<Rule> rules(1);
    for (const IpRange& pods : options_.pods)
      if (pods.address.is_v4() == v4) rules[0].source(pods, true);
    rules[0].change_mark(kMasqueradeMark, true);
    for (uint32_t slot = kMaxMappedBackends; slot > 0; slot--) {
      if (!sizes_.contains({SharedSet::kBackends, v4, slot})) continue;
      const Set map = declare({SharedSet::kBackends, v4, slot});
      Rule& rule = rules.emplace_back();
      if (slot > 1) rule.one_in(slot);
      rule.dnat_from(map.name, map.key);
    }
    // Its frontend has just been removed. If the packet were accepted, its connection would stay untranslated.
    rules.push_back(Rule().drop());
    std::string name = v4 ? "choose4" : "choose6";
    chain(name, std::move(rules));
    return name;
  }

  void add_rules(const SharedRules& rules) {
    append_all(all_.gate, rules.gate);
    append_all(all_.open_ports, rules.open_ports);
    append_all(all_.refused, rules.refused);
    for (const int which : {0, 1}) {
      append_all(all_.inside[which], rules.inside[which]);
      append_all(all_.services[which], rules.services[which]);
    }
    all_.pool_addresses.insert(rules.pool_addresses.begin(), rules.pool_addresses.end());
  }

  // Chains of the type nat see a connection's first packet only, and end with the first that changes it.
  void add_gate() {
    append_all(all_.gate, all_.open_ports);
    for (const IpAddress& address : all_.pool_addresses)
      for (int protocol : {IPPROTO_TCP, IPPROTO_UDP, IPPROTO_SCTP})
        all_.gate.push_back(Rule().destination(IpRange(address)).protocol(static_cast<uint8_t>(protocol)).drop());
    if (all_.gate.empty()) return;
    chain("gate", std::move(all_.gate));
    chain("gate-prerouting", {Rule().jump("gate")}, Hook::kPrerouting, "nat", -110);
    chain("gate-output", {Rule().jump("gate")}, Hook::kOutput, "nat", -110);
  }

  void chain(std::string name, std::vector<Rule> rules, std::optional<Hook> hook = {}, const char* type = "filter",
             int priority = 0) {
    table_.chains.push_back({std::move(name), hook, type, priority, std::move(rules)});
  }

  void enter(const std::string& prefix, int which, int priority) {
    const std::string inside = prefix + "inside", services = prefix + "services";
    chain(inside, std::move(all_.inside[which]));
    chain(services, std::move(all_.services[which]));
    std::vector<Rule> arriving;
    for (const IpRange& pods : options_.pods) arriving.push_back(Rule().source(pods).jump(inside));
    arriving.push_back(Rule().jump(services));
    chain(prefix + "prerouting", std::move(arriving), Hook::kPrerouting, "nat", priority);
    chain(prefix + "output", {Rule().jump(inside), Rule().jump(services)}, Hook::kOutput, "nat", priority);
  }

  const NftablesOptions& options_;
  const std::map<SharedSet, int>& sizes_;
  network::Table table_;
  SharedRules all_;
  std::vector<Rule> leaving_;
};

void ServiceTable::set(const std::string& service, const std::vector<Frontend>& frontends) {
  previous_.try_emplace(service, frontends_of(service));
  if (frontends.empty()) services_.erase(service);
  else services_[service] = frontends;
}

const std::vector<Frontend>& ServiceTable::frontends_of(const std::string& service) const {
  static const std::vector<Frontend> none;
  const auto found = services_.find(service);
  return found == services_.end() ? none : found->second;
}

void ServiceTable::count_hairpins(const std::map<IpAddress, int>& changes, ElementChanges& elements) {
  for (const auto& [ip, change] : changes) {
    const SharedSet set{SharedSet::kHairpins, ip.is_v4()};
    const Element element{Key().address(ip).address(ip)};
    int& users = backend_users_[ip];
    if (users > 0) elements.note(ElementChanges::kBefore, set, element);
    users += change;
    if (users > 0) elements.note(ElementChanges::kNow, set, element);
    else backend_users_.erase(ip);
  }
}

network::TableChange ServiceTable::take_change() {
  network::TableChange change{{options_.table, {}, {}}, {options_.table, {}, {}}};
  ElementChanges elements;
  std::map<IpAddress, int> users;
  bool shared_differs = shared_.chains.empty();
  for (const auto& [service, frontends] : std::exchange(previous_, {})) {
    ServicePlan before(options_, change.before, elements, ElementChanges::kBefore);
    ServicePlan now(options_, change.now, elements, ElementChanges::kNow);
    for (const Frontend& f : frontends) before.add(service, f);
    for (const Frontend& f : frontends_of(service)) now.add(service, f);
    for (const IpAddress& ip : before.backend_addresses) users[ip]--;
    for (const IpAddress& ip : now.backend_addresses) users[ip]++;
    if (before.shared == now.shared) continue;
    shared_differs = true;
    if (now.shared == SharedRules()) shared_rules_.erase(service);
    else shared_rules_[service] = std::move(now.shared);
  }
  count_hairpins(users, elements);
  const std::map<SharedSet, int> sizes = set_sizes_;
  elements.write(change, set_sizes_);
  const auto same_set = [](const auto& a, const auto& b) { return a.first == b.first; };
  if (!shared_differs && std::ranges::equal(sizes, set_sizes_, same_set)) return change;
  append_all(change.before.chains, shared_.chains);
  append_all(change.before.sets, shared_.sets);
  shared_ = SharedPlan(*this).finish();
  append_all(change.now.chains, shared_.chains);
  append_all(change.now.sets, shared_.sets);
  return change;
}

network::Table ServiceTable::take_whole() {
  shared_rules_.clear();
  set_sizes_.clear();
  backend_users_.clear();
  shared_ = {};
  previous_.clear();
  for (const auto& entry : services_) previous_[entry.first];
  network::TableChange change = take_change();
  for (Set& set : change.added) *std::ranges::find(change.now.sets, set.name, &Set::name) = std::move(set);
  return std::move(change.now);
}

}  // namespace skerry::proxy
