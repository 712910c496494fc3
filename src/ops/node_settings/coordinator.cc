#include "ops/node_settings/coordinator.h"

#include <atomic>

#include "delivery/fleet/protocol/report.h"
#include "delivery/fleet/replication/secret_data.h"
#include "delivery/fleet/site/decisions.h"
#include "delivery/fleet/site/registration.h"
#include "delivery/gitops/applications/names.h"
#include "delivery/site_secrets/site_secrets.h"
#include "kube/api/pod.h"
#include "kube/api/spare.h"
#include "kube/client/controller.h"
#include "ops/node_settings/plan.h"
#include "ops/node_settings/store.h"
#include "ops/upgrade/turn.h"

namespace skerry::node_settings {
namespace {

constexpr char kTheSettings[] = "default";
constexpr char kOrderLabelValue[] = "order";

bool has_settings(const api::Meta& secret) {
  const std::string* label = api::find_label(secret.labels, fleet::kFromHub);
  return secret.name == site_secrets::kSettingsSecret || (label != nullptr && *label == kOrderLabelValue);
}

class Coordinator final : public fleet::SiteFeature, client::Reconciler {
 public:
  explicit Coordinator(client::AddOnContext& context)
      : context_(context),
        client_(context.client),
        controller_("node-settings", *this, context.executor),
        secrets_(context.client, context.prompt, api::kSecrets, {fleet::kSharedNamespace, fleet::kFromHub, ""}),
        servers_(context.client, context.prompt, api::kEndpointSlices, {"default", "", "metadata.name=kubernetes"}) {
    const auto changed = [this](const api::ObjectPtr&, const api::ObjectPtr&) {
      is_used_ = true;
      plan_soon();
    };
    context.caches.of(upgrade::node_settings_gvr()).add_handler(changed);
    secrets_.add_handler([changed](const api::ObjectPtr& before, const api::ObjectPtr& after) {
      if (has_settings((after ? after : before)->meta())) changed(before, after);
    });
    servers_.add_handler([this](const api::ObjectPtr&, const api::ObjectPtr&) { plan_soon(); });
    context.caches.of(api::kNodes).add_handler([this](const api::ObjectPtr&, const api::ObjectPtr&) { plan_soon(); });
  }
  void start() override {
    secrets_.start();
    servers_.start();
    controller_.start();
  }
  void stop() override {
    secrets_.stop();
    servers_.stop();
    controller_.stop();
  }
  void connected(const Json& /*welcome*/) override {
    reaches_hub_ = true;
    plan_soon();
  }
  void disconnected() override { reaches_hub_ = false; }

  // The commit that removes a site's last settings also removes their application, so nothing else waits for the
  // trials.
  void add_unfinished(std::vector<fleet::InstalledApplication>& applications) const override {
    const std::string name = fleet::kSettingsApplication;
    if ((!is_used_ && secrets_.synced()) ||
        std::ranges::count(applications, name, &fleet::InstalledApplication::name) > 0)
      return;
    const auto inputs = observe();
    const Step step = inputs ? step_without_application(*inputs)
                             : Step{"Progressing", "cannot read its state: " + inputs.error().message};
    if (step.state != "Complete")
      applications.push_back({.name = name,
                              .state = step.state == "Stopped" ? fleet::kSiteDegraded : fleet::kSiteProgressing,
                              .message = step.message});
  }

 private:
  struct Inputs {
    Json object, secret;  // the NodeSettings or null, and the secret settings as from read_or_new()
    std::vector<PlannedNode> nodes;
    std::map<std::string, Json> orders;  // that the nodes should have
    int64_t servers = 0;                 // that need settings, with or without a node
  };

  Step step_without_application(const Inputs& inputs) const {
    const bool had_settings =
        std::ranges::any_of(inputs.orders, [](const auto& order) { return order.second.contains("settings"); });
    if (!had_settings && !misses_secret_settings(inputs)) return {"Complete"};
    if (!inputs.object.is_null() &&
        client_.get(gitops::applications_gvr(), fleet::kSharedNamespace, fleet::kSettingsApplication))
      return {"Progressing", "it is being removed"};
    return next_step(inputs.nodes, reaches_hub_, inputs.servers);
  }

  // A server without a node has only those from its enrollment, and this server can see only its own.
  bool misses_secret_settings(const Inputs& inputs) const {
    if (std::ranges::count(inputs.nodes, true, &PlannedNode::is_server) >= inputs.servers) return false;
    const auto own = SettingsStore(context_.server_dir + "/..").read();
    return inputs.servers > 1 || !own || own->accepted.secrets != site_secrets::settings_in(inputs.secret);
  }

  void plan_soon() {
    if (is_used_) controller_.enqueue_after(kTheSettings, milliseconds(300));
  }

  // A part that is missing stays as the node has it. A new machine has both from its enrollment before the site does.
  static Json wanted_order(const Inputs& inputs, const PlannedNode& node, const Json& last) {
    Json order = Json::object();
    if (!inputs.object.is_null() || last.contains("settings"))
      order["settings"] = settings_of_node(json::find(inputs.object, "spec"), node.name);
    if (node.is_server && fleet::is_stored_object(inputs.secret))
      order["secrets"] = site_secrets::settings_in(inputs.secret);
    return order;
  }

