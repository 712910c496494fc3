#include "app/config/fleet_settings.h"

#include "app/config/hub_settings.h"
#include "app/config/image_settings.h"
#include "app/config/layout_settings.h"
#include "app/config/module_settings.h"
#include "app/config/settings.h"
#include "app/config/site_access_settings.h"
#include "app/node/lifecycle.h"
#include "app/server/fleet_features.h"
#include "control/cluster/datastore.h"
#include "delivery/fleet/hub/key_rotation.h"
#include "delivery/fleet/plan/desk.h"
#include "delivery/fleet/replication/secret_data.h"
#include "delivery/fleet/site/dialer.h"
#include "delivery/fleet/site/registration.h"
#include "delivery/fleet/site/site.h"
#include "embedded/version.h"
#include "kube/auth/tokens.h"
#include "lib/base/strings.h"
#include "lib/base/time_zone.h"
#include "ops/hub_images/hub_end.h"
#include "ops/hub_images/protocol.h"
#include "ops/hub_images/site_end.h"
#include "ops/node_settings/coordinator.h"
#include "ops/status/log_filter.h"
#include "ops/telemetry/relay.h"
#include "ops/telemetry/relay_site.h"
#include "ops/upgrade/turn.h"

namespace skerry::app {
namespace {

constexpr std::string_view kSiteOptionGroup = "Fleet";

bool is_site_option(std::string_view name) {
  return std::ranges::any_of(
      server_options(), [&](const Option& option) { return option.name == name && option.group == kSiteOptionGroup; });
}

Error wrong_for_fleet(const char* setting, const std::string& why) {
  return Error(Reason::kBadRequest, setting + (": " + why));
}

bool is_place_on_earth(const std::string& text) {
  const auto place = json::parse_json("[" + text + "]");
  const auto within = [](const Json& degrees, int most) {
    return degrees.is_number() && std::abs(degrees.get<double>()) <= most;
  };
  return place && place->size() == 2 && within(place->front(), 90) && within(place->back(), 180);
}

Result<fleet::SiteOptions> site_settings(const Options& options) {
  fleet::SiteOptions site{.hub = options.text("hub"),
                          .token = options.text("hub-token"),
                          .proxy = options.text("hub-proxy"),
                          .name = options.text("site-name"),
                          .time_zone = options.text("site-time-zone"),
                          .location = options.text("site-location"),
                          .heartbeat = std::chrono::floor<seconds>(options.duration("hub-heartbeat")),
                          .version = embedded::kVersion};
  if (const auto urls = fleet::parse_hub_urls(site.hub); !urls) return wrong_for_fleet("hub", urls.error().message);
  if (const auto token = auth::JoinToken::parse(site.token);
      !site.token.empty() && (!token || token->ca_hash.empty() || token->user != "site"))
    return wrong_for_fleet("hub-token", "it must be the whole output of `skerry hub token create`: K10...::site:...");
  if (site.name.empty()) site.name = node_name(options);
  if (!is_dns_label(site.name))
    return wrong_for_fleet("site-name", "it must have at most 63 of a-z, 0-9 and '-', not " + in_quotes(site.name));
  if (!site.time_zone.empty() && !is_time_zone(site.time_zone))
    return wrong_for_fleet("site-time-zone",
                           "it must be a time zone such as Europe/Oslo, not " + in_quotes(site.time_zone));
  if (!site.location.empty() && !is_place_on_earth(site.location))
    return wrong_for_fleet("site-location", "it must be latitude and longitude in degrees, such as 59.91,10.75");
  if (site.heartbeat < seconds(1) || site.heartbeat > fleet::kLongestHeartbeat)
    return wrong_for_fleet("hub-heartbeat", "it must be from 1s to 1h");
  site.pod_security =
      TRY(admission::PodSecurityOptions::parse(options.list("pod-security"), options.list("pod-security-exempt")));
  TRY(add_access_from_hub(options, site));
  if (options.flag("site-report-logs")) site.log_filter = status::hide_secrets_in_log;
  add_site_features(options, site);
  return site;
}

fleet::HubOptions hub_settings(const Options& options) {
  fleet::HubOptions hub{options.text("hub-bind-address"), static_cast<uint16_t>(options.number("hub-port"))};
  const std::string path = options.text("gitops-path");
  const bool names_file = path.ends_with(".yaml") || path.ends_with(".yml");
  if (!options.text("gitops").empty()) hub.file = clean_path("./" + path + (names_file ? "" : "/fleet.yaml"));
  hub.shares_store = shares_store(options);
  hub.slot = std::make_shared<client::AddOnSlot<fleet::Hub>>("the hub");
  return hub;
}

hub_images::MirrorSettings image_mirror_settings(const Options& options) {
  hub_images::MirrorSettings settings{options.list("hub-images"), options.list("hub-image-architectures"),
                                      options.text("private-registry"), registry_options(options)};
  if (settings.architectures.empty()) settings.architectures = {"amd64", "arm64", "arm"};
  return settings;
}

// Through these, the routes of the API reach the site while it runs.
struct SiteSlots {
  std::function<Json()> probe_datastore;
  std::shared_ptr<fleet::LiveStatusSlot> live = std::make_shared<fleet::LiveStatusSlot>("the site");
  std::shared_ptr<hub_images::SiteEndSlot> images = std::make_shared<hub_images::SiteEndSlot>("the site");
  telemetry::SiteRelay telemetry = telemetry::make_site_relay();
};

// Flags of a later version are left out.
Result<Options> with_site_flags(Options options, const std::vector<std::string>& flags) {
  std::vector<std::string> args{"--config=/dev/null"};
  for (const std::string& flag : flags)
    if (flag.starts_with("--") && is_site_option(flag.substr(2, flag.find('=') - 2))) args.push_back(flag);
  TRY(options.load(args, {}));
  return options;
}

Result<std::unique_ptr<client::AddOn>> start_site(client::AddOnContext& context, gitops::Sources& sources,
                                                  fleet::SiteOptions site, const SiteSlots& slots) {
  site.live_status = slots.live;
  site.probe_datastore = slots.probe_datastore;
  site.features[hub_images::kFeatureName] = hub_images::site_feature(slots.images);
  site.features[telemetry::kRelayFeature] = slots.telemetry.feature;
  return fleet::make_site(context, sources, std::move(site));
}

// For a server without the site's settings: it runs the site if another server has stored them.
void add_site_of_cluster(const Options& own, AddOnRow& gitops_row, std::vector<gitops::Guest>& guests,
                         const SiteSlots& slots) {
  const std::string server = node_name(own);
  gitops_row.settings_secret = fleet::kRegistrationSecret;
  gitops_row.stored_settings = [server](const api::Object& secret) {
    return join(fleet::stored_site_settings(secret.json(), server), " ");
  };
  guests.push_back(
      [own = std::make_shared<const Options>(own), server, slots](
          client::AddOnContext& context, gitops::Sources& sources) -> Result<std::unique_ptr<client::AddOn>> {
        const Json secret = TRY(fleet::read_or_new(context.client, api::kSecrets, fleet::kRegistrationSecret));
        const std::vector<std::string> flags = fleet::stored_site_settings(secret, server);
        if (flags.empty()) return std::unique_ptr<client::AddOn>();
        const Options options = TRY(with_site_flags(*own, flags));
        return start_site(context, sources, TRY(site_settings(options)), slots);
      });
}

}  // namespace

bool shares_store(const Options& options) {
  return store_kind(cluster_options(options), layout_of(options)) != StoreKind::kSqlite;
}

std::vector<std::string> site_flags(const Options& options) {
  std::vector<std::string> flags;
  if (options.text("hub").empty()) return flags;
  for (const Option& option : server_options()) {
    if (option.group != kSiteOptionGroup || !options.given(option.name)) continue;
    const bool is_list = option.type == OptionType::kList;
    flags.push_back("--" + std::string(option.name) + "=" +
                    (is_list ? join(options.list(option.name), ",") : options.text(option.name)));
  }
  return flags;
}

Status check_fleet_settings(const Options& options) {
  if (!options.has("hub")) return {};
  const bool site = !options.text("hub").empty();
  const bool hub = is_hub(options);
  if (site) TRY(site_settings(options));
  for (const char* setting : {"hub-token", "hub-proxy", "hub-access", "site-name", "site-time-zone", "site-location"})
    if (!site && !options.text(setting).empty()) return wrong_for_fleet(setting, "it needs hub, the hub's URL");
  if ((site || hub) &&
      (options.flag("disable-controller-manager") || std::ranges::count(options.list("disable"), "gitops") > 0))
    return wrong_for_fleet(
        "disable", "hubs and sites need the controllers and GitOps. Do not disable gitops or the controller manager");
  if (!hub) return {};
  if (options.given("enroll")) return wrong_for_fleet("enroll", "a hub cannot enroll. Remove this setting");
  TRY(tpm_authorities(options));
  if (!options.flag("disable-agent")) return wrong_for_fleet("disable-agent", "a hub has no node. Remove this setting");
  if (options.number("hub-port") == 0 || options.number("hub-port") == options.number("https-listen-port"))
    return wrong_for_fleet("hub-port", "it must be a nonzero port that no other setting uses");
  if (const std::string url = options.text("hub-advertise-url"); !url.empty() && url != "none")
    if (const auto urls = fleet::parse_hub_urls(url); !urls || *urls != std::vector{url})
      return wrong_for_fleet("hub-advertise-url", "it must be one URL, such as https://HOST:7443, or none");
  if (!options.text("gitops-age-key-file").empty())
    return wrong_for_fleet("gitops-age-key-file", "a hub decrypts nothing. Set the keys on its sites instead");
  return image_mirror_settings(options).check();
}

void add_fleet(const Options& options, AddOnRow& gitops_row, std::vector<gitops::Guest>& guests,
               const std::function<Json()>& probe_datastore) {
  using Made = Result<std::unique_ptr<client::AddOn>>;
  const SiteSlots slots{probe_datastore};
  gitops_row.routes.push_back(fleet::live_status_route(slots.live));
  gitops_row.routes.push_back(slots.telemetry.route);
  gitops_row.routes.push_back(hub_images::site_route(slots.images, options.has("hub") && !options.text("hub").empty()));
  if (options.has("hub") && !options.text("hub").empty()) {
    gitops_row.at_once = true;
    guests.push_back(
        [site = site_settings(options), slots](client::AddOnContext& context, gitops::Sources& sources) -> Made {
          return start_site(context, sources, TRY(site), slots);
        });
  } else if (options.has("hub") && shares_store(options)) {
    add_site_of_cluster(options, gitops_row, guests, slots);
  }
  if (options.has("hub") && (!options.text("hub").empty() || shares_store(options)))
    gitops_row.kinds.push_back(upgrade::node_settings_gvr());
  if (!is_hub(options)) return;
  gitops_row.at_once = true;
  gitops_row.kinds.push_back(fleet::sites_gvr());
  gitops_row.kinds.push_back(fleet::fleets_gvr());
  const auto desk = std::make_shared<fleet::PlanDesk>(check_settings_in_git);
  gitops_row.routes.push_back({.path = fleet::kPlanPath,
                               .on_leader = true,
                               .serve = [desk](const client::RouteCall& call) { return desk->serve(call); }});
  fleet::HubOptions hub = hub_settings(options);
  gitops_row.routes.push_back(fleet::hub_keys_route(hub.slot));
  add_access_to_sites(hub, gitops_row);
  if (!options.list("hub-images").empty())
    hub.features.push_back(hub_images::hub_feature(image_mirror_settings(options)));
  add_hub_features(options, hub, gitops_row, probe_datastore);
  guests.push_back([desk, hub](client::AddOnContext& context, gitops::Sources& sources) -> Made {
    return desk->attend(TRY(fleet::Hub::make(context, sources, hub)), sources, context.client);
  });
}

}  // namespace skerry::app
