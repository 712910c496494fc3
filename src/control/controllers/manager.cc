#include "control/controllers/manager.h"

#include "control/controllers/api_endpoints.h"
#include "control/controllers/api_registration.h"
#include "control/controllers/autoscaling/horizontal.h"
#include "control/controllers/autoscaling/vertical.h"
#include "control/controllers/bootstrap_tokens.h"
#include "control/controllers/cron_controller.h"
#include "control/controllers/daemon_controller.h"
#include "control/controllers/definition_controller.h"
#include "control/controllers/deployment_controller.h"
#include "control/controllers/devices/claim_controllers.h"
#include "control/controllers/devices/taint_eviction.h"
#include "control/controllers/disruption_controller.h"
#include "control/controllers/dns_charter.h"
#include "control/controllers/dns_service.h"
#include "control/controllers/endpoints_controllers.h"
#include "control/controllers/flow_controller.h"
#include "control/controllers/garbage_collector.h"
#include "control/controllers/job_controller.h"
#include "control/controllers/namespace_controller.h"
#include "control/controllers/namespace_defaults.h"
#include "control/controllers/node_ipam.h"
#include "control/controllers/node_lifecycle.h"
#include "control/controllers/node_versions.h"
#include "control/controllers/not_honoured_events.h"
#include "control/controllers/pod_certificates/bundle_publisher.h"
#include "control/controllers/pod_certificates/request_cleaner.h"
#include "control/controllers/pod_gc.h"
#include "control/controllers/policy_types.h"
#include "control/controllers/quota_controller.h"
#include "control/controllers/reload/controller.h"
#include "control/controllers/replica_controller.h"
#include "control/controllers/service_range.h"
#include "control/controllers/signing_controller.h"
#include "control/controllers/stateful_controller.h"
#include "control/controllers/storage/attach_controller.h"
#include "control/controllers/storage/binder.h"
#include "control/controllers/storage/ephemeral_claims.h"
#include "control/controllers/storage/local_path.h"
#include "control/controllers/storage/protection.h"
#include "control/controllers/storage/synchronous_failover.h"
#include "control/controllers/storage/synchronous_provisioner.h"
#include "control/controllers/storage/synchronous_records.h"
#include "control/controllers/storage/volume_data.h"
#include "control/controllers/storage/volume_swap.h"
#include "control/controllers/taint_eviction.h"
#include "control/controllers/token_controller.h"

namespace skerry::controllers {

namespace {

// About as many as there are queues: none waits long for what others wait for.
constexpr size_t kMostAtWork = 16;

}  // namespace

struct Manager::State {
  State(client::Client& client, Executor& executor, const Clock& clock, const api::Catalog& catalog)
      : work(kMostAtWork, clock, "controllers"),
        caches(client, executor),
        context{.client = client,
                .caches = caches,
                .executor = work,
                .prompt = executor,
                .clock = clock,
                .catalog = catalog} {}

