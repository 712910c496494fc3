// How the planner decides about the pod whose turn it is.
#include <algorithm>

#include "control/scheduler/planner.h"
#include "lib/base/strings.h"

namespace skerry::scheduler {

void Planner::decide_next() {
  if (queue_.empty()) return;
  Pending& pending = *queue_.begin()->second;
  try {
    if (pending.pod->shape->gang.empty()) attempt(pending, true);
    else attempt_gang(pending);
  } catch (const std::exception& e) {  // it must not stay at the head of the queue
    rest(pending, internal_error(std::string("exception: ") + e.what()));
  }
}

Result<AllNeeds> Planner::prepare_needs(Pending& pending) {
  AllNeeds all;
  pending.depends_on.clear();
  const api::ParsedObject whole(pending.object);
  for (const auto& extension : extensions_) {
    if (pending.profile->filters_off.contains(extension->name())) continue;
    auto needs = extension->prepare(*pending.pod, whole, books_.snapshot());
    if (needs && *needs == nullptr) continue;
    pending.depends_on.insert(extension.get());
    all.push_back(TRY(std::move(needs)));
  }
  return all;
}

void Planner::attempt(Pending& pending, bool may_preempt) {
  const size_t nodes = books_.snapshot().nodes.size();
  Result<AllNeeds> prepared = prepare_needs(pending);
  AllNeeds needs = prepared ? std::move(*prepared) : AllNeeds();
  Sieve sieve({*pending.pod, books_, *pending.profile}, needs);
  const std::string nominated = pending.nominated;
  Decision decision = prepared || nodes == 0 ? algorithm_.decide(sieve, nominated)
                                             : Decision{.message = none_available(nodes, prepared.error().message)};
  if (!decision.node.empty()) {
    place(pending, decision.node, std::move(needs));
  } else {
    const bool gives_way = std::any_of(needs.begin(), needs.end(), [](auto& one) { return one->stands_in_the_way(); });
    if (!may_preempt || !pending.profile->preempts || gives_way || nodes == 0) nominate(pending, "");
    else if (const std::string why_not = preempt(pending, sieve, decision.crowded); !why_not.empty())
      decision.message += " preemption: " + why_not;
    std::erase_if(needs, [](auto& one) { return !one->stands_in_the_way(); });
    park(pending, std::move(decision.message), std::move(needs));
  }
  if (!nominated.empty() && nominated != pending.nominated && nominated != decision.node) wake_all();
}

void Planner::place(Pending& pending, const std::string& node, AllNeeds needs) {
  for (size_t i = 0; i < needs.size(); ++i)
    if (const Status reserved = needs[i]->reserve(*books_.find_node(node)); !reserved) {
      while (i > 0) needs[--i]->unreserve();
      return rest(pending, reserved.error());
    }
  nominate(pending, "");
  books_.place(pending.pod, node);
  conclude(pending, Stage::kPlaced, {.node = node, .needs = std::move(needs)});
}

void Planner::park(Pending& pending, std::string message, AllNeeds needs) {
  conclude(pending, Stage::kParked,
           {.reason = "Unschedulable", .message = std::move(message), .needs = std::move(needs)});
}

bool Planner::waits_for_victims(const Pending& pending, const Nodes& crowded) const {
  const NodeInfo* info = books_.find_node(pending.nominated);
  if (std::find(crowded.begin(), crowded.end(), info) == crowded.end()) return false;
  return std::any_of(info->pods.begin(), info->pods.end(), [&](const auto& entry) {
    const PodView& other = *entry.second;
    return other.shape->priority < pending.pod->shape->priority && (other.preempted || evictions_.contains(other.key));
  });
}

// Tells why not, or nothing.
std::string Planner::preempt(Pending& pending, Sieve& sieve, const Nodes& crowded) {
  if (!pending.pod->wishes->preempts) return "not eligible due to preemptionPolicy=Never.";
  if (waits_for_victims(pending, crowded)) return "not eligible due to a terminating pod on the nominated node.";
  const Preemption plan = plan_preemption(sieve, crowded, budgets_);
  nominate(pending, plan.node);
  if (plan.node.empty()) return plan.message;
  for (const PodPtr& victim : plan.victims) {
    Eviction& eviction = evictions_[victim->key];
    eviction = {victim, pending.pod, plan.node, eviction.done || victim->deleting};
    due_.push_back(victim->key);
  }
  // The room that less important pods wait for there may be this one's now.
  for (const PodPtr& other : std::vector(books_.find_node(plan.node)->nominated)) {
    if (other->shape->priority >= pending.pod->shape->priority) continue;
    Pending& outbid = pending_.at(other->key);
    nominate(outbid, "");
    move(outbid, Stage::kQueued);
  }
  return "";
}

std::vector<Planner::Pending*> Planner::pending_fellows(const PodView& pod) {
  std::vector<Pending*> found;
  for (auto& [key, fellow] : gangs_.fellows(pod))
    if (Pending* pending = find(key)) found.push_back(pending);
  return found;
}

// All in one go: a gang that does not fit holds no place, so two of them never wait for each other.
void Planner::attempt_gang(Pending& first) {
  const int64_t size = first.pod->wishes->gang_size;
  const std::string group = "pod group " + in_quotes(api::split_key(first.pod->shape->gang).second);
  if (size < 1) return park(first, group + " needs the label " + std::string(kGangSizeLabel) + ", a number above 0.");
  std::vector<Pending*> open = pending_fellows(*first.pod);
  const auto is_placed = [](const Pending* fellow) { return fellow->stage == Stage::kPlaced; };
  int64_t placed = gangs_.bound_fellows(*first.pod) + static_cast<int64_t>(std::erase_if(open, is_placed));
  if (placed + 1 >= size) return attempt(first, true);
  if (placed + std::ssize(open) < size)
    return park(first, group + " waits until it has " + std::to_string(size) + " pods.");

  // Small pods find the gaps that large ones leave; who wants company may want that of his fellows.
  const auto rank = [](const Pending* fellow) {
    const PodView& pod = *fellow->pod;
    return std::tuple(!pod.shape->company->wanted.empty(), !pod.wishes->chooses_nodes(), -pod.shape->requests.memory,
                      -pod.shape->requests.cpu);
  };
  std::stable_sort(open.begin(), open.end(), [&](auto* a, auto* b) { return rank(a) < rank(b); });
  std::string obstacle;
  for (Pending* fellow : open) {
    attempt(*fellow, false);
    if (is_placed(fellow)) ++placed;
    else if (obstacle.empty()) obstacle = fellow->pod->name() + ": " + fellow->verdict->message;
  }
  if (placed >= size) return;
  const std::string message = group + " needs " + std::to_string(size) + " pods at once, and there is capacity for " +
                              std::to_string(placed) + ". " + obstacle;
  for (Pending* fellow : open) {
    if (is_placed(fellow)) withdraw(*fellow);
    if (fellow->stage != Stage::kResting) park(*fellow, message, std::move(fellow->verdict->needs));
  }
}

}  // namespace skerry::scheduler
