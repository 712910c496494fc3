#include "ops/upgrade/planner.h"

#include "delivery/fleet/waves/windows.h"
#include "kube/api/selector.h"
#include "kube/client/controller.h"
#include "lib/base/strings.h"
#include "lib/base/time_zone.h"
#include "ops/upgrade/plan.h"

namespace skerry::upgrade {
namespace {

constexpr std::chrono::hours kWaitForCopies{1};
constexpr const char* kThePlan = "default";
constexpr seconds kRecheckDeparture{10};  // Volumes are not watched.

class Planner final : public client::AddOn, client::Reconciler {
 public:
  Planner(client::AddOnContext& context, departure::Probes probes)
      : client_(context.client),
        clock_(context.clock),
        probes_(std::move(probes)),
        plans_(context.caches.of(plans_gvr())),
        nodes_(context.caches.of(api::kNodes)),
        controller_("upgrades", *this, context.executor) {
    plans_.add_handler([this](const api::ObjectPtr&, const api::ObjectPtr&) { controller_.enqueue(kThePlan); });
    // Each look parses all nodes, so changes of many are taken together.
    nodes_.add_handler([this](const api::ObjectPtr&, const api::ObjectPtr&) {
      controller_.enqueue_after(kThePlan, milliseconds(500));
    });
  }

  void start() override { controller_.start(); }
  void stop() override { controller_.stop(); }

 private:
  // Returns when to look again.
  milliseconds see_whether_now(const Json& spec, Goal& goal) const {
    std::vector<fleet::MaintenanceWindow> windows;
    for (const Json& entry : json::list_of(spec, "windows")) windows.push_back(fleet::window_of_entry(entry));
    const std::string zone_name = json::str(spec, "timeZone");
    const auto zone = zone_name.empty() ? TimeZone() : TimeZone::find(zone_name);
    const auto closed = zone ? fleet::closed_until(windows, {}, *zone, clock_.now()) : std::nullopt;
    if (json::boolean(spec, "paused")) goal.not_now = "the plan is paused";
    else if (!zone) goal.not_now = "unknown time zone " + in_quotes(zone_name);
    else if (closed) goal.not_now = "no maintenance window is open";
    return closed ? std::chrono::ceil<milliseconds>(*closed - clock_.now()) : milliseconds(0);
  }

  Result<client::Outcome> reconcile(const client::Key&) override {
    const api::ObjectPtr object = plans_.get(kThePlan);
    const Json plan = object ? object->json() : Json();
    const Json& spec = json::find(plan, "spec");
    Goal goal{json::str(spec, "version")};
    if (object)
      goal.id =
          object->meta().uid.substr(0, 8) + "-" + goal.version + "-" + std::to_string(json::integer(spec, "attempt"));
    client::Outcome outcome{see_whether_now(spec, goal)};
    const auto selector =
        spec.contains("nodeSelector") ? api::LabelSelector::from_json(spec["nodeSelector"]) : api::LabelSelector();

    // Not from the cache: one that is behind the last order would give a second node its turn.
    std::vector<PlannedNode> nodes;
    for (const api::ObjectPtr& node : TRY(client_.list(api::kNodes)).items) {
      nodes.push_back(planned_node(node->json()));
      nodes.back().selected = selector && selector->matches(node->meta().labels);
    }
    api::List volumes;
    // An upgrade leaves copies running, so one that never catches up must not block it forever.
    const bool waits_for_copies = refusal_.empty() || clock_.mono() - refused_since_ < kWaitForCopies;
    if (object && waits_for_copies) volumes = TRY(client_.list(api::kPersistentVolumes));
    Steps steps = plan_steps(goal, std::move(nodes), departure::volumes_in(volumes.items), probes_);
    if (const std::string refusal = steps.is_refused ? steps.message : ""; refusal != refusal_) {
      refusal_ = refusal;
      refused_since_ = clock_.mono();
    }
    if (steps.is_refused) outcome.requeue_after = kRecheckDeparture;
    if (!selector) steps.state = "Stopped", steps.message = "nodeSelector: " + selector.error().message;
    for (const auto& [node, order] : steps.orders)
      TRY(client_.patch(api::kNodes, "", node, api::PatchType::kMerge, patch_for(order)));
    if (!object) return outcome;

    Json patch;
    Json& status = patch["status"];
    status["observedGeneration"] = object->meta().generation;
    status["state"] = steps.state;
    status["message"] = steps.message;
    status["upgraded"] = steps.upgraded;
    status["nodes"] = steps.total;
    if (status != json::find(plan, "status"))
      TRY(client_.patch(plans_gvr(), "", kThePlan, api::PatchType::kMerge, patch, "status"));
    return outcome;
  }

  client::Client& client_;
  const Clock& clock_;
  const departure::Probes probes_;
  client::Cache& plans_;
  client::Cache& nodes_;
  std::string refusal_;
  MonoTime refused_since_{};
  client::Controller controller_;
};

}  // namespace

Result<std::unique_ptr<client::AddOn>> make_planner(client::AddOnContext& context, const departure::Probes& probes) {
  return std::unique_ptr<client::AddOn>(std::make_unique<Planner>(context, probes));
}

}  // namespace skerry::upgrade
