// The OTLP/HTTP endpoint for a node's own pods. It answers 200 only when the data is on disk.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "lib/base/ip_address.h"
#include "lib/http/server.h"
#include "ops/telemetry/pipeline.h"

namespace skerry::telemetry {

// The attributes of the pod at that address, if it runs on this node. Any thread.
using FindSender = std::function<std::optional<Labels>(const IpAddress&)>;

// The pipeline outlives the result, which is not started yet.
std::unique_ptr<http::Server> make_receiver(Pipeline& pipeline, std::string address, const std::string& node,
                                            FindSender find_sender);

}  // namespace skerry::telemetry
