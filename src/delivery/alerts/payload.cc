#include "delivery/alerts/payload.h"

#include <algorithm>

#include "lib/base/strings.h"

namespace skerry::alerts {
namespace {

// Alertmanager resolves an alert that is not sent again for this long, so it has to outlast a restart of the hub.
constexpr std::chrono::hours kAlertLifetime{1};
constexpr std::chrono::minutes kWatchdogLifetime{5};  // It must end long before the others do.
// An alert that expires keeps its annotations, whereas one that the hub resolves gets new ones.
constexpr char kExpiryNote[] =
    "If a resolved alert has this note, the hub has stopped reporting, and the state is unknown.";
constexpr size_t kNamedSites = 10;

bool is_fleet_group(const LabelMap& group) { return is_fleet_alert(group.at("alertname")); }

LabelMap common_labels(const ReceiverSettings& receiver, const LabelMap& group) {
  LabelMap labels = group;
  labels["severity"] = find_rule(group.at("alertname"))->severity;
  labels.insert(receiver.labels.begin(), receiver.labels.end());
  return labels;
}

Json alert_json(const LabelMap& labels, const Notice& notice) {
  Json alert;
  alert["labels"] = labels;
  if (!is_fleet_group(labels)) alert["labels"]["site"] = notice.subject;
  alert["annotations"]["summary"] = labels.at("alertname") + ": " + notice.subject;
  if (!notice.description.empty()) alert["annotations"]["description"] = notice.description;
  alert["startsAt"] = format_rfc3339(notice.started);
  if (notice.ended) alert["endsAt"] = format_rfc3339(*notice.ended);
  return alert;
}

// As Alertmanager computes it: 64-bit FNV-1a over the sorted names and values, each followed by the byte 0xff.
std::string label_fingerprint(const Json& labels) {
  uint64_t hash = 0xcbf29ce484222325;
  for (const auto& label : labels.items())
    for (const unsigned char byte : label.key() + '\xff' + label.value().get<std::string>() + '\xff')
      hash = (hash ^ byte) * 0x100000001b3;
  std::string bytes;
  for (int shift = 56; shift >= 0; shift -= 8) bytes += static_cast<char>(hash >> shift);
  return hex_encode(bytes);
}

// The labels or annotations that all alerts have with the same value.
Json shared_by_alerts(const Json& alerts, const char* field) {
  Json shared = Json::object();
  for (const auto& entry : json::find(alerts.front(), field).items()) {
    const auto has_it = [&](const Json& alert) { return json::find(alert, {field, entry.key()}) == entry.value(); };
    if (std::all_of(alerts.begin(), alerts.end(), has_it)) shared[entry.key()] = entry.value();
  }
  return shared;
}

// Chat services interpret markup and mentions in this line, so it has only names and label values, which cannot hold
// any, and nothing that a site wrote.
std::string headline(const LabelMap& group, const std::vector<const Notice*>& notices) {
  std::vector<std::string> firing, resolved, parts;
  for (const Notice* notice : notices) (notice->ended ? resolved : firing).push_back(notice->subject);
  std::string text = group.at("alertname");
  for (const auto& [name, value] : group)
    if (name != "alertname") text.append(" ").append(name).append("=").append(value);
  if (is_fleet_group(group)) return text + (firing.empty() ? ": resolved" : ": firing");
  if (!firing.empty()) parts.push_back("firing for " + count_sites(firing));
  if (!resolved.empty()) parts.push_back("resolved for " + count_sites(resolved));
  return text + ": " + join(parts, "; ");
}

// The format of Alertmanager's own webhooks, which many services accept, with the extra field `text`.
std::vector<std::string> webhook_bodies(const ReceiverSettings& receiver, const Notification& notification) {
  std::vector<const Notice*> notices;
  for (const Notice& notice : notification.notices)
    if (receiver.send_resolved || !notice.ended) notices.push_back(&notice);
  const auto is_news = [](const Notice* notice) { return notice->is_news; };
  const bool has_left_out = notices.size() < notification.notices.size();
  if (notices.empty() || (has_left_out && std::ranges::none_of(notices, is_news))) return {};
  std::stable_partition(notices.begin(), notices.end(), is_news);

  const LabelMap labels = common_labels(receiver, notification.group);
  Json body;
  body["version"] = "4";
  body["receiver"] = receiver.name;
  body["status"] = std::ranges::all_of(notices, [](const Notice* notice) { return notice->ended.has_value(); })
                       ? "resolved"
                       : "firing";
  body["text"] = headline(notification.group, notices);
  body["groupLabels"] = notification.group;
  body["groupKey"] = receiver.name + ":" + json::dump(body["groupLabels"]);
  body["externalURL"] = "";
  body["truncatedAlerts"] = notices.size() - std::min(notices.size(), kMaxWebhookAlerts);
  notices.resize(std::min(notices.size(), kMaxWebhookAlerts));
  for (const Notice* notice : notices) {
    Json alert = alert_json(labels, *notice);
    alert["status"] = notice->ended ? "resolved" : "firing";
    if (!notice->ended) alert["endsAt"] = "0001-01-01T00:00:00Z";
    alert["fingerprint"] = label_fingerprint(alert["labels"]);
    alert["generatorURL"] = "";
    body["alerts"].push_back(std::move(alert));
  }
  body["commonLabels"] = shared_by_alerts(body["alerts"], "labels");
  body["commonAnnotations"] = shared_by_alerts(body["alerts"], "annotations");
  body["commonAnnotations"]["summary"] = body["text"];
  return {json::dump(body)};
}

std::vector<std::string> alertmanager_bodies(const ReceiverSettings& receiver, const Notification& notification,
                                             WallTime now) {
  const LabelMap labels = common_labels(receiver, notification.group);
  std::vector<std::string> bodies;
  const std::chrono::minutes lifetime = labels.at("alertname") == kWatchdog.name ? kWatchdogLifetime : kAlertLifetime;
  Json batch;
  for (const Notice& notice : notification.notices) {
    Json& alert = batch.emplace_back(alert_json(labels, notice));
    if (!notice.ended) {
      alert["endsAt"] = format_rfc3339(std::max(now, notice.started) + lifetime);
      alert["annotations"]["expiry"] = kExpiryNote;
    }
    if (batch.size() == kAlertmanagerBatch) bodies.push_back(json::dump(std::exchange(batch, Json())));
  }
  if (!batch.empty()) bodies.push_back(json::dump(batch));
  return bodies;
}

}  // namespace

std::vector<std::string> request_bodies(const ReceiverSettings& receiver, const Notification& notification,
                                        WallTime now) {
  return receiver.type == ReceiverType::kWebhook ? webhook_bodies(receiver, notification)
                                                 : alertmanager_bodies(receiver, notification, now);
}

std::string count_sites(const std::vector<std::string>& names) {
  const auto shown = static_cast<ptrdiff_t>(std::min(names.size(), kNamedSites));
  return std::to_string(names.size()) + (names.size() == 1 ? " site (" : " sites (") +
         join({names.begin(), names.begin() + shown}, ", ") + (names.size() > kNamedSites ? ", ...)" : ")");
}

}  // namespace skerry::alerts
