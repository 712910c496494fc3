#include "app/node/node.h"

#include <sched.h>

#include <algorithm>
#include <filesystem>

#include "app/config/cluster_ranges.h"
#include "app/config/image_settings.h"
#include "app/config/module_settings.h"
#include "app/config/proxy_settings.h"
#include "app/config/resource_settings.h"
#include "app/config/settings.h"
#include "app/config/uplink_settings.h"
#include "app/node/lifecycle.h"
#include "app/node/swapping.h"
#include "app/node/upgrading.h"
#include "embedded/version.h"
#include "kube/api/autonomy.h"
#include "kube/api/local_path.h"
#include "kube/api/node_network.h"
#include "kube/api/on_site.h"
#include "kube/api/servers.h"
#include "kube/auth/certificates.h"
#include "kube/client/metrics.h"
#include "lib/base/ip_families.h"
#include "lib/base/log.h"
#include "lib/base/strings.h"
#include "lib/os/cgroup.h"
#include "lib/os/files.h"
#include "net/cni/external_network.h"
#include "net/gateway/node.h"
#include "net/podnet/links.h"
#include "net/podnet/modules.h"
#include "node/preflight/host_checks.h"
#include "node/preflight/host_ranges.h"

namespace skerry::app {

NodeProcess::NodeProcess(const Options& options, const Layout& layout, NodeConfig config, const Clock& clock)
    : options_(options),
      layout_(layout),
      config_(std::move(config)),
      clock_(clock),
      executor_(2, clock),
      service_retries_(1, clock, "services") {}

Result<agent::AgentOptions> NodeProcess::agent_options() const {
  agent::AgentOptions o;
  o.node_name = config_.name;
  o.node_ip = config_.ip;
  o.external_ips = texts_of(network::addresses_in(options_.text("node-external-ip")));
  o.hostname = config_.name;
  o.data_dir = layout_.agent_dir();
  o.log_dir = options_.text("log-dir");
  o.root_cgroup = runtime::root_cgroup(layout_.runtime_instance());
  o.metrics = metrics_;
  const std::string usual_kubelet_dir = layout_.instance.empty() ? "/var/lib/kubelet" : layout_.data_dir + "/kubelet";
  o.kubelet_dir = clean_path(options_.text("kubelet-dir").empty() ? usual_kubelet_dir : options_.text("kubelet-dir"));
  const std::string manifests = options_.text("pod-manifest-path");
  o.static_pod_dir = manifests.empty() ? o.data_dir + "/pod-manifests" : absolute_folder(manifests);
  if (manifests.empty()) (void)os::make_dirs(o.static_pod_dir, 0700);
  o.cdi_dirs = options_.list("cdi-dir");
  if (o.cdi_dirs.empty()) o.cdi_dirs = {"/etc/cdi", "/var/run/cdi"};
  o.cluster_dns = texts_of(config_.identity.cluster.cluster_dns);
  o.cluster_domain = config_.identity.cluster.cluster_domain;
  o.resolv_conf = resolv_conf(options_);
  o.node_status_period = options_.duration("node-status-update-frequency");
  o.beat = config_.beat;
  if (agent::UplinkTerms terms = TRY(uplink_terms(options_)); terms.budget || terms.hours) {
    o.uplink_account = std::make_shared<agent::UplinkAccount>(std::move(terms), o.data_dir + "/uplink-use", clock_,
                                                              config_.wire_bytes);
    o.uplink_allowance = UplinkAllowance(o.uplink_account);
  }
  o.max_pods = options_.number("max-pods");
  TRY(take_resource_settings(options_, o));
  o.image_gc_high_percent = static_cast<int>(options_.number("image-gc-high-threshold"));
  o.image_gc_low_percent = static_cast<int>(options_.number("image-gc-low-threshold"));
  o.kubelet_port = static_cast<uint16_t>(options_.number("kubelet-port"));
  o.runtime_version = std::string("skerry://") + embedded::kVersion;
  o.node_labels = TRY(node_labels(options_));
  const std::string storage = options_.text("default-local-storage-path");
  o.node_annotations[api::local_path::kRoot] = storage.empty() ? layout_.data_dir + "/storage" : storage;
  if (const std::string word = options_.text("autonomy"); !word.empty()) o.node_annotations[api::kAutonomy] = word;
  const auto on_site = o.node_labels.find(api::on_site::kWanted);
  if (on_site != o.node_labels.end() ? on_site->second == "true" : config_.far_from_server)
    o.node_annotations[api::on_site::kWanted] = "true";
  o.seccomp_default = options_.flag("seccomp-default");
  o.allowed_unsafe_sysctls = options_.list("allowed-unsafe-sysctls");
  o.admit_to_network = [this](const Json& pod, const auto& addresses) {
    return plugins_ ? Result<bool>(true) : enforcer_->admit(pod, addresses);
  };
  o.left_network = [this](const std::string& uid) { enforcer_->release(uid); };
  o.register_taints = TRY(node_taints(options_));
  return o;
}

bool NodeProcess::uses_plugins() const {
  const api::ObjectPtr node = agent_->source(api::kNodes).get(config_.name);
  return !options_.text("cni-conf-dir").empty() || (node && api::network_backend_of(node->json()) == "none");
}

Result<std::unique_ptr<network::PodNetwork>> NodeProcess::make_network(const std::string& pod_cidr) {
  network::PodNetworkConfig c;
  c.instance = layout_.instance;
  c.state_dir = layout_.agent_dir() + "/network";
  c.pod_cidr = pod_cidr;
  c.path_mtu = static_cast<int>(options_.number("path-mtu"));
  c.adds_firewall_rules = !options_.flag("disable-firewall-rules");
  c.cluster_cidrs = config_.identity.cluster.cluster_cidrs;
  c.service_cidrs = config_.identity.cluster.service_cidrs;
  std::error_code ec;
  std::filesystem::create_directories(c.state_dir, ec);
  plugins_ = uses_plugins();
  if (!plugins_) {
    auto own = network::PodNetwork::create(c);
    // A network that cannot be created has no other way to report why.
    agent_->set_data_path_fault(own ? std::nullopt : std::optional(own.error().message + kSeeCheckConfig));
    if (own && site_) site_->set_network(dynamic_cast<network::Forwarder&>(**own));
    return own;
  }
  agent_->set_data_path_fault("");
  network::filter_all_bridges(c.state_dir);
  cni::Folders folders{options_.text("cni-conf-dir"), options_.list("cni-bin-dir")};
  if (folders.configurations.empty()) folders.configurations = "/etc/cni/net.d";
  if (folders.programs.empty()) folders.programs = {"/opt/cni/bin", "/usr/lib/cni"};
  return cni::make_external_network(c, std::move(folders));
}

// Ingresses may be served before the pod network exists.
void NodeProcess::admit_ingress_ports(const std::optional<std::set<uint16_t>>& changed) {
  std::lock_guard l(ports_mutex_);
  if (changed) ingress_ports_ = *changed;
  if (network::PodNetwork* network = agent_->network()) network->admit_ports(ingress_ports_);
}

void NodeProcess::make_entrance(client::Client& uplink) {
  // Nobody trusts it, and it tells the street nothing of the cluster.
  const auto own_certificate = [this]() -> Result<http::ServerTls> {
    auth::CertificateSpec spec;
    spec.common_name = "Skerry ingress default certificate";
    spec.server = true;
    const auth::Authority nobody = TRY(auth::Authority::create("Skerry ingress"));
    const auth::KeyPair pair = TRY(nobody.issue(spec, clock_.now()));
    return http::ServerTls{pair.cert_pem, pair.key_pem};
  };
  entrance_ = ingress::Entrance::make({config_.name, agent_->mirror(), own_certificate, uplink, executor_,
                                       gateway::make_guest(agent_->mirror()),
                                       options_.text("log-dir") + "/skerry-ingress/access.log",
                                       [this](const std::set<uint16_t>& ports) { admit_ingress_ports(ports); }});
}

void NodeProcess::make_enforcer(client::Client& uplink) {
  agent::Mirror& mirror = agent_->mirror();
  agent::NodeState& state = agent_->state();
  const auto& cluster = config_.identity.cluster;
  enforcer_ = policy::Enforcer::make(
      {config_.name, layout_.instance, cluster.cluster_cidrs, cluster.cluster_dns, mirror, uplink, clock_,
       [&state](const std::string& prefix) { return state.list(prefix); },
       [&state](const std::string& key, std::optional<std::string> value) { state.put(key, std::move(value)); },
       options_.text("policy-engine"), layout_.policy_pin_dir()});
  mirror.on_fresh([this](const api::Gvr&) { enforcer_->look(); });
}

void NodeProcess::make_site(client::Client& uplink) {
  const agent::OwnParts parts = agent_->own_parts(uplink);
  const bool wants_book = parts.options.node_annotations.contains(api::on_site::kWanted);
  if (!wants_book && !config_.far_from_server && agent_->state().list(agent::state_keys::kLocal).empty()) return;
  site_ = std::make_unique<onsite::Site>(parts, executor_, wants_book, [this] {
    const Uplink state = config_.uplink_state ? config_.uplink_state() : Uplink();
    return state.reachable ? std::nullopt : std::optional(state.silence.value_or(std::chrono::nanoseconds(0)));
  });
  agent_->set_guest(*site_);
}

lan::Offer NodeProcess::offer_on_lan(const NodeIdentity& identity) const {
  return {lan::Role::kNode, identity.cluster_ids, static_cast<uint16_t>(options_.number("kubelet-port")), config_.name};
}

void NodeProcess::make_steward(client::Client& uplink) {
  steward_ = std::make_unique<estate::Steward>(estate::Steward::Parts{
      config_.name, layout_.data_dir, static_cast<uint16_t>(options_.number("kubelet-port")),
      options_.has("https-listen-port"), *agent_, uplink, clock_,
      [this] { return agent_->registered() && (!config_.uplink_state || config_.uplink_state().reachable); },
      stop_as_replaced});
}

void NodeProcess::record_certificates(const NodeIdentity& identity) {
  const auto expiry = [](const std::string& pem) -> std::optional<WallTime> {
    const auto certificate = auth::parse_certificate(pem);
    return certificate ? std::optional(certificate->not_after) : std::nullopt;
  };
  metrics_->set_certificate_expiry(expiry(identity.client.cert_pem), expiry(identity.serving.cert_pem));
}

// What is to be there without a network: archives now, lists once all runs.
void NodeProcess::take_images() {
  std::string dir = options_.text("images-dir");
  if (dir.empty()) {
    dir = layout_.agent_dir() + "/images";
    if (auto made = os::make_dirs(dir, 0755); !made) LOG_WARN("node", made.error().message);
  }
  image_folder_ = std::make_unique<agent::ImageFolder>(
      *runtime_, std::filesystem::absolute(dir).lexically_normal(), layout_.agent_dir() + "/image-folder.json", clock_,
      [this](const std::string& type, const std::string& reason, const std::string& message) {
        agent_->node_event({type, reason, message});
      });
  image_folder_->import_archives();
}

Result<std::unique_ptr<NodeProcess>> NodeProcess::start(const Options& options, const Layout& layout, NodeConfig config,
                                                        client::Client& uplink, const Clock& clock) {
  exempt_cluster_from_proxy(config.identity.cluster);
  auto node = begin(options, layout, std::move(config), uplink, clock);
  if (!node) {
    auto findings = check_host(host_context(options, true));
    std::erase_if(findings, [](auto& f) { return !f.stops(); });
    log_findings(findings);  // probably why
  }
  return node;
}

Result<std::unique_ptr<NodeProcess>> NodeProcess::begin(const Options& options, const Layout& layout, NodeConfig config,
                                                        client::Client& uplink, const Clock& clock) {
  std::unique_ptr<NodeProcess> n(new NodeProcess(options, layout, std::move(config), clock));
  // When memory runs out the kernel takes pods first, also guaranteed ones. Shims inherit it; containers get their own.
  (void)os::write_existing("/proc/self/oom_score_adj", "-999");
  // A node that has run before starts in any case, and its network gives way to the host's.
  if (const auto& cluster = n->config_.identity.cluster;
      n->config_.far_from_server && !os::exists(layout.agent_dir() + "/mirror.db"))
    TRY(check_host_is_outside(options.text("cni-conf-dir").empty() ? cluster.cluster_cidrs : std::vector<IpRange>(),
                              cluster.service_cidrs, resolv_conf(options)));
  network::load_modules();
  runtime::RuntimeOptions runtime;
  runtime.data_dir = layout.data_dir;
  runtime.run_dir = layout.run_dir;
  runtime.instance = layout.runtime_instance();
  runtime.handlers = TRY(runtime::parse_handlers(options.list("runtime-handler")));
  runtime.registries_file = options.text("private-registry");
  runtime.registries = registry_options(options);
  agent::AgentOptions agent_options = TRY(n->agent_options());
  const uint64_t bandwidth = TRY(pull_bandwidth(options));
  n->supply_ =
      std::make_unique<supply::Supply>(supply::SupplyOptions{n->config_.name, bandwidth, agent_options.uplink_allowance,
                                                             n->config_.server_in_use, client_tls(n->config_.identity)},
                                       clock);
  runtime.puller = n->supply_.get();
  runtime.metrics = &n->metrics_->series();
  n->runtime_ = TRY(runtime::make_runtime(runtime, clock));
  NodeProcess* self = n.get();
  n->record_certificates(n->config_.identity);
  n->measured_uplink_ = std::make_unique<client::MeasuredClient>(uplink, n->metrics_->series());
  n->agent_ = TRY(agent::Agent::create(std::move(agent_options), *n->runtime_, *n->measured_uplink_, clock,
                                       [self](const std::string& cidr) { return self->make_network(cidr); }));
  n->agent_->source(api::kNodes).add_handler([self](const api::ObjectPtr&, const api::ObjectPtr& node) {
    if (node && node->meta().name == self->config_.name && self->families_ < 2)
      self->families_ = json::find(node->json(), {"spec", "podCIDRs"}).size();
  });
  n->agent_->source(api::kEndpointSlices).add_handler([self](const api::ObjectPtr&, const api::ObjectPtr& slice) {
    if (slice && slice->meta().name == "kubernetes" && slice->meta().ns == "default" && self->config_.servers)
      self->config_.servers(
          api::servers_in(json::str(slice->json(), {"metadata", "annotations", api::kServersAnnotation})));
  });
  n->neighbours_ = std::make_unique<neighbours::Neighbours>(n->config_.name, among_neighbours(n->config_.identity),
                                                            n->agent_->source(api::kNodes), clock);
  if (!options.flag("disable-image-sharing")) n->supply_->share_with(*n->neighbours_, n->agent_->source(api::kNodes));
  n->take_images();
  n->make_entrance(uplink);
  n->make_enforcer(uplink);
  n->make_steward(uplink);
  n->dns_ = std::make_unique<dns::Process>(n->agent_->source(api::kServices), n->agent_->source(api::kEndpointSlices),
                                           n->agent_->source(api::kNodes));
  n->agent_->on_network([self, &uplink](network::PodNetwork& network) { self->bring_up_services(network, uplink); });

  agent::KubeletServerOptions kubelet;
  kubelet.address = any_address(n->config_.identity.cluster);
  kubelet.port = static_cast<uint16_t>(options.number("kubelet-port"));
  kubelet.checkpoint_dir = layout.agent_dir() + "/checkpoints";
  kubelet.log_dir = options.text("log-dir");
  kubelet.tls = kubelet_tls(n->config_.identity);
  kubelet.connections = [self] {
    std::lock_guard l(self->mutex_);
    return self->proxy_ ? self->proxy_->connections() : Json::object();
  };
  kubelet.neighbours = n->neighbours_.get();
  kubelet.estate = [self](const http::Request& request) { return self->steward_->answer(request); };
  kubelet.keeps_estates = [self] { return self->steward_->is_enabled(); };
  kubelet.challenges = [self] { return self->entrance_->challenges(); };
  kubelet.requests = [self](const http::Query& query) { return self->entrance_->requests(query); };
  n->kubelet_ = std::make_unique<agent::KubeletServer>(kubelet, *n->agent_, *n->runtime_);
  TRY(n->kubelet_->start());
  n->make_site(uplink);
  if (options.flag("lan-discovery")) n->lan_ = std::make_unique<lan::Responder>(n->offer_on_lan(n->config_.identity));
  n->agent_->start();
  if (n->site_) n->site_->start();
  n->enforcer_->start();
  n->entrance_->start();
  n->steward_->start();
  n->local_api_ = std::make_unique<LocalApi>(
      layout.api_socket(), n->config_.name, *n->agent_, *n->kubelet_, n->site_.get(), clock, [self] {
        return self->config_.uplink_state ? self->config_.uplink_state() : Uplink{true, std::chrono::nanoseconds(0)};
      });
  if (auto listens = n->local_api_->start(layout.public_socket()); !listens)
    LOG_WARN("node", "kubectl cannot ask this node itself: " << listens.error().message);
  n->upgrades_ =
      std::make_unique<upgrade::Follower>(machine_to_upgrade(options, layout), n->config_.name,
                                          n->agent_->source(api::kNodes), uplink, clock, n->agent_->uplink_allowance());
  agent::StaticPods& static_pods = n->agent_->static_pods();
  n->image_folder_->also_wait_for(static_pods.changes(), [&static_pods] { static_pods.read_directory(); });
  n->image_folder_->start();
  n->host_checks_ = Thread("host checks", [self] {
    const sched_param none{};
    (void)sched_setscheduler(0, SCHED_IDLE, &none);  // pods that start are more urgent
    self->idle_thread_ = pthread_self();
    auto findings = check_host(host_context(self->options_, true));
    log_findings(findings);
    std::vector<std::string> lacks;
    for (auto& f : findings)
      if (f.state != HostState::kOk && !f.check->passing) lacks.push_back(summary(f));
    self->agent_->set_host_findings(std::move(lacks));
  });
  return n;
}

void NodeProcess::shut_down() {
  if (std::lock_guard l(mutex_); proxy_) proxy_->leave();
  agent_->shut_down();
}

NodeProcess::~NodeProcess() {
  // On a busy machine it would get no processor, and hold up the stop.
  if (const sched_param none{}; idle_thread_ != pthread_t())
    (void)pthread_setschedparam(idle_thread_, SCHED_OTHER, &none);
  host_checks_.join();
  {
    std::lock_guard l(mutex_);
    stopping_ = true;
  }
  service_retries_.stop();
  if (!service_fault_.empty()) (void)os::remove_file(data_path_file(layout_));
  if (data_path_) data_path_->stop();
  if (supply_) supply_->stop();
  if (neighbours_) neighbours_->stop();
  if (upgrades_) upgrades_->stop();
  if (local_api_) local_api_->stop();
  if (image_folder_) image_folder_->stop();
  if (kubelet_) kubelet_->stop();
  if (steward_) steward_->stop();
  if (auto* network = agent_ ? agent_->network() : nullptr) network->on_namespace(nullptr);
  if (entrance_) entrance_->stop();
  if (proxy_) proxy_->stop();
  if (site_) site_->stop();
  if (agent_) agent_->stop();
  if (enforcer_) enforcer_->stop();
  executor_.stop();
  proxy_.reset();
  dns_.reset();
  kubelet_.reset();
  site_.reset();
  agent_.reset();
}

}  // namespace skerry::app
