#include "ops/enrollment/routes.h"

#include "lib/base/log.h"
#include "lib/base/strings.h"
#include "lib/crypto/sha256.h"
#include "ops/enrollment/hub_end.h"

namespace skerry::enrollment {
namespace {

Status authorize_machines(const client::RouteCall& call, api::Verb verb, const std::string& subresource = "",
                          const std::string& name = "") {
  api::Request access;
  access.verb = verb;
  access.gvr = machines_gvr();
  access.subresource = subresource;
  access.name = name;
  return call.authorize(access);
}

Result<Json> answer_passphrase(const client::RouteCall& call, HubEnd& hub, const std::string& site) {
  if (!is_dns_label(site)) return Error(Reason::kBadRequest, "site must be the name of a site");
  TRY(authorize_machines(call, api::Verb::kGet, "passphrase", site));
  TRY(check_site_has_hub_key(hub.context(), site));
  LOG_INFO("hub", call.user.name << " read the backup passphrase of " << site);
  return json::object_of("passphrase", TRY(passphrase_of(hub.context(), site)));
}

Result<Json> answer_recovery(const client::RouteCall& call, HubEnd& hub, const Json& body) {
  TRY(authorize_machines(call, api::Verb::kCreate, "recovery"));
  const std::string fingerprint = to_lower(json::str(body, "fingerprint"));
  if (json::str(body, "action") == "unlock") return hub.unlock(fingerprint, call.user.name);
  return json::object_of(kRecoveryKey, TRY(hub.recovery_key(fingerprint, call.user.name)));
}

Result<Json> answer_machines(const client::RouteCall& call, HubEnd& hub) {
  if (call.request.path != kMachinesPath) return Error(Reason::kNotFound, "there is no path " + call.request.path);
  if (call.request.method == "GET") {
    TRY(authorize_machines(call, api::Verb::kList));
    const std::string card = TRY(fleet::current_hub_card(hub.context().client, hub.context().server_dir));
    Json items = TRY(hub.list(call.request.query().get("waiting") == "true"));
    return json::object_of("items", std::move(items), "caHash", crypt::sha256_hex(card));
  }
  if (call.request.method != "POST") return Error(Reason::kMethodNotAllowed, "use GET or POST");
  if (call.request.body.size() > 4096) return Error(Reason::kRequestEntityTooLarge, "the request is larger than 4 KiB");
  const Json body = TRY(json::parse_json(call.request.body));
  const std::string action = json::str(body, "action");
  if (action == "passphrase") return answer_passphrase(call, hub, json::str(body, "site"));
  if (action == "unlock" || action == "recovery-key") return answer_recovery(call, hub, body);
  if (action != "approve" && action != "replace")
    return Error(Reason::kBadRequest, "action must be approve, replace, unlock, recovery-key or passphrase");
  TRY(authorize_machines(call, api::Verb::kCreate));
  return hub.approve(json::str(body, "fingerprint"), {Place::parse(json::str(body, "place")), json::str(body, "role"),
                                                      action == "replace", "user " + call.user.name});
}

}  // namespace

fleet::MakeHubFeature add_enrollment(std::vector<client::ApiRoute>& routes, std::string tpm_authorities) {
  const auto slot = std::make_shared<HubEnd::Slot>("the hub");
  const auto serve = [slot](const client::RouteCall& call) -> Status {
    const Json answer = TRY(slot->call([&](HubEnd& hub) { return answer_machines(call, hub); }));
    call.writer.send(200, "application/json", json::dump(answer));
    return {};
  };
  routes.push_back({.path = kMachinesPath, .on_leader = true, .serve = serve});
  return [slot, authorities = std::move(tpm_authorities)](
             client::AddOnContext& context) -> Result<std::unique_ptr<fleet::HubFeature>> {
    return std::unique_ptr<fleet::HubFeature>(std::make_unique<HubEnd>(context, slot, authorities));
  };
}

}  // namespace skerry::enrollment
