// Staging: all that an upgrade does while the old version still serves, for a person and for a plan alike.
// The caller holds lock_upgrades().
#pragma once

#include <memory>
#include <string>

#include "ops/upgrade/machine.h"
#include "ops/upgrade/record.h"
#include "ops/upgrade/release.h"

namespace skerry::upgrade {

Result<std::unique_ptr<Releases>> open_releases(const Machine& machine, UplinkAllowance allowance = {});

// Pure: Conflict where data would not be readable both ways.
Status check_step(const std::string& from, const std::string& to);

// Puts that version beside the installed one: the one before, if it is that, else from `releases`.
Status bring(const Machine& machine, Releases& releases, const std::string& version);
// Notes how the machine was `before`, and that what lies beside is to be tried. A SIGHUP to the process that serves
// then begins it.
Result<Record> stage(const Machine& machine, const std::string& id, Health before);

}  // namespace skerry::upgrade
