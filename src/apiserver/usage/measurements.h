// Measurements: api::MetricSources for controllers that run in the API server's process.
#pragma once

#include "api/metrics.h"
#include "apiserver/pipeline.h"

namespace skerry::apiserver {

// `pipeline` outlives them.
api::MetricSources metric_sources(Pipeline& pipeline);

}  // namespace skerry::apiserver
