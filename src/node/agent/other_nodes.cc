#include "node/agent/other_nodes.h"

#include <algorithm>
#include <utility>

#include "kube/api/node_network.h"
#include "kube/api/pod.h"
#include "lib/base/log.h"
#include "lib/base/strings.h"

namespace skerry::agent {
namespace {

constexpr auto kKeyLifetime = std::chrono::hours(30 * 24);
constexpr auto kBetweenRenewals = std::chrono::hours(1);

// The first of each family.
void add_of_family(std::string& list, const std::string& one) {
  const auto is_v6 = [](const std::string& text) { return text.find(':') != std::string::npos; };
  if (list.empty()) list = one;
  else if (list.find(',') == std::string::npos && is_v6(list) != is_v6(one)) list += "," + one;
}

bool all_nodes_ready(client::Client& uplink) {
  const auto nodes = uplink.list(api::kNodes);
  return nodes && std::ranges::all_of(nodes->items, [](const api::ObjectPtr& object) {
           const Json node = object->json();
           return json::str(api::find_condition(node, "Ready"), "status") == "True";
         });
}

}  // namespace

network::RemoteNode as_remote_node(const Json& node) {
  network::RemoteNode out{json::str(node, {"metadata", "name"}), "", json::str(node, {"spec", "podCIDR"})};
  for (const Json& range : json::list_of(json::find(node, "spec"), "podCIDRs"))
    if (range.is_string()) add_of_family(out.pod_cidr, range.get<std::string>());
  for (const Json& a : json::list_of(json::find(node, "status"), "addresses")) {
    const std::string type = json::str(a, "type");
    if (type == "InternalIP" || type == "ExternalIP")
      add_of_family(type == "InternalIP" ? out.node_ip : out.external_ip, json::str(a, "address"));
  }
  out.zone = json::str(node, {"metadata", "labels", "topology.kubernetes.io/zone"});
  if (auto key = base64_decode(api::wireguard_key_of(node)); key && key->size() == 32) out.key = *key;
  return out;
}

// Nodes tell often that they live, and there may be thousands: only what has changed is looked into.
bool OtherNodes::read_nodes() {
  std::map<std::string, Known> now;
  bool same = true;
  for (const api::ObjectPtr& object : nodes_.all()) {
    auto before = known_.extract(object->meta().name);
    if (before && before.mapped().revision == object->meta().revision) {
      now.insert(std::move(before));
      continue;
    }
    const Json value = object->json();
    Known one{object->meta().revision, json::str(value, {"metadata", "creationTimestamp"}),
              api::network_backend_of(value), as_remote_node(value)};
    same = same && before && before.mapped().created == one.created && before.mapped().backend == one.backend &&
           before.mapped().node == one.node;
    now.emplace(object->meta().name, std::move(one));
  }
  same = same && known_.empty();  // none has gone
  known_ = std::move(now);
  return !same;
}

void OtherNodes::keep_key(const std::string& shown, bool may_show) {
  if (!keys_) keys_.emplace(options_.data_dir + "/network");
  const Clock& clock = uplink_work_.clock();
  const auto age = keys_->in_use().empty() ? WallTime::duration() : std::chrono::abs(clock.now() - keys_->made());
  const bool renew = age > kKeyLifetime && clock.mono() >= next_renewal_;
  if (renew) next_renewal_ = clock.mono() + kBetweenRenewals;
  const bool has_one = !shown.empty();
  const auto wanted = keys_->agree(shown, renew);
  if (!wanted) LOG_WARN("agent", "cannot set up the WireGuard key: " << wanted.error().message);
  if (!wanted || wanted->empty() || !may_show || showing_->exchange(true)) return;
  // A node that is cut off from the server would not learn the new key. It is waited for, but not for ever.
  const bool can_wait = renew && has_one && age < 2 * kKeyLifetime;
  uplink_work_.post([&uplink = uplink_, name = options_.node_name, key = *wanted, can_wait, showing = showing_] {
    Json patch;
    patch["metadata"]["annotations"][api::kWireGuardKey] = base64_encode(key);
    if (!can_wait || all_nodes_ready(uplink))
      if (auto done = uplink.patch(api::kNodes, "", name, api::PatchType::kMerge, std::move(patch)); !done)
        LOG_WARN("agent", "cannot publish this node's WireGuard key: " << done.error().message);
    *showing = false;
  });
}

bool OtherNodes::note_move(const std::string& node, const std::string& listed, const std::string& now) {
  auto moves = moves_.lock();
  if (listed == now) return moves->erase(node) > 0;
  return std::exchange((*moves)[node], {listed, now}) != std::pair(listed, now);
}

void OtherNodes::tell(network::PodNetwork& network) {
  const Moves moves = *moves_.lock();
  const bool moved = std::exchange(told_moves_, moves) != moves, changed = read_nodes() || moved;
  network::Nodes nodes = told_;  // what is not said now stays: no Node, or one without its backend, unseals nothing
  if (const auto own = known_.find(options_.node_name); own != known_.end() && !own->second.node.pod_cidr.empty()) {
    nodes.self = own->second.node;
    nodes.backend = network::backend_named(own->second.backend).value_or(nodes.backend);
  }
  nodes.self.node_ip = join(options_.node_ip.all(), ",");
  const bool sealed = nodes.backend == network::Backend::kWireGuard;
  // A key is shown once the device is there, so that it says that the node can be reached that way.
  const bool was_sealed = told_.backend == network::Backend::kWireGuard;
  if (sealed) keep_key(nodes.self.key, was_sealed && (network.trouble().empty() || !told_.private_key.empty()));
  nodes.private_key = sealed ? keys_->in_use() : "";
  if (!changed && nodes.self == told_.self && nodes.private_key == told_.private_key) return;
  told_ = nodes;
  std::vector<const Known*> by_age;
  for (auto& [name, one] : known_)
    if (name != options_.node_name) by_age.push_back(&one);
  std::ranges::stable_sort(by_age, {}, &Known::created);
  for (const Known* one : by_age) nodes.others.push_back(one->node);
  for (network::RemoteNode& other : nodes.others)
    if (const auto move = moves.find(other.name); move != moves.end() && move->second.first == other.node_ip)
      other.node_ip = move->second.second;
  if (network.set_nodes(nodes) && sealed && !was_sealed) tell(network);
}

}  // namespace skerry::agent
