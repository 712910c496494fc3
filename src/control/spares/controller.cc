#include "control/spares/controller.h"

#include <algorithm>
#include <atomic>

#include "control/spares/obstacles.h"
#include "control/spares/plan.h"
#include "kube/api/eviction.h"
#include "kube/api/on_site.h"
#include "kube/api/pod.h"
#include "kube/client/controller.h"
#include "kube/client/events.h"

namespace skerry::spares {
namespace {

constexpr const char* kAllSpares = "all";
// Each reconcile parses all nodes, so changes are taken together.
constexpr milliseconds kBatch{500};
constexpr seconds kRecheck{5}, kRecheckAsleep{60}, kVotersLifetime{60};

// A merge patch, which is null if nothing changes.
Json patch_for(const Step& step, const Json& node) {
  const std::string& phase = step.state.phase;
  const bool has_status = !phase.empty() || api::find_label(step.node->meta().labels, api::spare::kLabel) != nullptr;
  Json patch;
  const auto annotate = [&](const char* key, const Json& value) {
    if (json::find(node, {"metadata", "annotations", key}) != value) patch["metadata"]["annotations"][key] = value;
  };
  annotate(api::spare::kState, step.state == api::spare::State() ? Json() : Json(step.state.text()));
  annotate(kStatus, has_status ? Json(step.status) : Json());

  Json taints = Json::array();
  std::string present;
  for (const Json& taint : json::list_of(json::find(node, "spec"), "taints")) {
    if (json::str(taint, "key") == api::spare::kTaint) present = json::str(taint, "value", "?");
    else taints.push_back(taint);
  }
  const std::string wanted = phase == api::spare::kChecking ? "" : phase;
  if (!wanted.empty())
    taints.push_back(json::object_of("key", api::spare::kTaint, "value", wanted, "effect", "NoSchedule"));
  if (present != wanted) patch["spec"]["taints"] = std::move(taints);
  if (!patch.is_null()) patch["metadata"]["resourceVersion"] = std::to_string(step.node->meta().revision);
  return patch;
}

class Controller final : public client::AddOn, client::Reconciler {
 public:
  Controller(client::AddOnContext& context, std::vector<scheduler::Profile> profiles, departure::Probes probes)
      : context_(context),
        profiles_(std::move(profiles)),
        probes_(std::move(probes)),
        events_(context.client, context.executor, "spares"),
        queue_("spares", *this, context.executor) {
    context.caches.of(api::kNodes).add_handler([this](const api::ObjectPtr&, const api::ObjectPtr& after) {
      if (has_spares_ || (after && is_managed(*after))) queue_.enqueue_after(kAllSpares, kBatch);
    });
    context.caches.of(api::kPods).add_handler([this](const api::ObjectPtr& before, const api::ObjectPtr& after) {
      if (has_spares_ && (!before || !after || api::phase_of_pod(*before) == "Pending"))
        queue_.enqueue_after(kAllSpares, kBatch);
    });
  }

  void start() override { queue_.start(); }
  void stop() override {
    queue_.stop();
    events_.stop();
  }

 private:
  // It reads no cache, because one that is behind could miss a pod or a volume copy of a node that is to power off.
  Result<client::Outcome> reconcile(const client::Key&) override {
    Cluster cluster{.nodes = TRY(list(api::kNodes)), .profiles = profiles_};
    has_spares_ = std::ranges::any_of(cluster.nodes, [](const api::ObjectPtr& node) { return is_managed(*node); });
    if (!has_spares_) return client::Outcome{};
    TRY(read_rest(cluster));

    Memories memories;
    const MonoTime now = context_.clock.mono();
    MonoTime next = now + kRecheckAsleep;
    Status result;
    for (const Step& step : plan(cluster, memories_, now, context_.clock.now())) {
      const std::string& name = step.node->meta().name;
      const Status applied = apply(step);
      if (applied) memories[name] = step.memory;
      else if (memories_.contains(name)) memories[name] = memories_[name];
      if (!applied) result = applied;
      if (step.state.phase != api::spare::kAsleep) next = std::min<MonoTime>({next, now + kRecheck, step.due});
    }
    memories_ = std::move(memories);
    TRY(result);
    return client::Outcome{std::chrono::ceil<milliseconds>(next - now)};
  }

  Result<Objects> list(const api::Gvr& gvr, const std::string& ns = "") {
    return TRY(context_.client.list(gvr, ns)).items;
  }

  Status read_rest(Cluster& cluster) {
    cluster.voter_hosts = voter_hosts();
    cluster.pods = TRY(list(api::kPods));
    cluster.namespaces = TRY(list(api::kNamespaces));
    cluster.volumes = TRY(list(api::kPersistentVolumes));
    cluster.claims = TRY(list(api::kPersistentVolumeClaims));
    cluster.budgets = TRY(list(api::kPodDisruptionBudgets));
    cluster.services = TRY(list(api::kServices));
    for (const api::ObjectPtr& book : TRY(list(api::kConfigMaps, api::on_site::kBookNamespace))) {
      const std::string& name = book->meta().name;
      const auto changes = json::parse_json(json::str(book->json(), {"data", api::on_site::kChanges}));
      if (name.starts_with(api::on_site::kBookPrefix) && changes && !changes->empty())
        cluster.locally_changed.insert(name.substr(api::on_site::kBookPrefix.size()));
    }
    return {};
  }

  // The probe waits for the other servers, so its result is kept for a while.
  const std::set<std::string>& voter_hosts() {
    if (!probes_.members || context_.clock.mono() < voters_expire_) return voter_hosts_;
    const Json members = probes_.members();
    if (!json::list_of(members, "members").empty()) voter_hosts_ = hosts_of_members(members);
    voters_expire_ = context_.clock.mono() + kVotersLifetime;
    return voter_hosts_;
  }

  Status apply(const Step& step) {
    const Json node = step.node->json();
    if (Json patch = patch_for(step, node); !patch.is_null()) {
      TRY(context_.client.patch(api::kNodes, "", step.node->meta().name, api::PatchType::kMerge, std::move(patch)));
      if (!step.event.empty() && step.status != json::str(node, {"metadata", "annotations", kStatus}))
        events_.record(client::reference_to(api::kNodes, "Node", *step.node), step.is_warning ? "Warning" : "Normal",
                       step.event, step.status);
    }
    // The status names a pod that has not left, and the drain has a timeout, so a refusal only delays it.
    for (const api::ObjectPtr& pod : step.evictions) {
      const api::Meta& meta = pod->meta();
      (void)context_.client.create_sub(api::kPods, meta.ns, meta.name, "eviction", api::eviction_of(meta));
    }
    return {};
  }

  client::AddOnContext& context_;
  const std::vector<scheduler::Profile> profiles_;
  const departure::Probes probes_;
  client::EventRecorder events_;
  std::atomic<bool> has_spares_{false};

  // The reconcile's own.
  Memories memories_;
  std::set<std::string> voter_hosts_;
  MonoTime voters_expire_ = MonoTime::min();

  client::Controller queue_;
};

}  // namespace

std::unique_ptr<client::AddOn> make_controller(client::AddOnContext& context, std::vector<scheduler::Profile> profiles,
                                               departure::Probes probes) {
  return std::make_unique<Controller>(context, std::move(profiles), std::move(probes));
}

}  // namespace skerry::spares
