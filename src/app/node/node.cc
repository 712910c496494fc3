#include "app/node/node.h"

#include <cassert>
#include <chrono>
#include <filesystem>
#include <functional>
#include <optional>
#include <utility>
#include <vector>

#include "app/commands/own_server.h"
#include "app/config/cluster_ranges.h"
#include "app/config/image_settings.h"
#include "app/config/module_settings.h"
#include "app/config/private_paths.h"
#include "app/config/proxy_settings.h"
#include "app/config/runtime_settings.h"
#include "app/config/settings.h"
#include "app/config/uplink_settings.h"
#include "app/node/lifecycle.h"
#include "app/node/node_telemetry.h"
#include "app/node/settings_trial.h"
#include "app/node/swapping.h"
#include "app/node/test_pod.h"
#include "app/node/upgrading.h"
#include "kube/api/on_site.h"
#include "kube/api/servers.h"
#include "kube/auth/certificates.h"
#include "kube/client/metrics.h"
#include "lib/base/exposition.h"
#include "lib/base/log.h"
#include "lib/os/files.h"
#include "lib/os/sysinfo.h"
#include "net/podnet/modules.h"
#include "node/common/kubelet_routes.h"
#include "node/peers/routes.h"
#include "node/preflight/host_checks.h"
#include "node/preflight/host_ranges.h"
#include "ops/backup/peers/peer_directory.h"
#include "ops/replace/routes.h"

