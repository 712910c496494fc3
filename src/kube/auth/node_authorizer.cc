#include "kube/auth/node_authorizer.h"

#include <algorithm>
#include <mutex>

#include "kube/api/devices.h"
#include "kube/api/estate.h"
#include "kube/api/ingress.h"
#include "kube/api/ingress_references.h"
#include "kube/api/local_path.h"
#include "kube/api/node.h"
#include "kube/api/node_settings.h"
#include "kube/api/on_site.h"
#include "kube/api/pod.h"
#include "kube/api/pod_traits.h"
#include "kube/api/replication.h"
#include "kube/api/view.h"
#include "kube/auth/default_roles.h"
#include "kube/auth/pod_references.h"
#include "kube/auth/rbac.h"
#include "lib/base/strings.h"

namespace skerry::auth {
namespace {

Decision no(const std::string& reason) { return {Decision::Kind::kNoOpinion, reason}; }
const Decision kYes{Decision::Kind::kAllow, ""};

// What every node may do whatever runs on it: the default cluster role system:node.
const std::vector<PolicyRule>& static_rules() {
  static const std::vector<PolicyRule> rules = [] {
    for (const auto& role : default_cluster_roles())
      if (json::str(role, {"metadata", "name"}) == "system:node") return parse_rules(role);
    return std::vector<PolicyRule>();
  }();
  return rules;
}

bool may_be_mirror_pod(const api::Object& pod) {
  return !api::is_known_to_lack(pod, api::PodTrait::kMirror) && api::annotations_in(pod).contains(kMirrorPodAnnotation);
}

bool is_read(const std::string& verb) { return verb == "get" || verb == "list" || verb == "watch"; }

}  // namespace

std::string node_of(const api::UserInfo& user) {
  return in_group(user, "system:nodes") ? std::string(api::node_of_user(user.name)) : "";
}

void NodeAuthorizer::drop(const std::string& key) {
  auto it = pods_.find(key);
  if (it == pods_.end()) return;
  for (auto nodes : it->second.refs) {
    auto count = nodes->second.find(it->second.node);
    if (--count->second == 0) nodes->second.erase(count);
    if (nodes->second.empty()) referrers_.erase(nodes);
  }
  pods_.erase(it);
}

void NodeAuthorizer::set_pod(const api::ParsedObject& object, const api::ObjectPtr& before) {
  if (before && api::has_same_spec(*before, *object) && !may_be_mirror_pod(*before) && !may_be_mirror_pod(*object) &&
      !api::may_claim_devices(*object))  // its status names these
    return;
  const Json& pod = object.value();
  Pod entry{json::str(pod, {"spec", "nodeName"}), {}};
  const auto refs = entry.node.empty() || is_mirror_pod(pod) ? std::set<PodReference>() : references_of_pod(pod);
  std::unique_lock lock(mutex_);
  drop(object->key());
  if (entry.node.empty()) return;
  for (const auto& ref : refs) {
    entry.refs.push_back(referrers_.try_emplace({ref.resource, object->meta().ns, ref.name}).first);
    ++entry.refs.back()->second[entry.node];
  }
  pods_[object->key()] = std::move(entry);
}

void NodeAuthorizer::erase_pod(const std::string& key) {
  std::unique_lock lock(mutex_);
  drop(key);
}

void NodeAuthorizer::set_volume(const std::string& name, const api::ParsedObject& object) {
  const Json& volume = object.value();
  const Json& claim = json::find(volume, {"spec", "claimRef"});
  Volume entry{{}, node_secrets_of_volume(volume), "", {}};
  // Once it is released, a claim of that name is another one.
  if (json::str(volume, {"status", "phase"}) != "Released")
    entry.claim = {"persistentvolumeclaims", json::str(claim, "namespace"), json::str(claim, "name")};
  if (api::local_path::is_to_be_deleted(volume)) entry.deleted_by = api::local_path::node_of(volume);
  if (api::replication::is_synchronous(volume))
    if (const auto record = api::replication::record_of(volume))
      for (const auto& copy : record->copies) entry.copies.insert(copy.node);
  std::unique_lock lock(mutex_);
  if (claim.is_null() && entry.copies.empty()) volumes_.erase(name);
  else volumes_[name] = std::move(entry);
}

void NodeAuthorizer::set_attachment(const std::string& name, const api::ParsedObject& attachment) {
  std::unique_lock lock(mutex_);
  if (attachment) attachments_[name] = json::str(attachment.value(), {"spec", "nodeName"});
  else attachments_.erase(name);
}

void NodeAuthorizer::set_certificate_request(const std::string& key, const api::ParsedObject& request) {
  const std::unique_lock lock(mutex_);
  if (request) certificate_requests_[key] = json::str(request.value(), {"spec", "nodeName"});
  else certificate_requests_.erase(key);
}

void NodeAuthorizer::set_ingress(const std::string& key, const api::ParsedObject& object) {
  const Json& ingress = object.value();
  std::unique_lock lock(mutex_);
  if (object) ingresses_[key] = {object->meta().ns, api::ingress_class_of(ingress), api::secrets_of_ingress(ingress)};
  else ingresses_.erase(key);
}

void NodeAuthorizer::set_ingress_charter(const api::ObjectPtr& service) {
  std::unique_lock lock(mutex_);
  ingress_classes_ = api::IngressCharter::of(service).classes;
}

void NodeAuthorizer::set_gateway_charter(const api::ObjectPtr& service) {
  api::GatewayCharter charter = api::GatewayCharter::of(service);
  std::unique_lock lock(mutex_);
  gateways_ = std::move(charter);
}

bool NodeAuthorizer::reaches_by_ingress(const Attributes& a) const {
  std::shared_lock lock(mutex_);
  if (a.resource == "configmaps") return gateways_.plans.contains(api::make_key(a.ns, a.name));
  if (a.resource == "secrets" && a.ns == api::IngressReferences::kNamespace && a.name == api::IngressReferences::kName)
    return true;
  if (a.resource == "secrets" && gateways_.secrets.contains(api::make_key(a.ns, a.name))) return true;
  return a.resource == "secrets" && std::ranges::any_of(ingresses_, [&](const auto& entry) {
           const Ingress& ingress = entry.second;
           return ingress.ns == a.ns && ingress.secrets.contains(a.name) &&
                  ingress_classes_.contains(ingress.class_name);
         });
}

// A volume of one of its pods, or a Secret of such a volume.
bool NodeAuthorizer::reaches_by_volume(const Attributes& a, const std::string& node) const {
  std::shared_lock lock(mutex_);
  const auto used = [&](const Volume& volume) {
    const auto it = referrers_.find(volume.claim);
    return it != referrers_.end() && it->second.contains(node);
  };
  if (const std::pair secret(a.ns, a.name); a.resource == "secrets")
    return std::ranges::any_of(volumes_, [&](auto& v) { return v.second.secrets.contains(secret) && used(v.second); });
  const auto it = volumes_.find(a.name);
  return a.resource == "persistentvolumes" && it != volumes_.end() &&
         (used(it->second) || it->second.deleted_by == node);
}

bool NodeAuthorizer::has_copy(const std::string& volume, const std::string& node) const {
  std::shared_lock lock(mutex_);
  const auto it = volumes_.find(volume);
  return it != volumes_.end() && it->second.copies.contains(node);
}

bool NodeAuthorizer::runs_on(const std::string& key, const std::string& node) const {
  std::shared_lock lock(mutex_);
  auto it = pods_.find(key);
  return it != pods_.end() && it->second.node == node;
}

Decision NodeAuthorizer::authorize(const Attributes& a) const {
  const std::string node = node_of(a.user);
  if (node.empty() || !a.is_resource()) return {};
  const std::string& r = a.resource;
  auto referred = [&] {
    std::shared_lock lock(mutex_);
    auto it = referrers_.find({r, a.ns, a.name});
    return it != referrers_.end() && it->second.count(node) != 0;
  };
  const std::string no_path = "no relationship found between node '" + node + "' and this object";

  if (a.group.empty()) {
    if (r == "secrets" || r == "configmaps" || r == "persistentvolumeclaims" || r == "persistentvolumes") {
      if (r == "persistentvolumeclaims" && a.subresource == "status" && (a.verb == "update" || a.verb == "patch"))
        return referred() ? kYes : no(no_path);
      if (!a.subresource.empty()) return no("cannot access subresources of " + r);
      if (r == "configmaps" && a.ns == api::on_site::kBookNamespace && a.name == api::on_site::book_name(node) &&
          (is_read(a.verb) || a.verb == "patch"))
        return kYes;  // NodeRestriction looks at what changes
      // list and watch only of a single, named object (metadata.name= field selector arrives as a name).
      if (a.name.empty()) return no("No Object name found");
      if (r == "persistentvolumes" && (is_read(a.verb) || a.verb == "patch" || a.verb == "update") &&
          has_copy(a.name, node))
        return kYes;  // NodeRestriction checks what changes.
      if (!is_read(a.verb)) return no("can only read resources of this type");
      if (r == "secrets" && a.verb == "get" && a.ns == "kube-system" &&
          (a.name == api::estate::holding_secret(node) || a.name == api::node_settings::order_secret(node)))
        return kYes;
      return referred() || reaches_by_volume(a, node) || reaches_by_ingress(a) ? kYes : no(no_path);
    }
    if (r == "serviceaccounts") {
      if (a.subresource == "token") {
        if (a.verb != "create") return no("can only create tokens for individual service accounts");
        return referred() ? kYes : no(no_path);
      }
      if (!a.name.empty() && is_read(a.verb) && a.subresource.empty()) return referred() ? kYes : no(no_path);
      return no("can only read service accounts of its own pods");
    }
    if (r == "pods" && a.subresource.empty() && is_read(a.verb)) {
      if (!a.name.empty() && runs_on(a.ns + "/" + a.name, node)) return kYes;
      if (a.verb == "get") return no(no_path);
      if (const std::string* asked = a.fields.exact("spec.nodeName"); asked && *asked == node) return kYes;
      return no("can only list/watch pods with spec.nodeName field selector");
    }
    if (r == "nodes") {
      // Not its own proxy either: that is the API server speaking with its own rights, where the node says.
      if (!a.subresource.empty() && a.subresource != "status")
        return no("nodes cannot access " + a.subresource + " of nodes");
      bool changes = a.verb == "update" || a.verb == "patch";
      if (a.name == node && (changes || is_read(a.verb))) return kYes;  // NodeRestriction looks at what changes
      if (a.verb == "create" && a.subresource.empty()) return kYes;
      if (is_read(a.verb) && a.subresource.empty()) return kYes;  // routes and node addresses of the others
      return no("node '" + node + "' cannot " + a.verb + " nodes but its own");
    }
  }
  if (a.group == "skerry.io" && r == "upgradeplans" && a.verb == "get" && a.name == "os") return kYes;
  if (a.group == "k8s.cni.cncf.io" && r == "network-attachment-definitions" && is_read(a.verb) && !a.name.empty())
    return kYes;
  if (a.group == "storage.k8s.io" && r == "volumeattachments") {
    if (a.verb != "get" || !a.subresource.empty()) return no("can only get individual resources of this type");
    std::shared_lock lock(mutex_);
    const auto it = attachments_.find(a.name);
    return it != attachments_.end() && it->second == node ? kYes : no(no_path);
  }
  if (a.group == "certificates.k8s.io" && r == "podcertificaterequests") {
    if (!a.subresource.empty() || (a.verb != "create" && !is_read(a.verb)))
      return no("can only create and read resources of this type");
    if (a.verb == "create") return kYes;  // Admission checks that it is for one of the node's pods.
    if (const std::string* asked = a.fields.exact("spec.nodeName"); a.verb != "get" && asked && *asked == node)
      return kYes;
    const std::shared_lock lock(mutex_);
    const auto it = certificate_requests_.find(api::make_key(a.ns, a.name));
    return a.verb == "get" && it != certificate_requests_.end() && it->second == node ? kYes : no(no_path);
  }
  if (a.group == "storage.k8s.io" && r == "csinodes" && a.verb != "create" && a.name != node)
    return no("can only access CSINode with the same name as the requesting node");
  if (a.group == "resource.k8s.io" && r == "resourceclaims") {
    if (!is_read(a.verb) || !a.subresource.empty()) return no("can only read resources of this type");
    return !a.name.empty() && referred() ? kYes : no(no_path);
  }
  if (a.group == "resource.k8s.io" && r == "resourceslices") {  // drivers write them, with accounts of their own
    const std::string* asked = a.fields.exact("spec.nodeName");
    if (asked && *asked == node && (a.verb == "list" || a.verb == "watch" || a.verb == "deletecollection")) return kYes;
    return no("can only list/watch/deletecollection resourceslices with nodeName field selector");
  }
  if (a.group == "coordination.k8s.io" && r == "leases") {
    if (a.ns != "kube-node-lease") return no("can only access leases in the \"kube-node-lease\" system namespace");
    if (a.verb == "create" || a.name == node) return kYes;
    return no("can only access node lease with the same name as the requesting node");
  }
  for (const auto& rule : static_rules())
    if (rule_allows(rule, a)) return kYes;
  return {};
}

}  // namespace skerry::auth
