#include <algorithm>
#include <iterator>
#include <map>
#include <set>

#include "control/admission/node_addresses.h"
#include "control/admission/plugins.h"
#include "control/admission/replication_records.h"
#include "kube/api/autonomy.h"
#include "kube/api/mesh.h"
#include "kube/api/node.h"
#include "kube/api/node_network.h"
#include "kube/api/on_site.h"
#include "kube/api/pod.h"
#include "kube/api/spare.h"
#include "kube/auth/node_authorizer.h"
#include "kube/auth/pod_references.h"
#include "kube/auth/signing_request.h"
#include "lib/base/guarded.h"
#include "lib/base/machine_address.h"
#include "lib/base/strings.h"

namespace skerry::admission {
namespace {

// Labels a node may set on itself: the well-known ones, and its own below node.kubernetes.io.
bool may_set_label(const std::string& key) {
  static const char* const allowed[] = {"kubernetes.io/hostname",
                                        "kubernetes.io/arch",
                                        "kubernetes.io/os",
                                        "beta.kubernetes.io/arch",
                                        "beta.kubernetes.io/os",
                                        "beta.kubernetes.io/instance-type",
                                        "node.kubernetes.io/instance-type",
                                        "topology.kubernetes.io/zone",
                                        "topology.kubernetes.io/region",
                                        "failure-domain.beta.kubernetes.io/zone",
                                        "failure-domain.beta.kubernetes.io/region"};
  size_t slash = key.find('/');
  if (slash == std::string::npos) return true;
  std::string prefix = key.substr(0, slash);
  bool reserved = prefix == "kubernetes.io" || prefix == "k8s.io" || ends_with(prefix, ".kubernetes.io") ||
                  ends_with(prefix, ".k8s.io");
  if (!reserved) return true;
  for (const char* label : allowed)
    if (key == label) return true;
  return prefix == "kubelet.kubernetes.io" || prefix == "node.kubernetes.io" ||
         ends_with(prefix, ".kubelet.kubernetes.io") || ends_with(prefix, ".node.kubernetes.io");
}

constexpr size_t kMostAddressesOfNode = 16;  // each is work for all namespaces whose policies admit the ingress

class NodeRestriction final : public Plugin {
 public:
  explicit NodeRestriction(Reader reader) : reader_(std::move(reader)) {}
  std::string_view name() const override { return "NodeRestriction"; }

  Status validate(Attempt& a) override {
    const std::string node = auth::node_of(a.request.user);
    if (a.request.gvr == api::kNodes && a.object) TRY(check_network(a, node));
    if (a.object && (a.request.gvr == api::kNodes || a.request.gvr == api::kPods)) TRY(check_autonomy(a, node));
    if (a.object && a.request.gvr == api::kPersistentVolumes) return check_record(a, node);
    if (node.empty()) return {};
    const auto& gvr = a.request.gvr;
    if (gvr.group.empty() && gvr.resource == "pods") return check_pod(a, node);
    if (gvr.group.empty() && gvr.resource == "nodes") return check_node(a, node);
    if (gvr == api::kPersistentVolumeClaims) return check_claim(a, node);
    if (gvr == api::kConfigMaps && a.request.ns == api::on_site::kBookNamespace) return check_book(a, node);
    if (gvr.group.empty() && gvr.resource == "serviceaccounts" && a.request.subresource == "token")
      return check_token(a, node);
    if (gvr.group == "resource.k8s.io" && gvr.resource == "resourceslices") return check_slice(a, node);
    if (gvr.group == "storage.k8s.io" && gvr.resource == "csinodes" && a.name() != node)  // it says where disks go
      return refuse(a, "can only access CSINode with the same name as the requesting node");
    if (gvr.group == "coordination.k8s.io" && gvr.resource == "leases" &&
        (a.request.ns != "kube-node-lease" || (a.name() != node)))
      return refuse(a, "can only access node lease with the same name as the requesting node");
    if (a.creates({"certificates.k8s.io", "v1", "certificatesigningrequests"})) return check_request(a, node);
    return {};
  }

