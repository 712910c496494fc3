// The triggers `cron`, `prometheus`, `cpu` and `memory`: their settings and their values. Pure.
#pragma once

#include "control/keda/spec.h"

namespace skerry::keda {

// An entry of spec.triggers. Invalid, with a message that begins with the field.
Result<Trigger> parse_trigger(const Json& entry, size_t index, const std::string& scaled_object);

// Its replicas between a start and the next end, and otherwise 0.
double cron_value(const CronTrigger& cron, WallTime now);

Result<double> prometheus_value(const PrometheusTrigger& prometheus, const http::ClientResponse& answer);

}  // namespace skerry::keda
