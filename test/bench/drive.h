// Load for a server: the same call again and again, on several connections.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "../bench/http.h"
#include "../harness/cluster.h"

namespace skerry::bench {

constexpr int kPayload = 1024;
inline const std::string kConfigMaps = "/api/v1/namespaces/default/configmaps";
// The flight recorder's pauses, with few other entries.
inline const std::string kQuietTimeline = "/v1-skerry/history/timeline?namespace=kube-public&types=gap";
// With kPayload bytes of data.
std::string config_map(const std::string& name, const std::string& seq);

using Call = std::function<int(Connection&, int64_t n)>;  // gives the status code

// Runs f(connection, n), n = 0, 1, ..., on `connections` threads, for `seconds` or until n reaches `limit`.
// Returns the latencies of all calls. With a rate, calls are due at that many a second, and latency counts from then.
std::vector<double> drive(test::Cluster& c, int connections, double seconds, int64_t limit, const Call& f,
                          double* took = nullptr, double rate = 0);

// <name>_rate, <name>_p50 and <name>_p99.
void report(const std::string& name, const std::vector<double>& latencies, double took);

}  // namespace skerry::bench
