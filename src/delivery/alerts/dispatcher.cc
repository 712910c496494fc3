#include "delivery/alerts/dispatcher.h"

#include <algorithm>
#include <cctype>

#include "lib/archive/deflate.h"
#include "lib/http/gzip.h"

namespace skerry::alerts {
namespace {

constexpr size_t kMaxStateBytes = 16 << 20;
// More frequent repeats are not worth a write to the datastore. The next leader sends one early instead.
constexpr seconds kShortestSavedRepeat{600};

int64_t to_unix_seconds(WallTime time) { return std::chrono::floor<seconds>(time).time_since_epoch().count(); }

WallTime saved_time(const Json& object, std::string_view key) {
  return WallTime(seconds(std::clamp<int64_t>(json::integer(object, key), 0, int64_t{1} << 32)));
}

bool is_routed(const Routing& routing, const Alert& alert) {
  return (routing.alerts.empty() || routing.alerts.contains(alert.name)) &&
         (is_fleet_alert(alert.name) || routing.sites.matches(alert.site_labels));
}

}  // namespace

std::string label_name(std::string_view key) {
  std::string name(key);
  std::ranges::replace_if(
      name, [](unsigned char c) { return std::isalnum(c) == 0; }, '_');
  const bool is_taken = name == "alertname" || name == "severity" || name == "site";
  return is_taken || name.empty() || std::isalpha(static_cast<unsigned char>(name[0])) == 0 ? "label_" + name : name;
}

LabelMap Dispatcher::group_of(const Alert& alert) const {
  LabelMap labels{{"alertname", std::string(alert.name)}};
  if (alert.name == kRolloutStopped.name) labels["revision"] = alert.subject;
  if (is_fleet_alert(alert.name)) return labels;
  for (const std::string& key : routing_.group_by) {
    if (key == "site") labels[key] = alert.subject;
    else if (const std::string* value = api::find_label(alert.site_labels, key); value != nullptr && !value->empty())
      labels[label_name(key)] = *value;
  }
  return labels;
}

void Dispatcher::update(const Routing& routing, const Alerts& firing, WallTime now) {
  routing_ = routing;
  const auto fire = [&](const AlertPtr& alert) {
    Member& member =
        groups_[group_of(*alert)].members.try_emplace(alert->subject, Member{.started = now}).first->second;
    member.alert = alert;
    member.ended.reset();
    member.is_current = true;
  };
  for (const AlertPtr& alert : firing)
    if (is_routed(routing, *alert)) fire(alert);
  if (routing.alerts.contains(kWatchdog.name))
    fire(std::make_shared<const Alert>(
        Alert{kWatchdog.name, "hub", "If this alert ends, the state of the fleet is unknown"}));
  for (auto& [labels, group] : groups_) end_missing_members(group, now);
  std::erase_if(groups_, [](const auto& entry) { return entry.second.members.empty(); });
}

void Dispatcher::end_missing_members(Group& group, WallTime now) {
  std::erase_if(group.members,
                [](const auto& entry) { return !entry.second.is_current && entry.second.told == Told::kNothing; });
  bool has_news = false;
  for (auto& [subject, member] : group.members) {
    if (!std::exchange(member.is_current, false) && !member.ended) member.ended = std::max(now, member.started);
    has_news |= member.is_news();
  }
  if (!has_news) group.changed.reset();
  else if (!group.changed) group.changed = now;
  // The clock may have been set back, or the previous leader's may have been ahead.
  group.delivered = std::min(group.delivered, now);
}

std::optional<WallTime> Dispatcher::due_time(const LabelMap& labels, const Group& group) const {
  if (!group.changed) {
    if (routing_.repeat_interval.count() == 0) return std::nullopt;
    return group.delivered + routing_.repeat_interval;
  }
  if (labels.at("alertname") == kRolloutStopped.name) return group.changed;  // Nothing else can join its group.
  return std::max(*group.changed + routing_.group_wait, group.delivered + routing_.group_interval);
}

std::vector<LabelMap> Dispatcher::due(WallTime now) const {
  std::vector<LabelMap> found;
  for (const auto& [labels, group] : groups_)
    if (const auto time = due_time(labels, group); time && *time <= now) found.push_back(labels);
  std::ranges::stable_sort(found, {}, [this](const LabelMap& labels) { return groups_.at(labels).attempted; });
  return found;
}

std::optional<WallTime> Dispatcher::next_due() const {
  std::optional<WallTime> next;
  for (const auto& [labels, group] : groups_)
    if (const auto time = due_time(labels, group)) next = std::min(next.value_or(*time), *time);
  return next;
}

Notification Dispatcher::begin_attempt(const LabelMap& labels, WallTime now) {
  Group& group = groups_.at(labels);
  group.attempted = now;
  Notification notification{labels};
  for (auto& [subject, member] : group.members) {
    notification.notices.push_back(
        {subject, member.alert ? member.alert->description : "", member.started, member.ended, member.is_news()});
    // An attempt that seems to fail may still arrive, so after it the receiver may also believe that this has ended.
    if (!member.is_news() || member.told == Told::kAttempted) continue;
    member.told = Told::kAttempted;
    unsaved_ = true;
  }
  return notification;
}

void Dispatcher::postpone(const LabelMap& labels) {
  for (auto& [subject, member] : groups_.at(labels).members) {
    if (member.told != Told::kNothing) continue;
    member.told = Told::kAttempted;
    unsaved_ = true;
  }
}

void Dispatcher::mark_delivered(const LabelMap& labels, WallTime now) {
  Group& group = groups_.at(labels);
  unsaved_ |= group.changed || routing_.repeat_interval >= kShortestSavedRepeat;
  group.changed.reset();
  group.delivered = now;
  std::erase_if(group.members, [](const auto& entry) { return entry.second.ended.has_value(); });
  for (auto& [subject, member] : group.members) member.told = Told::kFiring;
  if (group.members.empty()) groups_.erase(labels);
}

size_t Dispatcher::pending() const {
  return static_cast<size_t>(
      std::ranges::count_if(groups_, [](const auto& entry) { return entry.second.changed.has_value(); }));
}

std::optional<WallTime> Dispatcher::started(const Alert& alert) const {
  const auto group = groups_.find(group_of(alert));
  if (group == groups_.end()) return std::nullopt;
  const auto member = group->second.members.find(alert.subject);
  return member == group->second.members.end() ? std::nullopt : std::optional(member->second.started);
}

std::string Dispatcher::encode() const {
  Json saved = Json::array();
  for (const auto& [labels, group] : groups_) {
    Json entry;
    for (const auto& [subject, member] : group.members)
      if (member.told != Told::kNothing)
        entry[member.told == Told::kFiring ? "firing" : "attempted"][subject] = to_unix_seconds(member.started);
    if (entry.is_null()) continue;
    entry["labels"] = labels;
    entry["delivered"] = to_unix_seconds(group.delivered);
    saved.push_back(std::move(entry));
  }
  return archive::compress(json::dump(saved), archive::Format::kGzip);
}

Result<Dispatcher> Dispatcher::decode(std::string_view bytes) {
  const std::string text = TRY(http::gunzip(bytes, kMaxStateBytes));
  const Json saved = TRY(json::parse_json(text));
  Dispatcher dispatcher;
  for (const Json& entry : json::array_or_empty(saved)) {
    const Json& saved_labels = json::object_or_empty(json::find(entry, "labels"));
    if (find_rule(json::str(saved_labels, "alertname")) == nullptr) continue;  // from a later version
    LabelMap labels;
    for (const auto& label : saved_labels.items()) labels[label.key()] = json::str(saved_labels, label.key());
    Group& group = dispatcher.groups_[labels];
    group.delivered = saved_time(entry, "delivered");
    for (const auto& [key, told] : {std::pair("firing", Told::kFiring), std::pair("attempted", Told::kAttempted)}) {
      const Json& members = json::object_or_empty(json::find(entry, key));
      for (const auto& member : members.items())
        group.members[member.key()] = {.started = saved_time(members, member.key()), .told = told};
    }
  }
  return dispatcher;
}

}  // namespace skerry::alerts
