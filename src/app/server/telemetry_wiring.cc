#include "app/server/telemetry_wiring.h"

#include "app/config/telemetry_settings.h"
#include "ops/telemetry/discovery.h"
#include "ops/telemetry/event_source.h"
#include "ops/telemetry/monitor.h"
#include "ops/telemetry/relay_hub.h"

namespace skerry::app {

void add_telemetry_rows(const Options& options, std::vector<AddOnRow>& rows) {
  // check_settings has reported what is wrong.
  const auto settings = telemetry_settings(options).value_or(std::nullopt);
  if (!settings) return;
  const auto with_pipeline = [own = std::make_shared<const Options>(options)](auto make) {
    return [own, make](client::AddOnContext& context) -> Result<std::unique_ptr<client::AddOn>> {
      return make(context, TRY(open_telemetry(*own, context.clock)));
    };
  };
  if (settings->sources.contains("events"))
    rows.push_back({.name = "telemetry", .at_once = true, .make = with_pipeline(telemetry::make_event_source)});
  if (settings->sources.contains("monitors"))
    rows.push_back({.name = "telemetry",
                    .kinds = {telemetry::service_monitors_gvr(), telemetry::pod_monitors_gvr()},
                    .make = with_pipeline(telemetry::make_discovery),
                    .any_definition = true});
}

void add_telemetry_to_hub(const Options& options, fleet::HubOptions& hub) {
  if (const auto settings = telemetry_settings(options).value_or(std::nullopt))
    hub.features.push_back(telemetry::make_hub_relay(settings->otlp, settings->remote_write));
}

}  // namespace skerry::app
