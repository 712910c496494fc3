#include "app/commands/migrate_settings.h"

#include "app/commands/migrate_service.h"
#include "app/config/options.h"
#include "app/config/settings.h"
#include "app/node/lifecycle.h"
#include "kube/api/node.h"
#include "kube/auth/certificates.h"
#include "lib/base/strings.h"
#include "lib/os/files.h"
#include "ops/support/scrubber.h"

namespace skerry::app {
namespace {

struct K3sLocations {
  std::string config, data_dir;
};

// The translation skips these two settings, so here k3s's files and variables are loaded as if they were Skerry's.
K3sLocations find_k3s_locations(Service service) {
  const std::string named = service.environment["K3S_CONFIG_FILE"];
  Options options(all_options());
  options.forgive_files();
  const std::string config = named.empty() ? kK3sConfigFile : named;
  const std::map<std::string, std::string> environment{{"SKERRY_CONFIG_FILE", config},
                                                       {"SKERRY_DATA_DIR", service.environment["K3S_DATA_DIR"]}};
  // The translation reports the errors.
  if (!options.load(service.args, environment)) (void)options.load({}, environment);
  return {options.given("config") ? options.text("config") : config,
          options.given("data-dir") ? options.text("data-dir") : "/var/lib/rancher/k3s"};
}

void note_k3s_file_errors(const Options& options, const std::string& config, migrate::HostSettings& settings) {
  constexpr std::string_view kUnreadable = "cannot read configuration file ";
  for (const std::string& errors : options.file_errors())
    for (const std::string_view error : split(errors, '\n')) {
      if (error.starts_with(kUnreadable))
        settings.unread[std::string(error.substr(kUnreadable.size()))] = "The file could not be read.";
      else settings.refused.emplace_back(error);
    }
  if (const auto names = os::list_directory(config + ".d"); !names && !names.error().is(Reason::kNotFound))
    settings.unread[config + ".d"] = names.error().message;
}

void check_translated_k3s_settings(const Options& options, migrate::HostSettings& settings) {
  if (const Status valid = check_settings(options); !valid) {
    // What was not read may complete the settings.
    if (settings.unread.empty()) settings.refused.push_back(valid.error().message);
    else settings.unread["settings"] = valid.error().message;
  }
  settings.has_external_datastore = options.has("datastore-endpoint") && !options.text("datastore-endpoint").empty();
  settings.has_node = !options.flag("disable-agent");
  if (!settings.has_node) return;
  // The certificate has the name with the suffix of with-node-id, and whatever the host's name was at the last start.
  const auto kubelet =
      auth::parse_certificate(os::read_file(settings.k3s_dir + "/agent/client-kubelet.crt").value_or(""));
  if (kubelet) settings.node_name = api::node_of_user(kubelet->common_name);
  if (settings.node_name.empty() && settings.unread.empty()) settings.node_name = node_name(options);
}

// The settings about k3s's datastore do not apply to Skerry's.
Json given_settings(const Options& options) {
  Json given = Json::object();
  for (const Option& option : all_options()) {
    const std::string name(option.name);
    if (!options.has(name) || !options.given(name) || name == "config" || name == "data-dir" ||
        name == "snapshot-dir" || name.starts_with("datastore-") || name.starts_with("cluster-reset"))
      continue;
    if (option.type == OptionType::kList) given[name] = options.list(name);
    else if (option.type == OptionType::kBool) given[name] = options.flag(name);
    else if (option.type == OptionType::kInt) given[name] = options.number(name);
    else given[name] = options.text(name);
  }
  return given;
}

// A message may quote a value that was given in the wrong place.
void hide_k3s_secrets(const Options& options, const Service& service, migrate::HostSettings& settings) {
  support::Scrubber scrubber;
  for (const Option& option : all_options())
    if (option.type == OptionType::kString && support::names_a_secret(option.name))
      scrubber.learn(options.text(option.name));
  for (const auto& [name, value] : service.environment)
    if (support::names_a_secret(name)) scrubber.learn(value);
  for (std::string& text : settings.ignored) text = scrubber.scrub(text);
  for (std::string& text : settings.refused) text = scrubber.scrub(text);
  for (auto& [path, why] : settings.unread) why = scrubber.scrub(why);
}

}  // namespace

K3sSetup read_k3s_setup(const std::string& k3s_dir, const std::string& skerry_dir) {
  constexpr const char* kNoOwnConfig = "/dev/null";
  migrate::HostSettings settings{.skerry_dir = skerry_dir};
  const Service unit = read_k3s_service(settings);
  Service service = unit;
  const K3sLocations locations = find_k3s_locations(service);
  settings.k3s_dir = k3s_dir.empty() ? locations.data_dir : k3s_dir;
  settings.is_server = service.command.empty() ? os::exists(settings.k3s_dir + "/server") : service.command == "server";

  service.environment["K3S_CONFIG_FILE"] = locations.config;
  service.args.insert(service.args.end(), {"--config", kNoOwnConfig, "--data-dir", skerry_dir});
  Options options(settings.is_server ? server_options() : agent_options());
  options.forgive_files();
  const Status loaded = options.load(service.args, service.environment);
  note_k3s_file_errors(options, locations.config, settings);
  if (loaded) {
    check_translated_k3s_settings(options, settings);
    settings.translated = given_settings(options);
  } else {
    settings.refused.push_back(loaded.error().message);
    settings.unread["settings"] = "The settings after an invalid flag or variable were not read.";
  }
  settings.ignored = options.warnings();
  for (const std::string& file : options.files())
    if (file != kNoOwnConfig) settings.sources.push_back(file);
  hide_k3s_secrets(options, service, settings);
  return {unit, settings};
}

}  // namespace skerry::app
