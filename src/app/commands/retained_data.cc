#include "app/commands/retained_data.h"

#include <set>

#include "app/node/swapping.h"
#include "lib/os/files.h"

namespace skerry::app {
namespace {

std::vector<std::string> subdirectories_with(const std::filesystem::path& directory, const char* file) {
  std::vector<std::string> names = os::list_directory(directory).value_or(std::vector<std::string>());
  std::erase_if(names, [&](const std::string& name) { return !os::exists(directory / name / file); });
  return names;
}

}  // namespace

std::vector<RetainedData> find_retained_data(const Salvaged& settings) {
  using Path = std::filesystem::path;
  std::vector<RetainedData> found;
  for (const Path& storage : std::set<Path>{settings.layout.data_dir + "/storage", settings.storage_dir}) {
    if (!storage.is_absolute() || !os::exists(storage)) continue;
    found.push_back({storage, "the data of persistent volumes"});
    const Path copies = storage / "synchronous";
    for (const std::string& volume : subdirectories_with(copies, "data.img"))
      found.push_back({copies / volume, "a copy of a synchronous volume, which may be its last"});
  }
  const Path backups = estate_dir(settings.layout) + "/kept";
  for (const std::string& node : subdirectories_with(backups, "head"))
    found.push_back({backups / node, "a backup of node " + node + ", which may be its last"});
  for (const std::string& name : os::list_directory(settings.layout.data_dir).value_or(std::vector<std::string>()))
    if (name.starts_with(kUninstalledServer))
      found.push_back(
          {Path(settings.layout.data_dir) / name,
           kLastDatastore +
               (". To bring this server back, put the directory in the place of " + settings.layout.server_dir()) +
               " before you install again; otherwise delete it"});
  return found;
}

}  // namespace skerry::app