 private:
  // A word that is mistyped would be found out in the first outage. A node may say one for itself where none stands.
  static Status check_autonomy(Attempt& a, const std::string& node) {
    const std::string now = api::autonomy_text(*a.object), before = a.existing ? api::autonomy_text(*a.existing) : "";
    if (now == before || (!a.request.subresource.empty() && a.request.subresource != "status")) return {};
    if (!node.empty() && a.existing && (a.request.gvr == api::kPods || !before.empty()))
      return refuse(a, "node \"" + node + "\" is not allowed to modify " + api::kAutonomy);
    if (now.empty() || api::parse_autonomy(now)) return {};
    return refuse(a, std::string(api::kAutonomy) + " is " + api::kAutonomyValues + ", not " + in_quotes(now));
  }

  static Status check_record(Attempt& a, const std::string& node) {
    const Json none;
    const std::string why = record_refusal(a.existing ? *a.existing : none, *a.object, node);
    return why.empty() ? Status() : refuse(a, why);
  }

  // Where the pod of this request runs; it must be this node.
  Status must_run_here(Attempt& a, const std::string& node, const char* verb) {
    auto pod = reader_.find(api::kPods, a.request.ns, a.request.name);
    if (!pod) return {};  // the registry says NotFound
    if (api::node_of_pod(*pod) == node) return {};
    return refuse(a, "node \"" + node + "\" can only " + verb + " pods with spec.nodeName set to itself");
  }

  Status check_pod(Attempt& a, const std::string& node) {
    const std::string& sub = a.request.subresource;
    if (sub == "status") {
      if (a.object && a.existing &&
          json::find(*a.object, {"metadata", "labels"}) != json::find(*a.existing, {"metadata", "labels"}))
        return refuse(a, "node \"" + node + "\" cannot update labels through pod status");
      for (const char* key : {"resourceClaimStatuses", "extendedResourceClaimStatus"})  // it may read what these name
        if (a.object && a.existing &&
            json::find(*a.object, {"status", key}) != json::find(*a.existing, {"status", key}))
          return refuse(a, "node \"" + node + "\" cannot update resource claim statuses");
      return must_run_here(a, node, "update pod status for");
    }
    if (sub == "eviction") return must_run_here(a, node, "evict");
    if (!sub.empty()) return refuse(a, "unexpected subresource \"" + sub + "\"");
    if (a.operation == api::Verb::kDelete) return must_run_here(a, node, "delete");
    if (a.operation != api::Verb::kCreate)
      return refuse(a, "node \"" + node + "\" can only create and delete mirror pods");
    if (!auth::is_mirror_pod(*a.object))
      return refuse(a, "pod does not have \"kubernetes.io/config.mirror\" annotation, node \"" + node +
                           "\" can only create mirror pods");
    if (json::str(*a.object, {"spec", "nodeName"}) != node)
      return refuse(a, "node \"" + node + "\" can only create pods with spec.nodeName set to itself");
    TRY(check_owner(a, node));
    // What a pod refers to its node may read: a node does not choose that.
    const auto references = auth::references_of_pod(*a.object);
    if (references.empty()) return {};
    const std::string& kind = references.begin()->resource;
    return refuse(a, "node \"" + node + "\" can not create pods that reference " +
                         (kind == "serviceaccounts" ? "a service account" : kind));
  }

