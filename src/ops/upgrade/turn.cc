#include "ops/upgrade/turn.h"

#include "delivery/fleet/replication/secret_data.h"
#include "delivery/fleet/site/decisions.h"
#include "delivery/site_secrets/site_secrets.h"
#include "kube/api/node_settings.h"
#include "kube/api/pod.h"
#include "ops/upgrade/os_plan.h"

namespace skerry::upgrade {
namespace {

// A server gets no order for them while the site is disconnected from its hub.
Result<bool> lacks_secret_settings(client::Client& client, const PlannedNode& node) {
  if (!node.server) return false;
  const Json wanted = TRY(fleet::read_or_new(client, api::kSecrets, site_secrets::kSettingsSecret));
  if (!json::find(wanted, {"metadata", "labels"}).contains(fleet::kFromHub)) return false;
  const Json secret = TRY(fleet::read_or_new(client, api::kSecrets, api::node_settings::order_secret(node.name)));
  const Json order = json::parse_json(fleet::secret_value(secret, "order")).value_or(Json());
  return json::find(order, "secrets") != site_secrets::settings_in(wanted);
}

}  // namespace

bool is_lost_node(const Json& node, WallTime now) {
  const Json& ready = api::find_condition(node, "Ready");
  const WallTime since = parse_rfc3339(json::str(ready, "lastTransitionTime")).value_or(WallTime());
  return json::str(ready, "status", "Unknown") == "Unknown" && now - since > std::chrono::minutes(10);
}

// An unanswered order does not count, because an earlier version needs an upgrade before it can answer.
std::string settings_turn_of(const Json& node, WallTime now) {
  const std::string state = api::node_settings::progress_of(node).state;
  if ((state != api::node_settings::kTrying && state != api::node_settings::kPassed) || is_lost_node(node, now))
    return "";
  return json::str(node, {"metadata", "name"}) + " is trying new settings";
}

std::string upgrade_turn_of(const Json& node, WallTime now) {
  if (is_lost_node(node, now)) return "";
  const OsNode os = os_node(node);
  // Workloads that do not recover after the update may need other settings.
  if (os.blocks_others() && os.status.report.state != os_state::kDone)
    return os.name + " is updating its operating system";
  return is_changing(planned_node(node)) ? os.name + " is upgrading Skerry" : "";
}

Result<std::string> pending_settings(client::Client& client, const std::vector<api::ObjectPtr>& nodes) {
  const auto found = client.get(node_settings_gvr(), "", "default");
  if (!found && !found.error().is(Reason::kNotFound)) return found.error();
  const Json settings = found ? (*found)->json() : Json();  // A site may have only secret settings.
  if (json::integer(settings, {"status", "observedGeneration"}) != json::integer(settings, {"metadata", "generation"}))
    return std::string("the settings from the hub have changed");
  const std::vector<std::string> pending = json::strings(json::find(settings, {"status", "pendingNodes"}));
  for (const api::ObjectPtr& node : nodes) {
    std::string waiting = node->meta().name + " has not taken its settings from the hub";
    const auto progress = api::node_settings::progress_of(node->json());
    if (progress.state == api::node_settings::kFailed) return waiting + ". Correct or revert them first";
    if (std::ranges::count(pending, node->meta().name) > 0 || (!progress.id.empty() && progress.state.empty()))
      return waiting;
    if (TRY(lacks_secret_settings(client, planned_node(node->json())))) return waiting;
  }
  return std::string();
}

Status check_no_turn(client::Client& client, WallTime now, decltype(settings_turn_of)* turn_of) {
  const api::List nodes = TRY(client.list(api::kNodes));
  for (const api::ObjectPtr& node : nodes.items)
    if (const std::string turn = turn_of(node->json(), now); !turn.empty()) return Error(Reason::kConflict, turn);
  return {};
}

}  // namespace skerry::upgrade
