#include "net/loadbalancer/assign.h"

#include <algorithm>
#include <map>

#include "lib/base/ip_families.h"
#include "lib/base/machine_address.h"
#include "lib/base/strings.h"

namespace skerry::balancer {
namespace {

constexpr std::string_view kOwnClasses = "skerry.io/";
constexpr size_t kMostNodeAddresses = 32, kMostNodePorts = 256;

std::vector<IpAddress> valid_addresses(const std::vector<std::string>& texts) {
  std::vector<IpAddress> all;
  for (const std::string& text : texts)
    if (const auto ip = IpAddress::parse(text); ip && may_be_a_machine(*ip)) all.push_back(*ip);
  return all;
}

std::vector<std::string> shown_addresses(const Json& service) {
  std::vector<std::string> all;
  for (const Json& entry : json::list_of(json::find(service, {"status", "loadBalancer"}), "ingress"))
    all.push_back(json::str(entry, "ip", json::str(entry, "hostname")));
  return all;
}

// A controller that was installed beside us, or a person. Two that overwrite each other would never end.
bool written_by_another(const Json& service) {
  const auto shown = shown_addresses(service);
  return !shown.empty() && join(shown, ", ") != json::str(api::find_condition(service, kCondition), "message");
}

// An address of each family that the Service has.
std::vector<IpAddress> families_of(const Json& service) {
  auto all = json::strings(json::find(service, {"spec", "clusterIPs"}));
  if (all.empty()) all.push_back(json::str(service, {"spec", "clusterIP"}));
  return valid_addresses(all);
}

class Assigner {
 public:
  Assigner(const std::vector<Machine>& machines, const Pools& pools, const std::vector<ReservedPorts>& reserved,
           const std::set<IpAddress>& floating)
      : machines_(machines), pools_(pools), reserved_(reserved), floating_(floating) {
    for (const Machine& machine : machines)
      for (const IpAddress& address : machine.addresses) of_nodes_.insert(address);
  }

  // For all Services before any is decided: what one has, no other gets, however old it is.
  void note(const Json& service) {
    if (mode_of(service) == Mode::kNodes && !written_by_another(service)) {
      for (const std::string& port : given_ports(service)) ports_.emplace(port, &service);
      return;
    }
    for (const IpAddress& address : valid_addresses(shown_addresses(service))) owners_.emplace(address, &service);
  }

  Assignment decide(const Candidate& candidate) {
    const Json& service = candidate.service;
    const Json& spec = json::find(service, "spec");
    std::string name = json::str(spec, "loadBalancerClass");
    if (json::str(spec, "type") != "LoadBalancer" || written_by_another(service)) return {};
    if (!name.empty() && !name.starts_with(kOwnClasses)) return {};
    if (!name.empty()) name.erase(0, kOwnClasses.size());

    const std::string text =
        json::str(service, {"metadata", "annotations", kWantedAddresses}, json::str(spec, "loadBalancerIP"));
    std::vector<IpAddress> wanted;
    if (!text.empty()) {
      auto parsed = parse_per_family<IpAddress>(text);
      if (!parsed) return {"AddressNotAvailable", "The requested address is not valid"};
      wanted = std::move(*parsed);
    }
    for (const IpAddress& address : wanted)
      if (floating_.contains(address))
        return {"AddressNotAvailable", address.str() + " is reserved by the setting ingress-address or api-address"};
    if (name.empty()) name = pool_without_class(service, wanted);
    if (name != "nodes") return from_pool(service, name, wanted);
    for (const IpAddress& address : wanted)
      if (!of_nodes_.contains(address))
        return {"AddressNotAvailable", address.str() + " is in no pool and is not a node's address"};
    return on_nodes(candidate);
  }

