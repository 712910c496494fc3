// Upgrading: what src/ops/upgrade needs of this machine (how it is, which files are its data), and where it enters a
// server's or an agent's life.
#pragma once

#include <functional>
#include <string>

#include "app/config/options.h"
#include "app/node/lifecycle.h"
#include "kube/layout/layout.h"
#include "ops/upgrade/machine.h"
#include "ops/upgrade/os_host.h"

namespace skerry::app {

// `options` outlive it.
upgrade::Machine machine_to_upgrade(const Options& options, const Layout& layout);
upgrade::OsHost host_to_update(const Options& options, const Layout& layout);

// First brings an upgrade that is under way to its end. Then `serve`; if that makes way for one, this process begins
// anew.
Status serve_with_upgrades(const Options& options, Result<Ending> (*serve)(const Options&));

// The rollback of an unfinished upgrade would replace restored data. Returns what ends that upgrade once the restore is
// certain. The caller has locked the data directory.
Result<std::function<Status()>> prepare_upgrade_for_restore(const Options& options, const Layout& layout);

std::vector<std::string> own_command_line();
// Executes it in this process, so that a service manager sees no restart. It returns only on failure.
Error begin_anew_as(const std::string& executable, std::vector<std::string> words = own_command_line());

}  // namespace skerry::app
