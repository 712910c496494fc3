#include "kube/client/tenant_calls.h"

#include <algorithm>

#include "kube/api/pod_view.h"
#include "lib/base/machine_address.h"
#include "lib/base/strings.h"

namespace skerry::client {
namespace {

constexpr char kCallsFrom[] = "skerry.io/calls-from", kAuthUrlFrom[] = "skerry.io/auth-url-from";
constexpr char kSystemNamespace[] = "kube-system";

const char* hosts_annotation(CallKind kind) {
  return kind == CallKind::kSource ? "skerry.io/source-hosts" : "skerry.io/analysis-hosts";
}

bool list_contains(std::string_view list, std::string_view wanted) {
  return std::ranges::any_of(split(list, ','), [&](std::string_view item) { return to_lower(trim(item)) == wanted; });
}

bool is_public_address(const IpAddress& address) {
  const auto within = [&](const char* range) { return IpRange::parse(range)->contains(address); };
  if (within("64:ff9b::/96")) return is_public_address(IpAddress::from_bytes(address.bytes().substr(12)));
  if (!address.is_v4()) return within("2000::/3") && !within("2002::/16") && !within("2001::/32");
  for (const char* range : {"10.0.0.0/8", "100.64.0.0/10", "169.254.0.0/16", "172.16.0.0/12", "192.0.0.0/24",
                            "192.168.0.0/16", "198.18.0.0/15", "168.63.129.16"})
    if (within(range)) return false;
  return may_be_a_machine(address);
}

// A pod that has ended still shows an address that may have been given to another.
bool pod_holds_address(const api::corev1::Pod& pod, const std::string& address) {
  const auto status = pod.status();
  const auto is_it = [&](const auto& entry) { return entry.ip() == address; };
  return (status.pod_ip() == address || status.pod_ips().find(is_it)) && !api::is_pod_terminal(pod) &&
         !pod.spec().host_network();
}

}  // namespace

bool is_written_by_tenant(const Json& object) {
  return !json::find(object, {"metadata", "annotations", kWrittenByTenant}).is_null();
}

Status check_invitation(const Json& service, const std::string& caller, CallKind kind) {
  const Json& meta = json::find(service, "metadata");
  const std::string ns = json::str(meta, "namespace"), name = json::str(meta, "name");
  const auto invites = [&](const char* annotation) {
    const std::string guests = json::str(meta, {"annotations", annotation});
    return list_contains(guests, caller) || list_contains(guests, "*");
  };
  if (ns == caller || invites(kCallsFrom) || (kind == CallKind::kAuthUrl && invites(kAuthUrlFrom))) return {};
  return Error(Reason::kForbidden, "Service " + api::make_key(ns, name) + " does not allow calls from the namespace " +
                                       caller + ". Its owner can allow them with: kubectl -n " + ns +
                                       " annotate service " + name + " " +
                                       (kind == CallKind::kAuthUrl ? kAuthUrlFrom : kCallsFrom) + "=" + caller);
}

bool host_list_allows(std::string_view list, const std::string& host, const IpAddress& given) {
  if (!given) return false;
  const IpAddress address = given.unmapped();
  for (const std::string_view written : split(list, ',')) {
    const std::string item = to_lower(trim(written));
    if (item == "public" ? is_public_address(address) : item == "*" || item == host) return true;
    if (item.starts_with("*.") && host.ends_with(item.substr(1))) return true;
    if (const auto range = IpRange::parse(item); range && range->contains(address)) return true;
  }
  return false;
}

Result<CallGuard> CallGuard::make(Client& client, CallKind kind, const std::string& ns, bool by_tenant) {
  const bool system = ns == kSystemNamespace;
  const char* by_default = kind != CallKind::kSource ? "" : system ? "*" : "public";
  const Json object = TRY(client.get(api::kNamespaces, "", ns))->json();
  return CallGuard(client, kind, ns, json::str(object, {"metadata", "annotations", hosts_annotation(kind)}, by_default),
                   by_tenant && !system);
}

bool CallGuard::lists_exactly(const std::string& host) const { return host != "public" && list_contains(hosts_, host); }

Status CallGuard::may_call(const Json& service, const std::string& host) const {
  // An administrator's analysis asks any Service. A Source asks only listed ones: the origin could redirect it there.
  const IpAddress address = IpAddress::parse(json::str(service, {"spec", "clusterIP"})).value_or(IpAddress());
  if (!by_tenant_ &&
      (kind_ == CallKind::kAnalysis || list_contains(hosts_, "*") || host_list_allows(hosts_, host, address)))
    return {};
  return lists_exactly(host) ? Status() : check_invitation(service, ns_, kind_);
}

Result<api::ObjectPtr> CallGuard::service_named(const std::string& host) const {
  const std::string name = host.ends_with('.') ? host.substr(0, host.size() - 1) : host;
  if (!is_dns_subdomain(name) || IpAddress::parse(name)) return api::ObjectPtr();
  const auto labels = split(name, '.');
  if (labels.size() > 2 && labels[2] != "svc") return api::ObjectPtr();
  // "github.com", the hosts of registries.yaml and those that the namespace lists must not be taken for Services.
  const bool unambiguous = labels.size() == 3 || (labels.size() > 3 && labels.back() == "local");
  if (!unambiguous && (kind_ == CallKind::kSource || lists_exactly(host))) return api::ObjectPtr();
  auto service = client_->get(api::kServices, labels.size() == 1 ? std::string_view(ns_) : labels[1], labels[0]);
  if (!service) return service.error().is(Reason::kNotFound) ? api::ObjectPtr() : service;
  const Json value = (*service)->json();
  TRY(may_call(value, name));
  if (json::str(value, {"spec", "type"}) == "ExternalName")
    return Error(Reason::kForbidden, "Service " + (*service)->key() +
                                         " is an ExternalName, which is not followed: name its host instead, which "
                                         "an administrator allows by the namespace's annotation " +
                                         hosts_annotation(kind_));
  return service;
}

Result<Json> CallGuard::service_at(const IpAddress& address) const {
  const api::List services = TRY(client_->list(api::kServices));
  for (const api::ObjectPtr& service : services.items)
    if (api::corev1::Service(*service).spec().cluster_ips().contains(address.str())) return service->json();
  return Json();
}

Result<CallGuard::Owner> CallGuard::owner_of_pod_address(const IpAddress& address) const {
  bool own = false;
  const api::List pods = TRY(client_->list(api::kPods));
  for (const api::ObjectPtr& pod : pods.items) {
    if (!pod_holds_address(api::corev1::Pod(*pod), address.str())) continue;
    if (pod->meta().ns != ns_) return Owner::kOtherPod;
    own = true;
  }
  if (own && may_be_a_machine(address)) return Owner::kOwnPod;
  // A pod has its address before its status shows it.
  const api::List nodes = TRY(client_->list(api::kNodes));
  for (const api::ObjectPtr& node : nodes.items) {
    const Json value = node->json();
    for (const std::string& text : json::strings(json::find(value, {"spec", "podCIDRs"})))
      if (const auto range = IpRange::parse(text); range && range->contains(address)) return Owner::kOtherPod;
  }
  return Owner::kOutside;
}

Status CallGuard::may_connect(const std::string& host, const IpAddress& given) const {
  const IpAddress address = given.unmapped();
  const bool listed = host_list_allows(hosts_, host, address);
  // "*", "public", wildcards and ranges are about the world outside. They give a tenant no other namespace.
  if (listed && (!by_tenant_ || lists_exactly(host) || lists_exactly(address.str()))) return {};
  if (const Json service = TRY(service_at(address)); !service.is_null()) {
    TRY(may_call(service, host));
    // Without a selector its endpoints can be any address.
    if (!json::find(service, {"spec", "selector"}).empty()) return {};
  }
  const Owner owner = TRY(owner_of_pod_address(address));
  if (owner == Owner::kOtherPod)
    return Error(Reason::kForbidden, address.str() + " is not the address of a pod of the namespace " + ns_ +
                                         ": name a Service that has the annotation " + kCallsFrom + "=" + ns_);
  if (owner == Owner::kOwnPod || listed) return {};
  return Error(Reason::kForbidden, "the namespace " + ns_ + " may not call " + host +
                                       ": an administrator allows it by the namespace's annotation " +
                                       hosts_annotation(kind_));
}

}  // namespace skerry::client
