// Traffic: how Skerry's Ingress is told to divide and copy requests, and what it tells of them
// (docs/networking/ingress.md).
#pragma once

#include <array>
#include <optional>

#include "kube/api/metrics.h"

namespace skerry::api {

// On an Ingress, or on its canary: requests for its paths are also sent to this Service of its namespace, "name" (the
// same port as the path's) or "name:port", whose answers are counted and dropped. Percent: 0 to 100, by default 100.
inline constexpr char kMirrorService[] = "skerry.io/mirror-service", kMirrorPercent[] = "skerry.io/mirror-percent";
inline constexpr char kMirrorMatch[] = "skerry.io/mirror-match";  // only where it is found in "METHOD PATH"

// The requests that were led, or copied, to one Service.
struct RequestCounts {
  static constexpr std::array<int, 15> kWithinMs{1,   2,   5,    10,   25,   50,    100,  250,
                                                 500, 750, 1000, 2500, 5000, 10000, 60000};

  std::array<int64_t, 5> by_class{};                // 1xx to 5xx; where no pod answered, 5xx
  std::array<int64_t, kWithinMs.size()> by_time{};  // until the answer began; the last has all that took longer, too
  // Of requests and relayed connections: how many are open now, and whether any has begun in the window.
  int64_t open = 0;
  bool was_used = false;

  void add(int status, std::chrono::nanoseconds took);
  void add(const RequestCounts& more);
  int64_t total() const;
  // None of these without requests.
  std::optional<double> success_rate() const;            // 0 to 1: all but 5xx
  std::optional<double> latency_ms(double share) const;  // 0.99: the 99th percentile, interpolated as Prometheus does

  Json json() const;
  static RequestCounts from_json(const Json& counts);
};

inline constexpr char kRequestsPath[] = "/stats/requests";  // of a node: ?service=NAMESPACE/NAME&seconds=60
inline constexpr std::chrono::seconds kLongestRequestWindow{600};

// Those of the last `window`, on all these nodes together. Waits for the network. Nodes that do not answer are left
// out; it fails if none does.
Result<RequestCounts> gather_requests(const MetricSources& sources, const std::vector<std::string>& nodes,
                                      const std::string& ns, const std::string& service, std::chrono::seconds window,
                                      bool needs_all = false);

}  // namespace skerry::api
