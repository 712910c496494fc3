// The add-on that finds the targets of ServiceMonitors and PodMonitors, has them scraped, and writes their status.
#pragma once

#include <memory>

#include "kube/client/add_on.h"
#include "ops/telemetry/pipeline.h"

namespace skerry::telemetry {

std::unique_ptr<client::AddOn> make_discovery(client::AddOnContext& context, std::shared_ptr<Pipeline> pipeline);

}  // namespace skerry::telemetry
