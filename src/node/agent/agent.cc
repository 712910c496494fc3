#include "node/agent/agent.h"

#include <algorithm>
#include <utility>

#include "kube/api/node.h"
#include "kube/api/pod.h"
#include "lib/base/log.h"
#include "lib/base/strings.h"
#include "node/agent/other_nodes.h"
#include "node/common/files.h"
#include "node/common/node_metrics.h"
#include "node/images/housekeeping.h"
#include "node/kubelet/stats/meter.h"
#include "node/sync/event_notes.h"
#include "node/sync/uplink/held_back.h"
#include "node/volumes/csi/mounter.h"
#include "node/volumes/storage.h"

namespace skerry::agent {
namespace {

constexpr size_t kUplinkThreads = 4, kPodThreads = 8, kPullThreads = 3;
// Probes and hooks never queue, because any limit that they share lets one pod stall the others. Each container runs at
// most one attempt of each of its probes and hooks at a time, and those end with the container.
constexpr size_t kTaskThreads = SIZE_MAX / 2;
constexpr auto kHousePeriod = seconds(30);
constexpr int kImagesEvery = 10;  // housekeepings

}  // namespace

Result<std::unique_ptr<Agent>> Agent::create(AgentOptions options, runtime::Runtime& runtime, client::Client& uplink,
                                             const Clock& clock, NetworkFactory make_network) {
  TRY(make_directories(options.data_dir, 0700));
  TRY(make_directories(options.data_dir + "/pods", 0755));
  if (options.hostname.empty()) options.hostname = options.node_name;
  std::unique_ptr<Agent> a(new Agent(std::move(options), runtime, clock, std::move(make_network)));
  const AgentOptions& o = a->options_;
  a->store_ = TRY(MirrorStore::open(o.data_dir + "/mirror.db", a->pod_work_));
  a->state_ = std::make_unique<NodeState>(*a->store_);
  a->mirror_ = std::make_unique<Mirror>(*a->store_, *a->state_, o.node_name, uplink, a->uplink_work_);
  if (o.uplink_account && o.uplink_account->terms().statuses_wait)
    a->held_back_ = std::make_unique<HeldBack>(uplink, a->mirror_->source(api::kPods), o.uplink_allowance);
  client::Client& for_news = a->held_back_ ? *a->held_back_ : uplink;
  a->events_ = std::make_unique<client::EventRecorder>(for_news, a->uplink_work_, "kubelet", o.node_name,
                                                       event_notes(*a->state_));
  a->plugins_ = std::make_unique<Plugins>(o.kubelet_dir, clock);
  a->devices_ = std::make_unique<Devices>(
      Devices::Parts{.node_name = o.node_name,
                     .mirror = *a->mirror_,
                     .state = *a->state_,
                     .plugins = *a->plugins_,
                     .uplink = uplink,
                     .uplink_work = a->uplink_work_,
                     .wake = [agent = a.get()](const std::string& uid) { agent->pods_->enqueue(uid); },
                     .advertise = [agent = a.get()](Json all) { agent->node_->set_devices(std::move(all)); }});
  a->tokens_ = std::make_unique<Tokens>(uplink, *a->mirror_, *a->state_, a->uplink_work_);
  a->tokens_->take_over(o.data_dir + "/tokens");
  a->storage_ = std::make_unique<Storage>(
      Storage::Parts{o, uplink, a->uplink_work_, *a->mirror_, *a->state_, *a->events_,
                     [agent = a.get()](const std::string& uid) { agent->pods_->refresh_volumes(uid); }});
  DrivenVolumes& driven = a->storage_->volumes();
  a->csi_ = std::make_unique<csi::Mounter>(csi::Surroundings{o, *a->mirror_, *a->state_, *a->tokens_, uplink,
                                                             a->uplink_work_, [&driven] { driven.try_again(); }},
                                           *a->plugins_);
  driven.add_driver("csi", *a->csi_);
  a->volumes_ = std::make_unique<Volumes>(o.data_dir + "/pods", *a->tokens_, clock, &a->storage_->volumes(),
                                          o.metrics.get(), KubeletPaths(o.kubelet_dir, o.data_dir));
  a->outbox_ = std::make_unique<Outbox>(for_news, *a->mirror_, *a->state_, a->uplink_work_);
  NodeFacts facts = gather_node_facts(o);
  runtime::Resources all_pods;
  all_pods.cpu_shares = cpu_shares_of(facts.room.cpu_milli);
  if (o.reserved.memory_bytes > 0) all_pods.memory_limit_bytes = facts.room.machine.bytes - o.reserved.memory_bytes;
  if (Status s = runtime.limit_all_pods(all_pods); !s) LOG_WARN("agent", "limits of all pods: " << s.error().message);
  a->pods_ = std::make_unique<PodManager>(
      PodManager::Parts{.options = o,
                        .runtime = runtime,
                        .mirror = *a->mirror_,
                        .outbox = *a->outbox_,
                        .events = *a->events_,
                        .plugins = *a->plugins_,
                        .devices = *a->devices_,
                        .volumes = *a->volumes_,
                        .tasks = a->tasks_,
                        .pulls = a->pulls_,
                        .workers = a->pod_work_,
                        .clock = clock,
                        .uplink = uplink,
                        .uplink_work = a->uplink_work_,
                        .is_frozen = std::bind_front(&VolumeCopies::holds, &a->storage_->copies()),
                        .keep_thawed = std::bind_front(&VolumeCopies::keep_thawed, &a->storage_->copies())},
      facts.room);
  a->make_own_pods(uplink);
  facts.abilities = runtime.abilities();
  a->node_ =
      std::make_unique<Node>(uplink, runtime, a->uplink_work_, o, std::move(facts),
                             [agent = a.get()](const NodeEvent& e, milliseconds ago) { agent->node_event(e, ago); });
  a->meter_ = a->make_meter();
  a->evictor_ =
      std::make_unique<Evictor>(Evictor::Parts{o, runtime, *a->pods_, *a->node_, a->pod_work_, a->pulls_,
                                               [agent = a.get()](const NodeEvent& e) { agent->node_event(e); }});
  a->other_nodes_ = std::make_unique<OtherNodes>(o, a->mirror_->source(api::kNodes), uplink, a->uplink_work_);
  a->metrics_access_ = std::make_unique<MetricsAccess>(uplink, o.node_name, clock);
  return a;
}

Agent::Agent(AgentOptions options, runtime::Runtime& runtime, const Clock& clock, NetworkFactory make_network)
    : options_(std::move(options)),
      runtime_(runtime),
      clock_(clock),
      make_network_(std::move(make_network)),
      uplink_work_(kUplinkThreads, clock, "uplink"),
      pod_work_(kPodThreads, clock, "pods"),
      tasks_(kTaskThreads, clock, "tasks"),
      pulls_(kPullThreads, clock, "pulls") {}

Agent::~Agent() {
  if (mirror_) stop();  // without it create() has made no other part
}

void Agent::make_own_pods(client::Client& uplink) {
  const OwnParts parts = own_parts(uplink);
  offline_runs_ = std::make_unique<OfflineRuns>(parts);
  static_pods_ = std::make_unique<StaticPods>(parts, [this](const std::string& message) {
    LOG_WARN("agent", message);
    node_event({"Warning", "InvalidStaticPod", message});
  });
  pods_->divert([this](auto& before, auto& after) {
    return static_pods_->takes(before, after) || offline_runs_->takes(before, after) ||
           (guest_ != nullptr && guest_->takes(before, after));
  });
}

OwnParts Agent::own_parts(client::Client& uplink) {
  return {options_, *pods_, *mirror_, *state_, *outbox_, *tokens_, *events_, uplink, uplink_work_};
}

void Agent::set_guest(Guest& guest) {
  guest_ = &guest;
  pods_->on_news([&guest] { guest.pods_changed(); });
}

void Agent::start() {
  {
    std::lock_guard l(mutex_);
    if (started_) return;
    started_ = true;
    nodes_posted_ = true;  // the first look is below: the pod network is made only when all pods of the file are known
  }
  mirror_->on_fresh([this](const api::Gvr& gvr) {
    if (gvr == api::kPods) pod_work_.post([this] { pods_->remove_orphans(); });
    if (gvr == api::kNodes) node_changed();
  });
  mirror_->on_estrangement([this](const Estrangement& e) { node_->set_estrangement(e); });
  // Each look goes over all nodes: those of the file and of the first listing get one when all are there.
  mirror_->source(api::kNodes).add_handler([this](const api::ObjectPtr& before, const api::ObjectPtr& after) {
    if ((after ? after : before)->meta().name == options_.node_name || mirror_->fresh(api::kNodes)) node_changed();
  });
  tokens_->on_change([this](const std::string& pod_uid) {
    storage_->volumes().try_again(pod_uid);
    pods_->refresh_volumes(pod_uid);
    if (guest_ != nullptr) guest_->tokens_changed(pod_uid);
  });
  devices_->start();
  plugins_->start();
  pods_->start();
  node_->start();
  mirror_->source(api::kPods).add_handler([this](const api::ObjectPtr&, const api::ObjectPtr&) { evictor_->watch(); });
  evictor_->look_if_idle();
  outbox_->start();
  tokens_->start();
  static_pods_->start();
  offline_runs_->load();
  mirror_->start();
  {
    std::lock_guard l(mutex_);
    nodes_posted_ = false;
  }
  node_changed();
  offline_runs_->start();
  pod_work_.post_after(kHousePeriod, [this] { keep_house(); });
}

void Agent::shut_down() {
  LOG_INFO("agent", "the machine goes down: stopping the pods");
  node_event({"Normal", "Shutdown", "Shutdown manager detected shutdown event"});
  node_->set_shutting_down();
  pods_->shut_down(/*critical=*/false, options_.shutdown_grace * 2 / 3);
  pods_->shut_down(/*critical=*/true, options_.shutdown_grace / 3);
  outbox_->settle(seconds(node_->in_touch() ? 2 : 0));
}

void Agent::stop() {
  {
    std::lock_guard l(mutex_);
    if (stopped_) return;
    stopped_ = true;
  }
  runtime_.on_change(nullptr);
  csi_->stop();
  plugins_->stop();
  devices_->stop();
  node_->stop();
  pods_->stop();
  storage_->stop();
  static_pods_->stop();
  offline_runs_->stop();
  outbox_->stop();
  tokens_->stop();
  mirror_->stop();
  tasks_.stop();
  pulls_.stop();
  pod_work_.stop();
  events_->stop();
  uplink_work_.stop();
  store_->flush();
  if (options_.uplink_account) options_.uplink_account->keep(/*now=*/true);
  pods_->set_network(nullptr);
}

client::ObjectSource& Agent::source(const api::Gvr& gvr) { return mirror_->source(gvr); }

network::PodNetwork* Agent::network() const {
  std::lock_guard l(mutex_);
  return network_.get();
}

void Agent::on_network(std::function<void(network::PodNetwork&)> handler) {
  network::PodNetwork* now;
  {
    std::lock_guard l(mutex_);
    now = network_.get();
    network_handlers_.push_back(handler);
  }
  if (now) handler(*now);
}

void Agent::set_node_ip(const std::string& ip) {
  options_.node_ip.set(ip);
  node_->address_changed();
  node_changed();
  pods_->enqueue_all();
}

std::string Agent::node_ip() const { return join(options_.node_ip.all(), ","); }

void Agent::node_has_moved(const std::string& node, const std::string& listed, const std::string& now) {
  if (other_nodes_->note_move(node, listed, now)) node_changed();
}

Result<std::shared_ptr<void>> Agent::freeze(const std::string& ns, const std::set<std::string>& volume_ids) {
  return storage_->copies().freeze(ns, volume_ids, pods_->list(), runtime_);
}

void Agent::node_event(const NodeEvent& event, milliseconds ago) {
  // As kubelet does it, the name stands for the uid: it is known before the node is registered.
  events_->record({.api_version = "v1",
                   .kind = "Node",
                   .ns = "",
                   .name = options_.node_name,
                   .uid = options_.node_name,
                   .resource_version = "",
                   .field_path = ""},
                  event.type, event.reason, event.message, ago);
}

// On a watch thread: only notes it.
void Agent::node_changed() {
  {
    std::lock_guard l(mutex_);
    if (nodes_posted_ || stopped_) return;
    nodes_posted_ = true;
  }
  pod_work_.post([this] {
    {
      std::lock_guard l(mutex_);
      nodes_posted_ = false;
    }
    if (auto self = mirror_->source(api::kNodes).get(options_.node_name)) {
      const Json node = self->json();
      if (auto cidr = as_remote_node(node).pod_cidr; !cidr.empty()) make_network(cidr);
      tell_schedulable(!json::boolean(node, {"spec", "unschedulable"}));
      node_->server_has_capacity(json::find(node, {"status", "capacity"}));
      node_->server_has(json::str(api::find_condition(node, "Ready"), "status"));
    } else if (mirror_->fresh(api::kNodes)) {
      node_->server_has(std::nullopt);
    }
    update_remote_nodes();
  });
}

void Agent::tell_schedulable(bool now) {
  {
    std::lock_guard l(mutex_);
    if (now == schedulable_) return;
    schedulable_ = now;
  }
  const std::string reason = now ? "NodeSchedulable" : "NodeNotSchedulable";
  node_event({"Normal", reason, "Node " + options_.node_name + " status is now: " + reason});
}

void Agent::make_network(const std::string& pod_cidr) {
  std::lock_guard turn(network_turn_);
  if (network()) return;
  auto made = make_network_(pod_cidr);
  if (!made) {
    LOG_ERROR("agent", "pod network " << pod_cidr << ": " << made.error().message);
    pod_work_.post_after(seconds(2), [this] { node_changed(); });
    return;
  }
  network::PodNetwork* network = made->get();
  std::vector<std::function<void(network::PodNetwork&)>> handlers;
  {
    std::lock_guard l(mutex_);
    network_ = std::move(*made);
    handlers = network_handlers_;
  }
  other_nodes_->tell(*network);
  LOG_INFO("agent", "pod network " << pod_cidr << " is up");
  pods_->set_network(network);
  wait_for_network(*network);
  for (auto& h : handlers) h(*network);
  pods_->set_services_up();
}

// CNI plugins may come with a pod, which runs on the host's network meanwhile.
void Agent::wait_for_network(network::PodNetwork& network) {
  if (!network.takes_pods()) {
    pod_work_.post_after(seconds(1), [this, &network] {
      wait_for_network(network);
      update_remote_nodes();  // tells of its trouble, or that it is over
    });
    return;
  }
  node_->set_network(true);
}

void Agent::update_remote_nodes() {
  std::lock_guard turn(network_turn_);
  network::PodNetwork* network = this->network();
  if (!network) return;
  other_nodes_->tell(*network);
  const std::string trouble = network->trouble();
  if (trouble == std::exchange(network_trouble_, trouble)) return;
  node_->set_network_trouble(trouble);
  if (!trouble.empty()) node_event({"Warning", "PodNetworkNotWhole", trouble});
}

void Agent::keep_house() {
  static_assert(kImagesEvery > 0);
  std::map<std::string, std::string> logs;  // sandbox id -> directory
  const Stopwatch stopwatch;
  for (auto& sandbox : runtime_.list_sandboxes()) logs[sandbox.id] = sandbox.config.log_directory;
  options_.metrics->record_relist(stopwatch.elapsed_s());
  options_.metrics->retain_pods([this](const std::string& uid) { return pods_->knows(uid); });
  std::string suffix = format_rfc3339(clock_.now());
  std::erase_if(suffix, [](char c) { return c == ':' || c == 'Z'; });
  rotate_logs(
      runtime_, options_,
      [&](const runtime::ContainerInfo& c) {
        auto it = logs.find(c.sandbox_id);
        return it == logs.end() || it->second.empty() ? std::string() : it->second + "/" + c.config.log_path;
      },
      suffix);
  if (clock_.mono().time_since_epoch() / kHousePeriod % kImagesEvery == 0 &&
      disk_used_percent(options_.data_dir) >= options_.image_gc_high_percent)
    evictor_->collect_images(options_.image_gc_low_percent);
  evictor_->look_if_idle();
  tokens_->check_clock();
  if (guest_ != nullptr) guest_->keep_house();
  update_remote_nodes();
  static_pods_->read_directory();  // for what inotify does not tell: links, a directory made anew
  pod_work_.post_after(kHousePeriod, [this] { keep_house(); });
}

}  // namespace skerry::agent