  // A mirror pod goes with its node.
  Status check_owner(Attempt& a, const std::string& node) {
    const Json& owners = json::array_or_empty(json::find(*a.object, {"metadata", "ownerReferences"}));
    const std::string who = "node \"" + node + "\" ";
    if (owners.size() > 1) return refuse(a, who + "can only create pods with a single owner reference set to itself");
    if (owners.empty() || json::str(owners[0], "apiVersion") != "v1" || json::str(owners[0], "kind") != "Node" ||
        json::str(owners[0], "name") != node)
      return refuse(a, who + "can only create pods with an owner reference set to itself");
    if (!json::boolean(owners[0], "controller"))
      return refuse(a, who + "can only create pods with a controller owner reference set to itself");
    if (json::boolean(owners[0], "blockOwnerDeletion"))
      return refuse(a, who + "must not set blockOwnerDeletion on an owner reference");
    auto own = reader_.find(api::kNodes, "", node);
    const std::string uid = own ? own->meta().uid : "";
    if (uid.empty() || json::str(owners[0], "uid") != uid)
      return refuse(a, who + "UID mismatch: expected " + uid + " got " + json::str(owners[0], "uid"));
    return {};
  }

  Status check_node(Attempt& a, const std::string& node) {
    if (a.name() != node) return refuse(a, "node \"" + node + "\" is not allowed to modify node \"" + a.name() + "\"");
    if (!a.object) return {};
    const Json none;
    const Json& before = a.existing ? json::object_or_empty(json::find(*a.existing, {"metadata", "labels"}))
                                    : json::object_or_empty(none);
    const Json& after = json::object_or_empty(json::find(*a.object, {"metadata", "labels"}));
    std::string bad;
    for (const auto& [key, value] : after.items())
      if ((!before.contains(key) || before[key] != value) && !may_set_label(key))
        bad += (bad.empty() ? "" : ", ") + key;
    for (const auto& [key, value] : before.items())
      if (!after.contains(key) && !may_set_label(key)) bad += (bad.empty() ? "" : ", ") + key;
    if (!bad.empty()) return refuse(a, "is not allowed to modify labels: " + bad);
    if (a.existing && json::array_or_empty(json::find(*a.object, {"spec", "taints"})) !=
                          json::array_or_empty(json::find(*a.existing, {"spec", "taints"})))
      return refuse(a, "node \"" + node + "\" is not allowed to modify taints");
    if (json::array_or_empty(json::find(*a.object, {"metadata", "ownerReferences"})) !=
        json::array_or_empty(a.existing ? json::find(*a.existing, {"metadata", "ownerReferences"}) : none))
      return refuse(a, "node \"" + node + "\" is not allowed to set ownerReferences");
    // Every other node sends that range's packets here, and the API server believes it is its pods': only the allocator
    // gives it.
    for (const char* key : {"podCIDR", "podCIDRs"})
      if (json::find(*a.object, {"spec", key}) != (a.existing ? json::find(*a.existing, {"spec", key}) : none))
        return refuse(a, "node \"" + node + "\" is not allowed to modify " + key);
    if (const std::string why = copy_annotation_refusal(a.existing ? *a.existing : none, *a.object); !why.empty())
      return refuse(a, why);
    if (json::find(*a.object, {"metadata", "annotations", api::spare::kState}) !=
        json::find(a.existing ? *a.existing : none, {"metadata", "annotations", api::spare::kState}))
      return refuse(a, "node \"" + node + "\" is not allowed to modify " + api::spare::kState);
    return check_addresses(a, node);
  }

  // Who could set a node's key could read what is sent to it. `node`: who asks, if it is a node.
  Status check_network(Attempt& a, const std::string& node) {
    const Json none;
    const Json& before = a.existing ? *a.existing : none;
    if (!node.empty() && api::network_backend_of(*a.object) != api::network_backend_of(before))
      return refuse(a, "node \"" + node + "\" is not allowed to modify " + api::kNetworkBackend);
    if (const std::string key = api::mesh::key_of(*a.object);
        !key.empty() && key != api::mesh::key_of(before) && node != a.name())
      return refuse(a, std::string("only the node itself sets ") + api::mesh::kNodeKey);
    const std::string key = api::wireguard_key_of(*a.object);
    if (key.empty() || key == api::wireguard_key_of(before)) return {};
    if (node != a.name()) return refuse(a, std::string("only the node itself sets ") + api::kWireGuardKey);
    const std::string bytes = base64_decode(key).value_or("");
    if (bytes.size() != 32 || base64_encode(bytes) != key) return refuse(a, "the WireGuard public key is invalid");
    for (const auto& other : reader_.list(api::kNodes, ""))
      if (api::wireguard_key_of(other->json()) == key)
        return refuse(a, "that key is node \"" + other->meta().name + "\"'s");
    return {};
  }

