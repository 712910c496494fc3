#include "kube/api/machine.h"

#include "kube/api/node.h"
#include "kube/api/pod.h"
#include "lib/base/machine_address.h"

namespace skerry::api {

Machine Machine::of(const Object& node) {
  const Json value = node.json();
  const bool excluded = find_label(node.meta().labels, "node.kubernetes.io/exclude-from-external-load-balancers");
  Machine machine{node.meta().name, {}, condition_is_true(value, "Ready"), !excluded};
  for (const std::string& text : machine_addresses(value))
    if (const auto address = IpAddress::parse(text); address && may_be_a_machine(*address))
      machine.addresses.push_back(*address);
  return machine;
}

IpAddress Machine::outermost(bool v4) const {
  IpAddress last;
  for (const IpAddress& address : addresses)
    if (address.is_v4() == v4) last = address;
  return last;
}

}  // namespace skerry::api
