#include "app/server/control_plane.h"

#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cstring>
#include <filesystem>

#include "app/config/floating_addresses.h"
#include "app/config/proxy_settings.h"
#include "app/config/settings.h"
#include "app/node/lifecycle.h"
#include "app/node/sealing.h"
#include "app/server/datastore_probe.h"
#include "control/apiserver/defaults.h"
#include "control/apiserver/node_names.h"
#include "control/cluster/among_servers.h"
#include "control/cluster/cluster_identity.h"
#include "control/cluster/duplicate_members.h"
#include "control/cluster/etcd_datastore.h"
#include "control/cluster/membership.h"
#include "control/cluster/other_servers.h"
#include "control/cluster/server_tokens.h"
#include "control/cluster/versions.h"
#include "kube/api/mesh.h"
#include "kube/api/node.h"
#include "kube/client/server_away.h"
#include "kube/health/cluster.h"
#include "lib/base/ip_families.h"
#include "lib/base/log.h"
#include "lib/base/strings.h"
#include "net/policy/authorization.h"
#include "net/policy/mesh_controller.h"

namespace skerry::app {
namespace {

constexpr const char* kOwnNodeRole = "node-role.kubernetes.io/control-plane";

}  // namespace

// Of a machine's addresses, "192.0.2.1,2001:db8::1", that to which the Service "kubernetes" can lead.
std::vector<std::string> ControlPlaneProcess::api_addresses(const std::string& own) const {
  const auto all = parse_per_family<IpAddress>(own);
  if (!all) return {};
  if (const IpAddress* fitting = of_family(*all, cluster_.service_cidrs[0].address)) return {fitting->str()};
  LOG_ERROR("server", "pods cannot reach the API: this machine has no address of "
                          << family_name(cluster_.service_cidrs[0].address) << ", the cluster's primary IP family");
  return {};
}

Result<api::ClusterConfig> cluster_config(const Options& options) {
  api::ClusterConfig cluster;
  Networks n = TRY(networks(options));
  cluster.cluster_cidrs = std::move(n.pods);
  cluster.service_cidrs = std::move(n.services);
  cluster.cluster_dns = std::move(n.dns);
  cluster.cluster_domain = options.text("cluster-domain");
  exempt_cluster_from_proxy(cluster);
  return cluster;
}

void ControlPlaneProcess::make_presence(KnownServer self, const Clock& clock, std::function<void(bool)> majority) {
  Presence::Handlers handlers;
  handlers.majority = [this, majority = std::move(majority)](bool reached) {
    registry_->note_majority(reached);
    if (registry_->cut_off()) control_plane_->pipeline().tunnels().end_all();  // like the watches
    if (majority) majority(reached);
    if (reached && membership_) report_duplicates();
    if (reached) report_leader_without_mesh();
  };
  handlers.changed = [this, name = self.name](const std::vector<KnownServer>& servers) {
    std::vector<std::string> addresses, urls;
    std::vector<tunnel::OtherServer> others;
    for (const KnownServer& server : servers) {
      urls.push_back(server.url());
      if (server.serves && server.name != name)
        others.push_back({server.name, server.addresses.substr(0, server.addresses.find(',')), server.port});
      // The Service has one port to lead to.
      if (!server.serves || server.port != port_) continue;
      for (std::string& address : api_addresses(server.addresses)) addresses.push_back(std::move(address));
    }
    control_plane_->pipeline().tunnels().set_others(std::move(others));
    work_->set_api_addresses(std::move(addresses), join(urls, ","));
  };
  if (membership_) {
    member_events_ = std::make_unique<client::EventRecorder>(*own_client_, *housekeeping_, "skerry-members");
    self.member = std::to_string(membership_->node().status().identity.id);
    handlers.disk_fault = [this] { return datastore_probe_->poll_disk(); };
    handlers.has_member = [this](const std::string& id) {
      return std::ranges::any_of(membership_->node().members(),
                                 [&](const raft::Member& member) { return std::to_string(member.id) == id; });
    };
  }
  presence_ = std::make_unique<Presence>(*store_, clock, std::move(self), std::move(handlers));
  server_->add_health_check({"majority", [this] { return check_presence(); }});
  presence_->start();
}

void ControlPlaneProcess::report_duplicates() {
  for (const raft::Peer& duplicate : membership_->transport().take_duplicates())
    executor_->post([this, duplicate] {
      report_duplicate_member(duplicate, membership_->node().members(), *own_client_, *member_events_);
    });
}

// Such a leader leaves the status of AuthorizationPolicies as it is, and this server would serve it as true.
void ControlPlaneProcess::report_leader_without_mesh() {
  if (!may_earlier_version_lead(presence_->servers(), api::mesh::kFirstVersion) ||
      registry_->count(policy::authorization_policies_gvr()) == 0 || is_reporting_mesh_.exchange(true))
    return;
  executor_->post([this] {
    if (const Status marked = policy::mark_enforcement_unknown(*own_client_, executor_->clock()); !marked)
      LOG_DEBUG("server", "cannot update the status of AuthorizationPolicies: " << marked.error().message);
    is_reporting_mesh_ = false;
  });
}

void ControlPlaneProcess::retire_as_duplicate() {
  if (membership_) membership_->transport().retire();
}

bool ControlPlaneProcess::is_outranked() const { return membership_ && membership_->transport().is_outranked(); }
bool ControlPlaneProcess::is_duplicate() const { return membership_ && membership_->transport().report().is_duplicate; }

Status ControlPlaneProcess::check_presence() const {
  if (!presence_->in_touch())
    return Error(Reason::kServiceUnavailable,
                 "a majority of the servers is unreachable, or this one's disk is failing");
  if (!registry_->find(api::kConfigMaps, "kube-system", apiserver::kLastDefault))
    return Error(Reason::kServiceUnavailable, "the leader has not created the default objects yet");
  return {};
}

Json ControlPlaneProcess::check_datastore(bool is_requested) const {
  Json result = datastore_probe_->check(is_requested);
  add_shortage(result, store_->stats(), membership_ && presence_ ? presence_->servers() : std::vector<KnownServer>());
  if (membership_) add_witness_fault(result, membership_->node().status().witness);
  if (membership_ && presence_)
    add_member_faults(result, membership_->node().members(), membership_->node().identity().id, presence_->servers());
  else if (presence_) add_etcd_server_faults(result, presence_->servers(), presence_->missing_servers());
  if (auto keeper = snapshot_keeper_.lock(); *keeper)
    for (const auto& [reason, message] : (*keeper)->faults()) result["snapshotFaults"][reason] = message;
  return result;
}

std::vector<KnownServer> ControlPlaneProcess::known_servers() const {
  std::vector<KnownServer> servers = presence_ ? presence_->servers() : std::vector<KnownServer>();
  for (KnownServer& server : servers) {  // These are no reasons to write the kubeconfig again.
    server.serves = true;
    server.leads = false;
    server.store_limit = 0;
    server.disk_fault.clear();
  }
  return servers;
}

bool ControlPlaneProcess::wants_upkeep() const {
  return presence_ && check_presence() && (!has_met_others_ || known_servers() != servers_in_kubeconfig_);
}

Status ControlPlaneProcess::keep_snapshots() {
  snapshot_events_ = std::make_unique<client::EventRecorder>(*own_client_, *housekeeping_, "skerry-snapshots");
  const auto warn = [this](const char* reason, const std::string& message) {
    snapshot_events_->record({"v1", "Namespace", "", "kube-system", identity(), "", ""}, "Warning", reason, message);
  };
  auto keeper = TRY(snapshots_->keep_taking(*housekeeping_, *store_, warn));
  server_->add_metrics([running = keeper.get()] { return running->metrics(); });
  *snapshot_keeper_.lock() = std::move(keeper);
  return {};
}

std::string ControlPlaneProcess::identity() const {
  auto system = registry_->find(api::kNamespaces, "", "kube-system");
  return system ? system->meta().uid : "";
}

// The administrator's kubeconfig and the token that other machines join with.
Status ControlPlaneProcess::write_files(const Options& options, const Layout& layout) {
  std::error_code ec;
  std::filesystem::create_directories(std::filesystem::path(kubeconfig_file(options)).parent_path(), ec);
  const std::string path = TRY(place_kubeconfig(layout, kubeconfig_file(options)));
  const int mode = TRY(kubeconfig_mode(options));
  const auto bound = IpAddress::parse(options.text("bind-address"));
  const bool only_six = bound && !bound->is_v4() && bound->str() != "::";
  const std::string url = (only_six ? "https://[" + bound->str() + "]:" : "https://127.0.0.1:") + std::to_string(port_);
  const std::vector<KnownServer> servers = known_servers();
  const std::string ca = pki_->published_server_ca();
  std::vector<KnownServer> offered = servers;
  const IpAddress floating = TRY(floating_addresses(options)).api;
  if (floating) offered.push_back({.name = "api-address", .addresses = floating.str(), .port = port_});
  const std::string text = floating || servers.size() > 1 ? kubeconfig_of_servers(url, offered, ca, pki_->admin())
                                                          : auth::make_kubeconfig(url, ca, pki_->admin());
  // Not waited for on the disk: both are made again at each start.
  if (Status written = auth::write_secret_file(path, text, mode, false); written) {
    if (const auto group = TRY(kubeconfig_group(options));
        group && ::chown(path.c_str(), static_cast<uid_t>(-1), *group) != 0)
      LOG_WARN("server", "write-kubeconfig-group: cannot change the group of " << path << ": " << std::strerror(errno));
    admin_in_kubeconfig_ = pki_->admin().cert_pem;
    servers_in_kubeconfig_ = servers;
  } else {
    if (!auth::read_secret_file(path)) return written;
    // The one of the last start still serves: a full disk must not keep the server, and all that could mend it, from
    // starting.
    LOG_WARN("server", path << " cannot be updated: " << written.error().message);
  }
  auth::JoinToken token;
  token.ca_hash = auth::sha256_hex(pki_->server_ca().cert_pem());
  token.user = "node";
  token.secret = std::string(trim(TRY(auth::read_secret_file(layout.token_file()))));
  return auth::write_secret_file(layout.server_dir() + "/node-token", token.format() + "\n", 0600, false);
}

Status ControlPlaneProcess::keep_own_name(const std::string& name, const Layout& layout, Random& random) {
  if (presence_ && !has_met_others_) return {};  // wants_upkeep() tells when
  auto client = control_plane_->client("system:skerry-server");
  const std::string password = TRY(auth::load_or_create_secret(layout.node_password_file(), "", random));
  return apiserver::NodeNames(*client, random).take(name, password);
}

// A node may not give itself a role; the server gives it to the node beside it.
void ControlPlaneProcess::label_own_node(const std::string& name) {
  own_node_ = std::make_unique<client::Cache>(*own_client_, *executor_, api::kNodes,
                                              client::CacheOptions{"", "", "metadata.name=" + name});
  own_node_->add_handler([this, name](const api::ObjectPtr&, const api::ObjectPtr& after) {
    if (after && api::find_label(after->meta().labels, kOwnNodeRole) == nullptr)
      executor_->post([this, name] { give_role(name); });
  });
  own_node_->start();
}

void ControlPlaneProcess::give_role(const std::string& name) {
  Json patch = {{"metadata", {{"labels", {{kOwnNodeRole, "true"}, {"node-role.kubernetes.io/master", "true"}}}}}};
  auto done = own_client_->patch(api::kNodes, "", name, api::PatchType::kMerge, std::move(patch));
  if (done) return;
  LOG_WARN("server", "cannot set the role labels of node " << name << ": " << done.error().message);
  if (client::try_later(done.error())) executor_->post_after(seconds(30), [this, name] { give_role(name); });
}

void ControlPlaneProcess::set_ip(const std::string& ip) {
  for (std::string_view one : split(ip, ',')) pki_->add_server_name(std::string(one));
  if (membership_) membership_->describe(ip);
  if (!advertises_node_ip_) return;
  if (presence_) presence_->set_addresses(ip);
  else work_->set_api_addresses(api_addresses(ip));
}

Status ControlPlaneProcess::renew_certificates(const Options& options, const Layout& layout, const Clock& clock) {
  TRY(pki_->renew(clock));
  if (const auth::KeyPair serving = pki_->serving(); serving.cert_pem != shown_) {
    TRY(server_->reload_certificate(serving));
    shown_ = serving.cert_pem;
    LOG_INFO("server", "the API server loaded a new certificate at " << format_rfc3339(clock.now())
                                                                     << " by this machine's clock");
  }
  if (presence_ && !has_met_others_ && check_presence()) {
    const std::string tls = layout.server_dir() + "/tls";
    if (read_identity(tls, "").certificates.empty()) TRY(write_identity(tls, identity()));
    if (store_kind(cluster_options_, layout) == StoreKind::kEtcd) TRY(share_keys_in_etcd(cluster_options_, layout));
    has_met_others_ = true;
  }
  if (pki_->admin().cert_pem == admin_in_kubeconfig_ && known_servers() == servers_in_kubeconfig_) return {};
  admin_in_kubeconfig_.clear();
  TRY(write_files(options, layout));
  if (pki_->admin().cert_pem == admin_in_kubeconfig_) return {};
  return Error(Reason::kServiceUnavailable, "cannot write the renewed certificate to the admin kubeconfig");
}

ControlPlaneProcess::~ControlPlaneProcess() = default;

bool ControlPlaneProcess::ready() const { return work_->ready() && (!presence_ || check_presence()); }

std::unique_ptr<client::Client> ControlPlaneProcess::node_client(const std::string& name) {
  api::UserInfo identity;
  identity.name = api::user_of_node(name);
  identity.groups = {"system:nodes", "system:authenticated"};
  return std::make_unique<apiserver::LocalClient>(control_plane_->pipeline(), *executor_, std::move(identity));
}

Result<NodeIdentity> ControlPlaneProcess::node_identity(const std::string& name, const NodeIdentity& now,
                                                        const Clock& clock) const {
  NodeIdentity identity;
  identity.server_ca_pem = pki_->trusted(pki_->server_ca());
  identity.cluster_ids = pki_->ca_hashes();
  identity.kubelet_ca_pem = pki_->trusted(pki_->kubelet_ca());
  identity.cluster = cluster_;
  auto shown = auth::parse_certificate(now.serving.cert_pem);
  const bool keeps = shown && !shown->is_due(clock.now()) && pki_->kubelet_ca().signed_this(now.serving.cert_pem);
  identity.serving = keeps ? now.serving : TRY(pki_->issue_node_serving(name, clock));
  // For the way to the other servers.
  if (const auto claim =
          presence_ ? registry_->find(api::kSecrets, "kube-system", auth::claim_secret(name)) : nullptr) {
    const auto has = auth::parse_certificate(now.client.cert_pem);
    const bool good = keeps && has && !has->is_due(clock.now()) && has->uid == claim->meta().uid;
    identity.client = good ? now.client : TRY(pki_->issue_node_client(name, claim->meta().uid, clock));
  }
  return identity;
}

}  // namespace skerry::app
