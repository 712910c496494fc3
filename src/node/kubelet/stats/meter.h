// Meter: what the node measures, when somebody asks for it; it has no timer and no thread. Thread-safe.
#pragma once

#include <string>

#include "lib/base/guarded.h"
#include "lib/base/health_checks.h"
#include "node/common/options.h"
#include "node/kubelet/kubelet_api.h"
#include "node/kubelet/stats/storage.h"
#include "node/sync/mirror.h"

namespace skerry::agent {

class Meter {
 public:
  struct Parts {  // all outlive it
    const AgentOptions& options;
    runtime::Runtime& runtime;
    const Clock& clock;
    FindPod pod;
    std::function<std::vector<Json>()> pods;
    Lookup lookup;
    std::function<Status()> check_housekeeping;
  };
  explicit Meter(Parts parts);

  // See README.md for the paths; NotFound for any other.
  Result<Measured> answer(const std::string& path, const http::Query& query);

 private:
  NodeReading read() const { return read_counters(p_.runtime, p_.clock.now()); }
  // Takes Rates::kShortest where something has not been looked at lately.
  NodeReading read_with_rates();
  Result<Json> published(const http::Query& query);
  Measured health(const std::string& only, const http::Query& query);
  std::string health_series() const;
  std::string kubelet_series() const;
  std::string probe_series() const;

  const Parts p_;
  StorageReader storage_;
  HealthChecks checks_;
  Guarded<Rates> processor_rates_, published_rates_;
};

// Where a pod at that address publishes metrics, by its annotations prometheus.io/{port,path,scheme}. Pure.
Result<std::string> published_at(const Json& pod, const std::string& ip);

}  // namespace skerry::agent
