#include "kube/api/api_service.h"

#include "kube/api/catalog.h"
#include "lib/base/strings.h"

namespace skerry::api {
namespace {

struct GroupPriority {
  std::string_view group;
  int64_t priority;
};

// As Kubernetes has them: clients that know a resource by its name alone take the first group that has it.
constexpr GroupPriority kGroupPriorities[] = {
    {"", 18000},
    {"apps", 17800},
    {"events.k8s.io", 17750},
    {"authentication.k8s.io", 17700},
    {"authorization.k8s.io", 17600},
    {"autoscaling", 17500},
    {"batch", 17400},
    {"certificates.k8s.io", 17300},
    {"networking.k8s.io", 17200},
    {"policy", 17100},
    {"rbac.authorization.k8s.io", 17000},
    {"storage.k8s.io", 16800},
    {"admissionregistration.k8s.io", 16700},
    {"apiextensions.k8s.io", 16700},
    {"scheduling.k8s.io", 16600},
    {"coordination.k8s.io", 16500},
    {"node.k8s.io", 16300},
    {"discovery.k8s.io", 16200},
    {"flowcontrol.apiserver.k8s.io", 16100},
    {"resource.k8s.io", 15900},
};

}  // namespace

DiscoveryPriority discovery_priority(std::string_view group, std::string_view version) {
  if (group == "apiregistration.k8s.io") return {20000, 15};  // has no APIService, and is always first
  for (const GroupPriority& known : kGroupPriorities) {
    if (known.group != group) continue;
    if (group.empty()) return {known.priority, 1};
    if (group == "autoscaling" && version == "v2") return {known.priority, 30};
    return {known.priority, version.find("beta") != std::string_view::npos ? 9 : 15};
  }
  return {};
}

Json local_api_service(std::string_view group, std::string_view version) {
  const DiscoveryPriority priority = discovery_priority(group, version);
  const bool custom = priority.group == DiscoveryPriority().group;
  Json spec = {{"version", version}, {"groupPriorityMinimum", priority.group}, {"versionPriority", priority.version}};
  if (!group.empty()) spec["group"] = group;
  return {{"apiVersion", "apiregistration.k8s.io/v1"},
          {"kind", "APIService"},
          {"metadata",
           {{"name", std::string(version) + "." + std::string(group)},
            {"labels", {{kAutoManaged, custom ? "true" : "onstart"}}}}},
          {"spec", std::move(spec)}};
}

std::pair<std::string_view, std::string_view> split_api_service_name(std::string_view name) {
  const size_t dot = name.find('.');
  if (dot == std::string_view::npos) return {"", name};
  return {name.substr(dot + 1), name.substr(0, dot)};
}

std::optional<RemoteApi> remote_api(const Json& object) {
  const Json& spec = json::find(object, "spec");
  const Json& service = json::find(spec, "service");
  if (!service.is_object()) return std::nullopt;
  RemoteApi api;
  api.group = json::str(spec, "group");
  api.version = json::str(spec, "version");
  api.ns = json::str(service, "namespace");
  api.service = json::str(service, "name");
  api.port = static_cast<int>(json::integer(service, "port", 443));
  api.ca_pem = base64_decode(json::str(spec, "caBundle")).value_or("");
  api.insecure = json::boolean(spec, "insecureSkipTLSVerify");
  api.priority = {json::integer(spec, "groupPriorityMinimum"), json::integer(spec, "versionPriority")};
  for (const auto& condition : json::array_or_empty(json::find(object, {"status", "conditions"})))
    if (json::str(condition, "type") == "Available") api.available = json::str(condition, "status") == "True";
  return api;
}

}  // namespace skerry::api
