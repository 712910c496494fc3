#include "control/rebalancer/controller.h"

#include <algorithm>

#include "control/rebalancer/planner.h"
#include "control/rebalancer/returns.h"
#include "kube/api/corev1.h"
#include "kube/api/eviction.h"
#include "kube/api/on_site.h"
#include "kube/api/pod.h"
#include "kube/client/controller.h"
#include "kube/client/events.h"
#include "lib/base/backoff.h"
#include "lib/base/guarded.h"

namespace skerry::rebalancer {
namespace {

using std::chrono::minutes;

constexpr minutes kOverdue{10};
constexpr milliseconds kLongestWait = minutes(10);  // The clock or the windows may change meanwhile.

bool is_available(const api::Object& object) {
  const api::corev1::Node node(object);
  return !node.spec().unschedulable() && api::condition_in(node, "Ready").status() == "True";
}

client::ObjectReference reference_to_owner(const api::Object& owner) {
  const std::string kind = json::str(owner.json(), "kind");
  return client::reference_to(kind == "StatefulSet" ? api::kStatefulSets : api::kReplicaSets, kind, owner);
}

class Controller final : public client::AddOn, client::Reconciler {
 public:
  Controller(client::AddOnContext& context, Settings settings)
      : context_(context),
        settings_(std::move(settings)),
        returns_(settings_.delay),
        events_(context.client, context.executor, "rebalancer"),
        queue_("rebalancer", *this, context.executor) {
    context.caches.of(api::kNodes).add_handler([this](const api::ObjectPtr& before, const api::ObjectPtr& after) {
      if (!after) return returns_.lock()->forget(before->meta().name);
      const bool available = is_available(*after);
      if (before && is_available(*before) == available) return;
      returns_.lock()->set_available(after->meta().name, available, context_.clock.mono());
      queue_.enqueue("all");
    });
  }

  void start() override { queue_.start(); }
  void stop() override {
    queue_.stop();
    events_.stop();
  }

 private:
  // An eviction whose replacement is not available yet.
  struct Underway {
    Move move;
    std::set<std::string> earlier_pods;  // UIDs
    MonoTime warn_at;
  };

  Result<client::Outcome> reconcile(const client::Key&) override {
    const MonoTime now = context_.clock.mono();
    const std::optional<MonoTime> next_return = note_returns(now);
    milliseconds wait = TRY(advance());
    if (next_return) {
      const milliseconds until_then = std::max(std::chrono::ceil<milliseconds>(*next_return - now), milliseconds(1));
      wait = wait.count() == 0 ? until_then : std::min(wait, until_then);
    }
    return client::Outcome{wait};
  }

  std::optional<MonoTime> note_returns(MonoTime now) {
    auto returns = returns_.lock();
    if (std::set<std::string> steady = returns->take_steady(now); !steady.empty()) {
      destinations_.merge(steady);
      moves_left_.clear();
      retry_.reset();
    }
    std::erase_if(destinations_, [&](const std::string& node) { return !returns->is_steady(node); });
    return returns->next_due();
  }

  // Returns when to look again, or zero if there is nothing left to do.
  Result<milliseconds> advance() {
    if (underway_ && !TRY(has_arrived(*underway_))) return poll_.next();
    underway_.reset();
    if (destinations_.empty()) return milliseconds(0);
    if (settings_.closed_until) {
      const WallTime now = context_.clock.now();
      if (const std::optional<WallTime> opens = TRY(settings_.closed_until(context_.client, now)))
        return std::clamp(std::chrono::ceil<milliseconds>(*opens - now), milliseconds(1000), kLongestWait);
    }

    const Cluster cluster = TRY(read_cluster());
    Planner planner(cluster, destinations_, settings_.profiles);
    bool was_refused = false;
    while (const std::optional<Move> move = planner.next()) {
      const Status evicted = evict(*move, cluster.workloads.at(move->owner->meta().uid));
      if (evicted) return poll_.next();
      // After these errors the pod may be gone, so the cluster is read again before the next one is.
      const Error& error = evicted.error();
      if (error.is(Reason::kTimeout) || error.is(Reason::kServiceUnavailable) || error.is(Reason::kNotFound) ||
          error.is(Reason::kConflict))
        return error;
      if (retry_.failures() == 0)
        events_.record(reference_to_owner(*move->owner), "Normal", "RebalanceDeferred", error.message);
      was_refused = true;
    }
    if (was_refused || planner.has_deferred()) return retry_.next();
    destinations_.clear();
    return milliseconds(0);
  }

  Result<std::vector<api::ObjectPtr>> list(const api::Gvr& gvr, const std::string& ns = "") {
    return TRY(context_.client.list(gvr, ns)).items;
  }

