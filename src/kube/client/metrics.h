// The metrics of API clients and work queues, under client-go's names.
#pragma once

#include "kube/client/client.h"
#include "lib/base/metric_set.h"

namespace skerry::client {

inline constexpr double kClientRequestBuckets[] = {0.005, 0.025, 0.1, 0.25, 0.5, 1, 2, 4, 8, 15, 30, 60};
inline constexpr MetricSpec kClientRequests{"rest_client_requests_total", "Requests to the API by status code.",
                                            "code,method"};
inline constexpr MetricSpec kClientRequestDuration{"rest_client_request_duration_seconds",
                                                   "Duration of requests to the API.", "verb", kClientRequestBuckets};

// Counts and times the requests of another client.
class MeasuredClient final : public Client {
 public:
  // Both outlive it.
  MeasuredClient(Client& inner, MetricSet& metrics) : inner_(inner), metrics_(metrics) {}

  Result<api::Response> send(api::Request request) override;
  Result<std::unique_ptr<api::Watch>> watch(api::Request request, api::WatchHandler handler) override;
  void on_return(std::weak_ptr<const std::function<void()>> heard) override { inner_.on_return(std::move(heard)); }

 private:
  Client& inner_;
  MetricSet& metrics_;
};

void record_request(MetricSet& metrics, api::Verb verb, const Result<api::Response>& response, double duration_s);

// The workqueue_* series of all Controllers, by their names. Like the log, they belong to the process.
MetricSet& work_queue_metrics();

}  // namespace skerry::client
