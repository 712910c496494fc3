#include "delivery/alerts/alerter.h"

#include <algorithm>

#include "delivery/alerts/saved_state.h"
#include "delivery/alerts/site_metrics.h"
#include "delivery/fleet/hub/hub.h"
#include "lib/base/log.h"

namespace skerry::alerts {
namespace {

// The controller's other keys are the names of receivers, which cannot contain a slash.
constexpr char kEvaluationKey[] = "/evaluation", kEventsKey[] = "/events", kDatastoreKey[] = "/datastore",
               kSaveKey[] = "/save";
constexpr size_t kAlerterThreads = kMaxReceivers + 5;
constexpr milliseconds kDatastoreCheckInterval{5000}, kSaveRetryInterval{5000};
constexpr milliseconds kEvaluationDelay{1000};  // Changes within this time are evaluated together.

bool are_same_alerts(const Alerts& a, const Alerts& b) {
  return std::ranges::equal(a, b, [](const AlertPtr& x, const AlertPtr& y) { return x == y || *x == *y; });
}

}  // namespace

Alerter::Alerter(client::AddOnContext& context, std::shared_ptr<Slot> slot, std::function<Json()> probe_datastore)
    : context_(context),
      slot_(std::move(slot)),
      probe_datastore_(std::move(probe_datastore)),
      sites_(context.caches.of(fleet::sites_gvr())),
      fleets_(context.caches.of(fleet::fleets_gvr())),
      receivers_(context.caches.of(receivers_gvr())),
      executor_(kAlerterThreads, context.clock, "alerts"),
      events_(context.client, context.executor, "skerry-alerts"),
      controller_("alerts", *this, executor_, kAlerterThreads) {
  sites_.add_handler([this](const api::ObjectPtr& before, const api::ObjectPtr& after) {
    request_evaluation((after ? after : before)->meta().name);
  });
  fleets_.add_handler([this](const api::ObjectPtr&, const api::ObjectPtr&) { request_evaluation(""); });
  receivers_.add_handler([this](const api::ObjectPtr& before, const api::ObjectPtr& after) {
    controller_.enqueue((after ? after : before)->meta().name);
  });
}

void Alerter::start() {
  has_started_ = true;
  slot_->set(*this);
  controller_.enqueue(kEvaluationKey);
  if (probe_datastore_) controller_.enqueue(kDatastoreKey);
  controller_.start();
}

void Alerter::stop() {
  const bool was_running = has_started_.exchange(false);
  if (was_running) slot_->clear();
  {
    const MutexLock lock(mutex_);
    stopped_ = true;
    for (const auto& [name, notifier] : notifiers_) notifier->stop();
  }
  controller_.stop();
  executor_.stop();
  if (was_running) save_notifiers();
  events_.stop();
}

void Alerter::request_evaluation(const std::string& changed_site) {
  const MutexLock lock(changes_mutex_);
  if (!changed_site.empty()) changed_sites_.insert(changed_site);
  if (!std::exchange(evaluation_is_due_, true)) controller_.enqueue_after(kEvaluationKey, kEvaluationDelay);
}

Result<client::Outcome> Alerter::reconcile(const client::Key& key) {
  if (key == kDatastoreKey) return check_datastore();
  if (key == kSaveKey) return save_notifiers();
  if (key == kEvaluationKey) {
    evaluate();
    return client::Outcome{};
  }
  MutexLock lock(mutex_);
  const std::shared_ptr<const Alerts> firing = firing_;
  lock.unlock();
  if (!firing) return client::Outcome{};  // The first evaluation enqueues every key.
  return key == kEventsKey ? record_events(firing) : notify(key, firing);
}

client::Outcome Alerter::check_datastore() {
  const AlertPtr alert = evaluate_datastore(probe_datastore_(), context_.clock.now());
  const MutexLock lock(mutex_);
  if (std::exchange(datastore_, alert) != alert) controller_.enqueue(kEvaluationKey);
  return {kDatastoreCheckInterval};
}

client::Outcome Alerter::save_notifiers() {
  MutexLock lock(mutex_);
  const auto notifiers = notifiers_;
  lock.unlock();
  client::Outcome outcome;
  for (const auto& entry : notifiers) {
    const Status saved = entry.second->save();
    if (saved) continue;
    LOG_WARN("alerts", "cannot store the state of AlertReceiver " << entry.first << ": " << saved.error().message);
    outcome.requeue_after = kSaveRetryInterval;
  }
  return outcome;
}

void Alerter::evaluate() {
  std::set<std::string> changed;
  {
    const MutexLock lock(changes_mutex_);
    changed.swap(changed_sites_);
    evaluation_is_due_ = false;
  }
  const api::ObjectPtr fleet = fleets_.get(fleet::kFleetName);
  const MutexLock lock(mutex_);
  for (const std::string& name : changed) {
    const api::ObjectPtr site = sites_.get(name);
    if (auto condition = site ? evaluate_site(*site) : std::nullopt) conditions_[name] = std::move(*condition);
    else conditions_.erase(name);
  }
  rollout_ = fleet ? evaluate_fleet(*fleet) : nullptr;

  Alerts firing;
  if (datastore_) firing.push_back(datastore_);
  if (rollout_) firing.push_back(rollout_);
  for (const auto& [name, site] : conditions_) firing.insert(firing.end(), site.alerts.begin(), site.alerts.end());
  if (firing_ && are_same_alerts(*firing_, firing)) return;
  firing_ = std::make_shared<const Alerts>(std::move(firing));
  controller_.enqueue(kEventsKey);
  for (const api::ObjectPtr& receiver : receivers_.all()) controller_.enqueue(receiver->meta().name);
}

Result<client::Outcome> Alerter::record_events(const std::shared_ptr<const Alerts>& firing) {
  MutexLock lock(events_mutex_);
  if (!event_dispatcher_) event_dispatcher_ = TRY(load_dispatcher(context_.client, nullptr));
  const WallTime now = context_.clock.now();
  event_dispatcher_->update(EventPlanner::routing(), *firing, now);
  for (const LabelMap& group : event_dispatcher_->due(now)) {
    const Notification notification = event_dispatcher_->begin_attempt(group, now);
    for (const PlannedEvent& event : event_planner_.plan(notification, context_.clock.mono())) record(event);
    event_dispatcher_->mark_delivered(group, now);
  }
  const std::optional<WallTime> due = event_dispatcher_->next_due();
  const std::string state = event_dispatcher_->has_unsaved_changes() ? event_dispatcher_->encode() : "";
  lock.unlock();  // list_alerts() must not wait for the datastore.
  if (!state.empty()) {
    TRY(save_dispatcher(context_.client, nullptr, state));
    const MutexLock again(events_mutex_);
    event_dispatcher_->mark_saved();
  }
  return client::Outcome{due ? std::chrono::ceil<milliseconds>(*due - now) : milliseconds(0)};
}

void Alerter::record(const PlannedEvent& event) {
  const bool is_about_fleet = event.site.empty();
  const client::Cache& cache = is_about_fleet ? fleets_ : sites_;
  if (const api::ObjectPtr object = cache.get(is_about_fleet ? fleet::kFleetName : event.site))
    events_.record(client::reference_to(cache.gvr(), is_about_fleet ? "Fleet" : "Site", *object), event.type,
                   event.reason, event.message);
}

Result<client::Outcome> Alerter::notify(const std::string& name, const std::shared_ptr<const Alerts>& firing) {
  const api::ObjectPtr receiver = receivers_.get(name);
  MutexLock lock(mutex_);
  if (!receiver) notifiers_.erase(name);
  if (!receiver || stopped_) return client::Outcome{};
  std::shared_ptr<Notifier>& entry = notifiers_[name];
  if (!entry) entry = std::make_shared<Notifier>(context_.client, context_.clock, sites_);
  const std::shared_ptr<Notifier> notifier = entry;
  lock.unlock();
  const auto earlier = std::ranges::count_if(receivers_.all(), [&](const auto& o) { return o->meta().name < name; });
  const milliseconds wait = TRY(notifier->run(receiver, firing, static_cast<size_t>(earlier) < kMaxReceivers));
  controller_.enqueue(kSaveKey);
  return client::Outcome{wait};
}

std::string Alerter::metrics() const {
  Exposition out;
  const MutexLock lock(mutex_);
  if (!firing_) return "";
  add_site_metrics(conditions_, out);
  out.add("skerry_fleet_rollout_stopped", {}, rollout_ && rollout_->name == kRolloutStopped.name ? 1 : 0);
  out.add("skerry_fleet_failed", {}, rollout_ && rollout_->name == kFleetFailed.name ? 1 : 0);
  out.add("skerry_hub_datastore_unavailable", {}, datastore_ ? 1 : 0);
  for (const auto& [name, notifier] : notifiers_) {
    const ReceiverReport report = notifier->report();
    const Exposition::Labels labels{{"receiver", name}};
    out.add("skerry_alert_receiver_ready", labels, report.state == "Ready" ? 1 : 0);
    out.add("skerry_alert_notifications_total", labels, report.delivered);
    out.add("skerry_alert_notification_failures_total", labels, report.failures);
  }
  return out.text();
}

Result<Json> Alerter::list_alerts(const api::LabelSelector& sites) const {
  MutexLock lock(mutex_);
  const std::shared_ptr<const Alerts> firing = firing_;
  lock.unlock();
  if (!firing) return Error(Reason::kServiceUnavailable, "the hub is still reading its sites. Try again");
  Json list = Json::array();
  const MutexLock events_lock(events_mutex_);
  for (const AlertPtr& alert : *firing) {
    const bool is_about_fleet = is_fleet_alert(alert->name);
    if (!is_about_fleet && !sites.matches(alert->site_labels)) continue;
    Json& entry = list.emplace_back();
    entry["name"] = alert->name;
    entry["severity"] = find_rule(alert->name)->severity;
    if (!is_about_fleet) entry["site"] = alert->subject;
    if (alert->name == kRolloutStopped.name) entry["revision"] = alert->subject;
    entry["description"] = alert->description;
    const auto started = event_dispatcher_ ? event_dispatcher_->started(*alert) : std::nullopt;
    entry["startsAt"] = format_rfc3339(started.value_or(context_.clock.now()));
  }
  return list;
}

Json Alerter::list_receivers() const {
  Json list = Json::array();
  const MutexLock lock(mutex_);
  for (const auto& [name, notifier] : notifiers_) {
    const api::ObjectPtr receiver = receivers_.get(name);
    if (!receiver) continue;
    const ReceiverReport report = notifier->report();
    Json& entry = list.emplace_back();
    entry["name"] = name;
    entry["type"] = json::str(receiver->json(), {"spec", "type"});
    entry["state"] = report.state;
    entry["pending"] = report.pending;
    if (!report.message.empty()) entry["message"] = report.message;
    if (report.last_delivery) entry["lastDelivery"] = format_rfc3339(*report.last_delivery);
  }
  return list;
}

}  // namespace skerry::alerts
