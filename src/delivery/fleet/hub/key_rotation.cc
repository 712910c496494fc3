#include "delivery/fleet/hub/key_rotation.h"

#include "delivery/fleet/hub/keyring.h"
#include "delivery/fleet/replication/secret_data.h"

namespace skerry::fleet {
namespace {

Json describe_lacking_site(const SiteTrust& site, bool is_rotating) {
  Json entry;
  entry["name"] = site.name;
  if (site.key_ids.empty()) {
    entry["reason"] = "NeedsUpgrade";
    entry["message"] = is_rotating ? "its version cannot rotate keys; upgrade it before you retire the old ones"
                                   : "its version cannot rotate keys; it connects again after an upgrade";
  } else {
    entry["reason"] = site.online ? "Pending" : "Offline";
    entry["message"] = site.online ? "it has not confirmed them yet" : "it gets them when it connects again";
  }
  return entry;
}

Result<Json> answer_key_request(const client::RouteCall& call, client::AddOnSlot<Hub>& slot) {
  const http::Request& request = call.request;
  if (request.path != kHubKeysPath) return Error(Reason::kNotFound, "there is no path " + request.path);
  if (request.method != "GET" && request.method != "POST") return Error(Reason::kMethodNotAllowed, "use GET or POST");
  api::Request read;
  read.verb = api::Verb::kList;
  read.gvr = sites_gvr();
  TRY(call.authorize(read));
  if (request.method == "GET") return slot.call([](Hub& hub) -> Result<Json> { return hub.keys(); });

  api::Request write;
  write.verb = api::Verb::kUpdate;
  write.gvr = api::kSecrets;
  write.ns = kSharedNamespace;
  write.name = kHubIdentitySecret;
  api::Request rotate;  // This right gives no access to the keys themselves.
  rotate.verb = api::Verb::kUpdate;
  rotate.gvr = fleets_gvr();
  rotate.name = kFleetName;
  rotate.subresource = "keys";
  TRY(call.authorize(call.is_allowed(write) ? write : rotate));
  const Json body = TRY(json::parse_json(request.body));
  const std::string action = json::str(body, "action");
  if (action != "rotate" && action != "retire") return Error(Reason::kBadRequest, "action must be rotate or retire");
  return slot.call([&](Hub& hub) -> Result<Json> {
    TRY(action == "rotate" ? hub.rotate_keys() : hub.retire_keys(json::boolean(body, "force")));
    return hub.keys();
  });
}

}  // namespace

Json key_status(const HubIdentity& identity, std::span<const SiteTrust> sites) {
  const std::string newest = card_id(identity.history.back().card);
  Json status;
  status["active"] = card_id(identity.card);
  if (identity.is_rotating()) status["next"] = newest;
  status["sites"] = sites.size();
  status["lacking"] = Json::array();
  if (identity.steps == 0) return status;
  for (const SiteTrust& site : sites) {
    // A site of an older version that is online has registered with the keys in use.
    const bool has_newest =
        site.key_ids.empty() ? site.online && !identity.is_rotating() : site.key_ids.ends_with(newest);
    if (!has_newest) status["lacking"].push_back(describe_lacking_site(site, identity.is_rotating()));
  }
  return status;
}

Status check_may_retire(const Json& status) {
  const Json& lacking = json::list_of(status, "lacking");
  if (lacking.empty()) return {};
  const auto outdated =
      std::ranges::count_if(lacking, [](const Json& site) { return site["reason"] == "NeedsUpgrade"; });
  return Error(Reason::kConflict,
               "sites that lack the new keys: " + std::to_string(lacking.size()) + ", such as " +
                   json::str(lacking[0], "name") + ". Of those, " + std::to_string(outdated) +
                   " would be cut off until they are upgraded, and the others catch up when they connect. See `skerry "
                   "hub keys status`, or pass --force");
}

client::ApiRoute hub_keys_route(std::shared_ptr<client::AddOnSlot<Hub>> hub) {
  return {.path = kHubKeysPath, .on_leader = true, .serve = [hub](const client::RouteCall& call) -> Status {
            const Json status = TRY(answer_key_request(call, *hub));
            call.writer.send(200, "application/json", json::dump(status));
            return {};
          }};
}

}  // namespace skerry::fleet
