#include "kube/client/metrics.h"

#include "kube/client/request_url.h"

namespace skerry::client {

void record_request(MetricSet& metrics, api::Verb verb, const Result<api::Response>& response, double duration_s) {
  const std::string_view method = request_method(verb);
  metrics.count(kClientRequests, {std::to_string(response ? response->code : response.error().http_code()), method});
  metrics.observe(kClientRequestDuration, {method}, duration_s);
}

Result<api::Response> MeasuredClient::send(api::Request request) {
  const Stopwatch stopwatch;
  const api::Verb verb = request.verb;
  auto response = inner_.send(std::move(request));
  record_request(metrics_, verb, response, stopwatch.elapsed_s());
  return response;
}

Result<std::unique_ptr<api::Watch>> MeasuredClient::watch(api::Request request, api::WatchHandler handler) {
  auto watch = inner_.watch(std::move(request), std::move(handler));
  metrics_.count(kClientRequests, {std::to_string(watch ? 200 : watch.error().http_code()), "GET"});
  return watch;
}

MetricSet& work_queue_metrics() {
  static auto* const metrics = new MetricSet;  // Never destroyed: a thread may still reconcile while the process exits.
  return *metrics;
}

}  // namespace skerry::client
