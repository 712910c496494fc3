#include "ops/migrate/packaged.h"

#include <algorithm>
#include <array>

#include "delivery/gitops/charts/helm_charts.h"
#include "kube/api/catalog.h"
#include "net/ingress/registrar.h"

namespace skerry::migrate {
namespace {

struct PackagedObject {
  std::string_view resource;
  std::string_view key;  // A final * matches any suffix.
  std::string_view replacement;
  bool has_addon_label = false;  // A user's own object of that name lacks it.
};
constexpr std::string_view kIngressReplacesTraefik = "The built-in ingress replaces Traefik.";
constexpr std::string_view kMetricsAreBuiltIn = "The metrics API is built in.";
constexpr auto kPackagedObjects = std::to_array<PackagedObject>({
    {"deployments.apps", "kube-system/coredns", "Each node has a built-in DNS server.", true},
    {"deployments.apps", "kube-system/local-path-provisioner", "The storage class local-path is built in.", true},
    {"deployments.apps", "kube-system/metrics-server", kMetricsAreBuiltIn, true},
    {"apiservices.apiregistration.k8s.io", "v1beta1.metrics.k8s.io", kMetricsAreBuiltIn, true},
    {"services", "kube-system/metrics-server", kMetricsAreBuiltIn, true},
    {"endpoints", "kube-system/metrics-server", kMetricsAreBuiltIn, true},
    {"daemonsets.apps", "kube-system/svclb-*", "The load balancer is built in."},
    {"jobs.batch", "kube-system/helm-install-*", "The built-in Helm controller needs no Jobs."},
    {"addons.k3s.cattle.io", "*", "The built-in GitOps applies the files in server/manifests."},
    {"deployments.apps", "kube-system/traefik", kIngressReplacesTraefik},
    {"helmcharts.helm.cattle.io", "kube-system/traefik", kIngressReplacesTraefik},
    {"services", "kube-system/traefik", kIngressReplacesTraefik},
    {"endpoints", "kube-system/traefik", kIngressReplacesTraefik},
    {"secrets", "kube-system/sh.helm.release.v1.traefik.v*", kIngressReplacesTraefik},
    {"ingressclasses.networking.k8s.io", "traefik", kIngressReplacesTraefik},
});

bool is_traefik_group(std::string_view group) { return group == "traefik.io" || group == "traefik.containo.us"; }

bool has_packaged_traefik(const ClusterFacts& cluster) {
  const Json chart = cluster.find(gitops::helm_charts_gvr(), "kube-system/traefik");
  return json::str(chart, {"spec", "chart"}).find("/static/charts/") != std::string::npos &&
         json::find(chart, {"metadata", "labels"}).contains(kAddonLabel);
}

// The built-in ingress has neither Traefik's values, nor its Service with an address from another load balancer.
bool is_traefik_customized(const ClusterFacts& cluster) {
  if (!cluster.find(gitops::helm_chart_configs_gvr(), "kube-system/traefik").is_null()) return true;
  const auto is_service_lb = [](const api::ObjectPtr& set) {
    return set->key().starts_with("kube-system/svclb-traefik");
  };
  if (std::ranges::none_of(cluster.objects(api::kDaemonSets), is_service_lb)) return true;
  const auto names_service = [](const api::ObjectPtr& object) {
    const Bytes text = object->bytes();
    return text->find("traefik.kube-system") != std::string::npos;
  };
  return std::ranges::any_of(cluster.objects(api::kConfigMaps), names_service) ||
         std::ranges::any_of(cluster.objects(api::kPods), names_service);
}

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
  return has_packaged_traefik(cluster) && !is_traefik_customized(cluster);
}

bool keeps_traefik(const ClusterFacts& cluster) {
  return has_packaged_traefik(cluster) && !can_replace_traefik(cluster);
}

bool is_k3s_finalizer(std::string_view name) {
  return name == "wrangler.cattle.io/node" || name == "wrangler.cattle.io/managed-etcd-controller" ||
         name == "wrangler.cattle.io/on-helm-chart-remove" || name == "service.kubernetes.io/load-balancer-cleanup";
}

bool is_recreated(const api::Gvr& gvr, const api::Object& object) {
  const auto has_label = [&](const char* name) { return api::find_label(object.meta().labels, name) != nullptr; };
  const std::string resource = gvr.group_resource();
  if (resource == "customresourcedefinitions.apiextensions.k8s.io")
    return object.key() == "helmcharts.helm.cattle.io" || object.key() == "helmchartconfigs.helm.cattle.io";
  if (resource == "ipaddresses.networking.k8s.io")
    return json::str(object.json(), {"spec", "parentRef", "resource"}) == "services";
  return (resource == "apiservices.apiregistration.k8s.io" && has_label("kube-aggregator.kubernetes.io/automanaged")) ||
         (resource == "leases.coordination.k8s.io" && has_label("apiserver.kubernetes.io/identity"));
}

std::string_view replacement_of(const ClusterFacts& cluster, const api::Gvr& gvr, const api::Object& object) {
  const std::string resource = gvr.group_resource();
  for (const PackagedObject& packaged : kPackagedObjects)
    if (packaged.resource == resource && matches_key(packaged.key, object.key()) &&
        (!packaged.has_addon_label || api::find_label(object.meta().labels, kAddonLabel) != nullptr))
      return packaged.replacement != kIngressReplacesTraefik || can_replace_traefik(cluster) ? packaged.replacement
                                                                                             : "";
  return "";
}

}  // namespace skerry::migrate