 private:
  std::string pool_without_class(const Json& service, const std::vector<IpAddress>& wanted) const {
    const std::string ns = json::str(service, {"metadata", "namespace"});
    if (!wanted.empty() && of_nodes_.contains(wanted[0])) return "nodes";
    for (const auto& [name, pool] : pools_)
      if (!wanted.empty() && pool.contains(wanted[0]) && pool.is_open_to(ns)) return name;
    // It may have its address from one that cannot be read at the moment.
    for (const auto& [name, pool] : pools_)
      if (!wanted.empty() && !pool.problem.empty() && mode_of(service) == Mode::kPool) return name;
    const auto usual = pools_.find("default");
    return usual != pools_.end() && usual->second.is_open_to(ns) ? "default" : "nodes";
  }

  Assignment on_nodes(const Candidate& candidate) {
    const Json& service = candidate.service;
    const auto families = families_of(service);
    if (json::list_of(json::find(service, "spec"), "ports").size() > kMostNodePorts)
      return {"TooManyPorts", "A Service may use at most " + std::to_string(kMostNodePorts) + " ports of the nodes"};
    std::vector<std::string> asked;
    for (const Json& port : json::list_of(json::find(service, "spec"), "ports")) {
      const std::string protocol = json::str(port, "protocol", "TCP");
      const int64_t number = json::integer(port, "port");
      const std::string name = std::to_string(number) + "/" + protocol;
      for (const ReservedPorts& r : reserved_)
        if ((r.protocol.empty() || r.protocol == protocol) && r.first <= number && number <= r.last)
          return {"PortReserved", "Port " + name + " of the nodes is reserved for " + r.whose};
      for (const IpAddress& family : families) {
        asked.push_back(name_of_port(port, family));
        if (const auto owner = ports_.find(asked.back()); owner != ports_.end() && owner->second != &service)
          return {"PortTaken", "Another Service has port " + name + " of the nodes"};
      }
    }
    for (const std::string& port : asked) ports_.emplace(port, &service);

    const bool local = json::str(service, {"spec", "externalTrafficPolicy"}) == "Local";
    Assignment out{kOnNodes, "", {}, join(asked, " ")};
    for (const IpAddress& family : families) {
      std::set<IpAddress> shown;
      for (const Machine& machine : machines_) {
        if (!machine.ready || !machine.balances || (local && !candidate.nodes_with_pods.contains(machine.name)))
          continue;
        const IpAddress outermost = machine.outermost(family.is_v4());
        if (outermost && shown.size() < kMostNodeAddresses) shown.insert(outermost);
      }
      out.addresses.insert(out.addresses.end(), shown.begin(), shown.end());
    }
    return out;
  }

  Assignment from_pool(const Json& service, const std::string& name, const std::vector<IpAddress>& wanted) {
    const auto found = pools_.find(name);
    if (found == pools_.end() || !found->second.is_open_to(json::str(service, {"metadata", "namespace"})))
      return {"NoSuchPool", "There is no pool " + name + " for this namespace"};
    const Pool& pool = found->second;
    std::vector<IpAddress> had;
    if (mode_of(service) == Mode::kPool) had = valid_addresses(shown_addresses(service));
    // A slip of the administrator's takes nothing away.
    if (!pool.problem.empty())
      return had.empty() ? Assignment{"PoolNotValid", pool.problem} : Assignment{kFromPool, "", had};

    const auto is_free = [&](const IpAddress& address) {
      const auto owner = owners_.find(address);
      return pool.contains(address) && !of_nodes_.contains(address) && !floating_.contains(address) &&
             may_be_a_machine(address) && (owner == owners_.end() || owner->second == &service);
    };
    const auto families = families_of(service);
    for (const IpAddress& address : wanted)
      if (!of_family(families, address) || !is_free(address))
        return {"AddressNotAvailable", address.str() + " is taken, not in the pool " + name + ", or of another family"};
    Assignment out{kFromPool};
    for (const IpAddress& family : families) {
      const IpAddress* known = of_family(wanted, family) ? of_family(wanted, family) : of_family(had, family);
      IpAddress chosen = known && is_free(*known) ? *known : IpAddress();
      for (const Pool::Span& span : pool.spans)
        for (IpAddress a = span.first; !chosen && a.bits() == family.bits(); a = a.plus(1)) {
          if (is_free(a) && !looks_like_no_host(a, span)) chosen = a;
          if (a == span.last) break;
        }
      if (chosen) out.addresses.push_back(chosen);
    }
    const bool needs_all = json::str(service, {"spec", "ipFamilyPolicy"}) == "RequireDualStack";
    if (out.addresses.empty() || (needs_all && out.addresses.size() < families.size()))
      return {"PoolExhausted", "The pool " + name + " has no free address of the Service's families"};
    for (const IpAddress& address : out.addresses) owners_.emplace(address, &service);
    return out;
  }

