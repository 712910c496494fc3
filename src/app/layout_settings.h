// Builds the Layout from a command's options.
#pragma once

#include "app/layout.h"
#include "app/options.h"
#include "base/result.h"

namespace skerry::app {

// Creates nothing on disk.
Layout layout_of(const Options& options);
// Also creates the directories. Returns BadRequest for an invalid instance name.
Result<Layout> make_layout(const Options& options);

}  // namespace skerry::app
