#include "control/apiserver/metrics.h"

#include <algorithm>

#include "kube/api/api_service.h"

namespace skerry::apiserver {
namespace {

constexpr double kRequestBuckets[] = {0.005, 0.025, 0.05, 0.1, 0.2, 0.4, 0.6, 0.8, 1,  1.25, 1.5, 2,
                                      3,     4,     5,    6,   8,   10,  15,  20,  30, 45,   60};
constexpr double kCertificateBuckets[] = {0,      1800,   3600,   7200,    21600,   43200,    86400,
                                          172800, 345600, 604800, 2592000, 7776000, 15552000, 31104000};

// The limits matter only where CRDs with ever new names come and go: all label values are from the catalog.
constexpr size_t kMaxRequestCounters = 20'000, kMaxRequestHistograms = 2000;

constexpr MetricSpec kRequestTotal{"apiserver_request_total",
                                   "Requests by verb, resource and HTTP response code.",
                                   "code,component,dry_run,group,resource,scope,subresource,verb,version",
                                   {},
                                   kMaxRequestCounters};
constexpr MetricSpec kRequestDuration{"apiserver_request_duration_seconds", "Response latency by verb and resource.",
                                      "component,dry_run,group,resource,scope,subresource,verb,version",
                                      kRequestBuckets, kMaxRequestHistograms};
constexpr MetricSpec kRequestSliDuration{"apiserver_request_sli_duration_seconds",
                                         "Response latency without the time in admission webhooks.",
                                         "component,group,resource,scope,subresource,verb,version",
                                         std::span(kRequestBuckets).subspan(2), kMaxRequestHistograms};
constexpr MetricSpec kRequestTerminations{"apiserver_request_terminations_total",
                                          "Requests that the server refused to protect itself.",
                                          "code,component,group,resource,scope,subresource,verb,version"};
constexpr MetricSpec kClientCertificateExpiration{"apiserver_client_certificate_expiration_seconds",
                                                  "Remaining lifetime of the client certificates of requests.", "",
                                                  kCertificateBuckets};

bool is_available(const api::Object& api_service) {
  const Json object = api_service.json();
  return std::ranges::any_of(json::list_of(json::find(object, "status"), "conditions"), [](const Json& condition) {
    return json::str(condition, "type") == "Available" && json::str(condition, "status") == "True";
  });
}

}  // namespace

// Prometheus misses the first event of a series that appears anew, so that of a weekly job must not expire.
void Metrics::expire_series() {
  constexpr std::chrono::days kMinIdleTime{8};
  const MonoTime now = clock_.mono();
  if (MonoTime due = next_expiry_; now >= due && next_expiry_.compare_exchange_strong(due, now + kMinIdleTime))
    series_.remove_idle_series();
}

void Metrics::count(const RequestLabels& l, int code, std::optional<RequestTime> time) {
  expire_series();
  // A PodDisruptionBudget refuses an eviction with the same code.
  if (code == 429 && l.subresource != "eviction")
    series_.count(kRequestTerminations,
                  {"429", "apiserver", l.group, l.resource, l.scope, l.subresource, l.verb, l.version});
  if (l.resource.empty()) return;
  if (code == 429) ++rejected_;
  series_.count(kRequestTotal, {std::to_string(code), "apiserver", "", l.group, l.resource, l.scope, l.subresource,
                                l.verb, l.version});
  // A client without rights could otherwise create the histograms of every resource and verb.
  if (!time || code == 401 || code == 403 || l.verb == "WATCH" || l.verb == "CONNECT") return;
  series_.observe(kRequestDuration, {"apiserver", "", l.group, l.resource, l.scope, l.subresource, l.verb, l.version},
                  time->total_s);
  series_.observe(kRequestSliDuration, {"apiserver", l.group, l.resource, l.scope, l.subresource, l.verb, l.version},
                  std::max(0.0, time->total_s - time->webhooks_s));
}

void Metrics::record_client_certificate(double remaining_s) {
  series_.observe(kClientCertificateExpiration, {}, remaining_s);
}

void Metrics::write(Exposition& out) {
  series_.initialize(kRequestTerminations, {"429", "apiserver", "", "", "", "", "", ""});
  series_.initialize(kClientCertificateExpiration);
  series_.write(out);
  out.add("apiserver_current_inflight_requests", {{"request_kind", "readOnly"}}, reading.load());
  out.add("apiserver_current_inflight_requests", {{"request_kind", "mutating"}}, writing.load());
  out.add("apiserver_longrunning_requests", {{"verb", "WATCH"}}, watching.load());
  out.add("apiserver_longrunning_requests", {{"verb", "CONNECT"}}, streaming.load());
  out.add("apiserver_flowcontrol_rejected_requests_total", {{"reason", "concurrency-limit"}}, rejected_.load());
}

void write_storage_metrics(Exposition& out, const registry::Registry& registry, const api::Catalog& catalog) {
  for (const auto& row : catalog.collections()) {
    const api::Gvr gvr = row->gvr();
    const auto count = registry.count(gvr);
    out.add("apiserver_storage_objects", {{"resource", row->group_resource()}}, count);
    out.add("apiserver_resource_objects", {{"group", gvr.group}, {"resource", gvr.resource}}, count);
  }
  for (const auto& api_service : registry.objects(api::kApiServices))
    out.add("aggregator_unavailable_apiservice", {{"name", api_service->meta().name}},
            is_available(*api_service) ? 0 : 1);
}

}  // namespace skerry::apiserver
