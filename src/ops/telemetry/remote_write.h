// The messages of Prometheus remote write 1.0. Pure.
#pragma once

#include <string>
#include <string_view>

#include "lib/base/result.h"
#include "ops/telemetry/signal.h"

namespace skerry::telemetry {

// The labels of a series. Those without a value are left out.
std::string encode_series(const Labels& labels);
void put_sample(Message& request, std::string_view series, double value, int64_t time_ms);
// Tells the backend that the series has ended.
void put_stale_marker(Message& request, std::string_view series, int64_t time_ms);

// Returns a request in which each series has these labels.
Result<std::string> with_labels(std::string_view request, const Labels& forced);

}  // namespace skerry::telemetry
