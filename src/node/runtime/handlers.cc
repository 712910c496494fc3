#include "node/runtime/handlers.h"

#include <unistd.h>

#include <algorithm>

#include "lib/base/strings.h"
#include "lib/os/files.h"
#include "lib/os/mounts.h"
#include "lib/os/tools.h"

namespace skerry::runtime {
namespace {

// "c 1:3 rwm", "b *:* m", or "a".
Json device_rule_in_spec(const std::string& rule) {
  const auto words = split(rule, ' ');
  if (words.size() != 3) return {{"allow", rule == "a"}, {"access", "rwm"}};
  Json out = {{"allow", true}, {"type", words[0]}, {"access", words[2]}};
  const auto numbers = split(words[1], ':');
  if (const auto number = parse_int(numbers.front())) out["major"] = *number;
  if (const auto number = parse_int(numbers.back())) out["minor"] = *number;
  return out;
}

void remove_empty_directories(const std::string& path) {
  for (auto& name : os::list_directory(path).value_or(std::vector<std::string>()))
    if (os::is_directory(path + "/" + name)) remove_empty_directories(path + "/" + name);
  ::rmdir(path.c_str());
}

}  // namespace

Result<Handlers> parse_handlers(const std::vector<std::string>& settings) {
  Handlers handlers;
  for (const std::string& setting : settings) {
    const size_t equals = setting.find('=');
    const std::string name = setting.substr(0, equals), program = setting.substr(equals + 1);
    if (equals == std::string::npos || !is_dns_label(name) || !(program.empty() || program.starts_with('/')))
      return Error(Reason::kBadRequest, in_quotes(setting) + " is not NAME=/path/of/program");
    handlers[name] = program;
  }
  return handlers;
}

Handlers with_found_handlers(Handlers given) {
  for (const char* name : {"", "crun"}) given.emplace(name, "");
  for (auto [name, program] : {std::pair{"runc", "runc"},
                               {"youki", "youki"},
                               {"nvidia", "nvidia-container-runtime"},
                               {"nvidia-experimental", "nvidia-container-runtime-experimental"},
                               {"nvidia-cdi", "nvidia-container-runtime.cdi"}}) {
    std::string path = os::path_of_tool(program);
    const std::string of_gpu_operator = std::string("/usr/local/nvidia/toolkit/") + program;
    if (path.empty() && ::access(of_gpu_operator.c_str(), X_OK) == 0) path = of_gpu_operator;
    if (!path.empty()) given.emplace(name, path);
  }
  return given;
}

bool is_optional_default_handler(const std::string& name) {
  return name == "runc" || name == "nvidia" || name == "nvidia-experimental" || name == "nvidia-cdi";
}

void name_cgroup_in_spec(Json& config, const std::string& path, const std::vector<std::string>& device_rules) {
  config["linux"]["cgroupsPath"] = "/" + path;
  Json& devices = config["linux"]["resources"]["devices"];
  devices.push_back({{"allow", false}, {"access", "rwm"}});
  for (const std::string& rule : device_rules) devices.push_back(device_rule_in_spec(rule));
}

void remove_foreign_cgroups(const os::Cgroups& cgroups, const std::string& path) {
  for (auto& mount : os::list_mounts().value_or(std::vector<os::MountEntry>())) {
    const auto is_it = [&](auto& ours) { return ours.mount_point == mount.mount_point; };
    if (mount.type == "cgroup" && std::ranges::none_of(cgroups.hierarchies(), is_it))
      remove_empty_directories(mount.mount_point + "/" + path);
  }
}

}  // namespace skerry::runtime
