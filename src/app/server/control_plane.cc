#include "app/server/control_plane.h"

#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cstring>
#include <filesystem>

#include "app/config/audit_log.h"
#include "app/config/authentication_settings.h"
#include "app/config/fleet_settings.h"
#include "app/config/floating_addresses.h"
#include "app/config/image_settings.h"
#include "app/config/module_settings.h"
#include "app/config/proxy_settings.h"
#include "app/config/scheduler_settings.h"
#include "app/config/settings.h"
#include "app/node/lifecycle.h"
#include "app/server/add_ons.h"
#include "app/server/datastore_probe.h"
#include "app/server/fleet_member.h"
#include "app/server/server_replacement.h"
#include "app/server/webhook_wiring.h"
#include "control/apiserver/defaults.h"
#include "control/apiserver/node_names.h"
#include "control/apiserver/usage/measurements.h"
#include "control/apiserver/usage/node_inquiry.h"
#include "control/cluster/among_servers.h"
#include "control/cluster/cluster_identity.h"
#include "control/cluster/duplicate_members.h"
#include "control/cluster/etcd_datastore.h"
#include "control/cluster/membership.h"
#include "control/cluster/other_servers.h"
#include "control/cluster/restore_journal.h"
#include "control/cluster/restored_volumes.h"
#include "control/cluster/rollback_detector.h"
#include "control/cluster/server_tokens.h"
#include "control/cluster/versions.h"
#include "embedded/version.h"
#include "kube/api/node.h"
#include "kube/client/server_away.h"
#include "kube/health/cluster.h"
#include "lib/base/ip_families.h"
#include "lib/base/log.h"
#include "lib/base/strings.h"
#include "lib/base/time_zone.h"
#include "lib/os/memory_limit.h"
#include "net/podnet/tunnels.h"
#include "store/store/epochs.h"

