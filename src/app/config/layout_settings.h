// Builds the Layout from a command's options.
#pragma once

#include "app/config/options.h"
#include "kube/layout/layout.h"
#include "lib/base/result.h"

namespace skerry::app {

// Creates nothing on disk.
Layout layout_of(const Options& options);
// Also creates the directories. Returns BadRequest for an invalid instance name.
Result<Layout> make_layout(const Options& options);

// Whether this is an ordinary user who has a data directory, and cannot write to that directory of the system.
bool is_replaced_by_data_dir(const Options& options, const std::string& system_directory);

}  // namespace skerry::app
