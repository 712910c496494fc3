#include "app/config/scheduler_settings.h"

#include "lib/json/yaml.h"
#include "lib/os/files.h"

namespace skerry::app {

Result<std::vector<scheduler::Profile>> scheduler_profiles(const Options& options) {
  using Profiles = std::vector<scheduler::Profile>;
  const std::string file = options.text("scheduler-config");
  if (options.flag("disable-scheduler")) return Profiles();
  if (file.empty()) return Profiles(1);
  auto profiles = [&]() -> Result<Profiles> {
    const std::string text = TRY(os::read_file(file, 1 << 20));
    return scheduler::parse_profiles(TRY(json::parse_yaml(text)));
  }();
  if (!profiles) return Error(Reason::kBadRequest, "scheduler-config: " + file + ": " + profiles.error().message);
  return profiles;
}

}  // namespace skerry::app