namespace skerry::app {
namespace {

constexpr const char* kOwnNodeRole = "node-role.kubernetes.io/control-plane";

// Addresses that are given out stay where they are: a cluster keeps its networks.
Status check_networks(const registry::Registry& registry, const api::ClusterConfig& cluster,
                      const std::string& service_ip) {
  constexpr const char* kKeeps =
      ". The CIDRs of a cluster cannot be changed: restore the previous value, or create a new cluster";
  if (auto api = registry.find(api::kServices, "default", "kubernetes"))
    if (const std::string has = json::str(api->json(), {"spec", "clusterIP"}); !has.empty() && has != service_ip)
      return Error(Reason::kBadRequest, "service-cidr: in this cluster the first address of Services is " + has +
                                            ", not " + service_ip + " as in " + cluster.service_cidrs[0].str() +
                                            kKeeps);
  // The second family stays while a Service has it.
  if (auto own = registry.find(api::kServiceCidrs, "", "kubernetes");
      own && json::list_of(json::find(own->json(), "spec"), "cidrs").size() > cluster.service_cidrs.size())
    for (const auto& service : registry.objects(api::kServices, ""))
      for (const std::string& text : json::strings(json::find(service->json(), {"spec", "clusterIPs"})))
        if (auto ip = IpAddress::parse(text); ip && !of_family(cluster.service_cidrs, *ip))
          return Error(Reason::kBadRequest,
                       "service-cidr: in this cluster Service " + service->key() + " has " + ip->str() + kKeeps);
  // Of each family, one node that fits will do: somebody may have given others their ranges by hand.
  std::string outside[2];
  bool fits[2] = {};
  for (const auto& node : registry.objects(api::kNodes, ""))
    for (const std::string& text : json::strings(json::find(node->json(), {"spec", "podCIDRs"}))) {
      auto range = IpRange::parse(text);
      if (!range) continue;
      const IpRange* pods = of_family(cluster.cluster_cidrs, range->address);
      fits[range->address.is_v4()] |= pods != nullptr && pods->contains(range->address);
      outside[range->address.is_v4()] = "node " + node->meta().name + " has " + range->str();
    }
  for (int family : {0, 1})
    if (!fits[family] && !outside[family].empty())
      return Error(Reason::kBadRequest, "cluster-cidr: in this cluster " + outside[family] + ", which is not in " +
                                            join(texts_of(cluster.cluster_cidrs), ",") + kKeeps);
  return {};
}

// Of a machine's addresses, "192.0.2.1,2001:db8::1", that to which the Service "kubernetes" can lead.
std::vector<std::string> api_addresses(const std::string& own, const api::ClusterConfig& cluster) {
  const auto all = parse_per_family<IpAddress>(own);
  if (!all) return {};
  if (const IpAddress* fitting = of_family(*all, cluster.service_cidrs[0].address)) return {fitting->str()};
  LOG_ERROR("server", "pods cannot reach the API: this machine has no address of "
                          << family_name(cluster.service_cidrs[0].address) << ", the cluster's primary IP family");
  return {};
}

// The name under which avahi announces this host, whatever its node is called; "" if it cannot be in a certificate.
std::string mdns_host_name() {
  char host[256] = {};
  ::gethostname(host, sizeof host - 1);
  const std::string label = to_lower(split(host, '.')[0]);
  return is_dns_label(label) ? label + ".local" : "";
}

Error with_advice(Error error) {
  if (error.is(Reason::kGone))
    error.message +=
        ". `skerry snapshot list` shows what can be restored. To continue with the remaining data, start once with "
        "--accept-data-loss: nodes then stop the pods that are not in that data";
  else if (error.is(Reason::kInternalError))
    error.message +=
        ". `skerry snapshot list` shows what can be restored, `skerry snapshot salvage` saves what can still be read";
  return error;
}

std::unique_ptr<web::Page> make_page(const Options& options, const AuthenticationSettings& known,
                                     apiserver::ControlPlane& control_plane, const Clock& clock) {
  std::vector<web::Provider> providers;
  for (const auto& provider : known.providers) providers.push_back({provider.issuer(), provider.first_audience()});
  auto usage = std::make_unique<web::UsageRecorder>(control_plane.client("system:skerry-server"), clock,
                                                    options.flag("usage-history"));
  return std::make_unique<web::Page>(providers, std::move(usage), is_hub(options));
}

// Once a minute: what the registry does about old events and rings.
void housekeep(Executor& executor, registry::Registry& registry) {
  executor.post_after(std::chrono::minutes(1), [&executor, &registry] {
    registry.tick();
    housekeep(executor, registry);
  });
}

Result<Json> remove_etcd_server(Presence& presence, const Json& request) {
  if (json::str(request, "action") != "remove")
    return Error(Reason::kNotFound, "this cluster uses an external etcd and has no members");
  TRY(presence.remove_server(json::str(request, "member")));
  return Json::object();
}

}  // namespace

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

Result<std::unique_ptr<ControlPlaneProcess>> ControlPlaneProcess::start(const Options& options, const Layout& layout,
                                                                        const std::string& node_ip, const Clock& clock,
                                                                        Random& random,
                                                                        std::function<void(bool)> majority) {
  std::unique_ptr<ControlPlaneProcess> p(new ControlPlaneProcess);
  p->cluster_options_ = cluster_options(options);
  TRY(recover_from_restore(p->cluster_options_, layout));
  const StoreKind kind = store_kind(p->cluster_options_, layout);
  TRY(check_among_servers(p->cluster_options_, kind));
  const bool alone = kind == StoreKind::kSqlite;  // else nothing here waits for the others
  p->cluster_ = TRY(cluster_config(options));
  p->advertises_node_ip_ = options.text("advertise-address").empty();
  p->port_ = static_cast<uint16_t>(options.number("https-listen-port"));
  const std::string advertise = options.text("advertise-address").empty() ? node_ip : options.text("advertise-address");

  p->executor_ = std::make_unique<Executor>(8, clock);
  p->housekeeping_ = std::make_unique<Executor>(1, clock);

  TRY(auth::carry_out_pending(layout.server_dir() + "/tls"));  // before a member tells the others what it has
  TRY(p->open_store(layout, node_ip, clock, random));
  p->cluster_ = TRY(cluster_config(options));  // a server that has just joined has the cluster's ranges by now
  const std::string service_ip = p->cluster_.service_cidrs[0].first().plus(1).str();

  const auto later = admit_own_version(*p->store_, alone ? "" : node_name(options));
  if (!later) return with_advice(later.error());
  registry::Options registry_options;
  registry_options.keeps_later_fields = *later || !alone;
  registry_options.service_cidr = join(texts_of(p->cluster_.service_cidrs), ",");
  registry_options.kept_ips = {{service_ip, "default/kubernetes"}};
  for (const IpAddress& dns : p->cluster_.cluster_dns) registry_options.kept_ips[dns.str()] = "kube-system/kube-dns";
  const PortRange ports = TRY(node_port_range(options));
  registry_options.node_port_first = ports.first;
  registry_options.node_port_last = ports.last;
  auto registry = registry::Registry::open(*p->store_, p->catalog_, clock, random, registry_options);
  if (!registry) return with_advice(registry.error());
  p->registry_ = std::move(*registry);
  TRY(check_networks(*p->registry_, p->cluster_, service_ip));
  housekeep(*p->housekeeping_, *p->registry_);
  p->encryption_->start(*p->store_, *p->housekeeping_);

  auth::PkiOptions pki_options;
  pki_options.dir = layout.server_dir() + "/tls";
  const IdentityParts identity = read_identity(pki_options.dir, p->identity());
  if (Status fits = check_identity(identity); !fits) {
    if (!options.flag("accept-data-loss")) return with_advice(fits.error());
    LOG_WARN("server",
             fits.error().message << ". Continuing with the remaining data because --accept-data-loss is set");
  }
  if (alone)
    if (const Status begun = store::begin_epoch(*p->store_, state_file(layout), options.flag("accept-data-loss"));
        !begun)
      LOG_WARN("server", "cannot record this start in the datastore: " << begun.error().message);
  TRY(mark_restored_volumes(layout, *p->store_, clock));
  pki_options.tls_sans = options.list("tls-san");
  for (const IpAddress& ip : network::addresses_in(options.text("node-external-ip")))
    pki_options.tls_sans.push_back(ip.str());
  const IpAddress api_address = TRY(floating_addresses(options)).api;
  if (api_address) pki_options.tls_sans.push_back(api_address.str());
  std::string bound = options.text("bind-address");
  if (bound == "::" || bound.find(':') == std::string::npos) bound.clear();
  for (const std::string& san : {node_ip, advertise, bound, node_name(options)})
    for (std::string_view one : split(san, ','))
      if (!one.empty()) pki_options.tls_sans.emplace_back(one);
  if (const std::string name = mdns_host_name(); !name.empty()) pki_options.tls_sans.push_back(name);
  pki_options.service_ip = service_ip;
  pki_options.cluster_domain = p->cluster_.cluster_domain;
  pki_options.earliest = parse_rfc3339(embedded::kCommitDate).value_or(WallTime());
  pki_options.node_lifetime = std::chrono::floor<seconds>(options.duration("node-certificate-lifetime"));
  p->pki_ = std::make_unique<auth::Pki>(TRY(auth::Pki::open(pki_options, clock)));

  apiserver::ControlPlaneOptions control;
  AuthenticationSettings known = TRY(authentication_settings(options));
  control.issuer = std::move(known.issuer);
  control.trust = std::move(known.trust);
  control.static_tokens = std::move(known.tokens);
  control.providers = known.providers;
  control.pod_security =
      TRY(admission::PodSecurityOptions::parse(options.list("pod-security"), options.list("pod-security-exempt")));
  control.tolerations = {options.number("default-not-ready-toleration-seconds"),
                         options.number("default-unreachable-toleration-seconds")};
  control.cluster_ranges = texts_of(p->cluster_.cluster_cidrs);
  for (const IpRange& range : p->cluster_.service_cidrs) control.cluster_ranges.push_back(range.str());
  p->auditor_ = TRY(open_audit_log(options, clock));
  control.auditor = p->auditor_.get();
  if (Membership* membership = p->membership_.get())
    control.members = [membership] { return membership->carry_out({{"action", "probe"}}).value_or(Json()); };
  p->control_plane_ =
      TRY(apiserver::ControlPlane::create(control, *p->registry_, p->catalog_, *p->pki_, *p->executor_, clock, random));
  const uint64_t raft_cluster = p->membership_ ? p->membership_->node().identity().cluster : 0;
  if (kind != StoreKind::kEtcd)
    p->control_plane_->pipeline().set_epoch_check(
        std::bind_front(&RollbackDetector::check, std::make_shared<RollbackDetector>(*p->store_, clock, raft_cluster)));
  p->control_plane_->start();
  p->own_client_ = p->control_plane_->client("system:skerry-server");
  if (alone) TRY(p->control_plane_->lead());  // before anybody asks
  if (alone && !options.flag("disable-agent"))
    if (Status kept = p->keep_own_name(node_name(options), layout, random); !kept)
      LOG_WARN("server", "cannot reserve this server's node name: " << kept.error().message);
  if (const std::string now = p->identity(); !now.empty() && now != identity.certificates)
    TRY(write_identity(pki_options.dir, now));

  if (const auto token = auth::JoinToken::parse(TRY(auth::read_token(p->cluster_options_.token)));
      token && !token->ca_hash.empty() && std::ranges::count(p->pki_->ca_hashes(), token->ca_hash) == 0)
    LOG_WARN("server",
             "the token belongs to another cluster, and this server has a cluster of its own. To join another cluster, "
             "a server needs --server URL and no existing cluster data");

  apiserver::ServerOptions server;
  server.bind_address = options.text("bind-address");
  if (!options.given("bind-address")) server.bind_address = api_address.bits() == 128 ? "::" : any_address(p->cluster_);
  server.port = p->port_;
  server.git_commit = embedded::kGitCommit;
  server.build_date = embedded::kCommitDate;
  server.memory_bytes = os::memory_limit();
  server.cluster = p->cluster_;
  server.node_grace = options.duration("node-monitor-grace-period");
  if (!options.flag("disable-ui")) {
    p->page_ = make_page(options, known, *p->control_plane_, clock);
    server.page = std::bind_front(&web::Page::serve, p->page_.get());
  }
  p->recorder_ = TRY(start_flight_recorder(options, layout, *p->control_plane_, server, clock));
  server.front_proxy = std::move(known.front_proxy);
  if (!options.flag("disable-agent")) server.own_node = node_name(options);
  server.commands["/v1-skerry/secrets-encryption"] = [&encryption = *p->encryption_](const Json& body) -> Result<Json> {
    return body.is_null() ? Result<Json>(encryption.status()) : encryption.carry_out(json::str(body, "action"));
  };
  p->datastore_probe_ = std::make_shared<DatastoreProbe>(
      *p->store_, !alone, kind == StoreKind::kEtcd ? "" : layout.server_dir() + "/disk-probe");
  server.commands[health::kDatastorePath] = [&process = *p](const Json&) -> Result<Json> {
    return process.check_datastore(true);
  };
  const auto inquiry =
      std::make_shared<apiserver::NodeInquiry>(*p->registry_, p->control_plane_->pipeline().tunnels(), *p->pki_, clock);
  const departure::Probes probes{control.members, std::bind_front(&apiserver::NodeInquiry::responds, inquiry)};
  AddOnOptions add_ons{enabled_add_ons(
                           options, layout, [&process = *p] { return process.check_datastore(false); }, probes),
                       layout.server_dir(),
                       {*p->registry_, p->control_plane_->pipeline().tunnels(), random}};
  for (AddOnRow& row : add_ons.rows) {
    server.commands.merge(row.commands);
    server.routes.insert(server.routes.end(), row.routes.begin(), row.routes.end());
  }
  const KnownServer self{
      .name = node_name(options), .addresses = advertise, .port = p->port_, .version = own_version()};
  const std::string name_as_leader = self.name + " " + self.url();
  if (!alone)
    server.leader_url = [&process = *p, name_as_leader]() -> Result<std::string> {
      if (process.work_->works()) return std::string();
      return url_of_leader(name_as_leader, *process.store_, process.presence_->servers());
    };
  serve_differences(server, options, layout, clock);
  TRY(serve_other_servers(server, {p->cluster_options_, layout, node_ip, clock, random}, p->membership_.get()));
  if (kind == StoreKind::kEtcd)
    server.commands[kMembersPath] = [&process = *p](const Json& body) {
      return remove_etcd_server(*process.presence_, body);
    };
  serve_replacements(server, {*p->control_plane_, *p->registry_, *p->pki_, p->membership_.get(), clock, random});
  p->server_ = std::make_unique<apiserver::Server>(
      server, apiserver::Server::Parts{p->control_plane_->pipeline(), *p->pki_, p->control_plane_->signer(),
                                       p->control_plane_->tokens(), *p->executor_, clock, random});

  controllers::ManagerOptions manager;
  manager.root_ca_pem = p->pki_->trusted(p->pki_->server_ca());
  manager.api_service_ip = service_ip;
  manager.service_cidrs = texts_of(p->cluster_.service_cidrs);
  manager.dns_addresses = texts_of(p->cluster_.cluster_dns);
  manager.api_addresses = api_addresses(advertise, p->cluster_);
  manager.api_port = p->port_;
  manager.cluster_cidrs = texts_of(p->cluster_.cluster_cidrs);
  manager.cron_time_zone = options.text("cron-time-zone");
  manager.server_time_zone = host_time_zone;
  manager.network_backend = options.text("flannel-backend");
  manager.node_cidr_bits = TRY(networks(options)).node_bits;
  manager.nodes.grace = options.duration("node-monitor-grace-period");
  if (!options.flag("disable-agent")) manager.nodes.own_node = node_name(options);
  manager.metrics = apiserver::metric_sources(p->control_plane_->pipeline());
  manager.autoscaler_period = options.duration("horizontal-pod-autoscaler-sync-period");
  manager.most_terminated_pods =
      static_cast<size_t>(std::min<int64_t>(options.number("terminated-pod-gc-threshold"), INT32_MAX));
  manager.version = own_version();
  manager.signer = &p->control_plane_->signer();
  manager.pki = p->pki_.get();
  manager.remote_kinds = [&pipeline = p->control_plane_->pipeline()] { return pipeline.aggregation().apis().kinds(); };
  manager.token_secret_per_account = options.flag("service-account-token-secrets");
  manager.local_path = std::ranges::count(options.list("disable"), "local-storage") == 0;
  manager.only_for_api = options.flag("disable-controller-manager");
  auto profiles = TRY(scheduler_profiles(options));
  auto make_add_ons = [add_ons, &self = *p, &random](Executor& prompt) {
    return std::make_unique<AddOns>(add_ons, self.control_plane_->pipeline(), self.catalog_, prompt, random);
  };
  ClusterWork::Parts work{*p->store_, *p->control_plane_, p->catalog_, clock, random};
  if (!alone)
    work.take_over = [&process = *p, name_as_leader, &layout, &random] {
      return take_over(name_as_leader, *process.store_, *process.control_plane_->client("system:skerry-server"),
                       process.cluster_options_, layout, random);
    };
  if (!alone)
    work.member = make_fleet_member(options, self, p->control_plane_->client("system:skerry-server"), *p->executor_);
  p->work_ = std::make_unique<ClusterWork>(work, std::move(manager), std::move(profiles), std::move(make_add_ons));
  if (!alone) p->make_presence(self, clock, std::move(majority));
  p->server_->add_metrics([work = p->work_.get()] { return work->metrics(); });
  TRY(p->keep_snapshots());
  if (p->auditor_) p->server_->add_metrics([auditor = p->auditor_.get()] { return auditor->metrics(); });
  p->server_->add_health_check({"store",
                                [store = p->store_.get()]() -> Status {
                                  auto probe = store->get("/skerry/health");
                                  if (!probe && !probe.error().is(Reason::kNotFound)) return probe.error();
                                  return {};
                                },
                                kind != StoreKind::kEtcd});  // no restart brings an etcd back
  p->server_->add_health_check({"controllers", [work = p->work_.get()]() -> Status {
                                  if (!work->ready())
                                    return Error(Reason::kServiceUnavailable,
                                                 "the controllers' caches have not synced yet");
                                  return {};
                                }});
  if (Membership* membership = p->membership_.get()) {
    p->server_->add_metrics([membership] { return membership->metrics(); });
    p->server_->add_health_check({"member", [membership] { return membership->health(); }});
  }
  p->shown_ = p->pki_->serving().cert_pem;
  p->webhooks_ = TRY(start_webhook_listener(options, p->control_plane_->client("system:skerry-server"), *p->executor_));
  TRY(p->server_->start());
  TRY(p->write_files(options, layout));
  if (options.flag("lan-discovery") && !server.bind_address.starts_with("127.") && server.bind_address != "::1")
    p->lan_ = std::make_unique<lan::Responder>(lan::Offer{lan::Role::kServer, p->pki_->ca_hashes(), p->port_, ""});
  if (p->lan_ && p->membership_) p->membership_->start_lan_discovery();

  TRY(p->work_->start());
  if (!options.flag("disable-agent")) p->label_own_node(node_name(options));
  note_own_version(*p->store_, *p->housekeeping_);
  LOG_INFO("server", "the API answers on port " << p->port_);
  return p;
}

void ControlPlaneProcess::make_presence(KnownServer self, const Clock& clock, std::function<void(bool)> majority) {
  Presence::Handlers handlers;
  handlers.majority = [this, majority = std::move(majority)](bool reached) {
    registry_->note_majority(reached);
    if (registry_->cut_off()) control_plane_->pipeline().tunnels().end_all();  // like the watches
    if (majority) majority(reached);
    if (reached && membership_) report_duplicates();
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
      for (std::string& address : api_addresses(server.addresses, cluster_)) addresses.push_back(std::move(address));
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
    server.disk_fault.clear();
  }
  return servers;
}

bool ControlPlaneProcess::wants_upkeep() const {
  return presence_ && check_presence() && (!has_met_others_ || known_servers() != servers_in_kubeconfig_);
}

Status ControlPlaneProcess::open_store(const Layout& layout, const std::string& node_ip, const Clock& clock,
                                       Random& random) {
  snapshots_ = std::make_unique<Snapshots>(cluster_options_, layout, clock);
  // The commit, too: two builds of one version may write different formats.
  snapshots_->before_upgrade(std::string(embedded::kVersion) + " " + embedded::kGitCommit);
  const DatastoreParts parts{cluster_options_, layout, node_ip, clock, random};
  TRY(prepare_datastore(parts));
  encryption_ = TRY(SecretsEncryption::open(cluster_options_, layout, random));
  if (store_kind(cluster_options_, layout) == StoreKind::kEtcd)
    encryption_->before_change(
        [&](const std::string& keys) { return change_keys_in_etcd(cluster_options_, layout, keys); });
  auto opened = open_datastore(parts, encryption_.get());
  if (!opened) return with_advice(opened.error());
  membership_ = std::move(opened->membership);
  store_ = std::move(opened->store);
  return {};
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
  const std::string path = kubeconfig_file(options);
  std::error_code ec;
  std::filesystem::create_directories(std::filesystem::path(path).parent_path(), ec);
  const int mode = TRY(kubeconfig_mode(options));
  const auto bound = IpAddress::parse(options.text("bind-address"));
  const bool only_six = bound && !bound->is_v4() && bound->str() != "::";
  const std::string url = (only_six ? "https://[" + bound->str() + "]:" : "https://127.0.0.1:") + std::to_string(port_);
  const std::vector<KnownServer> servers = known_servers();
  const std::string ca = pki_->trusted(pki_->server_ca());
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
  else work_->set_api_addresses(api_addresses(ip, cluster_));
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

// What is posted to an executor may refer to any part, and a part's stop() does not wait for what another thread is
// stopping already: nothing is destroyed before both have stopped.
ControlPlaneProcess::~ControlPlaneProcess() {
  if (control_plane_) control_plane_->stop_webhooks();
  // At once, as what follows waits some seconds for a majority that does not answer it any more.
  if (server_ && membership_ && !membership_->why_it_is_none().empty()) server_->stop();
  if (presence_) presence_->stop();
  if (work_) work_->stop();
  if (own_node_) own_node_->stop();
  if (server_) server_->stop();
  webhooks_.reset();
  page_.reset();
  recorder_.reset();
  if (control_plane_) control_plane_->follow();
  if (member_events_) member_events_->stop();
  if (snapshot_events_) snapshot_events_->stop();
  if (housekeeping_) housekeeping_->stop();
  snapshot_keeper_.lock()->reset();
  if (executor_) executor_->stop();
}

}  // namespace skerry::app
