// Options: k3s's flags, variables and files among Skerry's own.
#include <algorithm>

#include "app/config/k3s_table.h"
#include "app/config/k3s_values.h"
#include "app/config/options.h"
#include "app/config/webhook_endpoint.h"
#include "lib/base/duration.h"
#include "lib/base/strings.h"
#include "lib/os/files.h"
#include "lib/os/links.h"

namespace skerry::app {
namespace {

// k3s's flags, so that they are parsed like Skerry's. Each that takes a value may be repeated.
const std::vector<Option>& k3s_options() {
  static const std::vector<Option> options = [] {
    std::vector<Option> all;
    for (const K3sRow& row : k3s_rows()) {
      if (row.scope != "flag" && row.scope != "switch") continue;
      const OptionType type = row.scope == "switch" ? OptionType::kBool : OptionType::kList;
      for (std::string_view name : split(row.names, ' '))
        all.push_back({name, is_listed(name, "v log") ? name[0] : '\0', type, "", kK3sGroup, ""});
    }
    return all;
  }();
  return options;
}

bool has_k3s_config() { return os::exists(kK3sConfigFile) || os::exists(std::string(kK3sConfigFile) + ".d"); }

// Tutorials put files into these directories before they install. With k3s's data there, the files are k3s's own.
std::vector<std::string> unread_k3s_directories(const std::string& data_dir, K3sRole role) {
  std::vector<std::string> warnings;
  const std::string of_k3s = "/var/lib/rancher/k3s";
  for (const std::string part : {"/server/manifests", "/agent/images", "/agent/pod-manifests"}) {
    if (role != K3sRole::kServer && part.starts_with("/server/")) continue;
    const auto names = os::list_directory(of_k3s + part);
    if (names && !names->empty() && !holds_k3s_data(of_k3s) &&
        os::real_path(of_k3s + part) != os::real_path(data_dir + part))
      warnings.push_back(of_k3s + part + " is not read. Move its files to " + data_dir + part);
  }
  return warnings;
}

// Why an argument of a component must not become the setting of the same name. Empty if it may.
std::string_view reason_to_ignore(const GivenValue& setting) {
  // The kubelet renews its Lease every 10 s, whatever this argument says.
  if (setting.name == "node-status-update-frequency" &&
      parse_duration(setting.value).value_or(std::chrono::seconds(0)) > std::chrono::seconds(10))
    return "a node sends its status when it changes, and a slower heartbeat could make it NotReady";
  if (setting.name == "service-account-key-file" && !os::exists(setting.value) &&
      is_listed(setting.value,
                "/var/lib/rancher/k3s/server/tls/service.key /var/lib/rancher/k3s/server/tls/service.current.key"))
    return "k3s generates that file; the cluster's own key is always accepted";
  if (setting.name == "requestheader-client-ca-file" && !os::exists(setting.value) &&
      setting.value == "/var/lib/rancher/k3s/server/tls/request-header-ca.crt")
    return "k3s generates that file; aggregated APIs use the cluster's own CA";
  // Commit 7a9bd3d9 ignores these, so they must not stop a server.
  if (setting.name == "authentication-token-webhook-config-file" && !setting.value.empty() &&
      !read_access_endpoint(setting.value, SystemClock()))
    return "the file is missing or unusable, so the webhook's users cannot log in";
  if (setting.name == "authentication-token-webhook-version" && setting.value != "v1" && setting.value != "v1beta1")
    return "it must be v1 or v1beta1";
  if (setting.name == "authentication-token-webhook-cache-ttl" &&
      (!parse_duration(setting.value) || setting.value.starts_with('-')))
    return "it must be a duration such as 2m or 0s";
  return "";
}

}  // namespace

std::span<const Option> Options::k3s_table() const {
  return has("config") && has("kubelet-port") ? std::span(k3s_options()) : std::span<const Option>();
}

const Option* Options::find_with_k3s(std::string_view name) const {
  if (const Option* own = find(name)) return own;
  for (const Option& option : k3s_table())
    if (option.name == name) return &option;
  return nullptr;
}

Status Options::load_k3s_variables(const Environment& environment) {
  if (k3s_table().empty()) return {};
  for (const K3sVariable& variable : k3s_variables()) {
    const auto found = environment.find(std::string(variable.name));
    const Option* option = find_with_k3s(variable.flag);
    if (found == environment.end() || found->second.empty() || option == nullptr) continue;
    if (variable.flag == "data-dir" && holds_k3s_data(found->second))
      state_.warnings.push_back(found->first + " is ignored: " + found->second + " holds k3s's own data");
    else TRY(set(*option, {found->second}, found->first, false));
  }
  return {};
}

std::string Options::choose_k3s_config(const Environment& environment, bool has_own_settings) {
  if (k3s_table().empty()) return "";
  if (!given("config") && text("instance").empty()) k3s_files_ = recorded_k3s_files(text("data-dir"));
  if (const auto named = environment.find("K3S_CONFIG_FILE"); named != environment.end() && !named->second.empty())
    return named->second;
  if (given("config") || !text("instance").empty()) return "";
  if (!has_k3s_config()) {
    if (k3s_files_ == K3sFiles::kConfigInUse && !has_own_settings)
      state_.warnings.push_back(std::string(kK3sConfigFile) + " was in use and is gone. Put its settings into " +
                                text("config"));
    return "";
  }
  if (k3s_files_ == K3sFiles::kAsFallback && !has_own_settings) k3s_files_ = K3sFiles::kConfigInUse;
  if (k3s_files_ == K3sFiles::kConfigInUse) return kK3sConfigFile;
  state_.warnings.push_back(std::string(kK3sConfigFile) + " is not read, because " +
                            (has_own_settings ? text("config") + " has settings" : "this host was set up without it") +
                            ". To read it, set K3S_CONFIG_FILE to its path");
  return "";
}

void Options::choose_k3s_registries() {
  if (!has("private-registry") || given("private-registry") || !os::exists(kK3sRegistriesFile)) return;
  if (k3s_files_ == K3sFiles::kNever || os::exists(text("private-registry"))) {
    if (!given("config") && text("instance").empty())
      state_.warnings.push_back(std::string(kK3sRegistriesFile) +
                                " is not read. To read it, set private-registry to its path");
    return;
  }
  state_.notices.push_back(std::string("using ") + kK3sRegistriesFile + ", because there is no " +
                           text("private-registry"));
  state_.values["private-registry"] = {{kK3sRegistriesFile}, "k3s's default"};
}

Status Options::apply_k3s_assignment(const K3sTranslation::Assignment& assignment) {
  const GivenValue& setting = assignment.setting;
  const Option* option = find(setting.name);
  if (option == nullptr) {
    state_.warnings.push_back(setting.source + " is ignored: " + setting.name + " applies to servers only");
    return {};
  }
  if (const std::string_view reason = reason_to_ignore(setting); !reason.empty()) {
    state_.warnings.push_back(setting.source + ": " + setting.name + " is ignored: " + std::string(reason));
    return {};
  }
  const auto before = state_.values.find(setting.name);
  if (!assignment.append && before != state_.values.end() && before->second.layer > setting.layer) return {};
  std::vector<std::string> values = {setting.value};
  if (option->type == OptionType::kList) values = comma_items(setting.value);
  // For the kubelet, an empty list turns eviction off.
  if (setting.name == "eviction-hard" && values.empty())
    values = {"memory.available<0%", "nodefs.available<0%", "nodefs.inodesFree<0%", "pid.available<0%"};
  state_.layer = setting.layer;
  return set(*option, values, setting.source, assignment.append);
}

// The API server starts with half of an audit configuration, and logs nothing. Skerry's own settings are stricter.
void Options::drop_incomplete_audit_arguments(const K3sTranslation& translation) {
  const bool has_policy = !text("audit-policy-file").empty();
  if (has_policy == !(text("audit-log-path") + text("audit-webhook-config-file")).empty()) return;
  for (const K3sTranslation::Assignment& assignment : translation.assignments) {
    const GivenValue& setting = assignment.setting;
    if (!is_listed(setting.name, "audit-policy-file audit-log-path audit-webhook-config-file")) continue;
    if (state_.values.erase(setting.name) > 0)
      state_.warnings.push_back(setting.source + ": " + setting.name + " is ignored: there is no audit log without " +
                                (has_policy ? "audit-log-path" : "audit-policy-file"));
  }
}

// A setting whose only value is dropped counts as not given.
void Options::correct_k3s_values() {
  for (auto setting = state_.values.begin(); setting != state_.values.end();) {
    const std::string &name = setting->first, &source = setting->second.source;
    bool dropped = false;
    for (std::string& value : setting->second.values)
      if (const auto corrected = correct_k3s_value(name, value)) {
        state_.warnings.push_back((source == "--" + name ? source : source + ": " + name) + " " + corrected->reason);
        value = corrected->value;
        dropped = value.empty();
      }
    setting = dropped ? state_.values.erase(setting) : std::next(setting);
  }
}

Status Options::translate_k3s() {
  const K3sRole role = !has("https-listen-port")           ? K3sRole::kAgent
                       : has("replace") && has("hub-port") ? K3sRole::kEither
                                                           : K3sRole::kServer;
  K3sTranslation translation = translate_k3s_flags(state_.k3s_flags, role);
  for (const K3sTranslation::Assignment& assignment : translation.assignments)
    if (const Status applied = apply_k3s_assignment(assignment); !applied)
      translation.errors.push_back(applied.error().message);
  drop_incomplete_audit_arguments(translation);
  if (!k3s_table().empty()) correct_k3s_values();
  if (!k3s_table().empty())
    for (std::string& warning : unread_k3s_directories(text("data-dir"), role))
      translation.warnings.push_back(std::move(warning));
  if (!k3s_table().empty())
    for (auto& [name, value] : state_.values)
      value.values = translate_k3s_values(name, value.values, value.source, translation);
  state_.warnings.insert(state_.warnings.end(), translation.warnings.begin(), translation.warnings.end());
  if (translation.errors.empty()) return {};
  return pass(Error(Reason::kBadRequest, join(translation.errors, "\n")));
}

}  // namespace skerry::app
