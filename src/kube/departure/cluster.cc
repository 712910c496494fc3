#include "kube/departure/cluster.h"

#include <utility>

#include "kube/api/copied_volumes.h"
#include "kube/api/corev1.h"
#include "kube/api/estate.h"
#include "kube/api/ingress.h"
#include "kube/api/load_balancer.h"
#include "kube/api/machine.h"
#include "kube/api/pod.h"
#include "kube/api/replication_reports.h"

namespace skerry::departure {

std::vector<Node> nodes_in(const Objects& nodes) {
  std::vector<Node> all;
  for (const api::ObjectPtr& node : nodes) {
    api::Machine machine = api::Machine::of(*node);
    const Json value = node->json(), &annotations = json::find(value, {"metadata", "annotations"});
    all.push_back({.name = machine.name,
                   .ready = machine.ready || json::find(value, {"status", "conditions"}).empty(),
                   .server = api::find_label(node->meta().labels, "node-role.kubernetes.io/control-plane") != nullptr,
                   .balances = machine.balances,
                   .addresses = std::move(machine.addresses)});
    if (!json::str(annotations, api::estate::kCopiedVolumes).empty())
      all.back().backup_peers = api::estate::peers_in_state(json::str(annotations, api::estate::kState));
  }
  return all;
}

std::vector<Voter> voters_in(const Json& members) {
  std::vector<Voter> voters;
  for (const Json& member : json::list_of(members, "members"))
    if (json::str(member, "role") != "learner")
      voters.push_back({json::str(member, "name"), json::str(member, "state") != "silent"});
  return voters;
}

std::vector<Volume> volumes_in(const Objects& persistent_volumes) {
  std::vector<Volume> volumes;
  for (const api::ObjectPtr& object : persistent_volumes) {
    if (api::corev1::PersistentVolume(*object).spec().csi().driver() != api::replication::kDriver) continue;
    const Json volume = object->json();
    auto record = api::replication::record_of(volume);
    if (!record) continue;
    const Json& claim = json::find(volume, {"spec", "claimRef"});
    volumes.push_back({object->meta().name,
                       claim.is_object() ? json::str(claim, "namespace") + "/" + json::str(claim, "name") : "",
                       std::move(*record), !api::replication::restore_of(volume).empty()});
  }
  return volumes;
}

std::vector<FloatingAddress> addresses_in(const Objects& services) {
  std::vector<FloatingAddress> addresses;
  for (const api::ObjectPtr& object : services) {
    if (api::IngressCharter::stands_in(*object)) {
      const api::IngressSettings settings = api::ingress_settings_in(object->json());
      if (settings.address) addresses.push_back({settings.address, settings.servers_hold_address});
    }
    const api::corev1::Service service(*object);
    if (api::condition_in(service, balancer::kCondition).reason() != balancer::kFromPool) continue;
    for (const auto& entry : service.status().load_balancer().ingress())
      if (const auto address = IpAddress::parse(entry.ip())) addresses.push_back({*address});
  }
  return addresses;
}

}  // namespace skerry::departure
