#include "ops/telemetry/event_source.h"

#include <algorithm>

#include "kube/client/controller.h"
#include "ops/telemetry/otlp.h"

namespace skerry::telemetry {
namespace {

constexpr char kEventsMark[] = "events";
constexpr milliseconds kGatherTime{200};
constexpr size_t kEventRequestBytes = 256 << 10, kLongestEventMessage = 4 << 10;
constexpr int kInfoSeverity = 9, kWarnSeverity = 13;

WallTime time_of(const Json& event, WallTime fallback) {
  for (const std::string& text : {json::str(event, {"series", "lastObservedTime"}), json::str(event, "lastTimestamp"),
                                  json::str(event, "eventTime")})
    if (const auto time = parse_rfc3339(text)) return *time;
  return fallback;
}

void put_event(Message& request, const Json& event, Labels resource, WallTime now) {
  const Json& object = json::find(event, "involvedObject");
  resource["service.name"] = "kubernetes-events";
  resource["k8s.namespace.name"] = json::str(event, {"metadata", "namespace"});
  for (const std::string field : {"kind", "name", "uid"}) resource["k8s.object." + field] = json::str(object, field);
  const int64_t count = json::integer(event, {"series", "count"}, json::integer(event, "count", 1));
  const std::string message = json::str(event, "message").substr(0, kLongestEventMessage),
                    attributes = encode_log_attributes({{"k8s.event.reason", json::str(event, "reason")},
                                                        {"k8s.event.uid", json::str(event, {"metadata", "uid"})},
                                                        {"k8s.event.count", std::to_string(count)}});
  Message record;
  put_log_record(record, {time_of(event, now), message,
                          json::str(event, "type") == "Warning" ? kWarnSeverity : kInfoSeverity, attributes});
  put_resource_logs(request, encode_resource(resource), record);
}

class EventSource final : public client::AddOn, client::Reconciler {
 public:
  EventSource(client::AddOnContext& context, std::shared_ptr<Pipeline> pipeline)
      : clock_(context.clock),
        client_(context.client),
        pipeline_(std::move(pipeline)),
        queue_("telemetry-events", *this, context.executor) {
    client::Cache& events = context.caches.of(api::kEvents);
    const int64_t queued = json::integer(pipeline_->queue().mark(kEventsMark), "revision");
    // Only the first list is compared with the mark, because a restore of the datastore may have lowered the revision.
    events.add_handler([this, &events, queued](const api::ObjectPtr&, const api::ObjectPtr& event) {
      if (!event || (!events.synced() && event->meta().revision <= queued)) return;
      auto pending = pending_.lock();
      if (pending->empty()) queue_.enqueue_after("events", kGatherTime);
      (*pending)[event->meta().uid] = event;
    });
  }

  void start() override { queue_.start(); }
  void stop() override { queue_.stop(); }

 private:
  Result<client::Outcome> reconcile(const client::Key& /*key*/) override {
    if (cluster_uid_.empty()) cluster_uid_ = TRY(client_.get(api::kNamespaces, "", "kube-system"))->meta().uid;
    PerSignal<Message> requests;
    int64_t revision = 0;
    const auto events = std::exchange(*pending_.lock(), {});
    for (const auto& [uid, object] : events) {
      const Json event = object->json();
      const Signal signal = json::str(event, "type") == "Warning" ? Signal::kAlerts : Signal::kEvents;
      Labels resource = pipeline_->settings().labels;
      // Loki refuses what is an hour older than the newest entry of its stream, and each queue is sent at its own time.
      resource.try_emplace("service.instance.id", cluster_uid_ + "/" + name_of(signal));
      put_event(requests[signal], event, std::move(resource), clock_.now());
      if (requests[signal].bytes.size() >= kEventRequestBytes)
        pipeline_->push_or_drop(signal, std::exchange(requests[signal], {}));
      revision = std::max(revision, object->meta().revision);
    }
    for (const Signal signal : {Signal::kAlerts, Signal::kEvents}) pipeline_->push_or_drop(signal, requests[signal]);
    if (revision > 0) pipeline_->queue().set_mark(kEventsMark, json::object_of("revision", revision));
    return client::Outcome{};
  }

  const Clock& clock_;
  client::Client& client_;
  std::string cluster_uid_;
  const std::shared_ptr<Pipeline> pipeline_;
  Guarded<std::map<std::string, api::ObjectPtr>> pending_;  // by UID
  client::Controller queue_;
};

}  // namespace

std::unique_ptr<client::AddOn> make_event_source(client::AddOnContext& context, std::shared_ptr<Pipeline> pipeline) {
  return std::make_unique<EventSource>(context, std::move(pipeline));
}

}  // namespace skerry::telemetry
