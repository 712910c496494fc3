#include "delivery/fleet/site/live_status.h"

#include <utility>

#include "delivery/fleet/site/site.h"
#include "delivery/gitops/applications/names.h"

namespace skerry::fleet {

client::ApiRoute live_status_route(std::shared_ptr<LiveStatusSlot> slot) {
  const auto serve = [slot = std::move(slot)](const client::RouteCall& call) -> Status {
    api::Request read;
    read.gvr = api::kConfigMaps;
    read.ns = gitops::kAdministratorsNamespace;
    read.name = kStatusMap;
    TRY(call.authorize(std::move(read)));
    if (call.request.method != "GET" || call.request.path != kLiveStatusPath)
      return Error(Reason::kBadRequest, std::string("only GET ") + kLiveStatusPath + " is served");
    const Result<Json> live = slot->call([](LiveStatus& status) -> Result<Json> { return *status.lock(); });
    Json answer = live.value_or(Json::object());
    answer["running"] = live.has_value();
    call.writer.send(200, "application/json", json::dump(answer));
    return {};
  };
  return {.path = kLiveStatusPath, .on_leader = true, .serve = serve};
}

}  // namespace skerry::fleet
