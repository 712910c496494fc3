// The add-on that puts the cluster's Events into the queue as log records. A mark of the queue has the last revision.
#pragma once

#include <memory>

#include "kube/client/add_on.h"
#include "ops/telemetry/pipeline.h"

namespace skerry::telemetry {

std::unique_ptr<client::AddOn> make_event_source(client::AddOnContext& context, std::shared_ptr<Pipeline> pipeline);

}  // namespace skerry::telemetry
