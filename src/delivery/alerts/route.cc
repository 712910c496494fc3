#include "delivery/alerts/route.h"

#include "delivery/alerts/alerter.h"
#include "delivery/fleet/hub/hub.h"

namespace skerry::alerts {
namespace {

api::Request list_request(const api::Gvr& gvr) {
  api::Request request;
  request.verb = api::Verb::kList;
  request.gvr = gvr;
  return request;
}

Status serve_alerts(const client::RouteCall& call, Alerter::Slot& slot) {
  if (call.request.path != kAlertsPath) return Error(Reason::kNotFound, "there is no path " + call.request.path);
  if (call.request.method != "GET") return Error(Reason::kMethodNotAllowed, "use GET");
  TRY(call.authorize(list_request(fleet::sites_gvr())));
  const api::LabelSelector sites = TRY(api::LabelSelector::parse(call.request.query().get("labelSelector")));
  api::Request state;  // This right does not reveal a receiver's URL, which may be a credential.
  state.gvr = receivers_gvr();
  state.subresource = "state";
  const bool shows_receivers = call.is_allowed(state) || call.is_allowed(list_request(receivers_gvr()));
  const Json answer = TRY(slot.call([&](Alerter& alerter) -> Result<Json> {
    Json found;
    found["alerts"] = TRY(alerter.list_alerts(sites));
    if (shows_receivers) found["receivers"] = alerter.list_receivers();
    return found;
  }));
  call.writer.send(200, "application/json", json::dump(answer));
  return {};
}

}  // namespace

client::ApiRoute alerts_route(std::shared_ptr<client::AddOnSlot<Alerter>> slot) {
  return {.path = kAlertsPath, .on_leader = true, .serve = [slot = std::move(slot)](const client::RouteCall& call) {
            return serve_alerts(call, *slot);
          }};
}

}  // namespace skerry::alerts
