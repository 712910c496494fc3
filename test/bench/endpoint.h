// An HTTPS server in a network namespace, and load for it. It need not be Skerry.
#pragma once

#include <string>
#include <vector>

#include "../bench/drive.h"
#include "../bench/http.h"

namespace skerry::bench {

struct Endpoint {
  std::string netns;
  Target target;
};

// As drive() for a cluster.
std::vector<double> drive(const Endpoint& endpoint, int connections, double seconds, int64_t limit, const Call& f,
                          double* took = nullptr, double rate = 0);

}  // namespace skerry::bench