namespace skerry::app {
namespace {

neighbours::Credentials node_peer_credentials(const NodeIdentity& identity) {
  return {identity.serving.cert_pem, identity.serving.key_pem, identity.kubelet_ca_pem};
}

http::ServerTls kubelet_api_tls(const NodeIdentity& identity) {
  return {identity.serving.cert_pem, identity.serving.key_pem, identity.kubelet_ca_pem};
}

std::unique_ptr<agent::MachineClaim> make_machine_claim(const NodeConfig& config, client::Client& uplink,
                                                        const Clock& clock) {
  if (!config.on_duplicate) return nullptr;
  return std::make_unique<agent::MachineClaim>(
      uplink, clock,
      agent::MachineClaim::Options{config.name, os::running_machine_id(), config.is_outranked, config.on_duplicate,
                                   config.is_impaired});
}

}  // namespace

Result<std::unique_ptr<NodeProcess>> NodeProcess::start(const Options& options, const Layout& layout, NodeConfig config,
                                                        client::Client& uplink, os::HostWatch& host,
                                                        const Clock& clock) {
  std::unique_ptr<NodeProcess> node(new NodeProcess(options, layout, std::move(config), uplink, host, clock));
  Status status = node->prepare_host();
  if (status) status = node->create_components();
  if (status) status = node->start_components();
  if (status) return node;

  node.reset();
  // A missing requirement of the host is the likely cause.
  auto findings = check_host(host_context(options, true));
  std::erase_if(findings, [](const auto& finding) { return !finding.stops(); });
  log_findings(findings);
  return status.error();
}

NodeProcess::NodeProcess(const Options& options, const Layout& layout, NodeConfig config, client::Client& uplink,
                         os::HostWatch& host, const Clock& clock)
    : options_(options),
      layout_(layout),
      config_(std::move(config)),
      machine_claim_(make_machine_claim(config_, uplink, clock)),
      uplink_(machine_claim_ ? *machine_claim_ : uplink),
      host_(host),
      clock_(clock) {
  assert(config_.uplink_state && config_.servers);
  if (machine_claim_) machine_claim_->set_address(config_.ip);
}

Status NodeProcess::prepare_host() const {
  const auto& cluster = config_.identity.cluster;
  exempt_cluster_from_proxy(cluster);
  // The OOM killer must choose pods first, even guaranteed ones. Shims inherit this score, and containers set their
  // own.
  (void)os::write_existing("/proc/self/oom_score_adj", "-999");
  // A node that has run before starts despite an overlap, and the host's network takes precedence.
  if (config_.far_from_server && !os::exists(layout_.agent_dir() + "/mirror.db"))
    TRY(check_host_is_outside(options_.text("cni-conf-dir").empty() ? cluster.cluster_cidrs : std::vector<IpRange>(),
                              cluster.service_cidrs, resolv_conf(options_)));
  // A host on which a node has run may have rules for the earlier names of the pods' interfaces. It may also roll back
  // to a release that knows only those names, and the earlier paths of tmpfs mounts.
  if (!os::exists(layout_.agent_dir() + "/mirror.db") && !os::exists(layout_.network_dir() + "/addresses") &&
      !os::exists(layout_.network_dir() + "/addresses6"))
    TRY(os::write_file_atomic(layout_.conventional_names_marker(), "", 0600));
  network::load_modules();
  return {};
}

Status NodeProcess::create_components() {
  agent::AgentOptions settings = TRY(node_agent_options(options_, layout_, config_, clock_));
  metrics_ = settings.metrics;
  record_certificates(config_.identity);
  measured_uplink_ = std::make_unique<client::MeasuredClient>(uplink_, metrics_->series());
  TRY(create_runtime(settings.uplink_allowance));
  core_ = TRY(agent::NodeCore::open(std::move(settings), *runtime_, *measured_uplink_, clock_, components_));
  core_->store().begin_loading();
  watch_cluster();
  create_peers();
  network_ = std::make_unique<agent::NodeNetwork>(node_network_settings(options_, layout_, config_), *core_, uplink_);
  signatures_ = std::make_unique<agent::SignatureGate>(
      agent::SignatureGate::Parts{*runtime_, *image_puller_, core_->mirror(), core_->store(), core_->events().kubelet(),
                                  core_->pulls(), options_.text("private-registry"), registry_options(options_)});
  agent_ = std::make_unique<agent::Agent>(*core_, *network_, signatures_.get());
  create_image_folder();
  create_node_backup();
  create_local_changes();
  // No component may start without the rows that it could not read.
  TRY(core_->store().check_reads());
  telemetry_ = TRY(make_node_telemetry(options_, config_, *core_, *agent_));
  create_kubelet_api();
  local_api_ = std::make_unique<LocalApi>(layout_.api_socket(), config_.name, *agent_, *kubelet_, local_changes_.get(),
                                          clock_, config_.uplink_state);
  pod_resources_ = std::make_unique<agent::PodResources>(host_, agent_->plugins(), agent_->devices(),
                                                         [this] { return agent_->pod_manager().list(); });
  disk_health_ = std::make_unique<agent::DiskHealth>(
      *core_, std::vector{layout_.data_dir + "/containers", layout_.data_dir + "/images"});
  if (machine_claim_) claim_watcher_ = std::make_unique<agent::MachineClaimWatcher>(*core_, *machine_claim_);
  host_checks_ = std::make_unique<HostCheckThread>(options_, core_->status());
  return {};
}

// The node starts from top to bottom and stops from bottom to top. The list already begins with the core's components.
Status NodeProcess::start_components() {
  agent::ComponentList& list = components_;

  // Archives are imported before any pod starts, so that pods can run offline.
  list.add_start("image archives", [this] { image_folder_->import_archives(); });
  // If the port is in use, the start fails before the node has registered or touched a pod.
  list.add_start("kubelet API port", [this] { return kubelet_->start(); });
  if (options_.flag("lan-discovery"))
    list.add("LAN discovery", std::bind_front(&NodeProcess::start_lan_discovery, this), [this] { lan_.reset(); });

  // These follow the pods and the mirror, so they stop after the agent.
  list.add_stop("DNS updates", [this] { network_->services().stop_dns_updates(); });
  list.add_stop("network policies", [this] { network_->policies().stop(); });

  list.add_stop("PodResources API", [this] { pod_resources_->stop(); });
  agent_->add_to(list);
  list.add("host changes", std::bind_front(&NodeProcess::watch_host, this), [this] { host_subscriptions_.clear(); });
  if (claim_watcher_) list.add("machine claim", *claim_watcher_);

  // These need the loaded mirror.
  if (local_changes_) list.add("local changes", *local_changes_);
  list.add_start("network policies", [this] { network_->policies().start(); });
  list.add_start("end of loading", [this] { return core_->store().end_loading(); });
  list.add_stop("service proxy", [this] { network_->services().stop_proxy(); });
  list.add("ingress", network_->ingress_proxy());
  list.add("node backup", *node_backup_);
  if (telemetry_) list.add("telemetry", *telemetry_);

  // Requests end before the components that serve them. This also thaws the pods that a volume copy has frozen.
  list.add_stop("kubelet API requests", [this] { kubelet_->stop(); });
  list.add("local API", std::bind_front(&NodeProcess::start_local_api, this), [this] { local_api_->stop(); });
  list.add("CRI socket", std::bind_front(&NodeProcess::start_cri, this), [this] { cri_->stop(); });
  list.add("image directory", *image_folder_);
  list.add("upgrades", std::bind_front(&NodeProcess::start_upgrades, this), [this] { upgrades_->stop(); });
  list.add("settings", std::bind_front(&NodeProcess::start_settings, this), [this] { settings_->stop(); });
  if (!options_.text("os-update-command").empty())
    list.add("OS updates", std::bind_front(&NodeProcess::start_os_updates, this), [this] { os_updates_->stop(); });
  list.add("spares", std::bind_front(&NodeProcess::start_spares, this), [this] { spares_->stop(); });

  // These cancel the transfers for which the image directory, the kubelet API and the pods would wait.
  list.add_stop("peer transfers", [this] { peers_->stop(); });
  list.add_stop("image pulls", [this] { image_puller_->stop(); });

  // The checks end first, so that they do not report the stop as a fault.
  list.add_stop("data path monitoring", [this] { network_->services().stop_monitoring(); });
  list.add("host checks", *host_checks_);
  return list.start();
}

Status NodeProcess::create_runtime(const UplinkAllowance& allowance) {
  const uint64_t bandwidth = TRY(pull_bandwidth(options_));
  // The node of a single server has no client certificate.
  const auto api_server = [this]() -> Result<supply::ApiServer> {
    const client::RemoteOptions own = TRY(own_server(options_, layout_));
    return supply::ApiServer{own.server, own.tls};
  };
  image_puller_ =
      std::make_unique<supply::Supply>(supply::SupplyOptions{config_.name, bandwidth, allowance, config_.server_in_use,
                                                             client_tls(config_.identity), api_server},
                                       clock_);
  runtime::RuntimeOptions settings;
  settings.data_dir = layout_.data_dir;
  settings.run_dir = layout_.run_dir;
  settings.instance = layout_.runtime_instance();
  settings.handlers = TRY(runtime_handlers(options_));
  settings.default_handler = options_.text("default-runtime");
  settings.private_paths = private_paths(options_);
  settings.registries_file = options_.text("private-registry");
  settings.registries = registry_options(options_);
  settings.puller = image_puller_.get();
  settings.metrics = &metrics_->series();
  runtime_ = TRY(runtime::make_runtime(settings, clock_));
  return {};
}

void NodeProcess::watch_cluster() {
  using Object = const api::ObjectPtr&;
  core_->mirror().source(api::kNodes).add_handler([&families = families_, name = config_.name](Object, Object node) {
    if (node && node->meta().name == name && families < 2)
      families = json::find(node->json(), {"spec", "podCIDRs"}).size();
  });
  core_->mirror().source(api::kEndpointSlices).add_handler([set_servers = config_.servers](Object, Object slice) {
    if (slice && slice->meta().name == "kubernetes" && slice->meta().ns == "default")
      set_servers(api::servers_in(json::str(slice->json(), {"metadata", "annotations", api::kServersAnnotation})));
  });
}

void NodeProcess::create_peers() {
  client::ObjectSource& nodes = core_->mirror().source(api::kNodes);
  peers_ =
      std::make_unique<neighbours::Neighbours>(config_.name, node_peer_credentials(config_.identity), nodes, clock_);
  if (!options_.flag("disable-image-sharing")) image_puller_->share_with(*peers_, nodes);
}

void NodeProcess::create_image_folder() {
  std::string directory = options_.text("images-dir");
  if (directory.empty()) {
    directory = layout_.agent_dir() + "/images";
    if (const auto made = os::make_dirs(directory, 0755); !made) LOG_WARN("node", made.error().message);
  }
  image_folder_ = std::make_unique<agent::ImageFolder>(
      *runtime_, std::filesystem::absolute(directory).lexically_normal(), layout_.agent_dir() + "/image-folder.json",
      clock_,
      [&events = core_->events()](const std::string& type, const std::string& reason, const std::string& message) {
        events.record_for_node(type, reason, message);
      });
  // One thread watches both directories.
  agent::StaticPods& static_pods = agent_->static_pods();
  image_folder_->also_wait_for(static_pods.changes(), [&static_pods] { static_pods.read_directory(); });
}

void NodeProcess::create_node_backup() {
  const auto is_connected = [&status = core_->status(), uplink_state = config_.uplink_state] {
    return status.registered() && uplink_state().reachable;
  };
  node_backup_ = std::make_unique<estate::Steward>(
      estate::Steward::Parts{config_.name, layout_.data_dir, core_->options().kubelet_port,
                             options_.has("https-listen-port"), *agent_, uplink_, clock_, is_connected,
                             stop_as_replaced, [this] { return machine_claim_ && machine_claim_->is_disputed(); }});
}

void NodeProcess::create_local_changes() {
  const bool is_enabled = core_->options().node_annotations.contains(api::on_site::kWanted);
  if (!is_enabled && !config_.far_from_server && core_->state().list(agent::state_keys::kLocal).empty()) return;
  const auto unreachable_for = [uplink_state = config_.uplink_state] {
    const Uplink state = uplink_state();
    return state.reachable ? std::nullopt : std::optional(state.silence.value_or(std::chrono::nanoseconds(0)));
  };
  local_changes_ =
      std::make_unique<onsite::Site>(agent_->own_parts(uplink_), core_->feature_work(), is_enabled, unreachable_for);
  agent_->set_guest(*local_changes_);
  network_->on_forwarder(std::bind_front(&onsite::Site::set_network, local_changes_.get()));
}

void NodeProcess::create_kubelet_api() {
  agent::KubeletRoutes routes;
  cri_ = std::make_unique<cri::Service>(*runtime_, *agent_, core_->options(), layout_.data_dir + "/images", clock_);
  cri_->add_routes(routes);
  network_->add_routes(routes);
  neighbours::add_routes(routes, *peers_);
  estate::add_routes(routes, *node_backup_);
  if (telemetry_)
    routes.add({telemetry::kOwnMetricsPath, [this](const http::Request&, http::ResponseWriter& writer) {
                  return writer.send(200, kExpositionType, telemetry_->metrics()), Status();
                }});
  if (const std::string root = options_.text("backup-dir"); !root.empty())
    routes.add({backup::kPeerDirectoryPath, backup::peer_directory_handler(root)});
  agent::KubeletServerOptions settings{.address = any_address(config_.identity.cluster),
                                       .port = core_->options().kubelet_port,
                                       .tls = kubelet_api_tls(config_.identity),
                                       .checkpoint_dir = layout_.agent_dir() + "/checkpoints",
                                       .log_dir = core_->options().log_dir};
  kubelet_ = std::make_unique<agent::KubeletServer>(std::move(settings), std::move(routes), *agent_, *runtime_, clock_);
}

void NodeProcess::watch_host() {
  agent::PodManager& pods = agent_->pod_manager();
  host_subscriptions_ = {
      host_.on_devices([&pods] { pods.host_devices_changed(); }),
      host_.on_files({core_->options().resolv_conf, "/etc/hosts"}, [&pods] { pods.host_resolver_changed(); }),
      host_.on_mounts([&disks = *disk_health_] { disks.check(); })};
}

void NodeProcess::start_cri() {
  if (const Status started = cri_->start(host_, layout_.cri_socket(), *kubelet_); !started)
    LOG_WARN("node", "cannot create the CRI socket, so crictl will not work: " << started.error().message);
}

void NodeProcess::start_lan_discovery() { lan_ = std::make_unique<lan::Responder>(lan_offer(config_.identity)); }

// Pods do not depend on the local API, so the node starts without it.
void NodeProcess::start_local_api() {
  if (const Status started = local_api_->start(layout_.public_socket()); !started)
    LOG_WARN("node", "cannot start the local API, so kubectl --local will not work: " << started.error().message);
}

void NodeProcess::start_upgrades() {
  upgrades_ = std::make_unique<upgrade::Follower>(machine_to_upgrade(options_, layout_), config_.name,
                                                  core_->mirror().source(api::kNodes), uplink_, clock_,
                                                  core_->options().uplink_allowance);
}

void NodeProcess::start_settings() {
  settings_ = std::make_unique<node_settings::Follower>(settings_host(options_, layout_), config_.name,
                                                        core_->mirror().source(api::kNodes), uplink_, clock_);
}

void NodeProcess::start_os_updates() {
  upgrade::OsHost host = host_to_update(options_, layout_);
  host.run_test_pod = [this, logs = host.directory() + "/test-pod"] { return run_test_pod(*runtime_, logs); };
  os_updates_ = std::make_unique<upgrade::OsFollower>(host, config_.name, core_->mirror().source(api::kNodes), uplink_,
                                                      clock_, core_->options().uplink_allowance);
}

void NodeProcess::start_spares() {
  spares_ = std::make_unique<wake::Follower>(wake::Host{config_.name, os::boot_id(), options_.has("https-listen-port")},
                                             core_->mirror().source(api::kNodes), uplink_, clock_);
}

void NodeProcess::set_ip(const std::string& ip) {
  if (machine_claim_) machine_claim_->set_address(ip);
  agent_->set_node_ip(ip);
}

void NodeProcess::shut_down() {
  network_->services().release_addresses();
  agent_->shut_down();
}

Status NodeProcess::renew(const NodeIdentity& identity) {
  image_puller_->renew(client_tls(identity));
  if (lan_) lan_->set(lan_offer(identity));
  peers_->renew(node_peer_credentials(identity));
  record_certificates(identity);
  return kubelet_->reload_tls(kubelet_api_tls(identity));
}

void NodeProcess::record_certificates(const NodeIdentity& identity) {
  const auto expiry = [](const std::string& pem) -> std::optional<WallTime> {
    const auto certificate = auth::parse_certificate(pem);
    return certificate ? std::optional(certificate->not_after) : std::nullopt;
  };
  metrics_->set_certificate_expiry(expiry(identity.client.cert_pem), expiry(identity.serving.cert_pem));
}

lan::Offer NodeProcess::lan_offer(const NodeIdentity& identity) const {
  return {lan::Role::kNode, identity.cluster_ids, core_->options().kubelet_port, config_.name};
}

}  // namespace skerry::app
