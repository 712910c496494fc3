#include "app/commands/service_settings.h"

#include <cstdlib>
#include <filesystem>
#include <vector>

#include "app/config/layout_settings.h"
#include "app/config/salvage.h"
#include "app/config/service_files.h"

namespace skerry::app {

Result<Args> add_service_settings(const std::string& name, Args args) {
  std::vector<Service> services = find_services();
  std::erase_if(services, [&](const Service& service) { return !name.empty() && service.name != name; });
  if (services.empty() && name.empty()) return args;
  if (services.size() != 1)
    return Error(Reason::kBadRequest, name.empty() ? "this host has several services. Choose one with --service NAME"
                                                   : "there is no service " + name + " on this host. Check --service");
  for (const auto& [variable, value] : services[0].environment) ::setenv(variable.c_str(), value.c_str(), 0);
  args.insert(args.begin(), services[0].args.begin(), services[0].args.end());
  return args;
}

Status check_is_directory_of_service(const Options& options) {
  // The service's flags override the default configuration file.
  if (options.given("config") || (options.given("data-dir") && !options.source("data-dir").starts_with('/'))) return {};
  const std::string own = layout_of(options).data_dir;
  std::string hint;
  for (const Service& service : find_services()) {
    const std::string directory = salvage(service).layout.data_dir;
    if (std::error_code ignored; directory == own || std::filesystem::equivalent(directory, own, ignored)) return {};
    if (service.command != "agent") hint = "the service " + service.name + " uses --data-dir " + directory;
  }
  return hint.empty() ? Status() : Error(Reason::kBadRequest, hint + ". Pass that flag, and its other snapshot flags");
}

}  // namespace skerry::app
