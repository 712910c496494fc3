#include "node/networking/node_network.h"

#include <cassert>
#include <filesystem>
#include <optional>
#include <system_error>
#include <utility>

#include "kube/api/node_network.h"
#include "kube/api/traffic.h"
#include "kube/auth/certificates.h"
#include "lib/os/cgroup.h"
#include "net/certificates/challenge.h"
#include "net/cni/external_network.h"
#include "net/gateway/node.h"
#include "net/podnet/links.h"
#include "net/podnet/modules.h"
#include "net/selftest/data_path_monitor.h"

namespace skerry::agent {
namespace {

std::unique_ptr<policy::Enforcer> create_enforcer(const NetworkSettings& settings, NodeCore& core,
                                                  client::Client& uplink) {
  NodeState& state = core.state();
  const auto save = [&state](const std::string& key, std::optional<std::string> value) {
    state.put(key, std::move(value));
  };
  return policy::Enforcer::make({.node = core.options().node_name,
                                 .instance = settings.layout.instance,
                                 .has_conventional_veths = core.options().has_conventional_names,
                                 .pod_ranges = settings.cluster_cidrs,
                                 .dns = settings.cluster_dns,
                                 .sources = core.mirror(),
                                 .uplink = uplink,
                                 .events = core.events(),
                                 .clock = core.clock(),
                                 .load_notes = [&state](const std::string& prefix) { return state.list(prefix); },
                                 .save_note = save,
                                 .engine = settings.policy_engine,
                                 .pin_dir = settings.layout.policy_pin_dir(),
                                 .service_ranges = settings.service_cidrs});
}

// A throwaway CA signs it, so that it reveals nothing about the cluster to unauthenticated clients.
Result<http::ServerTls> default_ingress_certificate(const Clock& clock) {
  auth::CertificateSpec spec;
  spec.common_name = "Skerry ingress default certificate";
  spec.server = true;
  const auth::Authority ca = TRY(auth::Authority::create("Skerry ingress"));
  const auth::KeyPair pair = TRY(ca.issue(spec, clock.now()));
  return http::ServerTls{pair.cert_pem, pair.key_pem};
}

// The proxy joins the cgroup of the shims, which the service manager leaves alone when it stops Skerry.
ingress::ProxyOptions ingress_process_options(const app::Layout& layout, NodeCore& core) {
  const auto procs_files = [&core] {
    const auto cgroups = os::Cgroups::detect(core.options().root_cgroup);
    return cgroups ? cgroups->procs_files("shims") : std::vector<std::string>();
  };
  return {.run_dir = layout.run_dir,
          .ready_file = layout.ready_file(),
          .access_log_file = core.options().log_dir + "/skerry-ingress/access.log",
          .procs_files = procs_files};
}

std::unique_ptr<ingress::Entrance> create_ingress(const NetworkSettings& settings, NodeCore& core,
                                                  policy::MeshFeed& mesh, MeshKey& key,
                                                  std::function<void(const std::set<uint16_t>&)> serves_on) {
  const auto report_fitness = [node = settings.fitness](balancer::Fitness fitness) { node->ingress_proxy = fitness; };
  return ingress::Entrance::make(
      {.node = core.options().node_name,
       .mirror = core.mirror(),
       .own_certificate = [&core] { return default_ingress_certificate(core.clock()); },
       .events = core.events(),
       .executor = core.feature_work(),
       .guest = gateway::make_guest(core.mirror()),
       .process = ingress_process_options(settings.layout, core),
       .serves_on = std::move(serves_on),
       .report_fitness = report_fitness,
       .mesh = &mesh,
       .mesh_key = {[&key] { return key.get(); }, std::bind_front(&MeshKey::publish, &key)}});
}

}  // namespace

NodeNetwork::NodeNetwork(NetworkSettings settings, NodeCore& core, client::Client& uplink)
    : settings_(std::move(settings)),
      core_(core),
      policies_(create_enforcer(settings_, core, uplink)),
      services_(settings_, core, uplink, *policies_),
      mesh_key_(core, uplink),
      ingress_(create_ingress(settings_, core, policies_->mesh(), mesh_key_,
                              std::bind_front(&NodeNetwork::set_ingress_ports, this))) {
  core.mirror().on_fresh([this](const api::Gvr&) { policies_->look(); });
}

void NodeNetwork::add_routes(KubeletRoutes& routes) {
  services_.add_routes(routes);
  routes.add_json(api::kRequestsPath, [this](const http::Query& query) { return ingress_->requests(query); });
  routes.add_json(issuer::kChallengesPath, [this](const http::Query&) { return ingress_->challenges(); });
}

void NodeNetwork::on_forwarder(std::function<void(network::Forwarder&)> handler) {
  assert(!forwarder_handler_);
  forwarder_handler_ = std::move(handler);
}

Result<network::PodNetwork*> NodeNetwork::create_pod_network(const std::string& pod_cidrs) {
  const network::PodNetworkConfig config{.instance = settings_.layout.instance,
                                         .state_dir = settings_.state_dir(),
                                         .pod_cidr = pod_cidrs,
                                         .cluster_cidrs = settings_.cluster_cidrs,
                                         .service_cidrs = settings_.service_cidrs,
                                         .path_mtu = settings_.path_mtu,
                                         .adds_firewall_rules = settings_.adds_firewall_rules,
                                         .has_conventional_veths = core_.options().has_conventional_names};
  std::error_code ignored;
  std::filesystem::create_directories(config.state_dir, ignored);
  uses_cni_ = should_use_cni();
  auto created = TRY(uses_cni_ ? create_with_cni(config) : create_built_in(config));
  const MutexLock lock(mutex_);
  assert(!network_);
  network_ = std::move(created);
  return network_.get();
}

bool NodeNetwork::should_use_cni() const {
  const api::ObjectPtr node = core_.mirror().source(api::kNodes).get(core_.options().node_name);
  return !settings_.cni_conf_dir.empty() || (node && api::network_backend_of(node->json()) == "none");
}

Result<std::unique_ptr<network::PodNetwork>> NodeNetwork::create_built_in(const network::PodNetworkConfig& config) {
  auto created = network::PodNetwork::create(config);
  // A network that cannot be created has no other way to report why.
  core_.status().set_data_path_fault(created ? std::nullopt
                                             : std::optional(created.error().message + app::kSeeCheckConfig));
  if (created && forwarder_handler_) forwarder_handler_(dynamic_cast<network::Forwarder&>(**created));
  return created;
}

Result<std::unique_ptr<network::PodNetwork>> NodeNetwork::create_with_cni(const network::PodNetworkConfig& config) {
  core_.status().set_data_path_fault("");
  network::filter_all_bridges(config.state_dir);
  cni::Folders directories{settings_.cni_conf_dir, core_.options().cni_bin_dirs};
  if (directories.configurations.empty()) directories.configurations = "/etc/cni/net.d";
  return cni::make_external_network(config, std::move(directories));
}

void NodeNetwork::start_services(network::PodNetwork& network) {
  {
    const MutexLock lock(mutex_);
    assert(&network == network_.get());
    network.admit_ports(ingress_ports_);
  }
  services_.start(network, uses_cni_);
}

void NodeNetwork::set_ingress_ports(const std::set<uint16_t>& ports) {
  const MutexLock lock(mutex_);
  ingress_ports_ = ports;
  if (network_) network_->admit_ports(ports);
}

Result<bool> NodeNetwork::admit_pod(const Json& pod, const std::vector<std::string>& addresses) {
  if (uses_cni_) return true;
  return policies_->admit(pod, addresses);
}

void NodeNetwork::release_pod(const std::string& uid) { policies_->release(uid); }

}  // namespace skerry::agent
