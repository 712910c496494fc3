#include "app/config/k3s_component_files.h"

#include <filesystem>
#include <utility>

#include "app/config/k3s_table.h"
#include "lib/base/strings.h"
#include "lib/base/user_text.h"
#include "lib/json/yaml.h"
#include "lib/os/files.h"

namespace skerry::app {
namespace {

using ComponentArguments = std::vector<GivenValue>;
constexpr size_t kMaxComponentFile = 1 << 20;

// Fields whose flag is not simply their name in kebab case.
constexpr std::pair<std::string_view, std::string_view> kRenamedFields[] = {
    {"imageGCHighThresholdPercent", "image-gc-high-threshold"},
    {"imageGCLowThresholdPercent", "image-gc-low-threshold"},
    {"podPidsLimit", "pod-max-pids"},
    {"staticPodPath", "pod-manifest-path"},
    {"memorySwap", "swap-behavior"},
    {"reservedSystemCPUs", "reserved-cpus"},
    {"nodePortAddresses", "nodeport-addresses"},
    {"mode", "proxy-mode"},
};

std::string flag_of_field(std::string_view field) {
  for (const auto& [name, flag] : kRenamedFields)
    if (name == field) return std::string(flag);
  const auto is_lower = [&](size_t i) { return i < field.size() && field[i] >= 'a' && field[i] <= 'z'; };
  std::string flag;
  for (size_t i = 0; i < field.size(); ++i) {
    if (i > 0 && field[i] >= 'A' && field[i] <= 'Z' && (is_lower(i - 1) || is_lower(i + 1))) flag += '-';
    flag += field[i];
  }
  return to_lower(flag);
}

std::string scalar_text(const Json& value) { return value.is_string() ? value.get<std::string>() : json::dump(value); }

std::string taint_text(const Json& taint) {
  const std::string value = json::str(taint, "value");
  return json::str(taint, "key") + (value.empty() ? "" : "=" + value) + ":" + json::str(taint, "effect");
}

// A field's value as its flag would be written.
std::string flag_value(const std::string& flag, const Json& value) {
  if (flag == "swap-behavior" && value.is_object()) return json::str(value, "swapBehavior");
  if (!value.is_structured()) return scalar_text(value);
  const char* between = is_listed(flag, "eviction-hard eviction-soft") ? "<" : "=";
  std::vector<std::string> items;
  for (const auto& item : value.items()) {
    if (value.is_object()) items.push_back(item.key() + between + scalar_text(item.value()));
    else items.push_back(flag == "register-with-taints" ? taint_text(item.value()) : scalar_text(item.value()));
  }
  return join(items, ",");
}

Status require_kind(const Json& file, std::string_view kind) {
  if (json::str(file, "kind") == kind) return {};
  return Error(Reason::kBadRequest, "its kind must be " + std::string(kind));
}

Result<ComponentArguments> fields_as_arguments(const Json& file, std::string_view kind, const std::string& path) {
  TRY(require_kind(file, kind));
  ComponentArguments arguments;
  for (const auto& field : file.items()) {
    if (field.key() == "kind" || field.key() == "apiVersion" || field.value().is_null()) continue;
    const std::string flag = flag_of_field(field.key()), value = flag_value(flag, field.value());
    if (!value.empty()) arguments.push_back({flag, value, path});
  }
  return arguments;
}

// A mistyped field would leave pods unrestricted, so none is skipped.
Status require_known_fields(const Json& object, std::string_view known) {
  if (!object.is_object() && !object.is_null())
    return Error(Reason::kBadRequest, "expected a mapping of " + std::string(known));
  for (const auto& field : json::object_or_empty(object).items())
    if (!is_listed(field.key(), known))
      return Error(Reason::kBadRequest, in_quotes(field.key()) + " is none of " + std::string(known));
  return {};
}

Status add_pod_security(const Json& config, const std::string& path, ComponentArguments& out) {
  const Json &defaults = json::find(config, "defaults"), &exemptions = json::find(config, "exemptions");
  TRY(require_known_fields(config, "apiVersion kind defaults exemptions"));
  TRY(require_known_fields(defaults, "enforce enforce-version audit audit-version warn warn-version"));
  TRY(require_known_fields(exemptions, "usernames runtimeClasses namespaces"));
  for (const std::string mode : {"enforce", "audit", "warn"}) {
    const Json& level = json::find(defaults, mode);
    const std::string version = json::str(defaults, mode + "-version");
    if (!level.is_null() && !scalar_text(level).empty())
      out.push_back({"pod-security", mode + "=" + scalar_text(level) + (version.empty() ? "" : ":" + version), path});
  }
  for (const auto& [field, kind] : {std::pair("usernames", "user="), std::pair("runtimeClasses", "runtimeclass="),
                                    std::pair("namespaces", "namespace=")})
    for (const std::string& name : json::strings(json::find(exemptions, field)))
      out.push_back({"pod-security-exempt", kind + name, path});
  return {};
}

// A plugin's configuration is inline, or in a file whose path is relative to that of the AdmissionConfiguration.
Result<Json> plugin_configuration(const Json& plugin, const std::string& path) {
  const Json& given = json::find(plugin, "configuration");
  const std::string file = json::str(plugin, "path");
  if (!given.is_null() || file.empty()) return given;
  const std::string whole = std::filesystem::path(path).parent_path() / file;
  return in_file(whole, json::parse_yaml(TRY(os::read_file(whole, kMaxComponentFile))));
}

Result<ComponentArguments> admission_arguments(const Json& file, const std::string& path) {
  TRY(require_kind(file, "AdmissionConfiguration"));
  ComponentArguments arguments;
  if (const Json& plugins = json::find(file, "plugins"); !plugins.is_array() && !plugins.is_null())
    return Error(Reason::kBadRequest, "plugins must be a list: each entry begins with \"- name:\"");
  TRY(require_known_fields(file, "apiVersion kind metadata plugins"));
  for (const Json& plugin : json::list_of(file, "plugins")) {
    const std::string name = json::str(plugin, "name");
    TRY(require_known_fields(plugin, "name path configuration"));
    if (name == "PodSecurity") TRY(add_pod_security(TRY(plugin_configuration(plugin, path)), path, arguments));
    else if (!mistyped(name, {"PodSecurity"}).empty())
      return Error(Reason::kBadRequest, in_quotes(name) + " is unknown (did you mean \"PodSecurity\"?)");
    else arguments.push_back({name, "", path});
  }
  return arguments;
}

}  // namespace

Result<ComponentArguments> parse_component_file(std::string_view scope, std::string_view text,
                                                const std::string& path) {
  const Json file = TRY(json::parse_yaml(text, json::DuplicateKeys::kLastWins));
  if (scope == "admission") return admission_arguments(file, path);
  if (scope == "flannel") return ComponentArguments{{"backend", json::str(file, {"Backend", "Type"}, "vxlan"), path}};
  return fields_as_arguments(file, scope == "kubelet" ? "KubeletConfiguration" : "KubeProxyConfiguration", path);
}

Result<ComponentArguments> read_component_files(std::string_view scope, const std::string& path) {
  std::vector<std::string> files;
  if (os::is_directory(path)) {
    for (const std::string& name : TRY(os::list_directory(path)))
      if (name.ends_with(".conf")) files.push_back(path + "/" + name);
  } else {
    files.push_back(path);
  }
  ComponentArguments all;
  for (const std::string& file : files) {
    const std::string text = TRY(os::read_file(file, kMaxComponentFile));
    const auto arguments = parse_component_file(scope, text, file);
    if (!arguments) return Error(Reason::kBadRequest, file + ": " + arguments.error().message);
    all.insert(all.end(), arguments->begin(), arguments->end());
  }
  return all;
}

}  // namespace skerry::app
