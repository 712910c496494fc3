#include "node/pods/pods.h"

#include <algorithm>

#include "kube/api/autonomy.h"
#include "kube/api/pod.h"
#include "kube/api/standby.h"
#include "lib/base/log.h"
#include "lib/base/strings.h"
#include "node/common/files.h"
#include "node/common/node_metrics.h"
#include "node/images/image_volumes.h"
#include "node/pods/confinement.h"
#include "node/pods/own/static_manifest.h"
#include "node/pods/sysctls.h"
#include "node/pods/termination_message.h"

namespace skerry::agent {
namespace {

runtime::ContainerState is_running_state() { return runtime::ContainerState::kRunning; }

}  // namespace

Pods::Pods(Parts parts, NodeRoom room)
    : parts_(parts),
      room_(room),
      images_(parts.runtime, parts.pulls, parts.clock, [this](const std::string& uid) { enqueue(uid); }),
      probes_(
          parts.runtime, parts.tasks, parts.clock, [this](const std::string& uid) { enqueue(uid); },
          [this](const std::string& uid, const std::string& container, const char* reason, const std::string& message) {
            StatePtr state = find_state(uid);
            if (!state) return;
            api::ObjectPtr pod;
            {
              std::lock_guard l(mutex_);
              pod = state->pod;
            }
            tell(pod->json(), "Warning", reason, message, container);
          },
          parts.is_frozen, parts.options.metrics),
      controller_("pods", *this, parts.workers, 8) {}

Pods::~Pods() { stop(); }

void Pods::start() {
  parts_.runtime.on_change([this](const std::string& uid) { enqueue(uid); });
  parts_.mirror.on_reference([this](const std::string& uid) { refresh_volumes(uid); });
  parts_.mirror.source(api::kPods).add_handler([this](const api::ObjectPtr& before, const api::ObjectPtr& after) {
    pod_changed(before, takes_ && takes_(before, after) ? nullptr : after);
  });
  follow_nodes();
  controller_.start();
}

void Pods::stop() {
  {
    std::lock_guard l(mutex_);
    stopped_ = true;
    services_changed_.notify_all();
  }
  mender_.stop();
  controller_.stop();
  permits_.stop();
}

void Pods::enqueue(const std::string& uid) {
  {
    std::lock_guard l(mutex_);
    if (stopped_ || !states_.contains(uid)) return;
  }
  controller_.enqueue(uid);
}

void Pods::enqueue_all() {
  std::vector<std::string> uids;
  {
    std::lock_guard l(mutex_);
    for (auto& [uid, state] : states_) uids.push_back(uid);
  }
  for (auto& uid : uids) enqueue(uid);
}

void Pods::refresh_volumes(const std::string& uid) {
  StatePtr state = find_state(uid);
  if (!state) return;
  {
    std::lock_guard l(mutex_);
    state->volumes_dirty = true;
  }
  enqueue(uid);
}

// Without a server other nodes go on sending to, and trusting, the addresses that the API has named last.
void Pods::claim_addresses(network::PodNetwork& network, const Json& pod) {
  if (is_terminal_status(json::find(pod, "status"))) return;
  const std::string of_file = mirrored_uid(pod);
  for (const Json& entry : json::list_of(json::find(pod, "status"), "podIPs"))
    if (const auto address = IpAddress::parse(json::str(entry, "ip")))
      network.known_as(of_file.empty() ? json::str(pod, {"metadata", "uid"}) : of_file, *address);
}

void Pods::set_network(network::PodNetwork* network) {
  // Before any pod is given a new one. Not for those that are held: the API may name their stand-ins' addresses.
  for (const api::ObjectPtr& object : parts_.mirror.source(api::kPods).all())
    if (const Json pod = object->json(); network && (find_state(object->meta().uid) || !mirrored_uid(pod).empty()))
      claim_addresses(*network, pod);
  {
    std::lock_guard l(mutex_);
    network_ = network;
  }
  enqueue_all();
}

void Pods::set_services_up() {
  std::lock_guard l(mutex_);
  services_up_ = true;
  services_changed_.notify_all();
}

void Pods::pod_changed(const api::ObjectPtr& before, const api::ObjectPtr& after) {
  std::vector<std::string> touched;
  {
    std::lock_guard l(mutex_);
    if (before && (!after || after->meta().uid != before->meta().uid)) {
      if (auto it = states_.find(before->meta().uid); it != states_.end()) {
        it->second->gone = true;
        touched.push_back(before->meta().uid);
      }
    }
    if (after) {
      auto& state = states_[after->meta().uid];
      if (!state) state = std::make_shared<State>();
      state->pod = after;
      state->gone = false;
      state->volumes_dirty = true;  // labels and annotations may be in files
      touched.push_back(after->meta().uid);
    }
  }
  for (auto& uid : touched) enqueue(uid);
}

Pods::StatePtr Pods::find_state(const std::string& uid) const {
  std::lock_guard l(mutex_);
  auto it = states_.find(uid);
  return it == states_.end() ? nullptr : it->second;
}

void Pods::tell(const Json& pod, std::string_view type, std::string_view reason, const std::string& message,
                const std::string& container) {
  client::ObjectReference about{.api_version = "v1",
                                .kind = "Pod",
                                .ns = json::str(pod, {"metadata", "namespace"}),
                                .name = json::str(pod, {"metadata", "name"}),
                                .uid = json::str(pod, {"metadata", "uid"}),
                                .resource_version = json::str(pod, {"metadata", "resourceVersion"}),
                                .field_path = ""};
  if (!container.empty()) {
    std::string list = "containers";
    for (const char* other : {"initContainers", "ephemeralContainers"})
      for (auto& c : json::array_or_empty(json::find(pod, {"spec", other})))
        if (json::str(c, "name") == container) list = other;
    about.field_path = "spec." + list + "{" + container + "}";
  }
  parts_.events.record(about, type, reason, message);
}

Result<client::Outcome> Pods::reconcile(const client::Key& uid) {
  StatePtr state = find_state(uid);
  if (!state) return client::Outcome{};
  api::ObjectPtr object;
  Bytes said;
  bool gone;
  {
    std::lock_guard l(mutex_);
    if (!state->begun && sweeps_ > 0) return client::Outcome{milliseconds(10)};
    state->begun = true;
    object = state->pod;
    gone = state->gone;
    said = state->status;
  }
  if (!gone && state->finished) return client::Outcome{};  // waits for the API to let go of it
  const auto timer = parts_.options.metrics->time_pod_sync(uid, gone || object->meta().deleting);
  Json pod = object->json();
  Pass p{.state = state,
         .pod = pod,
         .old_status = json::object_or_empty(json::find(pod, "status")),
         .model = model_of(pod),
         .deleting = object->meta().deleting,
         .gone = gone,
         .ending = false,
         .facts = {},
         .seen = {},
         .waiting = {},
         .wake = {},
         .expecting = false};
  if (!said) said = parts_.outbox.unsent(uid);
  if (said)
    if (auto status = json::parse_json(*said)) p.old_status = std::move(*status);
  p.facts = {.pod_ip = "",
             .pod_ips = {},
             .host_ip = join(parts_.options.node_ip.all(), ","),
             .node_name = parts_.options.node_name,
             .node_cpu_milli = room_.cpu_milli,
             .node_memory_bytes = room_.memory_bytes,
             .node_ephemeral_bytes = room_.ephemeral_bytes};
  if (api::is_standby(pod) && !p.old_status.contains("containerStatuses")) return stand_by(p);
  if (!gone && !admit(p)) {
    if (p.deleting) finish(p);
    return client::Outcome{};
  }
  if (!fence(p, *object)) return client::Outcome{};
  grant_sizes(p, pod);
  take_order(p);

  Plan plan;
  for (int round = 0; round < 4; ++round) {
    p.waiting.clear();
    p.wake.reset();
    p.expecting = false;
    observe(p);
    check_deadline(p);
    p.ending = p.deleting || p.gone || state->failure || is_terminal_status(p.old_status);
    if (!p.ending && !p.order) follow_spec(p);
    std::map<std::string, std::chrono::milliseconds> delays;
    for (auto* list : {&p.model.inits, &p.model.apps})
      for (auto& c : *list)
        if (const auto* last = p.seen.newest(c.name))
          if (const auto end = state->ends.find(last->id); end != state->ends.end())
            delays[c.name] = state->restarts.delay(c.name, end->second);
    plan = make_plan(p.model, p.seen, delays, p.ending || p.order);
    p.waiting = plan.waiting;
    if (plan.wake_after) p.wake_after(*plan.wake_after);
    for (auto& [name, why] : plan.waiting)
      if (state->backoff_told.insert(name).second)
        tell(pod, "Warning", "BackOff",
             "Back-off restarting failed container " + name + " in pod " + p.model.full_name(), name);
    advance_kills(p, plan.kill, plan.kill_later);
    bool again = false;
    if (!plan.ending && prepare_volumes(p)) {
      // A start in a frozen pod would hang, and with it one of the workers of all pods.
      const auto thawed = parts_.keep_thawed ? parts_.keep_thawed(uid) : nullptr;
      if (parts_.keep_thawed && !thawed) p.wake_after(seconds(1));
      else if (plan.new_sandbox) again = make_sandbox(p, plan);
      else if (!arm_fence(p) && p.promise) p.wake_after(seconds(1));
      else if (p.seen.sandbox_ready() && attach_network(p))
        for (auto& name : plan.start) again = start_container(p, name) || again;
    }
    if (!again) break;
  }
  observe(p);
  mender_.saw(p.seen.containers);
  watch_probes(p);
  collect_dead(p);
  bool stopped = plan.stop_sandbox;
  if (plan.stop_sandbox && p.seen.sandbox_ready()) {
    if (Status s = parts_.runtime.stop_sandbox(p.seen.sandbox->id); !s) {
      LOG_WARN("agent", "stopping the sandbox of " << p.model.full_name() << ": " << s.error().message);
      p.wake_after(seconds(1));
      stopped = false;
    }
    p.seen.sandbox->state = runtime::SandboxState::kNotReady;
    network::PodNetwork* network;
    {
      std::lock_guard l(mutex_);
      network = network_;
    }
    if (parts_.options.left_network) parts_.options.left_network(uid);
    if (network) (void)network->detach(uid);
    state->attached = false;
  }
  const bool rests = p.order && !p.ending;  // and will run again
  explain_stops(p);
  if (!p.gone && !p.expecting) publish(p, plan);
  if (stopped) {
    if (p.deleting || p.gone) {
      finish(p);
    } else if (!state->cleaned && !rests) {
      state->cleaned = true;  // the messages in its files are in the status by now
      parts_.devices.release(uid);
      if (Status s = parts_.volumes.tear_down(uid); !s)
        LOG_WARN("agent", "volumes of " << p.model.full_name() << ": " << s.error().message);
      std::lock_guard l(mutex_);
      admitted_.erase(uid);
    }
  }
  if (stopped && rests && state->fence && state->fence->order) {  // its volumes may go to another node
    parts_.volumes.release(uid);
    state->mounted.reset();
  }
  if (stopped && p.order) complete_order(p);
  if (p.wake_later) p.wake_after(*p.wake_later);
  return client::Outcome{.requeue_after = p.wake.value_or(milliseconds(0))};
}

bool Pods::admit(Pass& p) {
  State& s = *p.state;
  if (s.admitted) return true;
  if (s.rejected) return false;
  const std::string& uid = p.model.uid;
  // Seen before, in an earlier life of the agent; or nothing to start any more.
  bool known = p.old_status.contains("containerStatuses") || p.deleting || is_terminal_status(p.old_status);
  PodShare share = share_of(p.pod);
  if (known) {
    s.admitted = true;
    std::lock_guard l(mutex_);
    if (!is_terminal_status(p.old_status)) admitted_[uid] = std::move(share);
    return true;
  }
  const api::ObjectPtr node = parts_.mirror.source(api::kNodes).get(parts_.options.node_name);
  const Json node_json = node ? parts_.devices.without_their_resources(node->json()) : Json();
  s.failure = refuse_sysctls(p.pod, parts_.options.allowed_unsafe_sysctls);
  if (!s.failure) s.failure = refuse_apparmor(p.pod, abilities_);
  if (!s.failure) {
    std::lock_guard l(mutex_);         // one pod at a time: two that fit only alone must not both be let in
    if (shutting_down_) return false;  // it is for after the boot
    std::vector<const PodShare*> others;
    for (auto& [other, theirs] : admitted_)
      // As the scheduler counts: a pod that ends takes its place until it has said so or is gone, then no more.
      if (auto it = states_.find(other); it != states_.end() && !it->second->gone && !it->second->told_end)
        others.push_back(&theirs);
    s.failure = refuse_under_pressure(p.pod, pressure_);
    if (!s.failure) s.failure = refuse(p.pod, share, node_json, room_, others);
    if (!s.failure) admitted_[uid] = std::move(share);
  }
  s.admitted = !s.failure;
  if (s.admitted) return true;
  s.rejected = true;
  tell(p.pod, "Warning", s.failure->reason, s.failure->message);
  Bytes status = make_bytes(json::dump(rejected_status(p.pod, p.old_status, *s.failure, parts_.clock.now())));
  {
    std::lock_guard l(mutex_);
    s.status = status;
    s.told_end = true;
  }
  say(p, status);
  return false;
}

void Pods::observe(Pass& p) {
  State& s = *p.state;
  p.seen = Observed{};
  p.seen.containers = parts_.runtime.pod_containers(p.model.uid);
  for (auto& sandbox : parts_.runtime.list_sandboxes()) {
    if (sandbox.config.pod_uid != p.model.uid) continue;
    if (!p.seen.sandbox || sandbox.config.attempt >= p.seen.sandbox->config.attempt) p.seen.sandbox = sandbox;
  }
  if (p.seen.sandbox_ready()) {
    auto ips = p.seen.sandbox->ips;
    if (ips.empty() && !p.seen.sandbox->ip.empty()) ips.push_back(p.seen.sandbox->ip);
    if (p.seen.sandbox->config.host_network) ips = parts_.options.node_ip.all();
    s.ips = ips;
    p.facts.pod_ips = ips;
    p.facts.pod_ip = ips.empty() ? "" : ips.front();
  }
  {
    std::lock_guard l(mutex_);
    std::erase_if(s.hook_failed, [&](auto& id) {
      return std::none_of(p.seen.containers.begin(), p.seen.containers.end(), [&](auto& c) { return c.id == id; });
    });
    p.seen.hook_failed = s.hook_failed;
    for (auto& c : p.seen.containers)
      if (c.state == is_running_state() && s.hook_running.contains(c.id)) p.seen.hook_running.insert(c.id);
  }
  const MonoTime now = parts_.clock.mono();
  std::map<std::string, MonoTime> ends;
  for (auto& c : p.seen.containers) {
    if (c.state != runtime::ContainerState::kExited) continue;
    auto known = s.ends.find(c.id);
    const MonoTime end = ends[c.id] = known == s.ends.end() ? now : known->second;
    p.seen.ended_for[c.id] = std::chrono::duration_cast<std::chrono::milliseconds>(now - end);
  }
  s.ends = std::move(ends);
  for (auto& c : p.seen.containers) {
    if (c.state != is_running_state()) continue;
    const Json& spec = find_container(p.pod, c.config.name);
    if (!spec.is_object()) continue;
    ProbeView view = probes_.view(p.model.uid, p.old_status, spec, c.id);
    if (p.seen.hook_running.contains(c.id)) view.started = view.ready = false;
    if (s.kills.contains(c.id)) view.failed.reset();  // it is being stopped already
    if (s.kills.contains(c.id) && !p.ending) view.ready = false;
    p.seen.probes[c.id] = view;
  }
}

void Pods::check_deadline(Pass& p) {
  const Json& limit = json::find(p.pod, {"spec", "activeDeadlineSeconds"});
  if (!limit.is_number_integer() || p.deleting || p.gone || p.state->failure || is_terminal_status(p.old_status))
    return;
  const auto start = parse_rfc3339(json::str(p.old_status, "startTime"));
  if (!start) return;
  const MonoTime now = parts_.clock.mono();
  // The calendar is asked once, for what an earlier life of the agent may have begun.
  if (!p.state->began)
    p.state->began = now - std::max<std::chrono::nanoseconds>(parts_.clock.now() - *start, seconds(0));
  const seconds allowed(std::clamp<int64_t>(limit.get<int64_t>(), 0, INT32_MAX));
  auto left = std::chrono::duration_cast<std::chrono::milliseconds>(*p.state->began + allowed - now);
  if (left.count() > 0) {
    p.wake_after(left + milliseconds(5));
    return;
  }
  p.state->failure = PodFailure{"DeadlineExceeded", "Pod was active on the node longer than the specified deadline"};
  tell(p.pod, "Normal", "DeadlineExceeded", p.state->failure->message);
}

void Pods::watch_probes(Pass& p) {
  std::vector<Probes::Running> list;
  for (auto& c : p.seen.containers)
    if (c.state == is_running_state() && !p.seen.hook_running.contains(c.id))
      list.push_back({c.config.name, c.id, c.pid});
  probes_.watch(p.model.uid, p.pod, p.old_status, p.facts.pod_ip, list, p.ending || p.order);
}

void Pods::publish(Pass& p, const Plan& plan) {
  State& s = *p.state;
  // Refused, or ended in an earlier life of the agent and cleaned up since: there is nothing to see that tells more
  // than was said.
  if (is_terminal_status(p.old_status) && p.seen.containers.empty()) return;
  // The conditions that others have set come from the API's newest, ours from what we said last.
  Json status =
      make_status({.pod = p.pod,
                   .old_status = p.old_status,
                   .model = p.model,
                   .seen = p.seen,
                   .facts = p.facts,
                   .waiting = p.waiting,
                   .now = parts_.clock.now(),
                   .ending = p.ending,
                   .init_failed = plan.init_failed,
                   .failure = s.failure,
                   .message_of = [&](const runtime::ContainerInfo& c,
                                     const Json& container) { return termination_message(p.pod, c, container); },
                   .recursive_read_only = abilities_.recursive_read_only});
  parts_.devices.add_health(p.pod, status);
  add_sizes(status, p.old_status, p.pod, p.seen, s.resize, parts_.clock.now());
  if (p.order && !p.order->own_fault && s.failure && s.failure->message == p.order->why.message)
    set_pod_condition(status, p.old_status, "DisruptionTarget", Waiting{"TerminationByKubelet", s.failure->message},
                      json::integer(p.pod, {"metadata", "generation"}), parts_.clock.now());
  set_pod_condition(status, p.old_status, api::kSelfFencing,
                    p.promise ? std::optional(Waiting{"Promised", api::promise_message(*p.promise)}) : std::nullopt, 0,
                    parts_.clock.now());
  parts_.options.metrics->record_pod_status(p.model.uid, p.old_status, status);
  Bytes bytes = make_bytes(json::dump(status));
  {
    std::lock_guard l(mutex_);
    s.status = bytes;
    s.told_end = is_terminal_status(status);  // before the server hears it, and sends another pod
  }
  say(p, std::move(bytes));
  // A pod that has just ended by itself: the next pass stops its sandbox.
  if (is_terminal_status(status) && !is_terminal_status(p.old_status) && p.seen.sandbox_ready())
    p.wake_after(milliseconds(1));
}

std::string Pods::termination_message(const Json& pod, const runtime::ContainerInfo& c, const Json& container) const {
  const std::string attempt = c.config.name + "/" + std::to_string(c.config.attempt);
  TerminationFiles files{
      .message = parts_.volumes.pod_directory(json::str(pod, {"metadata", "uid"})) + "/containers/" + attempt,
      .log = ""};
  if (json::str(container, "terminationMessagePolicy") == "FallbackToLogsOnError" && c.exit_code != 0)
    files.log = log_directory(pod) + "/" + attempt + ".log";
  return agent::termination_message(files, termination_share(pod));
}

std::string Pods::log_directory(const Json& pod) const {
  return parts_.options.log_dir + "/pods/" + json::str(pod, {"metadata", "namespace"}) + "_" +
         json::str(pod, {"metadata", "name"}) + "_" + json::str(pod, {"metadata", "uid"});
}

std::vector<Json> Pods::list() const {
  std::vector<std::pair<api::ObjectPtr, Bytes>> all;
  {
    std::lock_guard l(mutex_);
    for (auto& [uid, state] : states_)
      if (!state->gone) all.emplace_back(state->pod, state->status);
  }
  std::vector<Json> out;
  for (auto& [object, status] : all) {
    Json pod = object->json();
    if (status)
      if (auto s = json::parse_json(*status)) pod["status"] = std::move(*s);
    out.push_back(std::move(pod));
  }
  return out;
}

std::optional<Json> Pods::find(const std::string& ns, const std::string& name) const {
  std::lock_guard l(mutex_);
  for (auto& [uid, state] : states_)
    if (!state->gone && state->pod->meta().ns == ns && state->pod->meta().name == name) return state->pod->json();
  return std::nullopt;
}

size_t Pods::count() const {
  std::lock_guard l(mutex_);
  return states_.size();
}

std::set<std::string> Pods::images_in_use() const {
  std::set<std::string> used;
  for (auto& c : parts_.runtime.list_containers()) used.insert(c.config.image_ref);
  for (const Json& pod : list())  // also of volumes, and of what has not started yet
    for (const Json& user : api::is_pod_terminal(pod) ? std::vector<Json>() : image_users(pod))
      if (auto image = parts_.runtime.find_image(json::str(user, "image")); image && *image) used.insert((*image)->id);
  return used;
}

}  // namespace skerry::agent
