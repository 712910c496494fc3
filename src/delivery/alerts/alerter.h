// Alerter: the hub feature that turns the status of Sites and of the Fleet into events, metrics and notifications.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>

#include "delivery/alerts/event_planner.h"
#include "delivery/alerts/notifier.h"
#include "delivery/fleet/hub/feature.h"
#include "kube/client/add_on_slot.h"
#include "kube/client/events.h"

namespace skerry::alerts {

class Alerter final : public fleet::HubFeature, client::Reconciler {
 public:
  using Slot = client::AddOnSlot<Alerter>;

  // `slot` holds it from start() to stop(). `probe_datastore` answers like health::kDatastorePath, and may be null.
  Alerter(client::AddOnContext& context, std::shared_ptr<Slot> slot, std::function<Json()> probe_datastore);
  ~Alerter() override { stop(); }

  void start() override;
  void stop() override;
  std::string metrics() const override;

  // Any thread. A list of {name, severity, site or revision, description, startsAt}.
  Result<Json> list_alerts(const api::LabelSelector& sites) const;
  // Any thread. A list of {name, type, state, message, pending, lastDelivery}.
  Json list_receivers() const;

 private:
  Result<client::Outcome> reconcile(const client::Key& key) override;
  void request_evaluation(const std::string& changed_site);
  void evaluate();
  client::Outcome check_datastore();
  client::Outcome save_notifiers();
  Result<client::Outcome> record_events(const std::shared_ptr<const Alerts>& firing);
  void record(const PlannedEvent& event);
  Result<client::Outcome> notify(const std::string& name, const std::shared_ptr<const Alerts>& firing);

  client::AddOnContext& context_;
  const std::shared_ptr<Slot> slot_;
  const std::function<Json()> probe_datastore_;
  client::Cache &sites_, &fleets_, &receivers_;
  Executor executor_;  // It has a thread for every key, so that a slow receiver delays no other.
  client::EventRecorder events_;
  client::Controller controller_;
  std::atomic<bool> has_started_{false};

  // Cache handlers take only this lock, which is never held for long.
  Mutex changes_mutex_;
  std::set<std::string> changed_sites_ GUARDED_BY(changes_mutex_);
  bool evaluation_is_due_ GUARDED_BY(changes_mutex_) = false;

  mutable Mutex mutex_;
  std::map<std::string, SiteCondition> conditions_ GUARDED_BY(mutex_);
  AlertPtr rollout_ GUARDED_BY(mutex_);
  AlertPtr datastore_ GUARDED_BY(mutex_);
  std::shared_ptr<const Alerts> firing_ GUARDED_BY(mutex_);  // null until every Site has been evaluated
  std::map<std::string, std::shared_ptr<Notifier>> notifiers_ GUARDED_BY(mutex_);
  bool stopped_ GUARDED_BY(mutex_) = false;

  mutable Mutex events_mutex_;
  std::optional<Dispatcher> event_dispatcher_ GUARDED_BY(events_mutex_);
  EventPlanner event_planner_ GUARDED_BY(events_mutex_);
};

}  // namespace skerry::alerts
