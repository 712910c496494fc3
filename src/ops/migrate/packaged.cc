#include "ops/migrate/packaged.h"

#include <algorithm>
#include <array>

#include "kube/api/catalog.h"
#include "net/ingress/registrar.h"

namespace skerry::migrate {
namespace {

struct PackagedObject {
  std::string_view resource;
  std::string_view key;  // A final * matches any suffix.
  std::string_view replacement;
};
constexpr std::string_view kIngressReplacesTraefik = "The built-in ingress replaces Traefik.";
constexpr std::string_view kMetricsAreBuiltIn = "The metrics API is built in.";
constexpr auto kPackagedObjects = std::to_array<PackagedObject>({
    {"deployments.apps", "kube-system/coredns", "Each node has a built-in DNS server."},
    {"deployments.apps", "kube-system/local-path-provisioner", "The storage class local-path is built in."},
    {"deployments.apps", "kube-system/metrics-server", kMetricsAreBuiltIn},
    {"apiservices.apiregistration.k8s.io", "v1beta1.metrics.k8s.io", kMetricsAreBuiltIn},
    {"daemonsets.apps", "kube-system/svclb-*", "The load balancer is built in."},
    {"jobs.batch", "kube-system/helm-install-*", "The built-in Helm controller needs no Jobs."},
    {"addons.k3s.cattle.io", "*", "The built-in GitOps applies the files in server/manifests."},
    {"deployments.apps", "kube-system/traefik", kIngressReplacesTraefik},
    {"helmcharts.helm.cattle.io", "kube-system/traefik", kIngressReplacesTraefik},
    {"ingressclasses.networking.k8s.io", "traefik", kIngressReplacesTraefik},
});

bool is_traefik_group(std::string_view group) { return group == "traefik.io" || group == "traefik.containo.us"; }

bool matches_key(std::string_view pattern, std::string_view key) {
  return pattern.ends_with('*') ? key.starts_with(pattern.substr(0, pattern.size() - 1)) : key == pattern;
}

}  // namespace

bool needs_traefik(const api::Gvr& gvr) {
  return is_traefik_group(gvr.group) && std::ranges::count(ingress::traefik_kinds(), gvr) == 0;
}

bool can_replace_traefik(const ClusterFacts& cluster) {
  for (const auto& [api_version, error] : cluster.discovery_errors)
    if (is_traefik_group(api::split_api_version(api_version).first)) return false;
  for (const auto& [name, collection] : cluster.collections)
    if (needs_traefik(collection.gvr) && (!collection.objects.empty() || !collection.error.empty())) return false;
  return !cluster.find(api::kDeployments, "kube-system/traefik").is_null();
}

std::string_view replacement_of(const ClusterFacts& cluster, const api::Gvr& gvr, const api::Object& object) {
  const std::string resource = gvr.group_resource();
  for (const PackagedObject& packaged : kPackagedObjects)
    if (packaged.resource == resource && matches_key(packaged.key, object.key()))
      return packaged.replacement != kIngressReplacesTraefik || can_replace_traefik(cluster) ? packaged.replacement
                                                                                             : "";
  return "";
}

}  // namespace skerry::migrate
