// Providers: takes measurements, from Prometheus, the web, Jobs, and the Ingress' own counts. Thread-safe.
//
// The server asks on a tenant's behalf, and stands where his pods do not. So a URL leads to the pods of a Service, or
// to a host that the namespace's annotation names, and nowhere else; redirects are not followed.
#pragma once

#include <optional>
#include <set>

#include "base/guarded.h"
#include "client/add_on.h"
#include "http/client.h"
#include "rollouts/metric.h"

namespace skerry::rollouts {

inline constexpr char kAnalysisHosts[] = "skerry.io/analysis-hosts";

// Pure. The numbers of a vector, or the one of a scalar.
Result<Json> prometheus_result(std::string_view answer);
// Pure. Namespace and name of the Service that a pod in `ns` would mean by this host.
std::optional<std::pair<std::string, std::string>> service_of_host(const std::string& host, const std::string& ns);
// Pure. What a metric of the providers prometheus and web asks.
Result<http::ClientRequest> request_of(const Metric& metric);

class Providers {
 public:
  explicit Providers(client::AddOnContext& context) : context_(context) {}

  // Waits for the network. The phase is Running until a Job has ended; `id` tells the run's measurements apart.
  Measurement measure(const api::Meta& run, const Metric& metric, const std::string& id);
  // Removes the Jobs beyond the last few; `ended`: and those that still run.
  Status tidy_jobs(const api::Meta& run, bool ended);
  // Ends the waits, now and from now on.
  void stop();

 private:
  Result<Measurement> run_job(const api::Meta& run, const Metric& metric, const std::string& id);
  Result<Json> count_requests(const std::string& ns, const Metric& metric);
  Result<Json> ask(const std::string& ns, const Metric& metric);
  Result<http::ClientResponse> send(const std::string& ns, http::ClientRequest request, bool insecure);

  client::AddOnContext& context_;
  struct Calls {
    std::set<http::Client*> open;
    bool stopped = false;
  };
  Guarded<Calls> calls_;
};

}  // namespace skerry::rollouts
