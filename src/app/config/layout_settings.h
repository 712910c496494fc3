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

}  // namespace skerry::app