  Executor work;
  client::CacheSet caches;
  Context context;
  std::vector<std::pair<std::string, std::unique_ptr<Part>>> parts;
  ApiEndpoints* api_endpoints = nullptr;        // of parts
  const SynchronousRecords* records = nullptr;  // of parts, or null
  bool started = false, stopped = false;
};

Manager::Manager(std::unique_ptr<State> state) : state_(std::move(state)) {}

Result<std::unique_ptr<Manager>> Manager::create(ManagerOptions options, client::Client& client, Executor& executor,
                                                 const Clock& clock, const api::Catalog& catalog) {
  auto state = std::make_unique<State>(client, executor, clock, catalog);
  Context& c = state->context;
  auto add = [&](const char* name, std::unique_ptr<Part> part) { state->parts.emplace_back(name, std::move(part)); };
  auto endpoints = std::make_unique<ApiEndpoints>(c, options.api_service_ip, options.api_addresses, options.api_servers,
                                                  options.api_port);
  state->api_endpoints = endpoints.get();
  add("api-endpoints", std::move(endpoints));
  if (!options.service_cidrs.empty())
    add("service-range", std::make_unique<ServiceRange>(c, options.service_cidrs, options.cluster_cidrs));
  add("api-registration", std::make_unique<ApiRegistration>(c));
  add("flow-control", std::make_unique<FlowController>(c));
  add("custom-resource-definitions", std::make_unique<DefinitionController>(c));
  if (options.only_for_api) return std::unique_ptr<Manager>(new Manager(std::move(state)));

  add("namespace-defaults", std::make_unique<NamespaceDefaults>(c, options.root_ca_pem));
  add("namespace", std::make_unique<NamespaceController>(c, options.remote_kinds));
  add("replicaset", std::make_unique<ReplicaController>(c, replica_set_kind()));
  add("replicationcontroller", std::make_unique<ReplicaController>(c, replication_controller_kind()));
  add("deployment", std::make_unique<DeploymentController>(c));
  auto monitor = std::make_unique<NodeMonitor>(c, options.nodes);
  add("daemonset", std::make_unique<DaemonController>(c, *monitor));
  add("statefulset", std::make_unique<StatefulController>(c));
  add("persistentvolume-binder", std::make_unique<VolumeBinder>(c));
  add("ephemeral-volume", std::make_unique<EphemeralClaims>(c));
  add("pvc-protection", std::make_unique<ClaimProtection>(c));
  add("pv-protection", std::make_unique<VolumeProtection>(c));
  add("vac-protection", std::make_unique<AttributesProtection>(c));
  add("job", std::make_unique<JobController>(c));
  add("cronjob", std::make_unique<CronController>(c, options.cron_time_zone, options.server_time_zone));
  add("disruption", std::make_unique<DisruptionController>(c));
  if (options.metrics.ask_nodes) {
    add("horizontal-pod-autoscaler",
        std::make_unique<HorizontalAutoscaler>(c, options.metrics, options.trigger_metrics, options.autoscaler_period));
    add("vertical-autoscaler", std::make_unique<VerticalAutoscaler>(c, 4 * options.autoscaler_period));
  }
  add("reloader", std::make_unique<ReloadController>(c, options.reloads));
  add("dns-charter", std::make_unique<DnsCharter>(c));
  if (!options.dns_addresses.empty()) add("dns-service", std::make_unique<DnsService>(c, options.dns_addresses[0]));
  add("endpointslice", std::make_unique<EndpointSliceController>(c));
  add("endpoints", std::make_unique<EndpointsController>(c));
  add("endpointslice-mirroring", std::make_unique<EndpointMirrorController>(c));
  add("resourceclaim-pods", std::make_unique<PodDeviceClaims>(c));
  add("resourceclaim", std::make_unique<DeviceClaimRelease>(c));
  add("device-taint-eviction", std::make_unique<DeviceTaintEviction>(c));
  add("node-lifecycle", std::make_unique<NodeLifecycle>(c, *monitor));
  add("taint-eviction", std::make_unique<TaintEviction>(c, *monitor));
  add("node-monitor", std::move(monitor));
  std::vector<CidrParts> pod_ranges;
  for (size_t i = 0; i < options.cluster_cidrs.size(); ++i)
    pod_ranges.push_back(TRY(CidrParts::parse(options.cluster_cidrs[i], options.node_cidr_bits.at(i))));
  if (!pod_ranges.empty())
    add("node-ipam", std::make_unique<NodeIpam>(c, std::move(pod_ranges), options.network_backend));
  add("resourcequota", std::make_unique<QuotaController>(c));
  add("attach-detach", std::make_unique<AttachController>(c));
  add("pod-gc", std::make_unique<PodGc>(c, options.most_terminated_pods));
  if (options.signer != nullptr)
    add("serviceaccount-token",
        std::make_unique<TokenController>(c, *options.signer, options.root_ca_pem, options.token_secret_per_account));
  add("bootstrap-tokens", std::make_unique<BootstrapTokens>(c, options.root_ca_pem));
  if (options.pki != nullptr) add("certificatesigningrequest", std::make_unique<SigningController>(c, *options.pki));
  add("podcertificaterequest-cleaner", std::make_unique<RequestCleaner>(c));
  add("trust-bundles", std::make_unique<BundlePublisher>(c, options.root_ca_pem, options.spiffe_trust_domain));
  if (options.local_path) add("local-path", std::make_unique<LocalPathProvisioner>(c));
  add("volume-swap", std::make_unique<VolumeSwap>(c));
  add("local-path-data", std::make_unique<VolumeDataController>(c));
  add("local-path-reclaim", std::make_unique<LocalPathReclaimer>(c));
  if (options.local_path) add("synchronous", std::make_unique<SynchronousProvisioner>(c));
  auto records = std::make_unique<SynchronousRecords>(c);
  state->records = records.get();
  add("synchronous-records", std::move(records));
  add("synchronous-nodes", std::make_unique<CopyAnnotations>(c));
  add("synchronous-failover", std::make_unique<SynchronousFailover>(c));
  if (!options.version.empty()) add("node-versions", std::make_unique<NodeVersions>(c, options.version));
  add("not-honoured", std::make_unique<NotHonouredEvents>(c));
  add("validating-policy-types", std::make_unique<PolicyTypes>(c));
  add("garbage-collector", std::make_unique<GarbageCollector>(c));
  return std::unique_ptr<Manager>(new Manager(std::move(state)));
}

Manager::~Manager() { stop(); }

client::CacheSet& Manager::caches() { return state_->caches; }

void Manager::start() {
  if (state_->started) return;
  state_->started = true;
  state_->context.catalog.on_change(this, [parts = &state_->parts](std::string_view group, std::string_view plural) {
    const Key definition = std::string(plural).append(".").append(group);
    for (auto& [name, part] : *parts) part->on_custom_kind(definition);
  });
  state_->caches.start();
  for (auto& [name, part] : state_->parts) part->start();
}

void Manager::set_api_addresses(std::vector<std::string> addresses, std::string servers) {
  state_->api_endpoints->set_addresses(std::move(addresses), std::move(servers));
}

void Manager::stop() {
  if (state_->stopped) return;
  state_->stopped = true;
  if (state_->started) state_->context.catalog.on_change(this, nullptr);
  for (auto& [name, part] : state_->parts) part->stop();
  // Handlers refer to the parts: they end before the parts go.
  state_->caches.stop();
  state_->work.stop();
}

std::string Manager::volume_metrics() const { return state_->records ? state_->records->metrics() : ""; }

bool Manager::ready() const { return state_->caches.synced(); }

std::vector<Manager::ControllerStats> Manager::stats() const {
  std::vector<ControllerStats> all;
  for (auto& [name, part] : state_->parts) {
    auto s = part->stats();
    all.push_back({name, s.runs, s.errors, s.queued});
  }
  return all;
}

}  // namespace skerry::controllers