  // x.y.z.0, x.y.z.255 and prefix:: are usually the network's own. Who means them names them alone.
  static bool looks_like_no_host(const IpAddress& a, const Pool::Span& span) {
    if (span.first == span.last) return false;
    return a.is_v4() ? a == a.first_of(24) || a == a.last_of(24) : a == a.first_of(64);
  }

  const std::vector<Machine>& machines_;
  const Pools& pools_;
  const std::vector<ReservedPorts>& reserved_;
  const std::set<IpAddress>& floating_;
  std::set<IpAddress> of_nodes_;
  std::map<IpAddress, const Json*> owners_;
  std::map<std::string, const Json*> ports_;  // of the nodes, that are given
};

// Without a reason the condition is taken out.
void put_verdict(Json& status, const char* type, const Assignment& assignment, const std::string& message,
                 const std::string& now) {
  Json& conditions = status["conditions"];
  size_t at = 0;
  while (at < conditions.size() && json::str(conditions[at], "type") != type) ++at;
  if (!assignment.reason.empty()) {
    Json& ours = conditions[at];
    const char* truth = assignment.granted() ? "True" : "False";
    if (json::str(ours, "status") != truth) ours["lastTransitionTime"] = now;
    ours["type"] = type;
    ours["status"] = truth;
    ours["reason"] = assignment.reason;
    ours["message"] = message;
  } else if (at < conditions.size()) {
    conditions.erase(at);
  }
  if (conditions.empty()) status.erase("conditions");
}

}  // namespace

std::vector<Assignment> assign(const std::vector<Candidate>& candidates, const std::vector<Machine>& machines,
                               const Pools& pools, const std::vector<ReservedPorts>& reserved,
                               const std::set<IpAddress>& floating) {
  // The older first. Times are whole seconds: within one, who has something keeps it.
  std::multimap<std::string, size_t> by_age;
  for (size_t i = 0; i < candidates.size(); ++i) {
    const Json& service = candidates[i].service;
    by_age.emplace(
        json::str(service, {"metadata", "creationTimestamp"}) + (mode_of(service) == Mode::kNone ? "1" : "0"), i);
  }
  Assigner assigner(machines, pools, reserved, floating);
  for (const auto& [age, i] : by_age) assigner.note(candidates[i].service);
  std::vector<Assignment> out(candidates.size());
  for (const auto& [age, i] : by_age) {
    out[i] = assigner.decide(candidates[i]);
    if (out[i].granted()) out[i].message = join(texts_of(out[i].addresses), ", ");
  }
  return out;
}

Json status_with(const Json& service, const Assignment& assignment, const std::string& now) {
  Json status = json::find(service, "status");
  const Json& before = api::find_condition(service, kCondition);
  if (assignment.reason.empty() && before.is_null()) return status;

  if (!written_by_another(service) && shown_addresses(service) != texts_of(assignment.addresses)) {
    Json& balancer = status["loadBalancer"] = Json::object();
    for (const IpAddress& address : assignment.addresses) {
      Json& entry = balancer["ingress"].emplace_back();
      entry["ip"] = address.str();
      entry["ipMode"] = "VIP";
    }
  }
  put_verdict(status, kCondition, assignment, assignment.message, now);
  put_verdict(status, kPortsCondition, assignment.ports.empty() ? Assignment() : assignment, assignment.ports, now);
  return status;
}

}  // namespace skerry::balancer
