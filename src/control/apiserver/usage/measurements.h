// Measurements: api::MetricSources for controllers that run in the API server's process.
#pragma once

#include "control/apiserver/pipeline.h"
#include "kube/api/metrics.h"

namespace skerry::apiserver {

// `pipeline` outlives them.
api::MetricSources metric_sources(Pipeline& pipeline);

}  // namespace skerry::apiserver
