#include "control/scheduler/scheduler.h"

#include "kube/api/pod.h"

namespace skerry::scheduler {
namespace {

constexpr size_t kMostWritesAtOnce = 16, kDecisionsInOneTurn = 32;

std::string_view controller_uid_of(const api::Meta& meta) {
  const api::OwnerReference* owner = meta.controller();
  return owner != nullptr ? owner->uid : std::string_view();
}

// What its node tells of a running pod changes nothing for others, unless it may have been resized.
bool concerns_others(const api::Object& before, const api::Object& after) {
  const api::Meta &was = before.meta(), &is = after.meta();
  return !api::has_same_spec(before, after) || is.generation > 1 || was.deleting != is.deleting ||
         was.labels != is.labels || controller_uid_of(was) != controller_uid_of(is) ||
         api::phase_of_pod(before) != api::phase_of_pod(after);
}

}  // namespace

Scheduler::Scheduler(client::Client& client, client::CacheSet& caches, Executor& executor, Random& random,
                     const std::vector<Profile>& profiles)
    : client_(client),
      caches_(caches),
      services_(caches.of(api::kServices)),
      clock_(executor.clock()),
      binding_events_(client, executor, events_),
      decider_("scheduler", *this, executor),
      writer_("scheduler", *this, executor, kMostWritesAtOnce),
      planner_(profiles, make_extensions({client, caches, clock_, *this}), clock_, random) {
  for (const Profile& profile : profiles) events_.try_emplace(profile.name, client, executor, profile.name);
  using Seen = const api::ObjectPtr&;
  caches.of(api::kPods).add_handler([this](Seen before, Seen after) { on_pod(before, after); });
  caches.of(api::kNodes).add_handler([this](Seen before, Seen after) {
    const auto node = after ? parse_node(*after) : nullptr;
    with_planner([&](Planner& planner) { planner.set_node((after ? after : before)->key(), node); });
  });
  caches.of(api::kNamespaces).add_handler([this](Seen before, Seen after) {
    const api::Labels* labels = after ? &after->meta().labels.items() : nullptr;
    if (before && after && before->meta().labels == *labels) return;
    with_planner([&](Planner& planner) { planner.set_namespace((after ? after : before)->key(), labels); });
  });
  caches.of(api::kPodDisruptionBudgets).add_handler([this](Seen before, Seen after) {
    with_planner([&](Planner& planner) { planner.set_budget((after ? after : before)->key(), after); });
  });
}

Scheduler::~Scheduler() { stop(); }

void Scheduler::start() {
  writer_.start();
  caches_.on_synced([this] { decider_.start(); });
}

void Scheduler::stop() {
  decider_.stop();
  writer_.stop();
  binding_events_.stop();
}

void Scheduler::with_planner(const std::function<void(Planner&)>& f) {
  std::unique_lock lock(mutex_);
  f(planner_);
  const std::vector<std::string> due = planner_.take_due();
  const bool undecided = planner_.has_queued();
  lock.unlock();
  for (const std::string& key : due) writer_.enqueue(key);
  if (undecided) decider_.enqueue("");
}

void Scheduler::wake(const Extension& extension) {
  with_planner([&](Planner& planner) { planner.wake(extension); });
}

void Scheduler::on_pod(const api::ObjectPtr& before, const api::ObjectPtr& after) {
  const std::string key = (after ? after : before)->key();
  std::shared_ptr<PodView> pod;
  const bool bound = after && !api::node_of_pod(*after).empty();
  if (before && bound) {
    if (!concerns_others(*before, *after)) return;
    std::unique_lock lock(mutex_);
    const PodPtr old = planner_.find_pod(key);
    lock.unlock();
    if (old) pod = advance_pod(*old, *before, *after);
  }
  if (after && !pod) {
    const api::Meta& meta = after->meta();
    const bool spreads_by_services = !bound && meta.controller() == nullptr && !meta.labels.empty();
    pod = spreads_by_services ? parse_pod(*after, services_.in_namespace(meta.ns)) : parse_pod(*after);
    shapes_.share(*pod);
  }
  with_planner([&](Planner& planner) { planner.set_pod(key, after, pod); });
}

Result<client::Outcome> Scheduler::reconcile(const client::Key& key) {
  client::Outcome outcome;
  if (key.empty()) {
    for (size_t i = 0; i < kDecisionsInOneTurn; ++i) with_planner(&Planner::decide_next);
    return outcome;
  }
  std::optional<Eviction> eviction;
  with_planner([&](Planner& planner) { eviction = planner.eviction_of(key); });
  if (eviction) {
    if (Status gone = evict(*eviction); !gone && !gone.error().is(Reason::kNotFound)) return gone.error();
    with_planner([&](Planner& planner) { planner.evicted(*eviction->victim); });
    return outcome;
  }
  std::optional<Task> task;
  with_planner([&](Planner& planner) { task = planner.begin_task(key); });
  if (!task) return outcome;
  const Status result = task->verdict->node.empty() ? explain(*task) : bind(*task);
  with_planner([&](Planner& planner) { outcome.requeue_after = planner.end_task(std::move(*task), result); });
  if (result) return outcome;
  writer_.enqueue_after(key, outcome.requeue_after);  // the controller's own back-off may grow longer
  return result.error();
}

Status Scheduler::bind(const Task& task) {
  Verdict& verdict = *task.verdict;
  bool ready = true;
  for (const auto& needs : verdict.needs) ready &= TRY(needs->before_binding());
  if (ready) with_planner([&](Planner& planner) { ready = planner.may_bind(task); });
  if (!ready) return {};
  const api::Meta& pod = task.pod->meta();
  using json::object_of;
  Json binding = object_of("apiVersion", "v1", "kind", "Binding", "metadata",
                           object_of("name", pod.name, "namespace", pod.ns, "uid", pod.uid), "target",
                           object_of("apiVersion", "v1", "kind", "Node", "name", verdict.node));
  (void)TRY(client_.create_sub(api::kPods, pod.ns, pod.name, "binding", std::move(binding)));
  verdict.carried_out = true;
  binding_events_.record(task.profile->name, *task.pod, verdict.node);
  return {};
}

Status Scheduler::explain(const Task& task) {
  Verdict& verdict = *task.verdict;
  if (verdict.reason.empty()) return {};
  if (!verdict.carried_out) {
    for (const auto& needs : verdict.needs) TRY(needs->give_way());
    tell(task.profile->name, *task.pod, "Warning", "FailedScheduling", verdict.message);
    verdict.carried_out = true;
  }
  Json condition = {
      {"type", "PodScheduled"}, {"status", "False"}, {"reason", verdict.reason}, {"message", verdict.message}};
  return write_condition(*task.pod, std::move(condition), task.nominated);
}

Status Scheduler::evict(const Eviction& eviction) {
  const PodView& victim = *eviction.victim;
  const std::string& profile = eviction.preemptor->wishes->scheduler;
  const api::ObjectPtr pod = TRY(client_.get(api::kPods, victim.shape->ns, victim.name()));
  if (pod->meta().uid != victim.uid || pod->meta().deleting || api::is_pod_terminal(pod->json())) return {};
  Json condition = {{"type", "DisruptionTarget"},
                    {"status", "True"},
                    {"reason", kPreemptedReason},
                    {"message", profile + ": preempting to accommodate a higher priority pod"}};
  TRY(write_condition(*pod, std::move(condition), ""));
  api::Options only_this;
  only_this.precondition_uid = victim.uid;
  TRY(client_.remove(api::kPods, victim.shape->ns, victim.name(), only_this));
  // By its uid: its name is nothing for another namespace to know.
  tell(profile, *pod, "Normal", "Preempted",
       "Preempted by pod " + eviction.preemptor->uid + " on node " + eviction.node);
  return {};
}

Status Scheduler::write_condition(const api::Object& object, Json condition, const std::string& nominated) {
  const Json pod = object.json();
  const api::Meta& meta = object.meta();
  const Json& old = api::find_condition(pod, json::str(condition, "type"));
  condition["observedGeneration"] = meta.generation;
  const auto stays = [&](const char* field) { return json::find(old, field) == condition[field]; };
  const bool same_node = json::str(pod, {"status", "nominatedNodeName"}) == nominated;
  if (same_node && stays("status") && stays("reason") && stays("message") && stays("observedGeneration")) return {};
  if (!stays("status")) condition["lastTransitionTime"] = format_rfc3339(clock_.now());
  condition["lastProbeTime"] = nullptr;
  Json patch;
  patch["metadata"]["resourceVersion"] = std::to_string(meta.revision);
  patch["status"]["conditions"].push_back(std::move(condition));
  if (!same_node) patch["status"]["nominatedNodeName"] = nominated.empty() ? Json() : Json(nominated);
  (void)TRY(client_.patch(api::kPods, meta.ns, meta.name, api::PatchType::kStrategic, std::move(patch), "status"));
  return {};
}

void Scheduler::tell(const std::string& profile, const api::Object& pod, std::string_view type, std::string_view reason,
                     const std::string& message) {
  events_.at(profile).record(client::reference_to(api::kPods, "Pod", pod), type, reason, message);
}

}  // namespace skerry::scheduler
