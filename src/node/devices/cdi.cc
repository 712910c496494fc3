#include "node/devices/cdi.h"

#include <algorithm>
#include <set>

#include "lib/base/log.h"
#include "lib/base/strings.h"
#include "lib/base/user_text.h"
#include "lib/json/yaml.h"
#include "node/common/files.h"

namespace skerry::agent {
namespace {

constexpr size_t kLargestCdiSpec = 4 << 20;

Status add_cdi_variable(const std::string& text, runtime::ContainerConfig& config) {
  const size_t equals = text.find('=');
  if (equals == 0 || equals == text.npos) return internal_error("invalid environment variable " + in_quotes(text));
  const std::string name = text.substr(0, equals);
  std::erase_if(config.env, [&](const auto& other) { return other.first == name; });
  config.env.emplace_back(name, text.substr(equals + 1));
  return {};
}

Status add_cdi_node(const Json& node, runtime::ContainerConfig& config) {
  runtime::Device device{json::str(node, "hostPath"), json::str(node, "path"), json::str(node, "permissions")};
  if (device.host_path.empty()) device.host_path = device.container_path;
  if (device.container_path.empty()) device.container_path = device.host_path;
  if (device.permissions.empty()) device.permissions = "rwm";
  if (!device.host_path.starts_with('/') || !device.container_path.starts_with('/') || device.permissions.size() > 3 ||
      device.permissions.find_first_not_of("rwm") != std::string::npos)
    return internal_error("invalid device node " + json::dump(node));
  std::erase_if(config.devices, [&](const auto& other) { return other.container_path == device.container_path; });
  config.devices.push_back(std::move(device));
  return {};
}

Status add_cdi_mount(const Json& given, runtime::ContainerConfig& config) {
  using Propagation = runtime::Mount::Propagation;
  runtime::Mount mount{.host_path = json::str(given, "hostPath"), .container_path = json::str(given, "containerPath")};
  if (const std::string type = json::str(given, "type"); !type.empty() && type != "bind" && type != "none")
    return internal_error("mounts of type " + in_quotes(type) + " are not supported");
  // The runtime would make a directory in the place of a library that is not installed yet.
  if (!mount.host_path.starts_with('/') || !exists(mount.host_path))
    return internal_error("cannot mount " + in_quotes(mount.host_path) + ": no such file or directory");
  for (const std::string& option : json::strings(json::find(given, "options"))) {
    if (option == "ro") mount.read_only = true;
    else if (option == "rro") mount.read_only = mount.recursive_read_only = true;
    else if (option == "slave" || option == "rslave") mount.propagation = Propagation::kHostToContainer;
    else if (option == "shared" || option == "rshared") mount.propagation = Propagation::kBidirectional;
  }
  std::erase_if(config.mounts, [&](const auto& other) { return other.container_path == mount.container_path; });
  config.mounts.push_back(std::move(mount));
  return {};
}

Status add_cdi_hook(const Json& given, runtime::ContainerConfig& config) {
  constexpr std::string_view kStages[] = {"prestart",       "createRuntime", "createContainer",
                                          "startContainer", "poststart",     "poststop"};
  runtime::Hook hook{json::str(given, "hookName"), json::str(given, "path"), json::strings(json::find(given, "args")),
                     json::strings(json::find(given, "env")), json::integer(given, "timeout")};
  if (std::ranges::count(kStages, hook.stage) == 0 || !hook.path.starts_with('/'))
    return internal_error("invalid hook " + json::dump(given));
  config.hooks.push_back(std::move(hook));
  return {};
}

struct CdiDevice {
  const CdiSpec* spec = nullptr;
  const Json* device = nullptr;
};

Result<CdiDevice> find_cdi_device(const std::vector<CdiSpec>& specs, const std::string& name) {
  CdiDevice best;
  const CdiSpec* rival = nullptr;
  for (const CdiSpec& spec : specs)
    for (const Json& device : json::list_of(spec.value, "devices")) {
      const Json& own = json::find(device, "name");  // in YAML, 0 is a number
      if (json::str(spec.value, "kind") + "=" + (own.is_number() ? json::dump(own) : json::str(device, "name")) != name)
        continue;
      if (best.spec != nullptr && best.spec->rank > spec.rank) continue;
      rival = best.spec != nullptr && best.spec->rank == spec.rank ? best.spec : nullptr;
      best = {&spec, &device};
    }
  if (best.spec == nullptr) return internal_error("unresolvable CDI devices " + name);
  if (rival != nullptr)
    return internal_error("conflicting device " + in_quotes(name) + " in " + rival->path + " and " + best.spec->path);
  return best;
}

}  // namespace

std::vector<CdiSpec> read_cdi_specs(const std::vector<std::string>& directories) {
  const auto read = [](const std::string& path) -> Result<Json> {
    const std::string text = TRY(decode_user_text(TRY(read_file(path, kLargestCdiSpec))));
    return path.ends_with(".json") ? json::parse_json(text) : json::parse_yaml(text);
  };
  std::vector<CdiSpec> specs;
  for (size_t rank = 0; rank < directories.size(); ++rank)
    for (const std::string& name : list_directory(directories[rank])) {
      if (!name.ends_with(".json") && !name.ends_with(".yaml")) continue;
      const std::string path = directories[rank] + "/" + name;
      if (auto value = read(path)) specs.push_back({rank, path, std::move(*value)});
      else LOG_WARN("devices", path << ": " << value.error().message);
    }
  return specs;
}

Status inject_cdi_devices(const std::vector<CdiSpec>& specs, const std::vector<std::string>& names,
                          runtime::ContainerConfig& config) {
  std::set<const Json*> applied;
  for (const std::string& name : names) {
    const CdiDevice found = TRY(find_cdi_device(specs, name));
    for (const Json* holder : {&found.spec->value, found.device})
      if (applied.insert(holder).second) TRY(apply_cdi_edits(json::find(*holder, "containerEdits"), config));
  }
  return {};
}

Status apply_cdi_edits(const Json& edits, runtime::ContainerConfig& config) {
  for (const std::string kind : {"intelRdt", "netDevices"})
    if (!json::find(edits, kind).empty()) return internal_error(kind + " is not supported");
  for (const std::string& variable : json::strings(json::find(edits, "env"))) TRY(add_cdi_variable(variable, config));
  for (const Json& node : json::list_of(edits, "deviceNodes")) TRY(add_cdi_node(node, config));
  for (const Json& mount : json::list_of(edits, "mounts")) TRY(add_cdi_mount(mount, config));
  for (const Json& hook : json::list_of(edits, "hooks")) TRY(add_cdi_hook(hook, config));
  for (const Json& gid : json::list_of(edits, "additionalGids"))
    if (gid.is_number_integer() && gid > 0 && gid < UINT32_MAX)
      config.user.supplemental_groups.push_back(gid.get<int64_t>());
  return {};
}

}  // namespace skerry::agent
