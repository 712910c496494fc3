#include "delivery/gitops/notifications/notifier.h"

#include "delivery/gitops/flux/kinds.h"
#include "delivery/gitops/notifications/delivery_queue.h"
#include "delivery/gitops/notifications/references.h"
#include "kube/api/translated_kind.h"
#include "kube/client/tenant_calls.h"
#include "lib/base/strings.h"

namespace skerry::gitops::notifications {
namespace {

// The queue's other keys are "KIND NAMESPACE/NAME".
constexpr char kCrdsKey[] = "crds";

class Notifier final : public client::AddOn, client::Reconciler {
 public:
  explicit Notifier(client::AddOnContext& context)
      : context_(context),
        crds_(context.caches.of(api::kCustomResourceDefinitions)),
        events_(context.client, context.executor, "notification-controller"),
        of_administrators_(context, events_),
        of_tenants_(context, events_),
        controller_("flux-alerts", *this, context.executor) {
    crds_.add_handler([this](const api::ObjectPtr& before, const api::ObjectPtr& after) {
      if ((after ? after : before)->meta().name.ends_with(".fluxcd.io")) controller_.enqueue(kCrdsKey);
    });
  }

  void start() override {
    of_administrators_.start();
    of_tenants_.start();
    controller_.start();
  }
  void stop() override {
    controller_.stop();
    caches_.clear();
    of_administrators_.stop();
    of_tenants_.stop();
    events_.stop();
  }

 private:
  Result<client::Outcome> reconcile(const client::Key& key) override;
  bool serves_flux() const;
  Status watch(const ForeignKind& kind);
  Status dispatch(const api::Object& object, const Event& event);

  client::AddOnContext& context_;
  client::Cache& crds_;
  client::EventRecorder events_;
  DeliveryQueue of_administrators_, of_tenants_;  // A tenant's slow Provider cannot delay an administrator's.
  client::Controller controller_;
  // Only reconcile() uses these two.
  std::map<std::string, std::unique_ptr<client::Cache>> caches_;  // by kind
  std::map<std::string, std::string> fingerprints_;               // of the last event, by key
};

// Where the real controllers are installed, they send the notifications.
bool Notifier::serves_flux() const {
  return std::ranges::all_of(flux::kinds(), [&](const ForeignKind& kind) {
    const api::ObjectPtr crd = crds_.get(kind.gvr().group_resource());
    const bool is_needed = kind.kind == "Alert" || kind.kind == "Provider";
    if (!crd) return !is_needed;
    return api::is_translated_definition(crd->meta()) || !(is_needed || kind.translated);
  });
}

// Results that exist already are only noted, so that a restart or an upgrade sends nothing again.
Status Notifier::watch(const ForeignKind& kind) {
  const api::List existing = TRY(context_.client.list(kind.gvr()));
  for (const api::ObjectPtr& object : existing.items)
    fingerprints_[kind.kind + " " + object->key()] = last_fingerprint(object->json());
  auto& cache = caches_[kind.kind] = std::make_unique<client::Cache>(context_.client, context_.prompt, kind.gvr());
  cache->add_handler([this, &kind](const api::ObjectPtr& before, const api::ObjectPtr& after) {
    controller_.enqueue(kind.kind + " " + (after ? after : before)->key());
  });
  cache->start();
  return {};
}

Result<client::Outcome> Notifier::reconcile(const client::Key& key) {
  if (key == kCrdsKey) {
    const bool is_active = serves_flux();
    if (!is_active) fingerprints_.clear();
    for (const ForeignKind& kind : flux::kinds()) {
      if (!is_active || !crds_.get(kind.gvr().group_resource())) caches_.erase(kind.kind);
      else if (kind.translated && !caches_.contains(kind.kind)) TRY(watch(kind));
    }
    return client::Outcome{};
  }
  const auto cache = caches_.find(key.substr(0, key.find(' ')));
  const api::ObjectPtr object = cache == caches_.end() ? nullptr : cache->second->get(key.substr(key.find(' ') + 1));
  if (!object) {
    fingerprints_.erase(key);
  } else if (const auto event = event_of(object->json(), context_.clock.now());
             event && event->fingerprint != fingerprints_[key]) {
    TRY(dispatch(*object, *event));
    fingerprints_[key] = event->fingerprint;
  }
  return client::Outcome{};
}

Status Notifier::dispatch(const api::Object& object, const Event& event) {
  const std::optional<api::Meta> chart = failed_chart_of(object.json());
  const api::Gvr gvr = flux::find_kind("Alert")->gvr();
  const api::List alerts = TRY(context_.client.list(gvr));
  for (const api::ObjectPtr& stored : alerts.items) {
    const Json alert = stored->json();
    const std::string provider = json::str(alert, {"spec", "providerRef", "name"});
    if (!is_dns_subdomain(provider)) continue;  // The Alert's status reports that.
    const Json& sources = json::find(alert, {"spec", "eventSources"});
    const bool selects_chart = chart && refers_to(alert, sources, "HelmChart", *chart);
    if (!selects_chart && !refers_to(alert, sources, event.object.kind, object.meta())) continue;
    DeliveryQueue& queue = client::is_written_by_tenant(alert) ? of_tenants_ : of_administrators_;
    if (auto selected = filter_event(alert, event))
      queue.add(client::reference_to(gvr, "Alert", *stored), provider, std::move(*selected));
  }
  return {};
}

}  // namespace

Result<std::unique_ptr<client::AddOn>> make_notifier(client::AddOnContext& context, Sources& /*sources*/) {
  return std::unique_ptr<client::AddOn>(std::make_unique<Notifier>(context));
}

}  // namespace skerry::gitops::notifications