  PlannedNode planned_node(const api::Object& object) const {
    const Json node = object.json(), ready = api::find_condition(node, "Ready");
    // An order wakes a spare that sleeps.
    const bool is_reachable = json::str(ready, "status", "Unknown") != "Unknown" || api::spare::is_asleep(node);
    return {.name = object.meta().name,
            .is_server = api::find_label(object.meta().labels, "node-role.kubernetes.io/control-plane") != nullptr,
            .is_reachable = is_reachable,
            .is_ready = json::str(ready, "status") == "True",
            .is_lost = upgrade::is_lost_node(node, context_.clock.now()),
            .progress = api::node_settings::progress_of(node),
            .other_turn = upgrade::upgrade_turn_of(node, context_.clock.now())};
  }

  // It reads no cache, because one that is behind the last order would give a second node its turn.
  Result<Inputs> observe() const {
    Inputs inputs;
    const auto object = client_.get(upgrade::node_settings_gvr(), "", kTheSettings);
    if (object || !object.error().is(Reason::kNotFound)) inputs.object = TRY(object)->json();
    inputs.secret = TRY(fleet::read_or_new(client_, api::kSecrets, site_secrets::kSettingsSecret));
    if (!inputs.object.is_null() || !site_secrets::settings_in(inputs.secret).empty()) {
      const auto slice = client_.get(api::kEndpointSlices, "default", "kubernetes");
      if (!slice && !slice.error().is(Reason::kNotFound)) return slice.error();
      inputs.servers = slice ? std::ssize(json::list_of((*slice)->json(), "endpoints")) : 1;
    }
    const api::List nodes = TRY(client_.list(api::kNodes));
    for (const api::ObjectPtr& item : nodes.items) {
      PlannedNode& node = inputs.nodes.emplace_back(planned_node(*item));
      const Json secret = TRY(fleet::read_or_new(client_, api::kSecrets, api::node_settings::order_secret(node.name)));
      const Json last = json::parse_json(fleet::secret_value(secret, "order")).value_or(Json());
      const Json& wanted = inputs.orders[node.name] = wanted_order(inputs, node, last);
      node.is_current = json::str(last, "id") == node.progress.id &&
                        json::find(last, "settings") == json::find(wanted, "settings") &&
                        json::find(last, "secrets") == json::find(wanted, "secrets");
    }
    return inputs;
  }

  Result<client::Outcome> reconcile(const client::Key& /*key*/) override {
    const Inputs inputs = TRY(observe());
    const Step step = next_step(inputs.nodes, reaches_hub_, inputs.servers);
    if (step.action == Step::Action::kOrder) TRY(give_order(step.node, inputs.orders.at(step.node)));
    if (step.action == Step::Action::kKeep)
      TRY(annotate(step.node, std::ranges::find(inputs.nodes, step.node, &PlannedNode::name)->progress.id +
                                  api::node_settings::kKeep));
    if (step.state == "Progressing") controller_.enqueue_after(kTheSettings, seconds(60));  // for is_lost
    if (inputs.object.is_null()) return client::Outcome{};
    std::vector<std::string> pending;
    for (const PlannedNode& node : inputs.nodes)
      if (node.is_reachable && !node.is_done()) pending.push_back(node.name);
    const Json status = json::object_of("observedGeneration", json::integer(inputs.object, {"metadata", "generation"}),
                                        "state", step.state, "message", step.message, "pendingNodes", pending);
    if (status != json::find(inputs.object, "status"))
      TRY(client_.patch(upgrade::node_settings_gvr(), "", kTheSettings, api::PatchType::kMerge,
                        json::object_of("status", status), "status"));
    return client::Outcome{};
  }

  Status give_order(const std::string& node, Json order) {
    const fleet::KnownHub hub = fleet::read_known_hub(context_.server_dir + "/site");
    order["id"] = hex_encode(context_.random.bytes(6));
    order["hub"] =
        json::object_of("current", hub.trusted.current, "next", hub.trusted.next, "addresses", hub.addresses);
    Json secret = TRY(fleet::read_or_new(client_, api::kSecrets, api::node_settings::order_secret(node)));
    secret["metadata"]["labels"][fleet::kFromHub] = kOrderLabelValue;
    fleet::set_secret_value(secret, "order", json::dump(order));
    TRY(fleet::write_back(client_, api::kSecrets, secret));
    return annotate(node, order["id"]);
  }

  Status annotate(const std::string& node, const std::string& order) {
    TRY(client_.patch(api::kNodes, "", node, api::PatchType::kMerge,
                      api::node_settings::annotation_patch(api::node_settings::kOrderAnnotation, order)));
    return {};
  }

  client::AddOnContext& context_;
  client::Client& client_;
  std::atomic<bool> is_used_{false}, reaches_hub_{false};
  client::Controller controller_;
  client::Cache secrets_, servers_;
};

}  // namespace

std::unique_ptr<fleet::SiteFeature> make_coordinator(client::AddOnContext& context, fleet::HubLink& /*link*/) {
  return std::make_unique<Coordinator>(context);
}

}  // namespace skerry::node_settings
