#include "app/commands/retained_data.h"

#include <set>

#include "app/node/swapping.h"
#include "lib/os/if_present.h"

namespace skerry::app {
namespace {

Result<std::vector<std::string>> subdirectories_with(const std::filesystem::path& directory, const char* file) {
  std::vector<std::string> names;
  for (const std::string& name : TRY(os::list_if_present(directory)))
    if (TRY(os::is_present(directory / name / file))) names.push_back(name);
  return names;
}

}  // namespace

Result<std::vector<RetainedData>> find_retained_data(const Salvaged& settings) {
  using Path = std::filesystem::path;
  std::vector<RetainedData> found;
  for (const Path& storage : std::set<Path>{settings.layout.data_dir + "/storage", settings.storage_dir}) {
    if (!storage.is_absolute() || !TRY(os::is_present(storage))) continue;
    found.push_back({storage, "the data of persistent volumes"});
    const Path copies = storage / "synchronous";
    for (const std::string& volume : TRY(subdirectories_with(copies, "data.img")))
      found.push_back({copies / volume, "a copy of a synchronous volume, which may be its last"});
  }
  const Path backups = estate_dir(settings.layout) + "/kept";
  for (const std::string& node : TRY(subdirectories_with(backups, "head")))
    found.push_back({backups / node, "a backup of node " + node + ", which may be its last"});
  for (const std::string& name : TRY(os::list_if_present(settings.layout.data_dir)))
    if (name.starts_with(kUninstalledServer))
      found.push_back(
          {Path(settings.layout.data_dir) / name,
           kLastDatastore +
               (". To bring this server back, put the directory in the place of " + settings.layout.server_dir()) +
               " before you install again; otherwise delete it"});
  return found;
}

}  // namespace skerry::app