  Result<Cluster> read_cluster() {
    Cluster cluster;
    cluster.nodes = TRY(list(api::kNodes));
    cluster.namespaces = TRY(list(api::kNamespaces));
    cluster.pods = TRY(list(api::kPods));
    std::vector<api::ObjectPtr> owners = TRY(list(api::kReplicaSets));
    for (api::ObjectPtr& owner : TRY(list(api::kStatefulSets))) owners.push_back(std::move(owner));
    cluster.workloads = group_pods(owners, cluster.pods);
    for (const api::ObjectPtr& book : TRY(list(api::kConfigMaps, api::on_site::kBookNamespace))) {
      const std::string& name = book->meta().name;
      const auto changes = json::parse_json(json::str(book->json(), {"data", api::on_site::kChanges}));
      if (name.starts_with(api::on_site::kBookPrefix) && changes && !changes->empty())
        cluster.locally_changed.insert(name.substr(api::on_site::kBookPrefix.size()));
    }
    std::erase_if(cluster.workloads, [&](const auto& entry) {
      const auto left = moves_left_.find(entry.first);
      return (left != moves_left_.end() && left->second == 0) ||
             (entry.second.pods.size() == 1 && !settings_.moves_single_pods);
    });
    return cluster;
  }

  // A policy or a webhook may refuse what it once admitted. So may a quota, which also needs room for the replacement
  // of a pod that is still terminating.
  Status try_replacement(const api::Object& owner) {
    api::Request request;
    request.verb = api::Verb::kCreate;
    request.gvr = api::kPods;
    request.ns = owner.meta().ns;
    request.options.dry_run = true;
    request.body = json::find(owner.json(), {"spec", "template"});
    request.body["metadata"]["generateName"] = owner.meta().name + "-";
    const auto tried = context_.client.send(std::move(request));
    if (tried) return {};
    return Error(Reason::kForbidden, "A replacement would be refused: " + tried.error().message);
  }

  Status evict(const Move& move, const Workload& workload) {
    TRY(try_replacement(*move.owner));
    const api::Meta& pod = move.pod->meta();
    TRY(context_.client.create_sub(api::kPods, pod.ns, pod.name, "eviction", api::eviction_of(pod)));
    events_.record(
        reference_to_owner(*move.owner), "Normal", "Rebalanced",
        "Evicted the pod " + pod.name + " from node " + api::node_of_pod(*move.pod) + " to use node " + move.to);
    --moves_left_.try_emplace(move.owner->meta().uid, workload.pods.size()).first->second;
    underway_ = {move, {}, context_.clock.mono() + kOverdue};
    for (const api::ObjectPtr& one : workload.pods) underway_->earlier_pods.insert(one->meta().uid);
    poll_.reset();
    retry_.reset();
    return {};
  }

  // A replacement that does not become available stops all rebalancing, because the next one might fail too.
  Result<bool> has_arrived(Underway& underway) {
    const Move& move = underway.move;
    const client::ObjectReference about = reference_to_owner(*move.owner);
    const auto owner =
        context_.client.get(about.kind == "StatefulSet" ? api::kStatefulSets : api::kReplicaSets, about.ns, about.name);
    if (!owner && !owner.error().is(Reason::kNotFound)) return owner.error();
    if (!owner || (*owner)->meta().uid != about.uid || json::integer((*owner)->json(), {"spec", "replicas"}) == 0)
      return true;

    const std::vector<api::ObjectPtr> pods = TRY(list(api::kPods, about.ns));
    const Workloads workloads = group_pods({*owner}, pods);
    if (!workloads.empty() && workloads.begin()->second.is_complete()) {
      const auto is_expected = [&](const api::ObjectPtr& pod) {
        return !underway.earlier_pods.contains(pod->meta().uid) && api::node_of_pod(*pod) == move.to;
      };
      if (std::ranges::none_of(workloads.begin()->second.pods, is_expected)) moves_left_[about.uid] = 0;
      return true;
    }
    if (const MonoTime now = context_.clock.mono(); now >= underway.warn_at) {
      underway.warn_at = now + 3 * kOverdue;  // Events expire.
      events_.record(
          about, "Warning", "RebalanceStalled",
          "The replacement of the pod " + move.pod->meta().name + " is not available, so no other pod is moved");
    }
    return false;
  }

  client::AddOnContext& context_;
  const Settings settings_;
  Guarded<Returns> returns_;
  client::EventRecorder events_;

  // The reconcile's own.
  std::set<std::string> destinations_;        // A campaign lasts until no move to these nodes is left.
  std::map<std::string, size_t> moves_left_;  // by workload, until the next node returns
  std::optional<Underway> underway_;
  Backoff poll_{seconds(1), seconds(30)}, retry_{seconds(5), kLongestWait};

  client::Controller queue_;
};

}  // namespace

std::unique_ptr<client::AddOn> make_controller(client::AddOnContext& context, Settings settings) {
  return std::make_unique<Controller>(context, std::move(settings));
}

}  // namespace skerry::rebalancer
