#include "kube/api/quota.h"

#include <algorithm>
#include <map>
#include <vector>

#include "kube/api/devices.h"
#include "kube/api/extended_resources.h"
#include "kube/api/pod_resize.h"
#include "kube/api/selector.h"
#include "lib/base/clock.h"
#include "lib/base/strings.h"

namespace skerry::api {
namespace {

constexpr std::string_view kCount = "count/", kRequests = "requests.", kLimits = "limits.";
constexpr std::string_view kOfClass = ".storageclass.storage.k8s.io/";
constexpr std::string_view kOfDeviceClass = ".deviceclass.resource.k8s.io/devices",
                           kDeviceClaims = "resourceclaims.resource.k8s.io";

// Limits on their number have a short name as well.
bool has_short_count(std::string_view resource) {
  return resource == "configmaps" || resource == "persistentvolumeclaims" || resource == "replicationcontrollers" ||
         resource == "resourcequotas" || resource == "secrets" || resource == "services";
}

bool is_plain_compute(std::string_view name) {
  return name == "cpu" || name == "memory" || name == "ephemeral-storage";
}

// Is it an amount that containers ask for: "cpu", "limits.memory", "requests.example.com/gpu"?
bool is_compute(std::string_view name) {
  if (name.starts_with(kLimits)) return is_plain_compute(name.substr(kLimits.size()));
  if (name.starts_with(kRequests)) {
    name.remove_prefix(kRequests.size());
    if (name.find('/') != std::string_view::npos)
      return name.starts_with(kDeviceClassResourcePrefix) || name.find("kubernetes.io/") == std::string_view::npos;
  }
  return is_plain_compute(name) || name.starts_with("hugepages-");
}

// Of one container, or of all of a pod.
ResourceAmounts compute_usage(const ResourceAmounts& requests, const ResourceAmounts& limits) {
  ResourceAmounts usage;
  for (const auto& [name, amount] : requests) {
    if (is_plain_compute(name) || name.starts_with("hugepages-")) usage[name] = amount;
    if (is_compute(std::string(kRequests) + name)) usage[std::string(kRequests) + name] = amount;
  }
  for (const auto& [name, amount] : limits)
    if (is_plain_compute(name)) usage[std::string(kLimits) + name] = amount;
  return usage;
}

void add_service(const Json& spec, ResourceAmounts& usage) {
  const std::string type = json::str(spec, "type");
  const Json& ports = json::list_of(spec, "ports");
  int64_t on_nodes = 0;
  if (type == "NodePort" || type == "LoadBalancer") on_nodes = static_cast<int64_t>(ports.size());
  if (type == "LoadBalancer" && !json::boolean(spec, "allocateLoadBalancerNodePorts", true))
    on_nodes =
        std::count_if(ports.begin(), ports.end(), [](const Json& p) { return json::integer(p, "nodePort") != 0; });
  usage["services.nodeports"] = Quantity::units(on_nodes);
  usage["services.loadbalancers"] = Quantity::units(type == "LoadBalancer" ? 1 : 0);
}

void add_claim(const Json& claim, ResourceAmounts& usage) {
  Quantity storage = Quantity::from_json(json::find(claim, {"spec", "resources", "requests", "storage"}));
  if (const auto allocated = Quantity::from_json(json::find(claim, {"status", "allocatedResources", "storage"}));
      allocated > storage)
    storage = allocated;
  usage["requests.storage"] = storage;
  const std::string older = json::str(claim, {"metadata", "annotations", "volume.beta.kubernetes.io/storage-class"});
  const std::string name = older.empty() ? json::str(claim, {"spec", "storageClassName"}) : older;
  if (name.empty()) return;
  usage[name + std::string(kOfClass) + "requests.storage"] = storage;
  usage[name + std::string(kOfClass) + "persistentvolumeclaims"] = Quantity::units(1);
}

// The most that it may come to: of alternatives the largest of each class, and for "all" what a claim can hold.
void add_device_claim(const Json& claim, ResourceAmounts& usage) {
  for (const Json& request : json::list_of(json::find(claim, {"spec", "devices"}), "requests")) {
    std::map<std::string, int64_t> most;
    const auto consider = [&](const Json& wish) {
      int64_t& count = most[json::str(wish, "deviceClassName")];
      count = std::max(count, json::str(wish, "allocationMode") == "All" ? 32 : json::integer(wish, "count"));
    };
    if (request.contains("exactly")) consider(request["exactly"]);
    for (const Json& wish : json::list_of(request, "firstAvailable")) consider(wish);
    for (const auto& [name, count] : most) usage[name + std::string(kOfDeviceClass)] += Quantity::units(count);
  }
}

// Devices count under the extended resource names of their classes too, unless the claim's pod is charged for them.
void add_extended_names(const Json& claim, const QuotaLookup& lookup, ResourceAmounts& usage) {
  ResourceAmounts devices;
  for (const auto& [name, count] : usage) {
    if (!name.ends_with(kOfDeviceClass)) continue;
    const std::string class_name = name.substr(0, name.size() - kOfDeviceClass.size());
    devices[std::string(kDeviceClassResourcePrefix) + class_name] += count;
    const ObjectPtr found = lookup(kDeviceClasses, class_name);
    if (const std::string other = found ? json::str(found->json(), {"spec", "extendedResourceName"}) : "";
        !other.empty())
      devices[other] += count;
  }
  const Meta meta = parse_meta(claim);
  if (const std::string name = pod_of_extended_claim(meta); !name.empty()) {
    const ObjectPtr pod = lookup(kPods, name);
    if (pod && pod->meta().uid == meta.controller()->uid)
      for (const auto& [resource, count] : pod_requests(pod->json())) devices[resource] -= count;
  }
  for (const auto& [name, count] : devices)
    if (count > Quantity()) usage[std::string(kRequests) + name] = count;
}

// All that an object uses, whatever a quota limits.
ResourceAmounts full_usage(std::string_view resource, const Json& object, int64_t now_s) {
  const Quantity one = Quantity::units(1);
  ResourceAmounts usage;
  if (resource == "pods" && is_charged_as_running(object, now_s)) {
    usage = compute_usage(pod_requests(object), pod_limits(object));
    if (json::integer(object, {"metadata", "generation"}) > 1) {  // what it gives up is free when its node says so
      const Json sized = pod_as_sized(object);
      for (const auto& [name, amount] : compute_usage(pod_requests(sized), pod_limits(sized)))
        usage[name] = std::max(usage[name], amount);
    }
    usage["pods"] = one;
  }
  if (resource == "services") add_service(json::find(object, "spec"), usage);
  if (resource == "persistentvolumeclaims") add_claim(object, usage);
  if (resource == kDeviceClaims) add_device_claim(object, usage);
  if (has_short_count(resource)) usage[std::string(resource)] = one;
  usage[std::string(kCount).append(resource)] = one;
  return usage;
}

bool reaches_other_namespaces(const Json& pod) {
  for (const char* kind : {"podAffinity", "podAntiAffinity"}) {
    const Json& affinity = json::find(pod, {"spec", "affinity", kind});
    auto reaches = [](const Json& term) {
      return !json::list_of(term, "namespaces").empty() || json::find(term, "namespaceSelector").is_object();
    };
    for (const Json& term : json::list_of(affinity, "requiredDuringSchedulingIgnoredDuringExecution"))
      if (reaches(term)) return true;
    for (const Json& weighted : json::list_of(affinity, "preferredDuringSchedulingIgnoredDuringExecution"))
      if (reaches(json::find(weighted, "podAffinityTerm"))) return true;
  }
  return false;
}

// Does one of the classes that the object names meet an entry of scopeSelector?
bool has_class(const std::set<std::string>& classes, const std::string& operation, const Json& values) {
  const bool listed = std::any_of(values.begin(), values.end(), [&](const Json& v) {
    return v.is_string() && classes.contains(v.get_ref<const std::string&>());
  });
  if (operation == "Exists") return !classes.empty();
  if (operation == "DoesNotExist") return classes.empty();
  if (operation == "In") return listed;
  return classes.empty() || std::any_of(classes.begin(), classes.end(), [&](const std::string& name) {
           return std::find(values.begin(), values.end(), name) == values.end();
         });
}

bool is_in_scope(std::string_view resource, const Json& object, const std::string& scope, const std::string& operation,
                 const Json& values) {
  auto classes = [&](std::initializer_list<std::initializer_list<std::string_view>> paths) {
    std::set<std::string> names;
    for (auto path : paths)
      if (std::string name = json::str(object, path); !name.empty()) names.insert(std::move(name));
    return names;
  };
  if (resource == "persistentvolumeclaims" && scope == "VolumeAttributesClass")
    return has_class(classes({{"spec", "volumeAttributesClassName"},
                              {"status", "currentVolumeAttributesClassName"},
                              {"status", "modifyVolumeStatus", "targetVolumeAttributesClassName"}}),
                     operation, values);
  if (resource != "pods") return false;
  const bool ends = json::integer(object, {"spec", "activeDeadlineSeconds"}, -1) >= 0;
  if (scope == "Terminating") return ends;
  if (scope == "NotTerminating") return !ends;
  if (scope == "BestEffort") return pod_qos_class(object) == "BestEffort";
  if (scope == "NotBestEffort") return pod_qos_class(object) != "BestEffort";
  if (scope == "CrossNamespacePodAffinity") return reaches_other_namespaces(object);
  return scope == "PriorityClass" && has_class(classes({{"spec", "priorityClassName"}}), operation, values);
}

bool takes_in(const Json& quota, std::string_view resource, const Json& object) {
  const Json &spec = json::find(quota, "spec"), none = Json::array();
  for (const Json& scope : json::list_of(spec, "scopes"))
    if (!is_in_scope(resource, object, scope.is_string() ? scope.get<std::string>() : "", "Exists", none)) return false;
  for (const Json& one : json::list_of(json::find(spec, "scopeSelector"), "matchExpressions"))
    if (!is_in_scope(resource, object, json::str(one, "scopeName"), json::str(one, "operator"),
                     json::list_of(one, "values")))
      return false;
  return true;
}

// Where a quota limits processors or memory, every container has to say what it takes: "limits.cpu for: a,b; ...".
std::string unsaid(const Json& hard, const Json& pod) {
  if (!json::object_or_empty(json::find(pod, {"spec", "resources"})).empty()) return "";
  std::map<std::string, std::set<std::string>> missing;
  for (const char* list : {"containers", "initContainers"})
    for (const Json& container : json::list_of(json::find(pod, "spec"), list)) {
      const ResourceAmounts said = compute_usage(amounts_from_json(json::find(container, {"resources", "requests"})),
                                                 amounts_from_json(json::find(container, {"resources", "limits"})));
      for (const char* name : {"cpu", "memory", "requests.cpu", "requests.memory", "limits.cpu", "limits.memory"})
        if (hard.contains(name) && !said.contains(name)) missing[name].insert(json::str(container, "name"));
    }
  std::string text;
  for (const auto& [name, containers] : missing)
    text += (text.empty() ? "" : "; ") + name + " for: " + join({containers.begin(), containers.end()}, ",");
  return text;
}

// "cpu=2,pods=10"
std::string text_of(const ResourceAmounts& amounts, const ResourceAmounts& names) {
  std::string text;
  for (const auto& [name, unused] : names)
    if (auto it = amounts.find(name); it != amounts.end())
      text += (text.empty() ? "" : ",") + name + "=" + it->second.to_string();
  return text;
}

}  // namespace

std::set<std::string> counted_by_quota(const Json& hard) {
  std::set<std::string> resources;
  for (const auto& [name, amount] : json::object_or_empty(hard).items()) {
    if (name.starts_with(kCount)) resources.insert(name.substr(kCount.size()));
    else if (name.ends_with(kOfDeviceClass)) resources.emplace(kDeviceClaims);
    else if (name == "pods" || is_compute(name)) resources.insert("pods");
    else if (name.starts_with("services")) resources.insert("services");
    else if (name == "requests.storage" || name.find(kOfClass) != std::string::npos)
      resources.insert("persistentvolumeclaims");
    else if (has_short_count(name)) resources.insert(name);
    if (is_compute(name) && name.find('/') != std::string::npos) resources.emplace(kDeviceClaims);
  }
  return resources;
}

bool quota_looks_into(std::string_view resource) {
  return resource == "pods" || resource == "services" || resource == "persistentvolumeclaims" ||
         resource == kDeviceClaims;
}

// One that should have gone (its node is lost) does not keep others from taking its place.
std::optional<int64_t> charged_until_s(const Json& pod) {
  const auto due = parse_rfc3339(json::str(pod, {"metadata", "deletionTimestamp"}));
  if (!due) return std::nullopt;
  const int64_t grace = json::integer(pod, {"metadata", "deletionGracePeriodSeconds"});
  return std::chrono::floor<std::chrono::seconds>(*due).time_since_epoch().count() + grace;
}

bool is_charged_as_running(const Json& pod, int64_t now_s) {
  return !is_pod_terminal(pod) && charged_until_s(pod).value_or(now_s) >= now_s;
}

ResourceAmounts quota_usage(const Json& quota, std::string_view resource, const Json& object, int64_t now_s,
                            const QuotaLookup& lookup) {
  const Json& hard = json::object_or_empty(json::find(quota, {"status", "hard"}));
  if (!takes_in(quota, resource, object)) return {};
  ResourceAmounts usage = full_usage(resource, object, now_s);
  if (resource == kDeviceClaims && lookup) add_extended_names(object, lookup, usage);
  std::erase_if(usage, [&](const auto& item) { return !hard.contains(item.first); });
  return usage;
}

Result<std::optional<Json>> charge_quota(const Json& quota, const QuotaCharge& charge) {
  const Json& hard = json::object_or_empty(json::find(quota, {"status", "hard"}));
  const std::string name = json::str(quota, {"metadata", "name"});
  auto refuse = [](const std::string& why) { return Error(Reason::kForbidden, why); };
  if (charge.after && !charge.before && charge.resource == "pods" && takes_in(quota, charge.resource, *charge.after))
    if (std::string missing = unsaid(hard, *charge.after); !missing.empty())
      return refuse("failed quota: " + name + ": must specify " + missing);

  ResourceAmounts was, is;
  // A deleted claim's pod or class may be gone, so what it was charged under their names is left to the next count.
  const QuotaLookup lookup = charge.after ? charge.lookup : nullptr;
  if (charge.before) was = quota_usage(quota, charge.resource, *charge.before, charge.now_s, lookup);
  if (charge.after) is = quota_usage(quota, charge.resource, *charge.after, charge.now_s, lookup);
  const ResourceAmounts used = amounts_from_json(json::find(quota, {"status", "used"}));
  ResourceAmounts then = used, more, exceeded;
  for (const auto& [what, amount] : is) {
    const Quantity extra = amount - was[what];
    then[what] += extra;
    if (!(extra > Quantity())) continue;
    more[what] = extra;
    if (then[what] > Quantity::from_json(hard[what])) exceeded[what] = extra;
  }
  // A node may always tell what a pod has.
  const bool only_told = charge.resource == "pods" && charge.before && charge.after &&
                         !is_pod_terminal(*charge.before) &&
                         json::find(*charge.before, "spec") == json::find(*charge.after, "spec");
  if (!exceeded.empty() && !only_told)
    return refuse("exceeded quota: " + name + ", requested: " + text_of(more, exceeded) +
                  ", used: " + text_of(used, exceeded) + ", limited: " + text_of(amounts_from_json(hard), exceeded));
  for (const auto& [what, amount] : was)
    if (!is.contains(what)) then[what] -= amount;
  if (then == used) return std::optional<Json>();
  Json written = Json::object();
  for (const auto& [what, amount] : then) written[what] = (amount.negative() ? Quantity() : amount).to_string();
  return std::optional<Json>(std::move(written));
}

}  // namespace skerry::api
