// The order in which a server starts and stops, and how its settings reach each component.
#include "app/server/control_plane.h"

#include <unistd.h>

#include <algorithm>

#include "app/config/access_webhooks.h"
#include "app/config/audit_log.h"
#include "app/config/authentication_settings.h"
#include "app/config/fleet_settings.h"
#include "app/config/floating_addresses.h"
#include "app/config/image_settings.h"
#include "app/config/module_settings.h"
#include "app/config/scheduler_settings.h"
#include "app/config/settings.h"
#include "app/node/lifecycle.h"
#include "app/server/add_ons.h"
#include "app/server/datastore_probe.h"
#include "app/server/fleet_member.h"
#include "app/server/server_replacement.h"
#include "app/server/webhook_wiring.h"
#include "control/apiserver/usage/measurements.h"
#include "control/apiserver/usage/node_inquiry.h"
#include "control/cluster/among_servers.h"
#include "control/cluster/cluster_identity.h"
#include "control/cluster/etcd_datastore.h"
#include "control/cluster/membership.h"
#include "control/cluster/other_servers.h"
#include "control/cluster/restore_journal.h"
#include "control/cluster/restored_volumes.h"
#include "control/cluster/rollback_detector.h"
#include "control/cluster/server_tokens.h"
#include "control/cluster/versions.h"
#include "control/vpa/admission.h"
#include "embedded/version.h"
#include "kube/health/cluster.h"
#include "lib/base/ip_families.h"
#include "lib/base/log.h"
#include "lib/base/strings.h"
#include "lib/base/time_zone.h"
#include "lib/http/certificate_dates.h"
#include "lib/os/memory_limit.h"
#include "net/podnet/tunnels.h"
#include "store/store/epochs.h"

namespace skerry::app {
namespace {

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

// The steps of the start. It exists only during the start, so no component may refer to it.
struct ControlPlaneProcess::Startup {
  ControlPlaneProcess* const p;
  const Options& options;
  const Layout& layout;
  const std::string& node_ip;
  const Clock& clock;
  Random& random;
  std::function<void(bool)> majority;

  // What one step finds out for later ones.
  StoreKind kind = StoreKind::kSqlite;
  bool alone = true;  // Otherwise no step waits for the other servers.
  std::string advertise{}, service_ip{}, name_as_leader{};
  IpAddress api_address{};
  IdentityParts identity{};
  AuthenticationSettings known{};
  std::function<Json()> members{};
  apiserver::ServerOptions server{};
  std::optional<AddOnOptions> add_ons{};
  KnownServer self{};

  void list_components() {
    agent::ComponentList& list = p->components_;
    const auto start = [&](const char* name, auto step) { list.add_start(name, std::bind_front(step, this)); };
    const auto stop = [&](const char* name, auto& part) {
      list.add_stop(name, [&part] {
        if (part) part->stop();
      });
    };
    const auto destroy = [&](const char* name, auto& part) { list.add_stop(name, [&part] { part.reset(); }); };

    stop("executor", p->executor_);
    list.add_stop("snapshots", [p = p] { p->snapshot_keeper_.lock()->reset(); });
    stop("housekeeping", p->housekeeping_);
    stop("snapshot events", p->snapshot_events_);
    stop("member events", p->member_events_);
    start("datastore", &Startup::open_datastore);
    start("registry", &Startup::open_registry);
    start("data checks", &Startup::check_data);
    start("PKI", &Startup::open_pki);
    start("request pipeline", &Startup::start_pipeline);
    list.add_stop("request pipeline", [p = p] {
      if (p->control_plane_) p->control_plane_->follow();
    });
    start("cluster identity", &Startup::record_identity);
    start("flight recorder and web page", &Startup::configure_server);
    destroy("flight recorder", p->recorder_);
    destroy("web page", p->page_);
    start("routes", &Startup::create_server);
    start("presence", &Startup::create_controllers);
    list.add_start("snapshots", [p = p] { return p->keep_snapshots(); });
    start("health checks", &Startup::add_health_checks);
    start("listeners", &Startup::listen);
    destroy("webhook listener", p->webhooks_);
    stop("API server", p->server_);
    start("controllers", &Startup::start_controllers);
    stop("node role", p->own_node_);
    stop("controllers", p->work_);
    stop("presence", p->presence_);
    list.add_stop("calls that would delay the stop", [p = p] {
      if (p->control_plane_) p->control_plane_->stop_webhooks();
      // The next stops wait some seconds for a majority that no longer answers a removed member.
      if (p->server_ && p->membership_ && !p->membership_->why_it_is_none().empty()) p->server_->stop();
    });
  }

