#include "app/node/node_telemetry.h"

#include "app/config/cluster_ranges.h"
#include "app/config/telemetry_settings.h"

namespace skerry::app {

Result<std::unique_ptr<telemetry::NodeSources>> make_node_telemetry(const Options& options, const NodeConfig& config,
                                                                    agent::NodeCore& core, agent::KubeletApi& kubelet) {
  if (!TRY(telemetry_settings(options))) return std::unique_ptr<telemetry::NodeSources>();
  auto pipeline = TRY(open_telemetry(options, core.clock(), config.server_in_use));
  return std::make_unique<telemetry::NodeSources>(telemetry::NodeSources::Parts{
      std::move(pipeline), config.name, core.options().log_dir, any_address(config.identity.cluster),
      core.mirror().source(api::kPods), core.runtime(), kubelet, core.clock(),
      [&status = core.status()](std::string fault) { status.set_telemetry_fault(std::move(fault)); }});
}

}  // namespace skerry::app
