#include "app/config/telemetry_settings.h"

#include <algorithm>

#include "app/commands/own_server.h"
#include "app/config/layout_settings.h"
#include "app/config/uplink_account.h"
#include "app/config/uplink_settings.h"
#include "kube/api/quantity.h"
#include "lib/base/strings.h"
#include "lib/http/dial.h"
#include "ops/telemetry/relabel.h"

namespace skerry::app {
namespace {

constexpr int64_t kSmallestTelemetryQueue = 4 << 20;
const std::vector<std::string> kOtlpSources{"logs", "events", "otlp"};
const std::vector<std::string> kSampleSources{"monitors", "resource", "cadvisor", "kubelet", "probes"};
const std::vector<std::string> kDefaultSources{"logs", "events", "otlp", "monitors", "resource"};

Error bad_telemetry_setting(const std::string& name, const std::string& why) {
  return {Reason::kBadRequest, "telemetry-" + name + ": " + why};
}

Result<telemetry::Endpoint> telemetry_endpoint(const Options& options, const std::string& backend) {
  telemetry::Endpoint endpoint{options.text("telemetry-" + backend + "-url"),
                               options.text("telemetry-" + backend + "-headers-file")};
  if (endpoint.url.empty()) return endpoint;
  if (endpoint.url == telemetry::kThroughHub) {
    if (options.has("hub-port")) return bad_telemetry_setting(backend + "-url", "a hub needs the URL of a backend");
    return endpoint;
  }
  const auto url = http::parse_url(endpoint.url);
  if (!url) return bad_telemetry_setting(backend + "-url", "it must be an http:// or https:// URL, or `hub`");
  for (const telemetry::Signal signal :
       {telemetry::Signal::kLogs, telemetry::Signal::kTraces, telemetry::Signal::kMetrics})
    if (backend == "otlp" && url->target.ends_with(otlp_path(signal)))
      return bad_telemetry_setting("otlp-url", "leave out " + otlp_path(signal) + ", which Skerry appends");
  return endpoint;
}

Status read_sources(const Options& options, telemetry::Settings& settings) {
  for (const std::string& source :
       options.given("telemetry-collect") ? options.list("telemetry-collect") : kDefaultSources) {
    const bool is_otlp = std::ranges::count(kOtlpSources, source) > 0;
    if (!is_otlp && std::ranges::count(kSampleSources, source) == 0)
      return bad_telemetry_setting("collect", in_quotes(source) + " is not one of " + join(kOtlpSources, ", ") + ", " +
                                                  join(kSampleSources, ", "));
    if (!(is_otlp ? settings.otlp : settings.remote_write).url.empty()) settings.sources.insert(source);
  }
  return {};
}

// Pulls, upgrades and remote access wait when the budget is used up, so telemetry stops at four fifths of it. Alerts
// may take another tenth.
Result<telemetry::UplinkLimits> telemetry_limits(const Options& options, const Clock& clock) {
  agent::UplinkTerms terms = TRY(uplink_terms(options));
  if (!terms.budget && !terms.hours) return telemetry::UplinkLimits();
  const auto account = open_uplink_account(std::move(terms), layout_of(options), clock, nullptr);
  const auto may_send = [account] {
    const std::optional<agent::ByteBudget>& budget = account->terms().budget;
    return !account->wait() && (!budget || account->used() < budget->bytes / 5 * 4);
  };
  const auto count = [account](uint64_t bytes) {
    account->count(bytes);
    account->keep();
  };
  telemetry::UplinkLimits limits{may_send, count};
  if (const std::optional<agent::ByteBudget>& budget = account->terms().budget) {
    const std::chrono::sys_days begin = budget->begin(clock.now());
    limits.alert_bytes_per_day = budget->bytes / 10 / static_cast<uint64_t>((budget->end(begin) - begin).count());
  }
  return limits;
}

telemetry::FindServer telemetry_server(const Options& options, std::function<std::string()> server_in_use) {
  return [options, server_in_use = std::move(server_in_use)]() -> Result<telemetry::ApiServer> {
    const Layout layout = layout_of(options);
    const client::RemoteOptions remote =
        TRY(server_in_use ? way_to_server(options, layout, "agent") : own_server(options, layout));
    return telemetry::ApiServer{server_in_use ? server_in_use() : remote.server, remote.tls};
  };
}

}  // namespace

Result<std::optional<telemetry::Settings>> telemetry_settings(const Options& options) {
  using Wanted = std::optional<telemetry::Settings>;
  if (!options.has("telemetry-otlp-url")) return Wanted();
  telemetry::Settings settings{.directory = options.text("data-dir") + "/telemetry",
                               .send_interval = options.duration("telemetry-send-interval"),
                               .scrape_interval = options.duration("telemetry-scrape-interval"),
                               .otlp_port = static_cast<uint16_t>(options.number("telemetry-otlp-port"))};
  settings.otlp = TRY(telemetry_endpoint(options, "otlp"));
  settings.remote_write = TRY(telemetry_endpoint(options, "remote-write"));
  TRY(read_sources(options, settings));
  const auto size = api::Quantity::parse(options.text("telemetry-queue-size"));
  if (!size || size->value() < kSmallestTelemetryQueue)
    return bad_telemetry_setting("queue-size", "it must be at least 4Mi");
  settings.queue_bytes = static_cast<uint64_t>(size->value());
  if (settings.send_interval < seconds(1)) return bad_telemetry_setting("send-interval", "it must be at least 1s");
  if (settings.scrape_interval < seconds(1)) return bad_telemetry_setting("scrape-interval", "it must be at least 1s");
  if (settings.otlp_port == 0) settings.sources.erase("otlp");
  for (const std::string& label : options.list("telemetry-label")) {
    const size_t equals = label.find('=');
    if (equals == std::string::npos || !telemetry::is_label_name(label.substr(0, equals)) || label.starts_with("__"))
      return bad_telemetry_setting(
          "label", in_quotes(label) + " is not NAME=VALUE with a name of letters, digits and underscores");
    settings.labels[label.substr(0, equals)] = label.substr(equals + 1);
  }
  return settings.otlp.url.empty() && settings.remote_write.url.empty() ? Wanted() : Wanted(std::move(settings));
}

Result<std::shared_ptr<telemetry::Pipeline>> open_telemetry(const Options& options, const Clock& clock,
                                                            std::function<std::string()> server_in_use) {
  static Guarded<std::map<std::string, std::shared_ptr<telemetry::Pipeline>>> open_pipelines;
  telemetry::Settings settings = TRY(telemetry_settings(options)).value_or(telemetry::Settings());
  settings.find_server = telemetry_server(options, std::move(server_in_use));
  const telemetry::UplinkLimits limits = TRY(telemetry_limits(options, clock));
  auto pipelines = open_pipelines.lock();
  std::shared_ptr<telemetry::Pipeline>& pipeline = (*pipelines)[settings.directory];
  if (!pipeline) pipeline = std::make_shared<telemetry::Pipeline>(settings, limits, clock);
  // The last user closes it under the lock, so that no second queue opens on its files meanwhile.
  auto release = [directory = settings.directory, held = pipeline](telemetry::Pipeline*) mutable {
    auto all = open_pipelines.lock();
    held.reset();
    if (all->at(directory).use_count() == 1) all->erase(directory);
  };
  return std::shared_ptr<telemetry::Pipeline>(pipeline.get(), std::move(release));
}

}  // namespace skerry::app