  std::string tls_directory() const { return layout.server_dir() + "/tls"; }

  Status open_datastore() {
    p->cluster_options_ = cluster_options(options);
    TRY(recover_from_restore(p->cluster_options_, layout));
    kind = TRY(checked_store_kind(p->cluster_options_, layout));
    TRY(check_among_servers(p->cluster_options_, kind));
    alone = kind == StoreKind::kSqlite;
    p->cluster_ = TRY(cluster_config(options));
    p->advertises_node_ip_ = options.text("advertise-address").empty();
    p->port_ = static_cast<uint16_t>(options.number("https-listen-port"));
    advertise = options.text("advertise-address").empty() ? node_ip : options.text("advertise-address");

    p->executor_ = std::make_unique<Executor>(8, clock);
    p->housekeeping_ = std::make_unique<Executor>(1, clock);

    TRY(auth::carry_out_pending(tls_directory()));  // before a member tells the others what it has
    TRY(p->open_store(layout, node_ip, clock, random));
    p->cluster_ = TRY(cluster_config(options));  // a server that has just joined has the cluster's ranges by now
    service_ip = p->cluster_.service_cidrs[0].first().plus(1).str();
    return {};
  }

  Status open_registry() {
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
    return {};
  }

  Status check_data() {
    identity = read_identity(tls_directory(), p->identity());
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
    return {};
  }

  Status open_pki() {
    auth::PkiOptions pki_options;
    pki_options.dir = tls_directory();
    pki_options.tls_sans = options.list("tls-san");
    for (const IpAddress& ip : network::addresses_in(options.text("node-external-ip")))
      pki_options.tls_sans.push_back(ip.str());
    api_address = TRY(floating_addresses(options)).api;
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
    const auth::Pki& pki = *p->pki_;
    for (const auth::Authority* ca : {&pki.server_ca(), &pki.client_ca(), &pki.kubelet_ca(), &pki.front_proxy_ca()})
      http::disregard_dates_of(pki.trusted(*ca));
    return {};
  }

  Status start_pipeline() {
    apiserver::ControlPlaneOptions control;
    known = TRY(authentication_settings(options));
    control.issuer = std::move(known.issuer);
    control.trust = std::move(known.trust);
    control.static_tokens = std::move(known.tokens);
    control.providers = known.providers;
    control.token_webhook = TRY(token_webhook_of(options, clock));
    control.authorizers = TRY(authorizers_of(options, clock));
    control.pod_security =
        TRY(admission::PodSecurityOptions::parse(options.list("pod-security"), options.list("pod-security-exempt")));
    control.tolerations = {options.number("default-not-ready-toleration-seconds"),
                           options.number("default-unreachable-toleration-seconds")};
    control.cluster_ranges = texts_of(p->cluster_.cluster_cidrs);
    for (const IpRange& range : p->cluster_.service_cidrs) control.cluster_ranges.push_back(range.str());
    if (std::ranges::count(options.list("disable"), "vpa") == 0)
      control.pod_sizing = [&clock = clock](const admission::Reader& reader) {
        return vpa::make_admission(reader, clock);
      };
    p->auditor_ = TRY(open_audit_log(options, clock));
    control.auditor = p->auditor_.get();
    if (Membership* membership = p->membership_.get())
      control.members = members = [membership] {
        return membership->carry_out({{"action", "probe"}}).value_or(Json());
      };
    p->control_plane_ = TRY(
        apiserver::ControlPlane::create(control, *p->registry_, p->catalog_, *p->pki_, *p->executor_, clock, random));
    const uint64_t raft_cluster = p->membership_ ? p->membership_->node().identity().cluster : 0;
    if (kind != StoreKind::kEtcd)
      p->control_plane_->pipeline().set_epoch_check(std::bind_front(
          &RollbackDetector::check, std::make_shared<RollbackDetector>(*p->store_, clock, raft_cluster)));
    p->control_plane_->start();
    p->own_client_ = p->control_plane_->client("system:skerry-server");
    return {};
  }

