#include "app/commands/migrate_service.h"

#include <algorithm>
#include <array>

#include "lib/base/strings.h"
#include "lib/os/files.h"

namespace skerry::app {
namespace {

// In the order of their precedence.
constexpr auto kK3sUnitDirectories =
    std::to_array<const char*>({"/etc/systemd/system/", "/run/systemd/system/", "/usr/local/lib/systemd/system/",
                                "/usr/lib/systemd/system/", "/lib/systemd/system/"});

// Returns paths by the name of the service. INSTALL_K3S_NAME gives names such as k3s-edge.
std::map<std::string, std::string> find_k3s_units() {
  std::map<std::string, std::string> units;
  for (const char* directory : kK3sUnitDirectories)
    for (const std::string& file : os::list_directory(directory).value_or(std::vector<std::string>()))
      if (file.starts_with("k3s") && file.ends_with(".service"))
        units.emplace(file.substr(0, file.rfind('.')), directory + file);
  return units;
}

bool is_k3s_unit_enabled(const std::string& name) {
  return os::exists("/etc/systemd/system/multi-user.target.wants/" + name + ".service");
}

void read_k3s_environment_file(std::string path, Service& service, migrate::HostSettings& settings) {
  const bool optional = path.starts_with('-');
  if (optional) path.erase(0, 1);
  if (const size_t at = path.find("%N"); at != std::string::npos) path.replace(at, 2, service.name);
  const auto text = os::read_file(path);
  if (text) {
    settings.sources.push_back(path);
    for (const auto& [name, value] : parse_environment(*text)) service.environment[name] = value;
  } else if (!optional || !text.error().is(Reason::kNotFound) || path.find_first_of("%*") != std::string::npos) {
    settings.unread[path] = text.error().message;
  }
}

void read_k3s_environment(const std::string& unit, Service& service, migrate::HostSettings& settings) {
  constexpr std::string_view kFileKey = "EnvironmentFile=";
  for (const std::string_view line : split(unit, '\n')) {
    if (line.starts_with(kFileKey))
      read_k3s_environment_file(std::string(trim(line.substr(kFileKey.size()))), service, settings);
    if (line.starts_with("Environment=")) settings.unread[service.file] = "The unit's Environment lines are not read.";
  }
  if (join(service.args, " ").find('$') != std::string::npos)
    settings.unread[service.file] = "Variables in ExecStart are not expanded.";
  for (const char* directory : kK3sUnitDirectories) {
    const std::string drop_ins = directory + service.name + ".service.d/";
    for (const std::string& name : os::list_directory(drop_ins).value_or(std::vector<std::string>()))
      if (const auto text = os::read_file(drop_ins + name);
          !text || text->find("ExecStart=") != std::string::npos || text->find("Environment") != std::string::npos)
        settings.unread[drop_ins + name] = "The command lines and variables in the unit's drop-ins are not read.";
  }
}

}  // namespace

Service read_k3s_service(migrate::HostSettings& settings) {
  Service chosen;
  const auto units = find_k3s_units();
  // A host that has changed its role may have kept the unit of the former one.
  const bool has_enabled_unit =
      std::ranges::any_of(units, [](const auto& unit) { return is_k3s_unit_enabled(unit.first); });
  for (const auto& [name, path] : units) {
    const auto text = os::read_file(path);
    if (!text) settings.unread[path] = text.error().message;
    Service service;
    // parse_unit() takes only units with the mark, so that uninstalling never touches another program's service.
    if (!text || !parse_unit(std::string(kInstallMark) + "\n" + *text, service)) continue;
    if (has_enabled_unit && !is_k3s_unit_enabled(name)) continue;
    if (!chosen.command.empty()) {
      settings.unread[path] = "Only the first k3s service of a host is checked.";
      continue;
    }
    service.name = name;
    service.file = path;
    settings.sources.push_back(path);
    read_k3s_environment(*text, service, settings);
    chosen = std::move(service);
  }
  if (chosen.command.empty())
    settings.unread["k3s.service"] = "No systemd unit of k3s was recognized, so its flags and variables are unknown.";
  return chosen;
}

}  // namespace skerry::app
