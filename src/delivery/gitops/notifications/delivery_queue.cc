#include "delivery/gitops/notifications/delivery_queue.h"

#include "delivery/gitops/flux/kinds.h"
#include "delivery/gitops/notifications/requests.h"
#include "delivery/gitops/notifications/send.h"
#include "kube/client/tenant_calls.h"

namespace skerry::gitops::notifications {
namespace {

constexpr size_t kSenderThreads = 2;

}  // namespace

DeliveryQueue::DeliveryQueue(client::AddOnContext& context, client::EventRecorder& events)
    : context_(context),
      events_(events),
      senders_(kSenderThreads, context.clock, "notifications"),
      controller_("flux-providers", *this, senders_, kSenderThreads) {}

void DeliveryQueue::stop() {
  stopped_ = true;
  controller_.stop();
  senders_.stop();
}

void DeliveryQueue::add(client::ObjectReference alert, const std::string& provider, Event event) {
  const std::string key = api::make_key(alert.ns, provider);
  const MutexLock lock(mutex_);
  std::list<DeliveryPtr>& waiting = by_namespace_[alert.ns];
  if (waiting.size() == kMaxPerNamespace) {
    report(*waiting.front(), "too many notifications of this namespace are waiting");
    waiting.pop_front();
  }
  waiting.push_back(std::make_shared<Delivery>(
      Delivery{std::move(alert), provider, std::move(event), context_.clock.mono() + kRetryFor}));
  controller_.enqueue(key);
}

Result<client::Outcome> DeliveryQueue::reconcile(const client::Key& key) {
  const DeliveryPtr delivery = oldest_for(key);
  if (!delivery) return client::Outcome{};
  if (const MonoTime now = context_.clock.mono(); now < delivery->retry_at)
    return client::Outcome{std::chrono::ceil<milliseconds>(delivery->retry_at - now)};
  const Status sent = attempt(*delivery);
  if (stopped_) return client::Outcome{};
  const bool retries = !sent && !sent.error().is(Reason::kInvalid) && !sent.error().is(Reason::kForbidden) &&
                       context_.clock.mono() < delivery->deadline;
  if (!sent && (!retries || delivery->backoff.failures() == 0))
    report(*delivery, sent.error().message + (retries ? " (will retry)" : ""));
  if (retries)
    delivery->retry_at =
        context_.clock.mono() + std::max<milliseconds>(delivery->backoff.next(), seconds(sent.error().retry_after_s));
  else remove(delivery);
  return client::Outcome{milliseconds(1)};
}

DeliveryQueue::DeliveryPtr DeliveryQueue::oldest_for(const client::Key& provider) {
  const auto [ns, name] = api::split_key(provider);
  const MutexLock lock(mutex_);
  if (const auto waiting = by_namespace_.find(ns); waiting != by_namespace_.end())
    for (const DeliveryPtr& delivery : waiting->second)
      if (delivery->provider == name) return delivery;
  return nullptr;
}

void DeliveryQueue::remove(const DeliveryPtr& delivery) {
  const MutexLock lock(mutex_);
  std::list<DeliveryPtr>& waiting = by_namespace_[delivery->alert.ns];
  waiting.remove(delivery);
  if (waiting.empty()) by_namespace_.erase(delivery->alert.ns);
}

Status DeliveryQueue::attempt(const Delivery& delivery) {
  const std::string& ns = delivery.alert.ns;
  const Json object = TRY(context_.client.get(flux::find_kind("Provider")->gvr(), ns, delivery.provider))->json();
  if (json::boolean(object, {"spec", "suspend"})) return {};
  if (client::is_written_by_tenant(object) && delivery.event.object.ns != ns)
    return Error(Reason::kForbidden, "a tenant's Provider gets only the events of its own namespace");
  const Provider provider = TRY(read_provider(object, [&](const std::string& name) -> Result<Json> {
    return TRY(context_.client.get(api::kSecrets, ns, name))->json();
  }));
  // A commit that has only been fetched has not succeeded yet.
  if (sets_commit_status(provider.type) && delivery.event.object.kind != "Kustomization") return {};
  return send_event(context_, provider, delivery.event, stopped_);
}

void DeliveryQueue::report(const Delivery& delivery, const std::string& failure) {
  events_.record(delivery.alert, "Warning", "NotificationDispatchFailed",
                 "cannot send the notification for " + delivery.event.object.text() + ": " + failure.substr(0, 800));
}

}  // namespace skerry::gitops::notifications