  Status record_identity() {
    if (alone) TRY(p->control_plane_->lead());  // before anybody asks
    if (alone && !options.flag("disable-agent"))
      if (Status kept = p->keep_own_name(node_name(options), layout, random); !kept)
        LOG_WARN("server", "cannot reserve this server's node name: " << kept.error().message);
    if (const std::string now = p->identity(); !now.empty() && now != identity.certificates)
      TRY(write_identity(tls_directory(), now));

    const std::string token_text = TRY(auth::read_token(p->cluster_options_.token));
    if (const auto token = auth::JoinToken::parse(token_text);
        token && !token->ca_hash.empty() && std::ranges::count(p->pki_->ca_hashes(), token->ca_hash) == 0)
      LOG_WARN(
          "server",
          "the token belongs to another cluster, and this server has a cluster of its own. To join another cluster, "
          "a server needs --server URL and no existing cluster data");
    return {};
  }

  Status configure_server() {
    server.bind_address = options.text("bind-address");
    if (!options.given("bind-address"))
      server.bind_address = api_address.bits() == 128 ? "::" : any_address(p->cluster_);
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
    return {};
  }

  Status create_server() {
    server.commands["/v1-skerry/secrets-encryption"] = [&encryption =
                                                            *p->encryption_](const Json& body) -> Result<Json> {
      return body.is_null() ? Result<Json>(encryption.status()) : encryption.carry_out(json::str(body, "action"));
    };
    p->datastore_probe_ = std::make_shared<DatastoreProbe>(
        *p->store_, !alone, kind == StoreKind::kEtcd ? "" : layout.server_dir() + "/disk-probe");
    server.commands[health::kDatastorePath] = [&process = *p](const Json&) -> Result<Json> {
      return process.check_datastore(true);
    };
    const auto inquiry = std::make_shared<apiserver::NodeInquiry>(
        *p->registry_, p->control_plane_->pipeline().tunnels(), *p->pki_, clock);
    const departure::Probes probes{members, std::bind_front(&apiserver::NodeInquiry::responds, inquiry)};
    add_ons.emplace(
        AddOnOptions{enabled_add_ons(
                         options, layout, [&process = *p] { return process.check_datastore(false); }, probes),
                     layout.server_dir(),
                     {*p->registry_, p->control_plane_->pipeline().tunnels(), random},
                     [&store = *p->store_] {
                       const store::Store::Stats stats = store.stats();
                       return stats.limit_bytes > 0
                                  ? static_cast<double>(stats.bytes_stored) / static_cast<double>(stats.limit_bytes)
                                  : 0;
                     }});
    for (AddOnRow& row : add_ons->rows) {
      server.commands.merge(row.commands);
      server.routes.insert(server.routes.end(), row.routes.begin(), row.routes.end());
    }
    self = {.name = node_name(options), .addresses = advertise, .port = p->port_, .version = own_version()};
    self.store_limit = p->store_->stats().limit_bytes;
    name_as_leader = self.name + " " + self.url();
    if (!alone)
      server.leader_url = [&process = *p, name_as_leader = name_as_leader]() -> Result<std::string> {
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
    return {};
  }

  Result<controllers::ManagerOptions> manager_options() {
    controllers::ManagerOptions manager;
    manager.root_ca_pem = p->pki_->published_server_ca();
    manager.api_service_ip = service_ip;
    manager.service_cidrs = texts_of(p->cluster_.service_cidrs);
    manager.dns_addresses = texts_of(p->cluster_.cluster_dns);
    manager.api_addresses = p->api_addresses(advertise);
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
    for (const AddOnRow& row : add_ons->rows)
      if (row.trigger_metrics) manager.trigger_metrics = row.trigger_metrics;
    manager.reloads = std::ranges::count(options.list("disable"), "reloader") == 0;
    manager.most_terminated_pods =
        static_cast<size_t>(std::min<int64_t>(options.number("terminated-pod-gc-threshold"), INT32_MAX));
    manager.version = own_version();
    manager.signer = &p->control_plane_->signer();
    manager.pki = p->pki_.get();
    if (std::ranges::count(options.list("disable"), "spiffe") == 0)
      manager.spiffe_trust_domain = options.text("cluster-domain");
    manager.remote_kinds = [&pipeline = p->control_plane_->pipeline()] {
      return pipeline.aggregation().apis().kinds();
    };
    manager.token_secret_per_account = options.flag("service-account-token-secrets");
    manager.local_path = std::ranges::count(options.list("disable"), "local-storage") == 0;
    manager.only_for_api = options.flag("disable-controller-manager");
    return manager;
  }

  Status create_controllers() {
    controllers::ManagerOptions manager = TRY(manager_options());
    auto profiles = TRY(scheduler_profiles(options));
    auto make_add_ons = [add_ons = *add_ons, &self = *p, &random = random](Executor& prompt) {
      return std::make_unique<AddOns>(add_ons, self.control_plane_->pipeline(), self.catalog_, prompt, random);
    };
    ClusterWork::Parts work{*p->store_, *p->control_plane_, p->catalog_, clock, random};
    if (!alone)
      work.take_over = [&process = *p, name_as_leader = name_as_leader, &layout = layout, &random = random] {
        return take_over(name_as_leader, *process.store_, *process.control_plane_->client("system:skerry-server"),
                         process.cluster_options_, layout, random);
      };
    if (!alone)
      work.member = make_fleet_member(options, self, p->control_plane_->client("system:skerry-server"), *p->executor_);
    p->work_ = std::make_unique<ClusterWork>(work, std::move(manager), std::move(profiles), std::move(make_add_ons));
    if (!alone) p->make_presence(self, clock, std::move(majority));
    p->server_->add_metrics([work = p->work_.get()] { return work->metrics(); });
    return {};
  }

  void add_health_checks() {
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
  }

  Status listen() {
    p->shown_ = p->pki_->serving().cert_pem;
    p->webhooks_ =
        TRY(start_webhook_listener(options, p->control_plane_->client("system:skerry-server"), *p->executor_));
    TRY(p->server_->start());
    TRY(p->write_files(options, layout));
    if (options.flag("lan-discovery") && !server.bind_address.starts_with("127.") && server.bind_address != "::1")
      p->lan_ = std::make_unique<lan::Responder>(lan::Offer{lan::Role::kServer, p->pki_->ca_hashes(), p->port_, ""});
    if (p->lan_ && p->membership_) p->membership_->start_lan_discovery();
    return {};
  }

  Status start_controllers() {
    TRY(p->work_->start());
    if (!options.flag("disable-agent")) p->label_own_node(node_name(options));
    note_own_version(*p->store_, *p->housekeeping_);
    return {};
  }
};

Result<std::unique_ptr<ControlPlaneProcess>> ControlPlaneProcess::start(const Options& options, const Layout& layout,
                                                                        const std::string& node_ip, const Clock& clock,
                                                                        Random& random,
                                                                        std::function<void(bool)> majority) {
  std::unique_ptr<ControlPlaneProcess> p(new ControlPlaneProcess);
  Startup startup{p.get(), options, layout, node_ip, clock, random, std::move(majority)};
  startup.list_components();
  TRY(p->components_.start());
  LOG_INFO("server", "the API answers on port " << p->port_);
  return p;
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

}  // namespace skerry::app
