#include "delivery/fleet/hub/site_record.h"

#include "delivery/fleet/protocol/report.h"

namespace skerry::fleet {
namespace {

// Why a site is not healthy. It lists its worst application first.
std::string complaint_in_report(const Json& report) {
  if (report.contains("problem")) return json::str(report, "problem");
  const Json& others = json::list_of(json::find(report, "applications"), "others");
  if (others.empty()) return "";
  return json::str(others[0], "name") + ": " + json::str(others[0], "message", json::str(others[0], "state"));
}

// The one line of a report that matters most.
std::string gist_of_report(const Json& report) {
  for (const char* key : {"problem", "held", "waiting"})
    if (report.contains(key)) return json::str(report, key);
  return complaint_in_report(report);
}

}  // namespace

void SiteRecord::take_spec(const api::Meta& meta, const Json& spec) {
  name = meta.name;
  uid = meta.uid;
  labels = meta.labels;
  time_zone = json::str(spec, "timeZone");
  key_hash = json::str(spec, "keyHash");
  confirmed = json::str(spec, "confirmedTree");
  revoked = json::boolean(spec, "revoked");
  paused = json::boolean(spec, "paused");
}

void SiteRecord::take_status(const Json& stored) {
  if (!stored.contains("health")) return;
  take_report(stored, {});
  seen = parse_rfc3339(json::str(stored, "seen")).value_or(WallTime());
  since = parse_rfc3339(json::str(stored, "since")).value_or(WallTime());
  online = !revoked && json::str(stored, "state") != "Offline";
  wave = json::str(stored, "wave");
  room = json::str(stored, {"facts", "room"});
  if (stored.contains("offer")) offer = Offer::from_json(stored["offer"]);
}

bool SiteRecord::take_report(const Json& said, WallTime now) {
  const Json bounded = bounded_report(said);
  std::string text = json::dump(bounded);
  if (text == report) return false;
  report = std::move(text);
  const std::string tree = json::str(bounded, "tree"), word = json::str(bounded, "health");
  const SiteHealth is = word == kSiteHealthy    ? SiteHealth::kHealthy
                        : word == kSiteDegraded ? SiteHealth::kUnhealthy
                                                : SiteHealth::kProgressing;
  if (tree != taken || is != health) since = now;
  taken = tree;
  health = is;
  complaint = complaint_in_report(bounded);
  not_now = bounded.contains("held");
  waits = bounded.contains("waiting");
  seen = now;
  return true;
}

std::string_view SiteRecord::state() const {
  if (revoked) return "Revoked";
  if (report.empty()) return "Pending";
  if (!online) return "Offline";
  if (health == SiteHealth::kUnhealthy) return kSiteDegraded;
  if (not_now || waits || paused) return "Held";
  if (taken.empty() && offer.content.empty()) return "Pending";
  const bool has_arrived = offer.content.empty() || offer.content == taken;
  return has_arrived && health == SiteHealth::kHealthy ? kSiteHealthy : kSiteProgressing;
}

Json SiteRecord::status() const {
  Json status;
  std::string message = "it has not reported yet";
  if (auto said = json::parse_json(report)) {
    status = std::move(*said);
    message = !fault.empty() ? short_line(fault, 500) : paused ? "paused at the hub" : gist_of_report(status);
    status["seen"] = format_rfc3339(seen);
    status["since"] = format_rfc3339(since, 6);
  }
  status["state"] = state();
  if (!message.empty()) status["message"] = message;
  if (!wave.empty()) status["wave"] = wave;
  if (offer != Offer()) status["offer"] = offer.to_json();
  if (!room.empty()) status["facts"]["room"] = room;
  if (rules) status["facts"]["rules"] = rules->digest;
  return status;
}

Order SiteRecord::order(const RolloutPolicy& policy) const {
  if (paused || offer.content.empty()) return {};
  const bool returns = offer.content == offer.before;
  Order order{.tree = offer.content,
              .revision = offer.revision,
              .made = std::chrono::floor<seconds>(offer.at).time_since_epoch().count(),
              .returns = returns,
              .confirmed = confirmed == offer.content,
              .time_zone = time_zone};
  for (const MaintenanceWindow& window : policy.windows)
    if (!returns && window.sites.matches(labels))
      order.windows.push_back({.days = window.days, .from = window.from, .length = window.length});
  return order;
}

}  // namespace skerry::fleet
