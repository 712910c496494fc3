#include "ops/upgrade/planner.h"

#include <algorithm>

#include "delivery/fleet/waves/windows.h"
#include "kube/api/selector.h"
#include "kube/client/controller.h"
#include "lib/base/strings.h"
#include "lib/base/time_zone.h"
#include "ops/upgrade/os_planner.h"
#include "ops/upgrade/plan.h"
#include "ops/upgrade/turn.h"

namespace skerry::upgrade {
namespace {

constexpr std::chrono::hours kWaitForCopies{1};
constexpr const char* kThePlan = "default";
constexpr seconds kRecheckDeparture{10};  // Volumes are not watched.
constexpr seconds kRecheckDrain{2};       // Nor are pods.

class Planner final : public client::AddOn, client::Reconciler {
 public:
  Planner(client::AddOnContext& context, departure::Probes probes)
      : client_(context.client),
        clock_(context.clock),
        probes_(std::move(probes)),
        plans_(context.caches.of(plans_gvr())),
        nodes_(context.caches.of(api::kNodes)),
        os_(client_, clock_, probes_),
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

  struct Plan {
    api::ObjectPtr object;  // Null if there is none.
    Goal goal{};
    Result<api::LabelSelector> selector = api::LabelSelector();
    DrainPolicy drain{};
    milliseconds recheck{0};

    bool selects(const api::Object& node) const { return object && selector && selector->matches(node.meta().labels); }
  };

  Plan read_plan(const char* name) const {
    Plan plan{plans_.get(name)};
    if (!plan.object) return plan;
    const Json object = plan.object->json();
    const Json& spec = json::find(object, "spec");
    plan.goal.version = json::str(spec, "version");
    plan.goal.id = order_id_of(object);
    plan.recheck = see_whether_now(spec, plan.goal);
    if (spec.contains("nodeSelector")) plan.selector = api::LabelSelector::from_json(spec["nodeSelector"]);
    plan.drain = {json::boolean(spec, "drain", true),
                  seconds(json::integer(spec, "drainTimeoutSeconds", plan.drain.timeout.count()))};
    return plan;
  }

  // Both plans are decided from one list of the nodes, so that they never give two nodes a turn.
  Result<client::Outcome> reconcile(const client::Key&) override {
    Plan skerry = read_plan(kThePlan), os = read_plan(kTheOsPlan);
    // Not from the cache: one that is behind the last order would give a second node its turn.
    std::vector<PlannedNode> nodes;
    std::vector<OsNode> os_nodes;
    std::vector<api::ObjectPtr> to_update;
    bool settings_wait = false;
    for (const api::ObjectPtr& object : TRY(client_.list(api::kNodes)).items) {
      const Json node = object->json();
      nodes.emplace_back(planned_node(node)).selected = skerry.selects(*object);
      os_nodes.emplace_back(os_node(node)).selected = os.selects(*object);
      if (const OsNode& last = os_nodes.back(); last.selected && last.ready && last.status.version != os.goal.version)
        to_update.push_back(object);
      settings_wait |= !upgrade_turn_of(node, clock_.now()).empty();
      if (const std::string trial = settings_turn_of(node, clock_.now()); !trial.empty()) {
        skerry.goal.not_now = os.goal.not_now = trial;
        skerry.recheck = kRecheckDeparture;
      }
    }
    TRY(os_.observe(os_nodes));
    // Workloads that do not recover after an OS update may need another Skerry.
    const auto is_busy = [&os](const OsNode& node) {
      return node.blocks_others() &&
             !(node.ready && node.status.report.state == os_state::kDone && node.in_state >= os.drain.timeout);
    };
    if (const auto busy = std::ranges::find_if(os_nodes, is_busy); busy != os_nodes.end()) {
      skerry.goal.not_now = busy->name + " is updating its operating system";
      skerry.recheck = kRecheckDeparture;
    }
    const Steps steps = TRY(upgrade_skerry(skerry, std::move(nodes)));
    TRY(write_status(skerry, steps));

    if (steps.is_changing) os.goal.not_now = "a node is upgrading Skerry";
    if (os.goal.not_now.empty() && !to_update.empty() && !settings_wait) {
      os.goal.not_now = TRY(pending_settings(client_, to_update));
      if (!os.goal.not_now.empty()) os.recheck = kRecheckDeparture;
    }
    const OsSteps os_steps = TRY(os_.advance(os.goal, os.drain, os_nodes));
    TRY(write_status(os, os_steps));
    if (!os_steps.evict_from.empty() || os_steps.awaits_recovery) os.recheck = kRecheckDrain;
    else if (os_steps.is_refused || os_steps.is_changing) os.recheck = kRecheckDeparture;
    const auto [sooner, later] = std::minmax(skerry.recheck, os.recheck);
    return client::Outcome{sooner.count() > 0 ? sooner : later};
  }

  Result<Steps> upgrade_skerry(Plan& plan, std::vector<PlannedNode> nodes) {
    api::List volumes;
    // An upgrade leaves copies running, so one that never catches up must not block it forever.
    const bool waits_for_copies = refusal_.empty() || clock_.mono() - refused_since_ < kWaitForCopies;
    if (plan.object && waits_for_copies) volumes = TRY(client_.list(api::kPersistentVolumes));
    Steps steps = plan_steps(plan.goal, std::move(nodes), departure::volumes_in(volumes.items), probes_);
    if (const std::string refusal = steps.is_refused ? steps.message : ""; refusal != refusal_) {
      refusal_ = refusal;
      refused_since_ = clock_.mono();
    }
    if (steps.is_refused) plan.recheck = kRecheckDeparture;
    for (const auto& [node, order] : steps.orders)
      TRY(client_.patch(api::kNodes, "", node, api::PatchType::kMerge, patch_for(order)));
    return steps;
  }

  Status write_status(const Plan& plan, const Steps& steps) {
    if (!plan.object) return {};
    const Json object = plan.object->json();
    Json patch;
    Json& status = patch["status"];
    status["observedGeneration"] = plan.object->meta().generation;
    status["state"] = plan.selector ? steps.state : "Stopped";
    status["message"] = plan.selector ? steps.message : "nodeSelector: " + plan.selector.error().message;
    status["upgraded"] = steps.upgraded;
    status["nodes"] = steps.total;
    if (status != json::find(object, "status"))
      TRY(client_.patch(plans_gvr(), "", plan.object->meta().name, api::PatchType::kMerge, patch, "status"));
    return {};
  }

  client::Client& client_;
  const Clock& clock_;
  const departure::Probes probes_;
  client::Cache& plans_;
  client::Cache& nodes_;
  OsPlanner os_;
  std::string refusal_;
  MonoTime refused_since_{};
  client::Controller controller_;
};

}  // namespace

std::string order_id_of(const Json& plan) {
  return json::str(plan, {"metadata", "uid"}).substr(0, 8) + "-" + json::str(plan, {"spec", "version"}) + "-" +
         std::to_string(json::integer(plan, {"spec", "attempt"}));
}

Result<std::unique_ptr<client::AddOn>> make_planner(client::AddOnContext& context, const departure::Probes& probes) {
  return std::unique_ptr<client::AddOn>(std::make_unique<Planner>(context, probes));
}

}  // namespace skerry::upgrade
