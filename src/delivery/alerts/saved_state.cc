#include "delivery/alerts/saved_state.h"

#include "delivery/alerts/receiver_settings.h"
#include "delivery/fleet/replication/secret_data.h"
#include "lib/base/log.h"

namespace skerry::alerts {
namespace {

constexpr char kStateKey[] = "state.json.gz";

std::string state_map_name(const api::Object* receiver) {
  return receiver != nullptr ? "hub-alerts-" + receiver->meta().name : "hub-alerts";
}

}  // namespace

Result<Dispatcher> load_dispatcher(client::Client& client, const api::Object* receiver) {
  const Json map = TRY(fleet::read_or_new(client, api::kConfigMaps, state_map_name(receiver)));
  if (!fleet::is_stored_object(map)) return Dispatcher();
  const Json& owners = json::list_of(json::find(map, "metadata"), "ownerReferences");
  if (receiver != nullptr && (owners.empty() || json::str(owners[0], "uid") != receiver->meta().uid))
    return Dispatcher();
  auto dispatcher = Dispatcher::decode(base64_decode(json::str(map, {"binaryData", kStateKey})).value_or(""));
  if (dispatcher) return dispatcher;
  LOG_WARN("alerts", "ConfigMap " << state_map_name(receiver)
                                  << " is damaged, so firing alerts are sent again: " << dispatcher.error().message);
  return Dispatcher();
}

Status save_dispatcher(client::Client& client, const api::Object* receiver, const std::string& encoded) {
  Json map = TRY(fleet::read_or_new(client, api::kConfigMaps, state_map_name(receiver)));
  map["binaryData"][kStateKey] = base64_encode(encoded);
  if (receiver != nullptr) {
    Json owner;
    owner["apiVersion"] = receivers_gvr().api_version();
    owner["kind"] = "AlertReceiver";
    owner["name"] = receiver->meta().name;
    owner["uid"] = receiver->meta().uid;
    map["metadata"]["ownerReferences"] = Json::array({owner});
  }
  TRY(fleet::write_back(client, api::kConfigMaps, map));
  return {};
}

}  // namespace skerry::alerts
