#include "node/agent/agent.h"

#include <cassert>
#include <chrono>
#include <functional>
#include <map>
#include <utility>

#include "lib/base/log.h"
#include "lib/base/strings.h"
#include "node/agent/node_watcher.h"
#include "node/common/files.h"
#include "node/common/node_metrics.h"
#include "node/common/qos.h"
#include "node/images/housekeeping.h"
#include "node/kubelet/stats/meter.h"
#include "node/pods/secondary_networks.h"
#include "node/sync/pod_certificates.h"
#include "node/volumes/csi/mounter.h"
#include "node/volumes/storage.h"

namespace skerry::agent {
namespace {

constexpr seconds kHousekeepingPeriod{30};
constexpr int kHousekeepingsUntilFailure = 10;
constexpr int kHousekeepingsPerImageCollection = 10;

AgentOptions with_network_policies(AgentOptions options, NetworkProvider& network) {
  options.admit_to_network = std::bind_front(&NetworkProvider::admit_pod, &network);
  options.left_network = std::bind_front(&NetworkProvider::release_pod, &network);
  return options;
}

void enforce_allocatable(NodeCore& core) {
  runtime::Resources limits;
  limits.cpu_shares = cpu_shares_of(core.allocatable().cpu_milli);
  if (const auto reserved = core.options().reserved.memory_bytes; reserved > 0)
    limits.memory_limit_bytes = core.allocatable().machine.bytes - reserved;
  if (const Status set = core.runtime().limit_all_pods(limits); !set)
    LOG_WARN("agent", "cannot set the cgroup limits of all pods: " << set.error().message);
}

}  // namespace

Agent::Agent(NodeCore& core, NetworkProvider& network, SignatureGate* signatures)
    : core_(core),
      options_(with_network_policies(core.options(), network)),
      runtime_(core.runtime()),
      clock_(core.clock()) {
  outbox_ = std::make_unique<Outbox>(core.deferrable_uplink(), core.mirror(), core.state(), core.uplink_work());
  tokens_ = std::make_unique<Tokens>(core.uplink(), core.mirror(), core.state(), core.uplink_work());
  tokens_->take_over(options_.data_dir + "/tokens");
  certificates_ = std::make_unique<PodCertificates>(
      PodCertificates::Parts{options_.node_name, core.uplink(), core.uplink_work(), core.mirror(), core.state(),
                             core.events().kubelet(), std::bind_front(&Agent::credentials_changed, this)});
  plugins_ = std::make_unique<Plugins>(options_.kubelet_dir, clock_);
  create_devices();
  create_volumes();
  enforce_allocatable(core);
  create_pods(signatures);
  create_local_pods();
  evictor_ = std::make_unique<Evictor>(Evictor::Parts{options_, runtime_, *pods_, core.status(), core.pod_work(),
                                                      core.pulls(), std::bind_front(&Agent::node_event, this)});
  node_watcher_ = std::make_unique<NodeWatcher>(core, network, *pods_);
  meter_ = make_meter();
  metrics_access_ = std::make_unique<MetricsAccess>(core.uplink(), options_.node_name, clock_);
  subscribe();
}

Agent::~Agent() = default;

void Agent::add_to(ComponentList& components) {
  assert(!is_listed_);
  is_listed_ = true;

  components.add("service account tokens", *tokens_);
  components.add("pod certificates", *certificates_);
  components.add_stop("outbox", [this] { outbox_->stop(); });
  components.add_stop("volumes", [this] { storage_->stop(); });
  // Devices load their allocations before a plugin can register or a pod can ask for them.
  components.add("devices", *devices_);
  components.add("plugin registration", *plugins_);
  // This cancels the calls to CSI drivers, for which plugin registration and volumes would wait.
  components.add_stop("CSI drivers", [this] { csi_->stop(); });

  components.add("pods", *pods_);
  components.add_stop("container notifications", [this] { runtime_.on_change(nullptr); });
  components.add("node status", core_.status());
  components.add_start("eviction", [this] { start_eviction(); });

  // The node's own pods must be known before the mirror delivers pods, or their containers would count as orphans.
  components.add("static pods", *static_pods_);
  components.add_start("stored CronJob runs", [this] { offline_runs_->load(); });
  // The mirror remains readable after its watches have stopped, as it is while the server is unreachable.
  components.add("mirror watches", core_.mirror());
  // The outbox compares its stored statuses with the mirror's pods.
  components.add_start("outbox", [this] { outbox_->start(); });
  components.add("node watcher", *node_watcher_);
  components.add("offline CronJob runs", *offline_runs_);
  components.add_start("housekeeping", [this] {
    list_log_directories();  // The health check of the pod workers counts from here.
    schedule_housekeeping();
  });
}

void Agent::create_devices() {
  devices_ =
      std::make_unique<Devices>(Devices::Parts{.node_name = options_.node_name,
                                               .mirror = core_.mirror(),
                                               .state = core_.state(),
                                               .plugins = *plugins_,
                                               .uplink = core_.uplink(),
                                               .uplink_work = core_.uplink_work(),
                                               .wake = [this](const std::string& uid) { pods_->enqueue(uid); },
                                               .advertise = std::bind_front(&Node::set_devices, &core_.status())});
}

void Agent::create_volumes() {
  storage_ = std::make_unique<Storage>(Storage::Parts{
      options_, core_.uplink(), core_.uplink_work(), core_.mirror(), core_.state(), core_.events().kubelet(),
      [this](const std::string& uid) { pods_->refresh_volumes(uid); }, [this] { return pods_->list(); }, runtime_});
  DrivenVolumes& driven = storage_->volumes();
  csi_ = std::make_unique<csi::Mounter>(
      csi::Surroundings{options_, core_.mirror(), core_.state(), *tokens_, core_.uplink(), core_.uplink_work(),
                        [&driven] { driven.try_again(); }},
      *plugins_);
  driven.add_driver("csi", *csi_);
  volumes_ =
      std::make_unique<Volumes>(options_.data_dir + "/pods", *tokens_, clock_, &driven, options_.metrics.get(),
                                KubeletPaths(options_.kubelet_dir, options_.data_dir, options_.has_conventional_names));
  volumes_->project_from(*certificates_, core_.mirror());
}

void Agent::create_pods(SignatureGate* signatures) {
  pods_ = std::make_unique<PodManager>(
      PodManager::Parts{.options = options_,
                        .runtime = runtime_,
                        .mirror = core_.mirror(),
                        .outbox = *outbox_,
                        .events = core_.events().kubelet(),
                        .plugins = *plugins_,
                        .devices = *devices_,
                        .volumes = *volumes_,
                        .tasks = core_.tasks(),
                        .pulls = core_.pulls(),
                        .workers = core_.pod_work(),
                        .clock = clock_,
                        .uplink = core_.uplink(),
                        .uplink_work = core_.uplink_work(),
                        .is_frozen = std::bind_front(&VolumeCopies::holds, &storage_->copies()),
                        .keep_thawed = std::bind_front(&VolumeCopies::keep_thawed, &storage_->copies()),
                        .signatures = signatures},
      core_.allocatable());
}

void Agent::create_local_pods() {
  const OwnParts parts = own_parts(core_.uplink());
  offline_runs_ = std::make_unique<OfflineRuns>(parts);
  static_pods_ = std::make_unique<StaticPods>(parts, [&events = core_.events()](const std::string& message) {
    LOG_WARN("agent", message);
    events.record_for_node("Warning", "InvalidStaticPod", message);
  });
  pods_->divert([this](auto& before, auto& after) {
    return static_pods_->takes(before, after) || offline_runs_->takes(before, after) ||
           (guest_ != nullptr && guest_->takes(before, after));
  });
}

void Agent::subscribe() {
  core_.mirror().on_fresh([this](const api::Gvr& gvr) {
    if (gvr == api::kPods) core_.pod_work().post([this] { pods_->remove_orphans(); });
  });
  core_.mirror().on_estrangement(std::bind_front(&Node::set_estrangement, &core_.status()));
  tokens_->on_change(std::bind_front(&Agent::credentials_changed, this));
  tokens_->on_forget(std::bind_front(&PodCertificates::forget_pod, certificates_.get()));
}

void Agent::credentials_changed(const std::string& pod_uid) {
  storage_->volumes().try_again(pod_uid);
  pods_->refresh_volumes(pod_uid);
  if (guest_ != nullptr) guest_->tokens_changed(pod_uid);
}

OwnParts Agent::own_parts(client::Client& uplink) {
  return {options_,
          *pods_,
          core_.mirror(),
          core_.state(),
          *outbox_,
          *tokens_,
          core_.events().kubelet(),
          uplink,
          core_.uplink_work(),
          *certificates_};
}

void Agent::set_guest(Guest& guest) {
  assert(guest_ == nullptr && !is_listed_);
  guest_ = &guest;
  pods_->on_news([&guest] { guest.pods_changed(); });
}

void Agent::start_eviction() {
  source(api::kPods).add_handler([this](const api::ObjectPtr&, const api::ObjectPtr&) { evictor_->watch(); });
  evictor_->look_if_idle();
}

void Agent::shut_down() {
  LOG_INFO("agent", "the node is shutting down: stopping the pods");
  node_event({"Normal", "Shutdown", "Shutdown manager detected shutdown event"});
  core_.status().set_shutting_down();
  pods_->shut_down(/*critical=*/false, options_.shutdown_grace * 2 / 3);
  pods_->shut_down(/*critical=*/true, options_.shutdown_grace / 3);
  storage_->shut_down();
  outbox_->settle(seconds(core_.status().in_touch() ? 2 : 0));
}

void Agent::node_event(const NodeEvent& event) {
  core_.events().record_for_node(event.type, event.reason, event.message);
}

std::string Agent::node_ip() const { return join(options_.node_ip.all(), ","); }

void Agent::set_node_ip(const std::string& ip) {
  options_.node_ip.set(ip);
  core_.status().address_changed();
  node_watcher_->enqueue();
  pods_->enqueue_all();
}

void Agent::node_has_moved(const std::string& node, const std::string& listed, const std::string& actual) {
  node_watcher_->set_peer_address(node, listed, actual);
}

Result<std::shared_ptr<void>> Agent::freeze(const std::string& ns, const std::set<std::string>& volume_ids) {
  return storage_->copies().freeze(ns, volume_ids, pods_->list(), runtime_);
}

Result<Json> Agent::take_snapshots(const std::string& ns, const Json& volumes, milliseconds freeze_limit,
                                   const std::function<Status()>& goes_on) {
  const auto pods = [this] { return pods_->list(); };
  return storage_->copies().take_snapshots(ns, volumes, freeze_limit, goes_on, pods, runtime_);
}

std::string Agent::snapshot_directory() const { return storage_->copies().snapshot_directory(); }

// The listing shows that a pod worker is free, so it continues while an earlier housekeeping hangs.
void Agent::schedule_housekeeping() {
  core_.pod_work().post_after(kHousekeepingPeriod, [this] {
    schedule_housekeeping();
    auto directories = list_log_directories();
    tokens_->check_clock();
    certificates_->check_clock();
    const int skipped = housekeepings_due_++;
    if (const Status runs = check_housekeeping(); !runs && skipped % kHousekeepingsUntilFailure == 0)
      LOG_WARN("agent", runs.error().message);
    if (skipped > 0) return;
    run_housekeeping(std::move(directories));
    housekeepings_due_ = 0;
  });
}

Status Agent::check_housekeeping() const {
  if (housekeepings_due_ <= kHousekeepingsUntilFailure) return {};
  return Error(Reason::kServiceUnavailable,
               "log rotation and image collection have stopped. Does a disk or a file server hang?");
}

void Agent::run_housekeeping(std::map<std::string, std::string> log_directories) {
  rotate_container_logs(std::move(log_directories));
  options_.metrics->retain_pods([this](const std::string& uid) { return pods_->knows(uid); });
  if (clock_.mono().time_since_epoch() / kHousekeepingPeriod % kHousekeepingsPerImageCollection == 0 &&
      disk_used_percent(options_.data_dir) >= options_.image_gc_high_percent)
    evictor_->collect_images(options_.image_gc_low_percent);
  evictor_->look_if_idle();
  if (core_.mirror().fresh(api::kPods))  // A plugin may fail to release an address while its adapter is unplugged.
    (void)detach_secondary_networks(options_, [this](const std::string& uid) { return !pods_->knows(uid); });
  if (guest_ != nullptr) guest_->keep_house();
  node_watcher_->update_routes();
  static_pods_->read_directory();  // inotify misses the targets of symbolic links and a recreated directory.
}

// The key is the sandbox ID.
std::map<std::string, std::string> Agent::list_log_directories() {
  std::map<std::string, std::string> directories;
  const MonoTime began = clock_.mono();
  for (const auto& sandbox : runtime_.list_sandboxes()) directories[sandbox.id] = sandbox.config.log_directory;
  options_.metrics->record_relist(std::chrono::duration<double>(clock_.mono() - began).count());
  return directories;
}

void Agent::rotate_container_logs(std::map<std::string, std::string> directories) {
  const auto log_file = [&directories](const runtime::ContainerInfo& container) {
    const std::string& directory = directories[container.sandbox_id];
    return directory.empty() ? std::string() : directory + "/" + container.config.log_path;
  };
  std::string suffix = format_rfc3339(clock_.now());
  std::erase_if(suffix, [](char c) { return c == ':' || c == 'Z'; });
  rotate_logs(runtime_, options_, log_file, suffix);
}

}  // namespace skerry::agent
