// `skerry migrate from-k3s`, `rollback`, `finish`, `status` and `resume`.
//
// The first three only record what is wanted, start the service that does it, and show that service's log.
#pragma once

#include <string>

#include "app/config/options.h"
#include "lib/base/result.h"

namespace skerry::app {

Status run_takeover_command(const std::string& subcommand, const Options& options);

// Fails while the volumes of a k3s that may return are in Skerry's care.
Status check_no_open_migration();

}  // namespace skerry::app