  // Where the server and other nodes reach this one. node_addresses.h says which addresses two nodes may share.
  Status check_addresses(Attempt& a, const std::string& node) {
    const std::vector<std::string> texts = api::machine_addresses(*a.object);
    if (texts.size() > kMostAddressesOfNode) return refuse(a, "node \"" + node + "\" names too many addresses");
    const std::vector<std::string> old_texts =
        a.existing ? api::machine_addresses(*a.existing) : std::vector<std::string>();
    for (const std::string& ip : texts)
      if (std::ranges::count(old_texts, ip) == 0 && !may_be_a_machine(ip))
        return refuse(a, "node \"" + node + "\" cannot have address " + ip + ": it is not a valid host address");
    const NodeAddresses now = NodeAddresses::of(*a.object);
    const NodeAddresses before = a.existing ? NodeAddresses::of(*a.existing) : NodeAddresses();
    std::set<IpAddress> claimed;
    std::ranges::set_difference(now.internal, before.internal, std::inserter(claimed, claimed.end()));
    std::ranges::set_difference(now.external, before.external, std::inserter(claimed, claimed.end()));
    const Status free = claimed.empty() ? Status() : check_claims(a, node, now, claimed);
    if (a.existing && a.request.subresource == "status") {
      auto moving = moving_.lock();
      if (free) moving->erase(node);
      else (*moving)[node] = now;
    }
    return free;
  }

  Status check_claims(Attempt& a, const std::string& node, const NodeAddresses& claimant,
                      const std::set<IpAddress>& claimed) {
    for (const auto& other : reader_.list(api::kNodes, "")) {
      const std::string& name = other->meta().name;
      if (name == node) continue;
      const NodeAddresses holder = NodeAddresses::of(other->json());
      for (const IpAddress& ip : claimed)
        if (!may_claim(claimant, ip, holder) && !has_given_up(name, ip))
          return refuse(a, "node \"" + node + "\" cannot have address " + ip.str() + ": it is node \"" + name +
                               "\"'s. Give each node its own node-external-ip; at another site than a server with the "
                               "same private address, set the node-label topology.kubernetes.io/zone");
    }
    return {};
  }

  bool has_given_up(const std::string& node, const IpAddress& ip) {
    auto moving = moving_.lock();
    const auto found = moving->find(node);
    return found != moving->end() && !found->second.has(ip);
  }

  // A node says how far a volume has grown, and nothing else.
  static Status check_claim(Attempt& a, const std::string& node) {
    const auto the_rest = [](Json claim) {
      for (const char* key : {"resourceVersion", "managedFields"}) claim["metadata"][key] = nullptr;
      for (const char* key : {"capacity", "conditions", "allocatedResources", "allocatedResourceStatuses"})
        claim["status"][key] = nullptr;
      return claim;
    };
    if (a.request.subresource != "status" || !a.object || !a.existing) return refuse(a, "may only update PVC status");
    if (the_rest(*a.object) == the_rest(*a.existing)) return {};
    return refuse(
        a, "node \"" + node + "\" is not allowed to update fields other than status.quantity and status.conditions");
  }

