#include "delivery/gitops/applications/blockers.h"

#include <algorithm>
#include <set>

namespace skerry::gitops {
namespace {

std::set<std::string> addresses_of_service(const Json& object) {
  if (!ObjectId::of(object).is("", "Service")) return {};
  const Json& spec = json::find(object, "spec");
  std::set<std::string> all{json::str(spec, "clusterIP"), std::to_string(json::integer(spec, "healthCheckNodePort"))};
  for (const std::string& ip : json::strings(json::find(spec, "clusterIPs"))) all.insert(ip);
  for (const Json& port : json::list_of(spec, "ports")) all.insert(std::to_string(json::integer(port, "nodePort")));
  for (const char* unset : {"", "0", "None"}) all.erase(unset);
  return all;
}

}  // namespace

bool share_service_address(const Json& a, const Json& b) {
  const std::set<std::string> taken = addresses_of_service(a);
  return std::ranges::any_of(addresses_of_service(b), [&](const std::string& one) { return taken.contains(one); });
}

bool is_long_running_workload(const ObjectId& id) {
  return id.is("apps", "Deployment") || id.is("apps", "StatefulSet") || id.is("apps", "DaemonSet") ||
         id.is("apps", "ReplicaSet") || id.is("argoproj.io", "Rollout") || id.is("", "Pod");
}

bool is_blocked_by_other_pods(std::string_view scheduler_message) {
  constexpr std::string_view kCauses[] = {"Insufficient ", "Too many pods", "free ports", "anti-affinity rules",
                                          "ReadWriteOncePod"};
  return std::ranges::any_of(
      kCauses, [&](std::string_view cause) { return scheduler_message.find(cause) != std::string_view::npos; });
}

bool controls_admission(const ObjectId& id) {
  return id.api_version.starts_with("admissionregistration.k8s.io/") || id.is("", "ResourceQuota") ||
         id.is("", "LimitRange");
}

}  // namespace skerry::gitops
