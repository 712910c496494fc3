// Decides how this host migrates from k3s. It changes nothing.
#pragma once

#include "app/config/options.h"
#include "lib/base/result.h"
#include "ops/migrate/record.h"

namespace skerry::app {

// `options` are those of `skerry migrate`. It prints the findings that prevent the migration, or that --force accepts.
Result<migrate::Record> plan_migration(const Options& options);

}  // namespace skerry::app
