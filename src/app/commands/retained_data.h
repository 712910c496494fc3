// The data that `skerry uninstall` never deletes, because it may be the last copy of a volume or a datastore.
#pragma once

#include <filesystem>
#include <string>
#include <vector>

#include "app/config/salvage.h"

namespace skerry::app {

inline constexpr char kUninstalledServer[] = "server-uninstalled";  // in the data directory
inline constexpr char kLastDatastore[] =
    "the keys and what may be the last current datastore of a cluster with other machines";

struct RetainedData {
  std::filesystem::path directory;  // It exists.
  std::string description;
};

// Reads only the disk, so it works while Skerry is stopped.
Result<std::vector<RetainedData>> find_retained_data(const Salvaged& settings);

}  // namespace skerry::app
