// Installs the programs that the executable contains into <data-dir>/bin, unless they are there and undamaged.
#pragma once

#include <string>

#include "lib/base/result.h"

namespace skerry::runtime {

// Paths at which they can be executed, also if the data directory is mounted with noexec.
struct EmbeddedPrograms {
  std::string crun;
  std::string shim;  // Empty if it could not be written, as on a full disk after an upgrade.
};
Result<EmbeddedPrograms> install_embedded_programs(const std::string& data_dir, const std::string& run_dir);

}  // namespace skerry::runtime
