// DeliveryQueue: keeps events in memory until their Providers have accepted them. Thread-safe.
//
// Each Provider gets its events in order. Failures become Warning events of the Alert.
#pragma once

#include <atomic>
#include <list>
#include <map>

#include "delivery/gitops/notifications/event.h"
#include "kube/client/add_on.h"
#include "kube/client/events.h"
#include "lib/base/backoff.h"

namespace skerry::gitops::notifications {

class DeliveryQueue final : client::Reconciler {
 public:
  // Beyond this, the namespace's oldest event is dropped.
  static constexpr size_t kMaxPerNamespace = 500;
  static constexpr std::chrono::hours kRetryFor{1};

  DeliveryQueue(client::AddOnContext& context, client::EventRecorder& events);
  void start() { controller_.start(); }
  void stop();
  // `provider` is a name in the Alert's namespace.
  void add(client::ObjectReference alert, const std::string& provider, Event event);

 private:
  struct Delivery {
    client::ObjectReference alert;
    std::string provider;
    Event event;
    MonoTime deadline;
    // Only the reconcile of its Provider uses these two.
    MonoTime retry_at{};
    Backoff backoff{seconds(1), seconds(60)};
  };
  using DeliveryPtr = std::shared_ptr<Delivery>;

  Result<client::Outcome> reconcile(const client::Key& key) override;
  DeliveryPtr oldest_for(const client::Key& provider);
  void remove(const DeliveryPtr& delivery);
  Status attempt(const Delivery& delivery);
  void report(const Delivery& delivery, const std::string& failure);

  client::AddOnContext& context_;
  client::EventRecorder& events_;
  std::atomic<bool> stopped_{false};
  Mutex mutex_;
  std::map<std::string, std::list<DeliveryPtr>> by_namespace_ GUARDED_BY(mutex_);
  Executor senders_;  // Slow Providers must not occupy the threads that fetch and apply.
  client::Controller controller_;
};

}  // namespace skerry::gitops::notifications
