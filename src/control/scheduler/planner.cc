// How the planner follows the cluster, and the tasks that it has handed out.
#include "control/scheduler/planner.h"

#include <algorithm>

namespace skerry::scheduler {

Planner::Planner(std::vector<Profile> profiles, std::vector<std::unique_ptr<Extension>> extensions, const Clock& clock,
                 Random& random)
    : profiles_(std::move(profiles)), extensions_(std::move(extensions)), clock_(clock), algorithm_(random) {}

Planner::Pending* Planner::find(const std::string& key) {
  const auto it = pending_.find(key);
  return it == pending_.end() ? nullptr : &it->second;
}

PodPtr Planner::find_pod(const std::string& key) const {
  const auto it = pending_.find(key);
  return it != pending_.end() ? it->second.pod : books_.find_pod(key);
}

// Null: it is not for this scheduler to place, or not yet.
const Profile* Planner::profile_for(const PodView& pod) const {
  if (!pod.node.empty() || pod.deleting || pod.ended || pod.wishes->gated) return nullptr;
  for (const Profile& profile : profiles_)
    if (profile.name == pod.wishes->scheduler) return &profile;
  return nullptr;
}

void Planner::set_pod(const std::string& key, const api::ObjectPtr& object, const PodPtr& pod) {
  const auto is_still = [&](const PodPtr& old) { return pod && pod->uid == old->uid; };
  const Profile* profile = pod ? profile_for(*pod) : nullptr;
  if (Pending* old = find(key); old != nullptr && (profile == nullptr || !is_still(old->pod)))
    forget(*old, is_still(old->pod) ? pod->node : "");
  if (const PodPtr old = books_.find_pod(key); old && (!is_still(old) || pod->ended)) {
    books_.remove(key);
    evictions_.erase(key);
    wake_all();
  }
  gangs_.set_pod(key, pod);
  if (profile != nullptr) set_pending(object, pod, *profile);
  else if (pod && !pod->node.empty() && !pod->ended) set_bound(pod);
}

void Planner::set_pending(const api::ObjectPtr& object, const PodPtr& pod, const Profile& profile) {
  Pending& pending = pending_[pod->key];
  const api::ObjectPtr before = std::exchange(pending.object, object);
  pending.pod = pod;
  pending.profile = &profile;
  nominate(pending, before ? pending.nominated : pod->wishes->nominated);
  if (!before) return move(pending, Stage::kQueued);
  // What the scheduler itself writes of a pod is no reason to try again. Extensions read more of its status.
  const bool differs = before->meta().generation != object->meta().generation ||
                       before->meta().labels != pod->shape->labels || !pending.depends_on.empty();
  if (pending.stage == Stage::kParked && differs) move(pending, Stage::kQueued);
  else due_.push_back(pod->key);
}

void Planner::set_bound(const PodPtr& pod) {
  const PodPtr old = books_.find_pod(pod->key);
  books_.place(pod, pod->node);
  if (old && (old->shape->labels != pod->shape->labels || old->shape->requests != pod->shape->requests)) wake_all();
  else if (!old || old->node.empty() || old->deleting != pod->deleting) wake_for_company(*pod);
}

void Planner::forget(Pending& pending, const std::string& bound_to) {
  queue_.erase(pending.turn);
  parked_.erase(pending.turn);
  const bool leaves_place = pending.stage == Stage::kPlaced && pending.verdict->node != bound_to;
  if (leaves_place) withdraw(pending);
  if (leaves_place || !pending.nominated.empty()) wake_all();
  nominate(pending, "");
  pending_.erase(pending_.find(pending.pod->key));
}

void Planner::set_node(const std::string& name, std::shared_ptr<const NodeView> node) {
  const auto traits = [](const NodeView& n) { return std::tie(n.allocatable, n.labels, n.taints, n.unschedulable); };
  const NodeInfo* old = books_.find_node(name);
  // Heartbeats change a node often and help nobody.
  if (old == nullptr || !node || traits(*old->node) != traits(*node)) wake_all();
  if (old != nullptr && !node)
    for (auto& [key, pod] : old->pods)
      if (pending_.contains(pod->key)) due_.push_back(pod->key);
  books_.set_node(name, std::move(node));
}

void Planner::set_namespace(const std::string& name, const api::Labels* labels) {
  books_.set_namespace(name, labels);
  wake_all();
}

void Planner::set_budget(const std::string& key, const api::ObjectPtr& budget) {
  if (budget) budgets_[key] = parse_budget(*budget);
  else budgets_.erase(key);
}

void Planner::wake(const Extension& extension) {
  for (auto& [key, pending] : pending_) {
    if (!pending.depends_on.contains(&extension)) continue;
    if (pending.stage == Stage::kParked) move(pending, Stage::kQueued);
    if (pending.stage == Stage::kPlaced) due_.push_back(key);
  }
}

void Planner::wake_all() {
  while (!parked_.empty()) move(*parked_.begin()->second, Stage::kQueued);
}

void Planner::wake_for_company(const PodView& newcomer) {
  for (auto it = parked_.begin(); it != parked_.end();) {
    Pending& pending = *(it++)->second;
    const PodView& pod = *pending.pod;
    const bool spreads = !pod.wishes->spread.empty() || !pending.profile->default_spread.empty();
    const bool wants_it =
        !pod.shape->company->wanted.empty() && books_.selects(pod.shape->company->wanted[0], newcomer);
    if (wants_it || (spreads && pod.shape->ns == newcomer.shape->ns) ||
        (!pod.shape->gang.empty() && pod.shape->gang == newcomer.shape->gang))
      move(pending, Stage::kQueued);
  }
}

void Planner::move(Pending& pending, Stage stage) {
  queue_.erase(pending.turn);
  parked_.erase(pending.turn);
  pending.stage = stage;
  pending.until = clock_.mono();
  switch (stage) {
    case Stage::kQueued:
      pending.turn = {-pending.pod->shape->priority, ++arrivals_};
      queue_[pending.turn] = &pending;
      break;
    case Stage::kParked:
      parked_[pending.turn] = &pending;
      pending.until += kLongestParked;
      break;
    case Stage::kPlaced:
      pending.until += kLongestBeforeBinding;
      break;
    case Stage::kResting:
      pending.until += pending.rests.next();
      break;
  }
}

void Planner::conclude(Pending& pending, Stage stage, Verdict verdict) {
  pending.verdict = std::make_shared<Verdict>(std::move(verdict));
  move(pending, stage);
  due_.push_back(pending.pod->key);
}

// Takes a pod's place back. Its needs are left to a task that is at work on them.
void Planner::withdraw(Pending& pending) {
  books_.remove(pending.pod->key);
  evictions_.erase(pending.pod->key);
  pending.verdict->withdrawn = true;
  if (pending.verdict->in_work) return;
  for (const auto& needs : std::exchange(pending.verdict->needs, {})) needs->unreserve();
}

void Planner::rest(Pending& pending, const Error& error) {
  if (pending.stage == Stage::kPlaced) {
    withdraw(pending);
    wake_all();
  }
  const bool everyday = pending.rests.failures() == 0 && (error.is(Reason::kConflict) || error.is(Reason::kNotFound));
  conclude(pending, Stage::kResting, {.reason = everyday ? "" : "SchedulerError", .message = error.message});
}

void Planner::nominate(Pending& pending, const std::string& node) {
  books_.move_nomination(pending.pod, pending.nominated, node);
  pending.nominated = node;
}

std::optional<Task> Planner::begin_task(const std::string& key) {
  Pending* pending = find(key);
  if (pending == nullptr || pending->stage == Stage::kQueued) return std::nullopt;
  const bool overdue = clock_.mono() >= pending->until;
  if (pending->stage == Stage::kPlaced) {
    const Verdict& verdict = *pending->verdict;
    if (verdict.carried_out) return std::nullopt;
    if (books_.find_node(verdict.node) == nullptr) rest(*pending, Error(Reason::kNotFound, "its node is gone"));
    else if (overdue)
      rest(*pending, internal_error("timed out waiting for its volumes, devices or pod group on node " + verdict.node));
  } else if (overdue) {
    move(*pending, Stage::kQueued);
    return std::nullopt;
  }
  pending->verdict->in_work = true;
  return Task{pending->object, pending->profile, pending->nominated, pending->verdict};
}

bool Planner::may_bind(const Task& task) {
  const Pending* pending = find(task.pod->key());
  if (pending == nullptr || pending->verdict != task.verdict) return false;
  const bool was_ready = std::exchange(task.verdict->ready, true);
  const PodView& pod = *pending->pod;
  if (pod.shape->gang.empty()) return true;
  std::vector<Pending*> ready = pending_fellows(pod);
  std::erase_if(ready, [](Pending* fellow) { return fellow->stage != Stage::kPlaced || !fellow->verdict->ready; });
  if (gangs_.bound_fellows(pod) + std::ssize(ready) < pod.wishes->gang_size) return false;
  if (!was_ready)
    for (const Pending* fellow : ready) due_.push_back(fellow->pod->key);
  return true;
}

milliseconds Planner::end_task(Task task, const Status& result) {
  Verdict& verdict = *task.verdict;
  verdict.in_work = false;
  if (verdict.withdrawn && !verdict.needs.empty()) {
    for (const auto& needs : std::exchange(verdict.needs, {})) needs->unreserve();
    wake_all();
  }
  Pending* pending = find(task.pod->key());
  if (pending == nullptr || pending->verdict != task.verdict || pending->stage == Stage::kQueued) return {};
  if (pending->stage == Stage::kPlaced) {
    if (verdict.carried_out) return {};
    if (!result) rest(*pending, result.error());
  }
  return std::max(milliseconds(1), std::chrono::ceil<milliseconds>(pending->until - clock_.mono()));
}

std::optional<Eviction> Planner::eviction_of(const std::string& key) {
  const auto it = evictions_.find(key);
  if (it == evictions_.end() || it->second.done) return std::nullopt;
  const Eviction& eviction = it->second;
  const Pending* preemptor = find(eviction.preemptor->key);
  if (preemptor != nullptr && preemptor->nominated == eviction.node) return eviction;
  // Nobody leaves for a pod that has gone, or found another place. Others may have counted on it.
  evictions_.erase(it);
  wake_all();
  return std::nullopt;
}

void Planner::evicted(const PodView& victim) {
  const auto it = evictions_.find(victim.key);
  if (it != evictions_.end() && it->second.victim->uid == victim.uid) it->second.done = true;
}

}  // namespace skerry::scheduler
