// NetworkPolicies.
#include "kube/api/kinds.h"
#include "kube/api/validate/addresses.h"
#include "kube/api/validate_names.h"

namespace skerry::api {
namespace {

void check_allowed_port(const Spot& entry) {
  const Spot port = entry["port"], last = entry["endPort"];
  entry["protocol"].one_of("TCP UDP SCTP");
  if (!port.json().is_number()) {
    port.allow(port_name_problem);
    if (last)
      last.invalid(port ? "may not be specified when `port` is non-numeric"
                        : "may not be specified when `port` is not specified");
    return;
  }
  port.between(1, 65535);
  last.between(1, 65535);
  if (last && last.number() < port.number()) port.told_at(last).invalid("must be greater than or equal to `port`");
}

void check_allowed_block(const Spot& block) {
  const Spot cidr = block["cidr"];
  if (cidr.need()) check_cidr(cidr);
  const IpRange whole = meant_range(cidr.text());
  if (!whole.address) return;
  for (const Spot& except : block["except"])
    if (const IpRange part = meant_range(except.text());
        check_cidr(except) && (!whole.contains(part.address) || part.bits <= whole.bits))
      except.invalid("must be a strict subset of `cidr`");
}

void check_allowed_traffic(const Spot& rule, const char* peers) {
  for (const Spot& port : rule["ports"]) check_allowed_port(port);
  for (const Spot& peer : rule[peers]) {
    peer.need("must specify a peer");
    peer["podSelector"].apply(validate_label_selector);
    peer["namespaceSelector"].apply(validate_label_selector);
    if (!peer["ipBlock"]) continue;
    check_allowed_block(peer["ipBlock"]);
    if (peer.size() > 1) peer.forbidden("may not specify both ipBlock and another peer");
  }
}

void check_network_policy(const Spot& policy) {
  const Spot spec = policy["spec"], types = spec["policyTypes"];
  spec["podSelector"].apply(validate_label_selector);
  for (const Spot& rule : spec["ingress"]) check_allowed_traffic(rule, "from");
  for (const Spot& rule : spec["egress"]) check_allowed_traffic(rule, "to");
  if (types.size() > 2) return types.invalid("may not specify more than two policyTypes");
  for (const Spot& type : types) type.one_of("Ingress Egress");
}

}  // namespace

void validate_network_policy(FieldErrors& errors, const Json& object, const Json* old) {
  tell_new_faults(errors, object, old, check_network_policy);
}

}  // namespace skerry::api