  // The rest of its book is what the server has decided, and which signatures are used up.
  static Status check_book(Attempt& a, const std::string& node) {
    const auto the_rest = [](Json book) {
      for (const char* key : {"resourceVersion", "managedFields"}) book["metadata"][key] = nullptr;
      book["data"][api::on_site::kChanges] = nullptr;
      return book;
    };
    if (a.object && a.existing && the_rest(*a.object) == the_rest(*a.existing) &&
        json::str(*a.object, {"data", api::on_site::kChanges}).size() <= api::on_site::kMostBytesOfChanges)
      return {};
    return refuse(a,
                  "node \"" + node + "\" may only update data.changes of its local changes ConfigMap (limit 200 kB)");
  }

  // Whatever roles somebody has given to nodes.
  Status check_slice(Attempt& a, const std::string& node) {
    for (const Json* slice : {a.object, a.existing})
      if (slice != nullptr && json::str(*slice, {"spec", "nodeName"}) != node)
        return refuse(a, "can only " + std::string(api::verb_name(a.operation)) +
                             " ResourceSlice with the same NodeName as the requesting node");
    return {};
  }

  Status check_token(Attempt& a, const std::string& node) {
    const Json& ref = json::find(*a.object, {"spec", "boundObjectRef"});
    if (json::str(ref, "kind") != "Pod" || json::str(ref, "apiVersion") != "v1")
      return refuse(a, "node requested token not bound to a pod");
    if (json::str(ref, "uid").empty()) return refuse(a, "node requested token with a pod binding without a uid");
    auto pod = reader_.find(api::kPods, a.request.ns, json::str(ref, "name"));
    if (!pod || pod->meta().uid != json::str(ref, "uid")) return refuse(a, "pod not found");
    if (api::node_of_pod(*pod) != node)
      return refuse(a, "node requested token bound to a pod scheduled on a different node");
    return {};
  }

  // What a kubelet is known by: other nodes' is not for this one, whoever approves it.
  Status check_request(Attempt& a, const std::string& node) {
    const std::string signer = json::str(*a.object, {"spec", "signerName"});
    if (signer != auth::kKubeletServingSigner && signer != auth::kKubeletClientSigner) return {};
    auto request = auth::SigningRequest::parse(base64_decode(json::str(*a.object, {"spec", "request"})).value_or(""));
    if (!request) return refuse(a, "unable to parse csr: " + request.error().message);
    const std::string own = api::user_of_node(node);
    if (request->common_name != own) return refuse(a, "can only create a node CSR with CN=" + own);
    return check_alternative_names(a, node, request->names);
  }

  // A node is verified by its name, and a client of the kubelet API may verify it by an address.
  Status check_alternative_names(Attempt& a, const std::string& node, const auth::AlternativeNames& names) {
    if (std::ranges::any_of(names.dns, [](const std::string& name) { return name.find('*') != name.npos; }))
      return refuse(a, "a node CSR cannot have a wildcard name");
    for (const auto& other : reader_.list(api::kNodes, "")) {
      const std::string& name = other->meta().name;
      if (name == node) continue;
      const NodeAddresses holder = NodeAddresses::of(other->json());
      const auto is_name = [&](const std::string& text) { return to_lower(text) == name; };
      const auto is_address = [&](const std::string& text) {
        return text == name || (holder.is_live && holder.has(IpAddress::parse(text).value_or(IpAddress())));
      };
      if (std::ranges::any_of(names.dns, is_name) || std::ranges::any_of(names.ips, is_address))
        return refuse(a, "a CSR of node \"" + node + "\" cannot have a name or an address of node \"" + name + "\"");
    }
    return {};
  }

  Reader reader_;
  // The addresses in each node's last status update, while that is refused. Without them, two nodes that swap public
  // addresses would wait for each other forever.
  Guarded<std::map<std::string, NodeAddresses>> moving_;
};

}  // namespace

std::unique_ptr<Plugin> make_node_restriction(Reader reader) {
  return std::make_unique<NodeRestriction>(std::move(reader));
}

}  // namespace skerry::admission
