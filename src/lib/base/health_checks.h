// HealthChecks: the named checks behind /healthz, /livez, /readyz and /metrics/slis, in Kubernetes' formats.
//
// Checks are added before anything is served. All other calls are thread-safe.
#pragma once

#include <functional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "lib/base/metric_set.h"
#include "lib/base/result.h"

namespace skerry {

class HealthChecks {
 public:
  struct Check {
    std::string name;
    std::function<Status()> run;
    bool live = false;  // It is part of /livez too.
  };
  // Kubernetes' name for a check, or for a step of the start that the check covers. It has the check's result.
  struct Alias {
    std::string_view name, check;
    // /livez lists a step as passed, as kube-apiserver does during its grace period. Excluding a step does not exclude
    // the check.
    bool startup_step = false;
  };
  struct Request {
    std::string endpoint;  // "healthz", "livez" or "readyz"
    std::string only{};    // The name of one check; empty for all.
    std::vector<std::string> excluded{};
    bool verbose = false;
  };
  struct Response {
    int code = 200;
    std::string body;
  };

  // It begins with the check "ping". `aliases` outlive it.
  explicit HealthChecks(std::span<const Alias> aliases = {});

  void add(Check check) { checks_.push_back(std::move(check)); }
  Response serve(const Request& request);
  // Runs every check once, because no kubelet probes this process and an earlier result may be very old.
  void write(Exposition& out, std::span<const std::string_view> endpoints) const;

 private:
  bool is_excluded(const Check& check, const Request& request) const;
  // The names under which the request lists the check.
  std::vector<std::string> names_of(const Check& check, const Request& request) const;

  const std::span<const Alias> aliases_;
  std::vector<Check> checks_;
  MetricSet results_;
};

}  // namespace skerry
