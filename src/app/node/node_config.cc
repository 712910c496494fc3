#include "app/node/node_config.h"

#include <memory>
#include <utility>

#include "app/config/module_settings.h"
#include "app/config/resource_settings.h"
#include "app/config/runtime_settings.h"
#include "app/config/settings.h"
#include "app/config/uplink_account.h"
#include "app/config/uplink_settings.h"
#include "app/node/lifecycle.h"
#include "app/node/sealing.h"
#include "embedded/version.h"
#include "kube/api/autonomy.h"
#include "kube/api/local_path.h"
#include "kube/api/on_site.h"
#include "kube/api/replication.h"
#include "lib/base/ip_families.h"
#include "lib/base/strings.h"
#include "lib/http/outbound.h"
#include "lib/os/files.h"
#include "net/podnet/links.h"
#include "node/runtime/local_runtime.h"
#include "node/sync/uplink/account.h"
#include "node/volumes/synchronous.h"

namespace skerry::app {

Result<agent::AgentOptions> node_agent_options(const Options& options, const Layout& layout, const NodeConfig& config,
                                               const Clock& clock) {
  agent::AgentOptions o;
  o.node_name = config.name;
  o.node_ip = config.ip;
  o.external_ips = texts_of(network::addresses_in(options.text("node-external-ip")));
  o.hostname = config.name;
  o.data_dir = layout.agent_dir();
  o.run_dir = layout.run_dir;
  o.log_dir = options.text("log-dir");
  o.root_cgroup = runtime::root_cgroup(layout.runtime_instance());
  const std::string usual_kubelet_dir = layout.instance.empty() ? "/var/lib/kubelet" : layout.data_dir + "/kubelet";
  o.kubelet_dir = clean_path(options.text("kubelet-dir").empty() ? usual_kubelet_dir : options.text("kubelet-dir"));
  const std::string manifests = options.text("pod-manifest-path");
  o.static_pod_dir = manifests.empty() ? o.data_dir + "/pod-manifests" : absolute_folder(manifests);
  if (manifests.empty()) (void)os::make_dirs(o.static_pod_dir, 0700);
  o.instance = layout.instance;
  o.has_conventional_names = os::exists(layout.conventional_names_marker());
  o.cluster_ranges = config.identity.cluster.cluster_cidrs;
  for (const IpRange& range : config.identity.cluster.service_cidrs) o.cluster_ranges.push_back(range);
  if (const auto given = options.list("cni-bin-dir"); !given.empty()) o.cni_bin_dirs = given;
  o.cdi_dirs = options.list("cdi-dir");
  if (o.cdi_dirs.empty()) o.cdi_dirs = {"/etc/cdi", "/var/run/cdi"};
  o.cluster_dns = texts_of(config.identity.cluster.cluster_dns);
  o.cluster_domain = config.identity.cluster.cluster_domain;
  o.resolv_conf = resolv_conf(options);
  o.node_status_period = options.duration("node-status-update-frequency");
  o.beat = config.beat;
  if (agent::UplinkTerms terms = TRY(uplink_terms(options)); terms.budget || terms.hours) {
    o.uplink_account = open_uplink_account(std::move(terms), layout, clock, config.wire_bytes);
    o.uplink_allowance = UplinkAllowance(o.uplink_account);
    if (o.uplink_account->terms().budget && budget_counts_calls(options, layout))
      http::set_uplink_meter(o.uplink_account);
  }
  o.max_pods = options.number("max-pods");
  TRY(take_resource_settings(options, o));
  o.image_gc_high_percent = static_cast<int>(options.number("image-gc-high-threshold"));
  o.image_gc_low_percent = static_cast<int>(options.number("image-gc-low-threshold"));
  o.kubelet_port = static_cast<uint16_t>(options.number("kubelet-port"));
  o.runtime_version = std::string("skerry://") + embedded::kVersion;
  o.node_labels = TRY(node_labels(options));
  for (const auto& [key, value] : runtime_labels(options)) o.node_labels[key] = value;
  const std::string storage = options.text("default-local-storage-path");
  o.node_annotations[api::local_path::kRoot] = storage.empty() ? layout.data_dir + "/storage" : storage;
  o.node_annotations[api::replication::kCapable] = agent::can_hold_synchronous_volumes() ? "true" : "false";
  o.node_annotations.merge(sealing_annotations(options));
  if (const std::string word = options.text("autonomy"); !word.empty()) o.node_annotations[api::kAutonomy] = word;
  const auto on_site = o.node_labels.find(api::on_site::kWanted);
  if (on_site != o.node_labels.end() ? on_site->second == "true" : config.far_from_server)
    o.node_annotations[api::on_site::kWanted] = "true";
  o.seccomp_default = options.flag("seccomp-default");
  o.allowed_unsafe_sysctls = options.list("allowed-unsafe-sysctls");
  o.register_taints = TRY(node_taints(options));
  return o;
}

agent::NetworkSettings node_network_settings(const Options& options, const Layout& layout, const NodeConfig& config) {
  const auto& cluster = config.identity.cluster;
  return {.layout = layout,
          .cluster_cidrs = cluster.cluster_cidrs,
          .service_cidrs = cluster.service_cidrs,
          .cluster_dns = cluster.cluster_dns,
          .path_mtu = static_cast<int>(options.number("path-mtu")),
          .adds_firewall_rules = !options.flag("disable-firewall-rules"),
          .cni_conf_dir = options.text("cni-conf-dir"),
          .proxy_mode = options.text("service-proxy"),
          .policy_engine = options.text("policy-engine"),
          .fitness = config.fitness,
          .request_restart = request_restart};
}

}  // namespace skerry::app
