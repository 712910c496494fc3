#include "delivery/fleet/hub/site_record.h"

#include "delivery/fleet/layout/declarations.h"
#include "delivery/fleet/protocol/report.h"

namespace skerry::fleet {
namespace {

int64_t unix_seconds(WallTime time) { return std::chrono::floor<seconds>(time).time_since_epoch().count(); }

std::string last_log_line(const Json& cause) {
  const std::vector<std::string> log = json::strings(json::find(cause, "log"));
  return log.empty() ? "" : "; last log line: " + log.back();
}

// Why a site's revision is not healthy. It lists its worst application first.
std::string complaint_in_report(const Json& report) {
  if (report.contains("problem")) return json::str(report, "problem");
  const Json& others = json::list_of(json::find(report, "applications"), "others");
  if (others.empty()) return "";
  const std::string name = json::str(others[0], "name");
  const std::string message = json::str(others[0], "message", json::str(others[0], "state"));
  for (const Json& cause : json::list_of(report, "causes")) {
    if (is_about_application(cause, others[0]) && cause.contains("log"))
      return name + ": " + message + last_log_line(cause);
  }
  return name + ": " + message;
}

// The one line of a report that matters most.
std::string gist_of_report(const Json& report) {
  if (report.contains("problem")) return json::str(report, "problem");
  const Json& causes = json::list_of(report, "causes");
  if (!causes.empty() && json::str(causes[0], "severity") != kInfoCause)
    return json::str(causes[0], "message") + last_log_line(causes[0]);
  for (const char* key : {"held", "waiting"})
    if (report.contains(key)) return json::str(report, key);
  const std::string complaint = complaint_in_report(report);
  return complaint.empty() && !causes.empty() ? json::str(causes[0], "message") : complaint;
}

std::vector<std::string> applications_in_state(const Json& report, std::string_view state) {
  std::vector<std::string> names;
  for (const Json& other : json::list_of(json::find(report, "applications"), "others"))
    if (json::str(other, "state") == state) names.push_back(json::str(other, "name"));
  return names;
}

bool report_omits_applications(const Json& report) {
  const Json& applications = json::find(report, "applications");
  return json::integer(applications, "total") - json::integer(applications, "healthy") >
         static_cast<int64_t>(json::list_of(applications, "others").size());
}

}  // namespace

void SiteRecord::take_spec(const api::Meta& meta, const Json& spec) {
  name = meta.name;
  uid = meta.uid;
  labels = meta.labels;
  keeps_labels = json::boolean(spec, "keepsLabels");
  undeclared_labels.reset();
  if (spec.contains("declaredLabels")) undeclared_labels = fleet::undeclared_labels(labels, spec);
  time_zone = json::str(spec, "timeZone");
  key_hash = json::str(spec, "keyHash");
  confirmed = json::str(spec, "confirmedTree");
  revoked = json::boolean(spec, "revoked");
  paused = json::boolean(spec, "paused");
  attempt = json::integer(spec, "attempt");
}

void SiteRecord::take_status(const Json& stored) {
  if (!stored.contains("health")) return;
  Json said = stored;
  said["health"] = json::str(stored, "revisionHealth", json::str(stored, "health"));
  take_report(said, {});
  seen = parse_rfc3339(json::str(stored, "seen")).value_or(WallTime());
  reported = parse_rfc3339(json::str(stored, "reported")).value_or(seen);
  since = parse_rfc3339(json::str(stored, "since")).value_or(WallTime());
  online = !revoked && json::str(stored, "state") != "Offline";
  wave = json::str(stored, "wave");
  room = json::str(stored, {"facts", "room"});
  has_run_tree |= json::boolean(stored, {"facts", "hasRunTree"});
  if (stored.contains("offer")) offer = Offer::from_json(stored["offer"]);
}

bool SiteRecord::take_report(const Json& said, WallTime now) {
  const Json bounded = bounded_report(said);
  std::string text = json::dump(bounded);
  // The time that a site was offline does not count towards its health timeout.
  if (!online && health == SiteHealth::kProgressing) since = now;
  if (text == report) return false;
  report = std::move(text);
  const std::string tree = json::str(bounded, "tree"), word = json::str(bounded, "health");
  const SiteHealth is = word == kSiteHealthy    ? SiteHealth::kHealthy
                        : word == kSiteDegraded ? SiteHealth::kUnhealthy
                                                : SiteHealth::kProgressing;
  if (tree != taken || is != health) since = now;
  // A replacement machine gets what the site ran, and not an offer that the site was keeping out.
  if (tree.empty() && !taken.empty() && taken == offer.before && (paused || not_now || waits)) {
    offer.content = offer.before;
    offer.revision = offer.before_revision;
  }
  taken = tree;
  has_run_tree |= !tree.empty();
  health = is;
  complaint = complaint_in_report(bounded);
  // Its first report may be older than the hold that it inherits.
  not_now = bounded.contains("held") || (not_now && tree.empty() && !offer.content.empty());
  waits = bounded.contains("waiting");
  failed = applications_in_state(bounded, kSiteDegraded);
  progressing = applications_in_state(bounded, kSiteProgressing);
  omits_applications = report_omits_applications(bounded);
  if (omits_applications && progressing.empty()) failed.clear();  // The degraded ones are listed first.
  excused = bounded.contains("excused");
  degraded = health_of_site(bounded) == kSiteDegraded;
  is_unknown = health_of_site(bounded) == "Unknown";
  seen = reported = now;
  return true;
}

bool SiteRecord::set_hub_fault(const std::string& reason, const std::string& message) {
  return message.empty() ? hub_faults.erase(reason) > 0 : std::exchange(hub_faults[reason], message) != message;
}

std::string_view SiteRecord::state() const {
  if (revoked) return "Revoked";
  if (report.empty()) return "Pending";
  if (!online) return "Offline";
  if (degraded || !hub_faults.empty()) return kSiteDegraded;
  if (is_unknown) return "Unknown";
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
    for (const auto& [reason, text] : hub_faults) {
      Json& causes = *status.emplace("causes", Json::array()).first;
      const auto behind = std::find_if(causes.begin(), causes.end(),
                                       [](const Json& cause) { return json::str(cause, "severity") != "Critical"; });
      causes.insert(behind, json::object_of("severity", "Warning", "reason", reason, "message", text));
    }
    message = !fault.empty()                              ? short_line(fault, 500)
              : !offer_fault.empty()                      ? offer_fault
              : paused && !degraded && hub_faults.empty() ? "paused at the hub"
                                                          : gist_of_report(status);
    status["revisionHealth"] = json::str(status, "health");
    status["health"] = health_of_site(status);
    if (state() == "Offline")
      message = "offline since " + format_rfc3339(seen) + "; last known state: " + json::str(status, "health") +
                (message.empty() ? "" : ": " + message);
    status["reported"] = format_rfc3339(reported);
    status["seen"] = format_rfc3339(seen);
    status["since"] = format_rfc3339(since, 6);
  }
  status["state"] = state();
  if (!message.empty()) status["message"] = message;
  if (!wave.empty()) status["wave"] = wave;
  if (offer != Offer()) status["offer"] = offer.to_json();
  if (!room.empty()) status["facts"]["room"] = room;
  if (has_run_tree && taken.empty()) status["facts"]["hasRunTree"] = true;
  if (rules) status["facts"]["rules"] = rules->digest;
  return status;
}

