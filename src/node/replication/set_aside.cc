#include "node/replication/set_aside.h"

#include "lib/os/files.h"
#include "lib/os/if_present.h"

namespace skerry::replication {
namespace {

std::string copies_root_of(const std::string& directory) { return directory.substr(0, directory.rfind('/')); }
std::string set_aside_root_of(const std::string& directory) { return copies_root_of(directory) + "/set_aside/"; }
std::string set_aside_prefix_of(const std::string& directory) {
  return directory.substr(directory.rfind('/') + 1) + "_";
}

}  // namespace

Status set_copy_aside(const std::string& directory, WallTime now) {
  const std::string root = set_aside_root_of(directory);
  TRY(os::make_dirs(root, 0700));
  TRY(os::sync_directory(copies_root_of(directory)));
  // This cannot replace an earlier copy, because its directory is not empty.
  TRY(os::rename_file(directory,
                      root + set_aside_prefix_of(directory) + std::to_string(now.time_since_epoch() / seconds(1))));
  TRY(os::sync_directory(root));
  return os::sync_directory(copies_root_of(directory));
}

Result<std::vector<std::string>> copies_set_aside(const std::string& directory) {
  const std::string root = set_aside_root_of(directory);
  std::vector<std::string> paths;
  for (const std::string& name : TRY(os::list_if_present(root)))
    if (name.starts_with(set_aside_prefix_of(directory))) paths.push_back(root + name);
  return paths;
}

Result<std::map<std::string, std::string>> volumes_set_aside(const std::string& root) {
  const std::string aside = set_aside_root_of(root + "/");
  std::map<std::string, std::string> paths;
  for (const std::string& name : TRY(os::list_if_present(aside))) paths[name.substr(0, name.find('_'))] = aside + name;
  return paths;
}

}  // namespace skerry::replication
