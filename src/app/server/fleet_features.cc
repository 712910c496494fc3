#include "app/server/fleet_features.h"

#include "app/config/fleet_settings.h"
#include "app/server/alerts_wiring.h"
#include "app/server/inventory_wiring.h"
#include "app/server/telemetry_wiring.h"
#include "app/server/webhook_wiring.h"
#include "delivery/fleet/hub/command_routes.h"
#include "delivery/fleet/site/link_events.h"
#include "delivery/site_secrets/site_secrets.h"
#include "lib/os/user_file.h"
#include "ops/enrollment/facts.h"
#include "ops/enrollment/places.h"
#include "ops/enrollment/routes.h"
#include "ops/enrollment/site_end.h"
#include "ops/node_settings/coordinator.h"
#include "ops/node_settings/store.h"

namespace skerry::app {
namespace {

// What this server would use without the settings from Git and the secret settings, which a new server also gets.
std::string fallback_passphrase(const Options& options) {
  if (options.source("s3-passphrase") != kFromHub) return options.text("s3-passphrase");
  const auto stored = node_settings::SettingsStore(options.text("data-dir")).read();
  return stored ? json::str(stored->assigned, "s3-passphrase") : "";
}

// The assigned s3-passphrase may instead come from another server of the site.
std::string passphrase_of_hub(const Options& options) {
  const auto stored = node_settings::SettingsStore(options.text("data-dir")).read();
  const std::string assigned = stored ? json::str(stored->assigned, "snapshot-passphrase") : "";
  return assigned == options.text("snapshot-passphrase") || assigned == options.text("s3-passphrase") ? assigned : "";
}

}  // namespace

Result<std::string> tpm_authorities(const Options& options) {
  const std::string file = options.text("hub-tpm-ca-file");
  if (file.empty()) return std::string();
  auto pem = os::read_user_bytes(file, 1 << 20);
  if (!pem) return Error(Reason::kBadRequest, "hub-tpm-ca-file: " + pem.error().message);
  if (pem->find("-----BEGIN CERTIFICATE-----") == std::string::npos)
    return Error(Reason::kBadRequest, "hub-tpm-ca-file: " + file + " has no PEM certificate");
  return pem;
}

void add_hub_features(const Options& options, fleet::HubOptions& hub, AddOnRow& row,
                      const std::function<Json()>& probe_datastore) {
  add_hub_alerts(hub, row, probe_datastore);
  add_inventory_to_hub(hub, row);
  add_telemetry_to_hub(options, hub);
  hub.features.push_back(fleet::add_command_routes(row.routes));
  hub.features.emplace_back(make_hub_webhooks);
  hub.features.emplace_back(site_secrets::make_hub_end);
  row.kinds.push_back(enrollment::machines_gvr());
  hub.features.push_back(enrollment::add_enrollment(row.routes, tpm_authorities(options).value_or("")));
}

void add_site_features(const Options& options, fleet::SiteOptions& site) {
  add_inventory_to_site(options, site);
  site.features[site_secrets::kFeatureName] = site_secrets::make_site_end;
  site.features[enrollment::kFeatureName] =
      enrollment::site_feature({shares_store(options), fallback_passphrase(options), passphrase_of_hub(options)});
  site.features["settings"] = node_settings::make_coordinator;
  if (options.has("flight-recorder") && options.flag("flight-recorder"))
    site.features["link-events"] = fleet::make_link_events;
}

}  // namespace skerry::app