Json SiteRecord::hold() const {
  if (!not_now || taken.empty()) return {};
  constexpr std::string_view kPrefix = "not now: ";
  const Json said = json::parse_json(report).value_or(Json());
  const std::string held = json::str(said, "held");
  return {{"reason", held.substr(held.starts_with(kPrefix) ? kPrefix.size() : 0)},
          {"until", json::str(said, "heldUntil")}};
}

Json SiteRecord::claims() const {
  Json fields = Json::object();
  const Json said = json::parse_json(report).value_or(Json());
  if (said.contains("claimsListed") ? !json::boolean(said, "claimsListed") : has_run_tree)
    fields["hasUnlistedClaims"] = true;
  if (!has_run_tree) return fields;
  if (said.contains("namespacesWithoutBackups")) fields["namespacesWithoutBackups"] = said["namespacesWithoutBackups"];
  for (const Json& backup : json::list_of(said, "backups")) {
    if (!backup.contains("lastSuccessTime")) continue;
    const std::string ns = json::str(backup, "namespace");
    fields["namespacesWithBackups"].push_back(ns);
    fields["backupTimes"][ns] = std::max(json::str(backup, "lastSuccessTime"), json::str(fields, {"backupTimes", ns}));
  }
  return fields;
}

Order SiteRecord::order(const RolloutPolicy& policy) const {
  if ((paused && !taken.empty()) || offer.content.empty()) return {};
  const bool returns = offer.is_rollback();
  Order order{.tree = offer.content,
              .revision = offer.revision,
              .made = unix_seconds(offer.made()),
              .returns = returns,
              .confirmed = confirmed == offer.content,
              .time_zone = time_zone,
              // Any change makes the site retry, so it only has to reflect both ways to ask for that.
              .attempt = (attempt & 0x7fffffff) + unix_seconds(offer.retried),
              .round = offer.round_id != 0 ? offer.round_id : offer.round,
              .first_made = returns ? unix_seconds(offer.before_at) : 0};
  for (const MaintenanceWindow& window : policy.windows)
    if (!returns && window.sites.matches(labels))
      order.windows.push_back({.days = window.days, .from = window.from, .length = window.length});
  return order;
}

}  // namespace skerry::fleet
