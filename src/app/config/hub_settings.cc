#include "app/config/hub_settings.h"

#include <algorithm>

#include "app/config/settings.h"
#include "app/node/upgrading.h"
#include "lib/base/similar.h"
#include "lib/base/strings.h"
#include "lib/http/proxy_rules.h"

namespace skerry::app {
namespace {

// They decide which machine and cluster this is, discard data, or act only at a registration with a token.
constexpr std::string_view kLocalSettings[] = {
    "accept-data-loss", "agent-token",   "cluster-reset", "config",         "data-dir",  "datastore", "disable-agent",
    "enroll",           "hub-ca-hash",   "hub-token",     "instance",       "node-name", "replace",   "run-dir",
    "server",           "site-location", "site-name",     "site-time-zone", "token",     "tpm"};
// A change would cut other nodes off, could not be undone, or would have no effect.
constexpr std::string_view kFixedSettings[] = {"advertise-address",
                                               "bind-address",
                                               "cluster-cidr",
                                               "cluster-dns",
                                               "cluster-domain",
                                               "cni-conf-dir",
                                               "encryption-provider-config",
                                               "flannel-backend",
                                               "https-listen-port",
                                               "kubelet-dir",
                                               "log-dir",
                                               "node-cidr-mask-size",
                                               "node-label",
                                               "node-taint",
                                               "peer-port",
                                               "service-cidr"};

bool begins_with_one_of(std::string_view name, std::span<const std::string_view> prefixes) {
  return std::ranges::any_of(prefixes, [&](std::string_view prefix) { return name.starts_with(prefix); });
}

std::vector<Option> options_of_role(const std::string& role) {
  return role == "agent" ? agent_options() : server_options();
}

bool has_same_value(const Option& option, const Options& one, const Options& other) {
  if (option.type == OptionType::kBool) return one.flag(option.name) == other.flag(option.name);
  return option.type == OptionType::kList ? one.list(option.name) == other.list(option.name)
                                          : one.text(option.name) == other.text(option.name);
}

Status check_names_from_hub(const Json& settings) {
  std::vector<std::string_view> known;
  for (const Option& option : all_options()) known.push_back(option.name);
  for (const auto& setting : settings.items()) {
    const std::string& name = setting.key();
    if (std::ranges::count(known, name) == 0)
      return Error(Reason::kInvalid, "unknown setting " + in_quotes(name) + did_you_mean(name, known));
    if (begins_with_one_of(name, kLocalSettings)) return Error(Reason::kInvalid, name + " cannot be set from the hub");
  }
  return {};
}

// The machine's own settings win, so another value from the hub would silently have no effect.
Status check_not_overridden(const std::string& role, const Options& effective, const Json& wanted) {
  Options alone(options_of_role(role));
  alone.use_hub_settings(json::dump(wanted));
  TRY(alone.load({"--config=/dev/null"}, {}));
  for (const Option& option : options_of_role(role))
    if (wanted.contains(option.name) && !has_same_value(option, effective, alone))
      return Error(Reason::kConflict, std::string(option.name) + " has another value on this machine, from " +
                                          effective.source(option.name));
  return {};
}

}  // namespace

Invocation Invocation::of_process() {
  const std::vector<std::string> words = own_command_line();
  return {words.at(1), {words.begin() + 2, words.end()}};
}

Invocation Invocation::as(const std::string& other_role) const {
  Invocation other{other_role};
  for (size_t i = 0; i < args.size(); ++i) {
    std::vector<std::string> flag{args[i]};
    if (i + 1 < args.size() && (!args[i + 1].starts_with('-') || !Options(options_of_role(role)).check_flags(flag)))
      flag.push_back(args[++i]);
    if (Options(options_of_role(other_role)).check_flags(flag))
      other.args.insert(other.args.end(), flag.begin(), flag.end());
  }
  return other;
}

Result<Options> Invocation::load(const Json& from_hub) const {
  Options options(options_of_role(role));
  options.use_hub_settings(json::dump(from_hub));
  TRY(options.load(args, process_environment()));
  return options;
}

bool is_fixed_setting(std::string_view name) { return begins_with_one_of(name, kFixedSettings); }

Status check_settings_in_git(const Json& settings) {
  TRY(check_names_from_hub(settings));
  Options alone(server_options());
  alone.use_hub_settings(json::dump(settings));
  return alone.load({"--config=/dev/null"}, {});
}

Result<Options> check_hub_settings(const Invocation& invocation, const node_settings::Stored& stored,
                                   const node_settings::Version& version) {
  const Json wanted = node_settings::Stored().merged_with(version);
  TRY(check_names_from_hub(wanted));
  Options options = TRY(invocation.load(stored.merged_with(version)));
  TRY(check_not_overridden(invocation.role, options, wanted));
  TRY(check_settings(options));
  if (const std::string proxy = json::str(wanted, "hub-proxy"); !proxy.empty())
    if (const auto parsed = http::normalize_proxy(proxy); !parsed)
      return Error(Reason::kInvalid, "hub-proxy: " + parsed.error().message);
  if ((wanted.contains("upgrade-soak") || wanted.contains("upgrade-timeout")) &&
      options.duration("upgrade-soak") >= options.duration("upgrade-timeout"))
    return Error(Reason::kInvalid, "upgrade-soak must be shorter than upgrade-timeout");
  return options;
}

Status check_settings_in_effect(const Invocation& invocation, const node_settings::Stored& stored) {
  return check_not_overridden(invocation.role, TRY(invocation.load(stored.merged_with(stored.accepted))),
                              node_settings::Stored().merged_with(stored.accepted));
}

Result<std::optional<node_settings::Trial>> check_settings_change(const Invocation& invocation,
                                                                  const node_settings::Stored& stored,
                                                                  const node_settings::Version& version) {
  const Options before = TRY(invocation.load(stored.merged_with(stored.accepted)));
  const Options after = TRY(check_hub_settings(invocation, stored, version));
  bool differs = false;
  for (const Option& option : options_of_role(invocation.role)) {
    const bool is_same = has_same_value(option, before, after);
    if (!is_same && is_fixed_setting(option.name))
      return Error(Reason::kInvalid, std::string(option.name) + " can be set from the hub only when a machine enrolls");
    differs = differs || !is_same || before.given(option.name) != after.given(option.name);
  }
  if (!differs) return std::optional<node_settings::Trial>();
  // With the more lenient of both times, a change of the times themselves can always be reverted.
  const milliseconds soak = std::min(before.duration("upgrade-soak"), after.duration("upgrade-soak"));
  return std::optional(node_settings::Trial{
      version, soak + std::max(before.duration("upgrade-timeout"), after.duration("upgrade-timeout")), soak});
}

}  // namespace skerry::app
