#include "ops/node_settings/coordinator.h"

#include <atomic>

#include "delivery/fleet/replication/secret_data.h"
#include "delivery/fleet/site/registration.h"
#include "delivery/site_secrets/site_secrets.h"
#include "kube/api/pod.h"
#include "kube/client/controller.h"
#include "ops/node_settings/plan.h"

namespace skerry::node_settings {
namespace {

constexpr char kTheSettings[] = "default";

class Coordinator final : public fleet::SiteFeature, client::Reconciler {
 public:
  explicit Coordinator(client::AddOnContext& context)
      : context_(context),
        client_(context.client),
        objects_(context.caches.of(node_settings_gvr())),
        controller_("node-settings", *this, context.executor),
        secrets_(context.client, context.prompt, api::kSecrets,
                 {fleet::kSharedNamespace, site_secrets::kFromHubLabel, ""}) {
    const auto changed = [this](const api::ObjectPtr&, const api::ObjectPtr&) {
      is_used_ = true;
      plan_soon();
    };
    objects_.add_handler(changed);
    secrets_.add_handler(changed);
    context.caches.of(api::kNodes).add_handler([this](const api::ObjectPtr&, const api::ObjectPtr&) { plan_soon(); });
  }
  void start() override {
    secrets_.start();
    controller_.start();
  }
  void stop() override {
    secrets_.stop();
    controller_.stop();
  }
  void connected(const Json& /*welcome*/) override {
    reaches_hub_ = true;
    plan_soon();
  }
  void disconnected() override { reaches_hub_ = false; }

 private:
  struct Inputs {
    Json object, secret;  // the NodeSettings or null, and the secret settings as from read_or_new()
  };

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

  Result<client::Outcome> reconcile(const client::Key& /*key*/) override {
    const api::ObjectPtr object = objects_.get(kTheSettings);
    const Inputs inputs{object ? object->json() : Json(),
                        TRY(fleet::read_or_new(client_, api::kSecrets, site_secrets::kSettingsSecret))};
    // A cache that is behind the last order would give a second node its turn.
    const api::List listed = TRY(client_.list(api::kNodes));
    std::vector<PlannedNode> nodes;
    std::map<std::string, Json> orders;
    for (const api::ObjectPtr& item : listed.items) {
      const Json value = item->json();
      PlannedNode node{
          .name = item->meta().name,
          .is_server = api::find_label(item->meta().labels, "node-role.kubernetes.io/control-plane") != nullptr,
          .is_ready = api::condition_is_true(value, "Ready"),
          .progress = api::node_settings::progress_of(value)};
      const Json secret = TRY(fleet::read_or_new(client_, api::kSecrets, api::node_settings::order_secret(node.name)));
      const Json last = json::parse_json(fleet::secret_value(secret, "order")).value_or(Json());
      const Json& wanted = orders[node.name] = wanted_order(inputs, node, last);
      node.is_current = json::str(last, "id") == node.progress.id &&
                        json::find(last, "settings") == json::find(wanted, "settings") &&
                        json::find(last, "secrets") == json::find(wanted, "secrets");
      nodes.push_back(std::move(node));
    }
    const Step step = next_step(nodes, reaches_hub_);
    if (step.action == Step::Action::kOrder) TRY(give_order(step.node, orders.at(step.node)));
    if (step.action == Step::Action::kKeep)
      TRY(annotate(step.node,
                   std::ranges::find(nodes, step.node, &PlannedNode::name)->progress.id + api::node_settings::kKeep));
    if (!object) return client::Outcome{};
    const Json status =
        json::object_of("observedGeneration", object->meta().generation, "state", step.state, "message", step.message);
    if (status != json::find(inputs.object, "status"))
      TRY(client_.patch(node_settings_gvr(), "", kTheSettings, api::PatchType::kMerge,
                        json::object_of("status", status), "status"));
    return client::Outcome{};
  }

  Status give_order(const std::string& node, Json order) {
    const fleet::KnownHub hub = fleet::read_known_hub(context_.server_dir + "/site");
    order["id"] = hex_encode(context_.random.bytes(6));
    order["hub"] =
        json::object_of("current", hub.trusted.current, "next", hub.trusted.next, "addresses", hub.addresses);
    Json secret = TRY(fleet::read_or_new(client_, api::kSecrets, api::node_settings::order_secret(node)));
    secret["metadata"]["labels"][site_secrets::kFromHubLabel] = "order";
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
  client::Cache& objects_;
  std::atomic<bool> is_used_{false}, reaches_hub_{false};
  client::Controller controller_;
  client::Cache secrets_;
};

}  // namespace

std::unique_ptr<fleet::SiteFeature> make_coordinator(client::AddOnContext& context, fleet::HubLink& /*link*/) {
  return std::make_unique<Coordinator>(context);
}

}  // namespace skerry::node_settings
