// Tables of networking, RBAC, storage, certificates and the rest.
#include <set>

#include "kube/api/kinds.h"
#include "kube/api/pod.h"
#include "kube/api/pod_certificates.h"
#include "kube/api/table.h"
#include "kube/api/table_rows.h"
#include "lib/base/strings.h"

namespace skerry::api {
namespace {

std::string some(const std::vector<std::string>& all, size_t shown) {
  if (all.size() <= shown) return or_none(join(all, ","));
  return join({all.begin(), all.begin() + static_cast<std::ptrdiff_t>(shown)}, ",") + " + " +
         std::to_string(all.size() - shown) + " more...";
}

constexpr Column kIngress[] = {kName, {"Class"}, {"Hosts"}, {"Address"}, {"Ports"}, {"Age"}};
void ingress_row(const Json& o, WallTime now, Json& cells) {
  std::vector<std::string> hosts, addresses;
  for (const auto& r : list_of(json::find(o, "spec"), "rules"))
    if (std::string h = json::str(r, "host"); !h.empty()) hosts.push_back(h);
  for (const auto& i : list_of(json::find(o, {"status", "loadBalancer"}), "ingress"))
    addresses.push_back(json::str(i, "ip").empty() ? json::str(i, "hostname") : json::str(i, "ip"));
  cells = {name_of(o),
           or_none(json::str(o, {"spec", "ingressClassName"})),
           hosts.empty() ? "*" : some(hosts, 3),
           join(addresses, ","),
           list_of(json::find(o, "spec"), "tls").empty() ? "80" : "80, 443",
           age_of(o, now)};
}

constexpr Column kIngressClass[] = {kName, {"Controller"}, {"Parameters"}, {"Age"}};
void ingress_class(const Json& o, WallTime now, Json& cells) {
  const Json& p = json::find(o, {"spec", "parameters"});
  std::string text = "<none>";
  if (p.is_object()) {
    std::string group = json::str(p, "apiGroup");
    text = json::str(p, "kind") + (group.empty() ? "" : "." + group) + "/" + json::str(p, "name");
  }
  cells = {name_of(o), json::str(o, {"spec", "controller"}), text, age_of(o, now)};
}

constexpr Column kAddress[] = {kName, {"ParentRef"}};
void ip_address_row(const Json& o, WallTime, Json& cells) {
  std::vector<std::string> parts;
  for (const char* key : {"group", "resource", "namespace", "name"})
    if (std::string part = json::str(o, {"spec", "parentRef", key}); !part.empty()) parts.push_back(std::move(part));
  cells = {name_of(o), or_none(join(parts, "/"))};
}

constexpr Column kServiceCidr[] = {kName, {"CIDRs"}, {"Age"}};
void service_cidr_row(const Json& o, WallTime now, Json& cells) {
  std::vector<std::string> ranges;
  for (const Json& range : list_of(json::find(o, "spec"), "cidrs"))
    if (range.is_string()) ranges.push_back(range.get<std::string>());
  cells = {name_of(o), join(ranges, ","), age_of(o, now)};
}

constexpr Column kPolicy[] = {kName, {"Pod-Selector"}, {"Age"}};
void network_policy_row(const Json& o, WallTime now, Json& cells) {
  cells = {name_of(o), selector_text(json::find(o, {"spec", "podSelector"})), age_of(o, now)};
}

constexpr Column kSlice[] = {kName, {"AddressType"}, {"Ports"}, {"Endpoints"}, {"Age"}};
void endpoint_slice(const Json& o, WallTime now, Json& cells) {
  std::vector<std::string> ports, addresses;
  for (const auto& p : list_of(o, "ports"))
    ports.push_back(json::find(p, "port").is_number() ? std::to_string(json::integer(p, "port"))
                    : json::str(p, "name").empty()    ? "*"
                                                      : json::str(p, "name"));
  for (const auto& e : list_of(o, "endpoints"))
    for (const auto& a : list_of(e, "addresses"))
      if (a.is_string()) addresses.push_back(a.get<std::string>());
  auto text = [](const std::vector<std::string>& v) { return v.empty() ? std::string("<unset>") : some(v, 3); };
  cells = {name_of(o), json::str(o, "addressType"), text(ports), text(addresses), age_of(o, now)};
}

constexpr Column kBinding[] = {kName,
                               {"Role"},
                               {"Age"},
                               {"Users", "string", "", 1},
                               {"Groups", "string", "", 1},
                               {"ServiceAccounts", "string", "", 1}};
void role_binding(const Json& o, WallTime now, Json& cells) {
  std::vector<std::string> users, groups, accounts;
  for (const auto& s : list_of(o, "subjects")) {
    std::string kind = json::str(s, "kind"), name = json::str(s, "name");
    if (kind == "User") users.push_back(name);
    else if (kind == "Group") groups.push_back(name);
    else if (kind == "ServiceAccount") accounts.push_back(json::str(s, "namespace") + "/" + name);
  }
  cells = {name_of(o),         json::str(o, {"roleRef", "kind"}) + "/" + json::str(o, {"roleRef", "name"}),
           age_of(o, now),     join(users, ", "),
           join(groups, ", "), join(accounts, ", ")};
}

constexpr Column kCreated[] = {kName, {"Created At", "dateTime"}};
void created(const Json& o, WallTime, Json& cells) {
  cells = {name_of(o), json::str(o, {"metadata", "creationTimestamp"})};
}

constexpr Column kRequest[] = {kName, {"Age"}, {"SignerName"}, {"Requestor"}, {"RequestedDuration"}, {"Condition"}};
void signing_request(const Json& o, WallTime now, Json& cells) {
  std::string text;
  for (const auto& c : list_of(json::find(o, "status"), "conditions"))
    text += (text.empty() ? "" : ",") + json::str(c, "type");
  if (text.empty()) text = "Pending";
  if (!json::str(o, {"status", "certificate"}).empty()) text += ",Issued";
  const Json& duration = json::find(o, {"spec", "expirationSeconds"});
  cells = {name_of(o),
           age_of(o, now),
           json::str(o, {"spec", "signerName"}),
           json::str(o, {"spec", "username"}),
           duration.is_number() ? human_duration(seconds(duration.get<int64_t>())) : "<none>",
           text};
}

constexpr Column kTrustBundle[] = {kName, {"SignerName"}};
void trust_bundle_row(const Json& o, WallTime, Json& cells) {
  cells = {name_of(o), or_none(json::str(o, {"spec", "signerName"}))};
}

constexpr Column kPodCertificate[] = {kName,          {"PodName"}, {"ServiceAccountName"},       {"NodeName"},
                                      {"SignerName"}, {"State"},   {"UnverifiedUserAnnotations"}};
void pod_certificate_row(const Json& o, WallTime, Json& cells) {
  cells.push_back(name_of(o));
  for (const char* key : {"podName", "serviceAccountName", "nodeName", "signerName"})
    cells.push_back(json::str(o, {"spec", key}));
  cells.push_back(json::str(pod_certificates::decision_of(o), "type", "Pending"));
  cells.push_back(labels_text(json::find(o, {"spec", "unverifiedUserAnnotations"})));
}

constexpr Column kLease[] = {kName, {"Holder"}, {"Age"}};
void lease(const Json& o, WallTime now, Json& cells) {
  cells = {name_of(o), json::str(o, {"spec", "holderIdentity"}), age_of(o, now)};
}

constexpr Column kStorage[] = {
    kName, {"Provisioner"}, {"ReclaimPolicy"}, {"VolumeBindingMode"}, {"AllowVolumeExpansion", "boolean"}, {"Age"}};
void storage_class(const Json& o, WallTime now, Json& cells) {
  std::string name = name_of(o);
  if (json::str(o, {"metadata", "annotations", "storageclass.kubernetes.io/is-default-class"}) == "true")
    name += " (default)";
  cells = {name,
           json::str(o, "provisioner"),
           json::str(o, "reclaimPolicy", "Delete"),
           json::str(o, "volumeBindingMode", "Immediate"),
           json::boolean(o, "allowVolumeExpansion"),
           age_of(o, now)};
}

constexpr Column kPriority[] = {
    kName, {"Value", "integer"}, {"Global-Default", "boolean"}, {"Age"}, {"PreemptionPolicy"}};
void priority_class(const Json& o, WallTime now, Json& cells) {
  cells = {name_of(o), json::integer(o, "value"), json::boolean(o, "globalDefault"), age_of(o, now),
           json::str(o, "preemptionPolicy", "PreemptLowerPriority")};
}

constexpr Column kRuntime[] = {kName, {"Handler"}, {"Age"}};
void runtime_class(const Json& o, WallTime now, Json& cells) {
  cells = {name_of(o), json::str(o, "handler"), age_of(o, now)};
}

constexpr Column kWebhooks[] = {kName, {"Webhooks", "integer"}, {"Age"}};
void webhooks_row(const Json& o, WallTime now, Json& cells) {
  cells = {name_of(o), list_of(o, "webhooks").size(), age_of(o, now)};
}

constexpr Column kApiService[] = {kName, {"Service"}, {"Available"}, {"Age"}};
void api_service(const Json& o, WallTime now, Json& cells) {
  const Json& service = json::find(o, {"spec", "service"});
  const Json& available = find_condition(o, "Available");
  std::string text = json::str(available, "status", "Unknown");
  if (text != "True" && !json::str(available, "reason").empty()) text += " (" + json::str(available, "reason") + ")";
  cells = {name_of(o),
           service.is_object() ? json::str(service, "namespace") + "/" + json::str(service, "name") : "Local", text,
           age_of(o, now)};
}

constexpr Column kFlowSchema[] = {kName,   {"PriorityLevel"}, {"MatchingPrecedence"}, {"DistinguisherMethod"},
                                  {"Age"}, {"MissingPL"}};
void flow_schema_row(const Json& o, WallTime now, Json& cells) {
  const Json& spec = json::find(o, "spec");
  cells = {name_of(o),
           json::str(spec, {"priorityLevelConfiguration", "name"}),
           json::integer(spec, "matchingPrecedence"),
           json::str(spec, {"distinguisherMethod", "type"}, "<none>"),
           age_of(o, now),
           json::str(find_condition(o, "Dangling"), "status", "?")};
}

constexpr Column kPriorityLevel[] = {
    kName, {"Type"}, {"NominalConcurrencyShares"}, {"Queues"}, {"HandSize"}, {"QueueLengthLimit"}, {"Age"}};
void priority_level_row(const Json& o, WallTime now, Json& cells) {
  const Json& limited = json::find(o, {"spec", "limited"});
  const Json& queuing = json::find(limited, {"limitResponse", "queuing"});
  auto number = [](const Json& object, const char* key) {
    const Json& value = json::find(object, key);
    return value.is_null() ? Json("<none>") : value;
  };
  cells = {name_of(o),
           json::str(o, {"spec", "type"}),
           number(limited, "nominalConcurrencyShares"),
           number(queuing, "queues"),
           number(queuing, "handSize"),
           number(queuing, "queueLengthLimit"),
           age_of(o, now)};
}

}  // namespace

constinit const Table ingress_table = {kIngress, ingress_row};
constinit const Table ingress_class_table = {kIngressClass, ingress_class};
constinit const Table ip_address_table = {kAddress, ip_address_row};
constinit const Table service_cidr_table = {kServiceCidr, service_cidr_row};
constinit const Table network_policy_table = {kPolicy, network_policy_row};
constinit const Table endpoint_slice_table = {kSlice, endpoint_slice};
constinit const Table role_binding_table = {kBinding, role_binding};
constinit const Table created_table = {kCreated, created};
constinit const Table signing_request_table = {kRequest, signing_request};
constinit const Table trust_bundle_table = {kTrustBundle, trust_bundle_row};
constinit const Table pod_certificate_table = {kPodCertificate, pod_certificate_row};
constinit const Table lease_table = {kLease, lease};
constinit const Table storage_class_table = {kStorage, storage_class};
constinit const Table priority_class_table = {kPriority, priority_class};
constinit const Table runtime_class_table = {kRuntime, runtime_class};
constinit const Table webhooks_table = {kWebhooks, webhooks_row};
constinit const Table api_service_table = {kApiService, api_service};
constinit const Table flow_schema_table = {kFlowSchema, flow_schema_row};
constinit const Table priority_level_table = {kPriorityLevel, priority_level_row};

}  // namespace skerry::api
