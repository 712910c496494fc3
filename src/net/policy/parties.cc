#include "net/policy/parties.h"

#include <set>

#include "kube/api/mesh.h"
#include "kube/api/node.h"
#include "kube/api/pod.h"

namespace skerry::policy {
namespace {

// The tunnel's end and the bridge.
constexpr uint64_t kNodesOwnAddresses = 2;

api::Labels labels_in(const Json& map) {
  api::Labels labels;
  for (const auto& [key, value] : json::object_or_empty(map).items())
    if (value.is_string()) labels.emplace_back(key, value.get<std::string>());
  return labels;
}

template <class T>
void insert_sorted(std::vector<T>& list, const T& value) {
  list.insert(std::ranges::upper_bound(list, value), value);
}

template <class T>
void erase_sorted(std::vector<T>& list, const T& value) {
  if (const auto found = std::ranges::lower_bound(list, value); found != list.end() && *found == value)
    list.erase(found);
}

using PartyIndex = std::map<std::string, Directory::Parties>;

void erase_indexed(PartyIndex& index, const std::string& key, const Party* party) {
  erase_sorted(index[key], party);
  if (index[key].empty()) index.erase(key);
}

const Directory::Parties& indexed(const PartyIndex& index, const std::string& key) {
  static const Directory::Parties none;
  const auto found = index.find(key);
  return found == index.end() ? none : found->second;
}

}  // namespace

std::vector<IpRange> ranges_of_node(const Json& node) {
  std::vector<std::string> texts = json::strings(json::find(node, {"spec", "podCIDRs"}));
  if (texts.empty()) texts.push_back(json::str(node, {"spec", "podCIDR"}));
  std::vector<IpRange> ranges;
  for (const std::string& text : texts)
    if (const auto range = IpRange::parse(text)) ranges.push_back(*range);
  return ranges;
}

Json identity_of_pod(const Json& pod, const Json& node) {
  Json spec;
  spec["namespace"] = json::str(pod, {"metadata", "namespace"});
  spec["pod"] = json::str(pod, {"metadata", "name"});
  spec["node"] = json::str(pod, {"spec", "nodeName"});
  spec["labels"] = json::object_or_empty(json::find(pod, {"metadata", "labels"}));
  if (const std::string account = json::str(pod, {"spec", "serviceAccountName"}); !account.empty())
    spec["serviceAccount"] = account;
  // The first of a name counts, as for Services. Thousands would use up the share of all who name it in a policy.
  std::set<std::string> names;
  for (const char* list : {"containers", "initContainers"})
    for (const Json& container : json::list_of(json::find(pod, "spec"), list))
      for (const Json& port : json::list_of(container, "ports")) {
        if (json::str(port, "name").empty()) continue;
        if (!names.insert(json::str(port, "name") + "/" + json::str(port, "protocol", "TCP")).second) continue;
        Json& named = spec["ports"].emplace_back();
        named["name"] = json::str(port, "name");
        named["protocol"] = json::str(port, "protocol", "TCP");
        named["port"] = json::integer(port, "containerPort");
      }
  if (json::boolean(pod, {"spec", "hostNetwork"}) || api::is_pod_terminal(pod)) return spec;
  std::vector<std::string> claimed{json::str(pod, {"status", "podIP"})};
  for (const Json& entry : json::list_of(json::find(pod, "status"), "podIPs"))
    claimed.push_back(json::str(entry, "ip"));
  for (const IpRange& range : ranges_of_node(node))
    for (const std::string& text : claimed) {
      const IpAddress address = IpAddress::parse(text).value_or(IpAddress());
      if (!range.contains(address) || address < range.first().plus(kNodesOwnAddresses)) continue;
      spec["addresses"].push_back(address.str());
      break;
    }
  return spec;
}

bool joins_mesh(const Party& party, const std::set<std::string>& namespaces) {
  const auto opts_out = [](const auto& label) { return label.first == api::mesh::kLabel && label.second == "none"; };
  return party.kind == Party::Kind::kPod && namespaces.contains(party.ns) &&
         std::ranges::none_of(party.labels, opts_out);
}

Json identity_of_namespace(const api::Object& space) {
  Json spec;
  spec["namespace"] = space.meta().name;
  Json& labels = spec["labels"] = Json::object();
  for (const auto& [key, value] : space.meta().labels) labels[key] = value;
  return spec;
}

Party party_of_identity(const Json& spec) {
  Party party{Party::Kind::kPod, json::str(spec, "namespace"), json::str(spec, "pod"),
              labels_in(json::find(spec, "labels"))};
  party.node = json::str(spec, "node");
  party.service_account = json::str(spec, "serviceAccount");
  for (const std::string& text : json::strings(json::find(spec, "addresses")))
    if (const auto address = IpAddress::parse(text)) party.addresses.push_back(*address);
  for (const Json& port : json::list_of(spec, "ports"))
    if (const Port protocol = protocol_named(json::str(port, "protocol")); protocol != kOtherProtocols)
      party.named_ports.emplace(json::str(port, "name"), protocol + static_cast<uint16_t>(json::integer(port, "port")));
  return party;
}

Party party_of_node(const Json& node, const std::vector<IpRange>& pod_ranges) {
  Party party{Party::Kind::kNode, "", json::str(node, {"metadata", "name"}),
              labels_in(json::find(node, {"metadata", "labels"}))};
  party.node = party.name;
  for (const std::string& text : api::machine_addresses(node)) {
    const auto address = IpAddress::parse(text);
    if (address && std::ranges::none_of(pod_ranges, [&](const IpRange& range) { return range.contains(*address); }))
      party.addresses.push_back(*address);
  }
  for (const IpRange& range : ranges_of_node(node))
    for (uint64_t i = 0; i < kNodesOwnAddresses; ++i) party.addresses.push_back(range.first().plus(i));
  return party;
}

Party dns_party(std::vector<IpAddress> addresses) {
  Party party{Party::Kind::kDns, "kube-system", "kube-dns", {{"k8s-app", "kube-dns"}}, std::move(addresses)};
  party.named_ports.emplace("dns", kUdp + 53);
  party.named_ports.emplace("dns-tcp", kTcp + 53);
  return party;
}

Party ingress_party(const std::vector<const Party*>& nodes) {
  Party party{Party::Kind::kIngress, "kube-system", kIngressName, {{kIngressLabel, kIngressName}}};
  for (const Party* node : nodes)
    party.addresses.insert(party.addresses.end(), node->addresses.begin(), node->addresses.end());
  return party;
}

Directory::Directory(std::vector<const Party*> parties, std::map<std::string, api::Labels> namespaces,
                     const std::vector<IpRange>& pod_ranges)
    : parties_(std::move(parties)), namespaces_(std::move(namespaces)) {
  std::ranges::sort(parties_);
  for (const Party* party : parties_) {
    by_namespace_[party->ns].push_back(party);
    for (const auto& [key, value] : party->labels) by_label_[key + "=" + value].push_back(party);
    if (party->kind == Party::Kind::kPod)
      pod_addresses_.insert(pod_addresses_.end(), party->addresses.begin(), party->addresses.end());
  }
  std::ranges::sort(pod_addresses_);
  for (const IpRange& range : pod_ranges) pod_ranges_.push_back(span_of(range));
}

void Directory::add(const Party& party) {
  insert_sorted(parties_, &party);
  insert_sorted(by_namespace_[party.ns], &party);
  for (const auto& [key, value] : party.labels) insert_sorted(by_label_[key + "=" + value], &party);
  if (party.kind == Party::Kind::kPod)
    for (const IpAddress& address : party.addresses) insert_sorted(pod_addresses_, address);
  strangers_.reset();
}

void Directory::remove(const Party& party) {
  erase_sorted(parties_, &party);
  erase_indexed(by_namespace_, party.ns, &party);
  for (const auto& [key, value] : party.labels) erase_indexed(by_label_, key + "=" + value, &party);
  if (party.kind == Party::Kind::kPod)
    for (const IpAddress& address : party.addresses) erase_sorted(pod_addresses_, address);
  strangers_.reset();
}

bool Directory::is_contested(const IpAddress& address) const {
  return std::ranges::upper_bound(pod_addresses_, address) - std::ranges::lower_bound(pod_addresses_, address) > 1;
}

bool Directory::has_contested_address(const Party& party) const {
  return std::ranges::any_of(party.addresses, [this](const IpAddress& address) { return is_contested(address); });
}

const Addresses& Directory::strangers() const {
  if (strangers_) return *strangers_;
  Addresses known;
  for (const Party* party : parties_) add_addresses(*party, known);
  return strangers_.emplace(without(pod_ranges_, std::move(known)));
}

const Directory::Parties& Directory::in_namespace(const std::string& ns) const { return indexed(by_namespace_, ns); }

const Directory::Parties& Directory::with_label(const std::string& key, const std::string& value) const {
  return indexed(by_label_, key + "=" + value);
}

const api::Labels& Directory::labels_of(const std::string& ns) const {
  static const api::Labels none;
  const auto found = namespaces_.find(ns);
  return found == namespaces_.end() ? none : found->second;
}

void Directory::add_addresses(const Party& party, Addresses& to) const {
  for (const IpAddress& address : party.addresses)
    if (!is_contested(address)) to.push_back(span_of(IpRange(address)));
}

}  // namespace skerry::policy
