// The settings of telemetry, and the pipeline that a machine's node and its server share.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "app/config/options.h"
#include "ops/telemetry/pipeline.h"

namespace skerry::app {

// Nothing if no backend is set.
Result<std::optional<telemetry::Settings>> telemetry_settings(const Options& options);

// Returns the pipeline that is open for this data directory, if there is one. The settings have a backend, and `clock`
// outlives the result. `server_in_use` is null on a server. Thread-safe.
Result<std::shared_ptr<telemetry::Pipeline>> open_telemetry(const Options& options, const Clock& clock,
                                                            std::function<std::string()> server_in_use = nullptr);

}  // namespace skerry::app
