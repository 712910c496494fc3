#include "ops/telemetry/relay_site.h"

#include <algorithm>

#include "delivery/fleet/protocol/site_requests.h"
#include "delivery/fleet/site/hub_proxy.h"
#include "kube/client/add_on_slot.h"
#include "ops/telemetry/relay.h"

namespace skerry::telemetry {
namespace {

class RelaySiteEnd final : public fleet::SiteFeature {
 public:
  using Slot = client::AddOnSlot<RelaySiteEnd>;

  RelaySiteEnd(client::AddOnContext& context, fleet::HubLink& link, std::shared_ptr<Slot> slot)
      : slot_(std::move(slot)), hub_(link, kRelayTokenHeader, context.clock) {}

  void start() override { slot_->set(*this); }
  void stop() override {
    slot_->clear();
    hub_.stop();
  }
  void connected(const Json& welcome) override { hub_.set_token(json::str(welcome, kRelayFeature)); }
  void disconnected() override { hub_.set_token(""); }

  Status pass_on(const client::RouteCall& call, Signal signal) {
    if (!hub_.has_token())
      return Error(Reason::kServiceUnavailable, "this site is not connected to a hub that has a telemetry backend");
    http::ProxyOptions options = TRY(call.proxy_options());
    options.target = fleet::kTelemetryPath + name_of(signal);
    return hub_.pass_on({.method = "POST", .body = call.request.body, .peer = nullptr}, call.writer,
                        std::move(options));
  }

 private:
  const std::shared_ptr<Slot> slot_;
  fleet::HubProxy hub_;
};

}  // namespace

SiteRelay make_site_relay() {
  const auto slot = std::make_shared<RelaySiteEnd::Slot>("a connection to a hub");
  const auto feature = [slot](client::AddOnContext& context,
                              fleet::HubLink& link) -> std::unique_ptr<fleet::SiteFeature> {
    return std::make_unique<RelaySiteEnd>(context, link, slot);
  };
  const auto serve = [slot](const client::RouteCall& call) -> Status {
    if (std::ranges::count(call.user.groups, "system:nodes") == 0 &&
        std::ranges::count(call.user.groups, "system:masters") == 0)
      return Error(Reason::kForbidden, "only nodes may send telemetry to the hub");
    const Signal signal = TRY(signal_in_path(call.request.path));
    return slot->call([&](RelaySiteEnd& site) { return site.pass_on(call, signal); });
  };
  return {feature, {.path = kRelayRoute, .on_leader = true, .serve = serve}};
}

}  // namespace skerry::telemetry
