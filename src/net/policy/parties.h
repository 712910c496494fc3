// Who there is to talk: pods, nodes, and the parts of Skerry that are pods in other clusters. Pure.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "kube/api/object.h"
#include "net/policy/spans.h"

namespace skerry::policy {

struct Party {
  enum class Kind {
    kPod,
    kDns,      // chosen as the pod kube-system/k8s-app=kube-dns is elsewhere
    kIngress,  // all that comes from nodes, so also what they pass on: chosen only by who names its label
    kNode,
    kUnknown,  // an address alone
  };
  Kind kind = Kind::kUnknown;
  std::string ns{}, name{};
  api::Labels labels{};
  std::vector<IpAddress> addresses{};
  std::multimap<std::string, Port> named_ports{};
  std::string node{};  // where it runs
  std::string service_account{};
  bool operator==(const Party&) const = default;
};

inline constexpr char kIngressLabel[] = "app.kubernetes.io/name", kIngressName[] = "skerry-ingress";

// "namespace/service account": who a pod is in the mesh.
inline std::string workload_identity(const Party& pod) { return pod.ns + "/" + pod.service_account; }

// Whether it is a pod in one of these namespaces, and has not opted out by its label.
bool joins_mesh(const Party& party, const std::set<std::string>& namespaces);

// What nodes are told of a pod or of a namespace: the spec of a NetworkIdentity. A pod has only those of its addresses
// that lie in the ranges of `node`, which may be null: its status is a claim. With hostNetwork, or finished, it has
// none.
Json identity_of_pod(const Json& pod, const Json& node);
Json identity_of_namespace(const api::Object& space);
inline std::string namespace_identity_name(const std::string& ns) { return "namespace-" + ns; }
Party party_of_identity(const Json& spec);  // a namespace's has no name

// With the addresses from which the node speaks. `pod_ranges`: the cluster's, in which it has none but its own.
Party party_of_node(const Json& node, const std::vector<IpRange>& pod_ranges);
std::vector<IpRange> ranges_of_node(const Json& node);
Party dns_party(std::vector<IpAddress> addresses);
Party ingress_party(const std::vector<const Party*>& nodes);

// All who are known. It refers to them: they outlive it, or are removed first. For one thread at a time.
class Directory {
 public:
  // An address that two pods have is neither's.
  Directory(std::vector<const Party*> parties, std::map<std::string, api::Labels> namespaces,
            const std::vector<IpRange>& pod_ranges);

  void set_mesh(std::set<std::string> namespaces) { mesh_ = std::move(namespaces); }
  bool is_in_mesh(const Party& party) const { return joins_mesh(party, mesh_); }

  void add(const Party& party);
  void remove(const Party& party);
  // Whether two pods have one of its addresses.
  bool has_contested_address(const Party& party) const;

  using Parties = std::vector<const Party*>;
  const Parties& all() const { return parties_; }
  const std::map<std::string, Parties>& by_namespace() const { return by_namespace_; }  // nodes are in ""
  const Parties& in_namespace(const std::string& ns) const;
  const Parties& with_label(const std::string& key, const std::string& value) const;
  const api::Labels& labels_of(const std::string& ns) const;
  void add_addresses(const Party& party, Addresses& to) const;
  // Addresses of pods of which nothing is known: not yet, or not while the server is away.
  const Addresses& strangers() const;

 private:
  bool is_contested(const IpAddress& address) const;

  // All lists are sorted, so that a binary search finds what is to be removed.
  Parties parties_;
  std::map<std::string, api::Labels> namespaces_;
  std::map<std::string, Parties> by_namespace_, by_label_;  // the second by "key=value"
  std::vector<IpAddress> pod_addresses_;
  Addresses pod_ranges_;
  std::set<std::string> mesh_;
  mutable std::optional<Addresses> strangers_;  // made when they are needed
};

}  // namespace skerry::policy
