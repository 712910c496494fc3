// The data that `skerry uninstall` never deletes, because it may be the last copy of a volume.
#pragma once

#include <filesystem>
#include <string>
#include <vector>

#include "app/config/salvage.h"

namespace skerry::app {

struct RetainedData {
  std::filesystem::path directory;  // It exists.
  std::string description;
};

// Reads only the disk, so it works while Skerry is stopped.
std::vector<RetainedData> find_retained_data(const Salvaged& settings);

}  // namespace skerry::app
