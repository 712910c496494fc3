// Meter: what the node measures, when somebody asks for it; it has no timer and no thread. Thread-safe.
#pragma once

#include <string>

#include "agent/kubelet_api.h"
#include "agent/options.h"
#include "agent/stats/storage.h"
#include "base/guarded.h"

namespace skerry::agent {

class Meter {
 public:
  struct Parts {  // all outlive it
    const AgentOptions& options;
    runtime::Runtime& runtime;
    const Clock& clock;
    FindPod pod;
  };
  explicit Meter(Parts parts) : p_(std::move(parts)), storage_(p_.options, p_.runtime, p_.clock) {}

  // See README.md for the paths; NotFound for any other.
  Result<Measured> answer(const std::string& path, const http::Query& query);

 private:
  NodeReading read() const { return read_counters(p_.runtime, p_.clock.now()); }
  // Takes Rates::kShortest where something has not been looked at lately.
  NodeReading read_with_rates();
  Result<Json> published(const http::Query& query);

  const Parts p_;
  StorageReader storage_;
  Guarded<Rates> processor_rates_, published_rates_;
};

// Where a pod at that address publishes metrics, by its annotations prometheus.io/{port,path,scheme}. Pure.
Result<std::string> published_at(const Json& pod, const std::string& ip);

}  // namespace skerry::agent
