// Providers: takes measurements, from Prometheus, the web, Jobs, and the Ingress' own counts. Thread-safe.
//
// Where a URL may lead is decided by kube/client/tenant_calls.h. Redirects are not followed.
#pragma once

#include <atomic>

#include "delivery/rollouts/metric.h"
#include "kube/client/add_on.h"
#include "lib/http/client.h"

namespace skerry::rollouts {

inline constexpr int64_t kLongestCallSeconds = 60;

// Pure. What a metric of the providers prometheus and web asks.
Result<http::ClientRequest> request_of(const Metric& metric);

class Providers {
 public:
  explicit Providers(client::AddOnContext& context) : context_(context) {}

  // Waits for the network. The phase is Running until a Job has ended; `id` tells the run's measurements apart.
  // `by_tenant`: a tenant may have chosen the metric's URL.
  Measurement measure(const api::Meta& run, const Metric& metric, const std::string& id, bool by_tenant);
  // Removes the Jobs beyond the last few; `ended`: and those that still run.
  Status tidy_jobs(const api::Meta& run, bool ended);
  // Ends the waits, now and from now on.
  void stop() { stopped_ = true; }

 private:
  Result<Measurement> run_job(const api::Meta& run, const Metric& metric, const std::string& id);
  Result<Json> count_requests(const std::string& ns, const Metric& metric);
  Result<Json> ask(const std::string& ns, const Metric& metric, bool by_tenant);

  client::AddOnContext& context_;
  std::atomic<bool> stopped_{false};
};

}  // namespace skerry::rollouts
