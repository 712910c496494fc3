#include "app/config/uplink_settings.h"

#include <algorithm>

#include "kube/api/heartbeat.h"

namespace skerry::app {
namespace {

Error bad_uplink_setting(const std::string& name, const std::string& why) {
  return {Reason::kBadRequest, name + ": " + why};
}

}  // namespace

Result<agent::UplinkTerms> uplink_terms(const Options& options) {
  agent::UplinkTerms terms;
  if (const std::string text = options.text("uplink-budget"); !text.empty()) {
    auto budget = agent::ByteBudget::parse(text);
    if (!budget) return bad_uplink_setting("uplink-budget", budget.error().message);
    terms.budget = std::move(*budget);
  }
  if (const std::string text = options.text("uplink-hours"); !text.empty()) {
    auto hours = agent::CheapHours::parse(text);
    if (!hours) return bad_uplink_setting("uplink-hours", hours.error().message);
    terms.hours = std::move(*hours);
  }
  terms.statuses_wait = options.flag("uplink-status-waits");
  if (terms.statuses_wait && !terms.budget && !terms.hours)
    return bad_uplink_setting("uplink-status-waits", "it needs uplink-hours or uplink-budget");
  return terms;
}

Status spare_uplink(const Options& options, client::RemoteOptions& remote) {
  const agent::UplinkTerms terms = TRY(uplink_terms(options));
  remote.thrifty = true;
  if (options.given("node-status-update-frequency"))
    remote.beat_every = std::min(options.duration("node-status-update-frequency"), api::kSlowestBeat);
  else remote.eager_for = std::chrono::minutes(10);
  if (const milliseconds every = terms.budget ? terms.budget->beat_every() : milliseconds(0); every.count() > 0) {
    remote.beat_every = std::max(remote.beat_every, every);
    remote.eager_for = seconds(5);
    remote.longest_pause = every / 2;
    remote.silence_timeout = seconds(20);  // a new connection costs as much as fifty heartbeats
  }
  return {};
}

}  // namespace skerry::app
