#include "net/policy/mesh_state.h"

#include <algorithm>

namespace skerry::policy {
namespace {

bool is_in_any(const std::vector<IpRange>& ranges, const IpAddress& address) {
  return std::ranges::any_of(ranges, [&](const IpRange& range) { return range.contains(address); });
}

Json ranges_to_json(const std::vector<IpRange>& ranges) {
  Json list = Json::array();
  for (const IpRange& range : ranges) list.push_back(range.str());
  return list;
}

std::vector<IpRange> ranges_from_json(const Json& list) {
  std::vector<IpRange> ranges;
  for (const std::string& text : json::strings(list))
    if (const auto range = IpRange::parse(text)) ranges.push_back(*range);
  return ranges;
}

// Only its TCP ports.
Json filter_to_json(const Filter& filter) {
  Json open = Json::array(), stretches = Json::array();
  for (const Ports& ports : filter.open) {
    Json& spans = open.emplace_back(Json::array());
    for (const Span<Port>& span : ports)
      if (span.from < kUdp) spans.push_back({{"from", span.from}, {"to", std::min(span.to, kUdp)}});
  }
  for (const auto& [addresses, ports] : filter.stretches)
    stretches.push_back({{"from", addresses.from.str()}, {"to", addresses.to.str()}, {"ports", ports}});
  return {{"open", open}, {"stretches", stretches}};
}

std::optional<Span<IpAddress>> addresses_from_json(const Json& span) {
  const auto from = IpAddress::parse(json::str(span, "from")), to = IpAddress::parse(json::str(span, "to"));
  if (!from || !to) return std::nullopt;
  return Span<IpAddress>{*from, *to};
}

std::shared_ptr<const Filter> filter_from_json(const Json& value) {
  Filter filter;
  for (const Json& spans : json::list_of(value, "open")) {
    Ports& ports = filter.open.emplace_back();
    for (const Json& span : json::array_or_empty(spans))
      ports.push_back({static_cast<Port>(json::integer(span, "from")), static_cast<Port>(json::integer(span, "to"))});
  }
  for (const Json& stretch : json::list_of(value, "stretches")) {
    const auto addresses = addresses_from_json(stretch);
    const auto ports = static_cast<size_t>(json::integer(stretch, "ports"));
    if (addresses && ports < filter.open.size()) filter.stretches.push_back({*addresses, ports});
  }
  return std::make_shared<Filter>(std::move(filter));
}

constexpr const char* kFilterFields[] = {"ingress", "egress"};

}  // namespace

void MeshState::add_local_pods(const std::vector<PodPlan>& plan) {
  for (const PodPlan& entry : plan)
    for (const IpAddress& address : entry.pod->addresses)
      local_pods[address] = {joins_mesh(*entry.pod, namespaces) ? workload_identity(*entry.pod) : "", entry.filters,
                             namespaces.contains(entry.pod->ns)};
}

const MeshState::Peer* MeshState::peer_of(const IpAddress& address) const {
  const auto found = std::ranges::find_if(peers, [&](const Peer& peer) { return peer.range.contains(address); });
  return found == peers.end() || is_in_any(own_ranges, address) ? nullptr : &*found;
}

bool MeshState::is_remote_pod(const IpAddress& address) const {
  if (const Peer* peer = peer_of(address)) return address > bridge_address_in(peer->range);
  return is_in_any(pod_ranges, address) && !is_in_any(own_ranges, address);
}

bool MeshState::is_member(const IpAddress& address) const {
  const auto local = local_pods.find(address);
  return local != local_pods.end() ? !local->second.identity.empty() : remote_pods.contains(address);
}

bool MeshState::has_key_for(const Flow& flow) const {
  if (flow.peer_key.empty()) return true;
  const Peer* peer = peer_of(is_in_any(own_ranges, flow.from) ? flow.to : flow.from);
  return peer != nullptr && peer->key == flow.peer_key;
}

bool MeshState::lets_continue(const Flow& flow) const {
  return covers(vacant, flow.from) || covers(vacant, flow.to) ? has_key_for(flow) : allows(flow);
}

bool MeshState::allows(const Flow& flow) const {
  if (!has_key_for(flow)) return false;
  if (flow.from == flow.to) return true;
  if (const auto client = local_pods.find(flow.from); client != local_pods.end()) {
    const auto& egress = client->second.filters[kOut];
    if (client->second.identity != flow.identity || (egress && !egress->allows(flow.to, kTcp + flow.port)))
      return false;
    // From the node, a cluster IP would lead to a pod without any filter being applied.
    if (is_in_any(service_ranges, flow.to)) return false;
  }
  const auto server = local_pods.find(flow.to);
  if (server == local_pods.end() || !server->second.filters[kIn]) return true;
  // Outside the mesh's namespaces, the ingress may reach every pod of its node.
  if (flow.identity.empty() && is_in_any(own_ranges, flow.from) && !server->second.is_in_mesh_namespace) return true;
  // The filter knows the client by its address, which may have belonged to another pod until a moment ago.
  const auto known = remote_pods.find(flow.from);
  return (known == remote_pods.end() || known->second == flow.identity) &&
         server->second.filters[kIn]->allows(flow.from, kTcp + flow.port);
}

bool MeshState::lacks_an_end_of(const Flow& flow) const {
  if (!has_key_for(flow) || !local_pods.contains(flow.to)) return true;
  const auto known = remote_pods.find(flow.from);
  return (known == remote_pods.end() ? "" : known->second) != flow.identity;
}

Json MeshState::json() const {
  Json state{{"namespaces", namespaces},
             {"ownRanges", ranges_to_json(own_ranges)},
             {"podRanges", ranges_to_json(pod_ranges)},
             {"serviceRanges", ranges_to_json(service_ranges)}};
  std::map<const Filter*, size_t> places;
  for (const auto& [address, pod] : local_pods) {
    Json entry{{"identity", pod.identity}, {"inMeshNamespace", pod.is_in_mesh_namespace}};
    for (const Direction direction : {kIn, kOut}) {
      if (!pod.filters[direction]) continue;
      const auto [place, is_new] = places.try_emplace(pod.filters[direction].get(), places.size());
      if (is_new) state["filters"].push_back(filter_to_json(*place->first));
      entry[kFilterFields[direction]] = place->second;
    }
    state["localPods"][address.str()] = std::move(entry);
  }
  for (const auto& [address, identity] : remote_pods) state["remotePods"][address.str()] = identity;
  for (const Peer& peer : peers) state["peers"].push_back({{"range", peer.range.str()}, {"key", peer.key}});
  for (const Span<IpAddress>& span : vacant)
    state["vacant"].push_back({{"from", span.from.str()}, {"to", span.to.str()}});
  return state;
}

MeshState MeshState::from_json(const Json& value) {
  MeshState state{.own_ranges = ranges_from_json(json::find(value, "ownRanges")),
                  .pod_ranges = ranges_from_json(json::find(value, "podRanges")),
                  .service_ranges = ranges_from_json(json::find(value, "serviceRanges"))};
  for (std::string& ns : json::strings(json::find(value, "namespaces"))) state.namespaces.insert(std::move(ns));
  std::vector<std::shared_ptr<const Filter>> filters;
  for (const Json& filter : json::list_of(value, "filters")) filters.push_back(filter_from_json(filter));
  for (const auto& item : json::object_or_empty(json::find(value, "localPods")).items()) {
    LocalPod pod{json::str(item.value(), "identity"), {}, json::boolean(item.value(), "inMeshNamespace")};
    for (const Direction direction : {kIn, kOut}) {
      if (!item.value().contains(kFilterFields[direction])) continue;
      const auto place = static_cast<size_t>(json::integer(item.value(), kFilterFields[direction]));
      pod.filters[direction] = place < filters.size() ? filters[place] : std::make_shared<const Filter>();
    }
    if (const auto address = IpAddress::parse(item.key())) state.local_pods[*address] = std::move(pod);
  }
  const Json& remote = json::object_or_empty(json::find(value, "remotePods"));
  for (const auto& item : remote.items())
    if (const auto address = IpAddress::parse(item.key())) state.remote_pods[*address] = json::str(remote, item.key());
  for (const Json& peer : json::list_of(value, "peers"))
    if (const auto range = IpRange::parse(json::str(peer, "range")))
      state.peers.push_back({*range, json::str(peer, "key")});
  for (const Json& span : json::list_of(value, "vacant"))
    if (const auto addresses = addresses_from_json(span)) state.vacant.push_back(*addresses);
  return state;
}

}  // namespace skerry::policy
