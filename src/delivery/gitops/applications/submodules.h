// Objects that disappear in a revision that lacks a submodule may have moved into it, so they are not pruned.
// status.missingSubmodules lists the submodules that are known to hold none of the Application's objects.
#pragma once

#include "delivery/gitops/applications/record.h"
#include "lib/tree/missing.h"

namespace skerry::gitops {

// Lists `missing` in the status, if the release that was rendered without them has all recorded objects.
// Sets status.leftOut to those that it would have read.
void accept_missing_submodules(const tree::MissingSubmodules& missing, const Record& record, const Release& latest,
                               Json& status);
// Empty if all of `missing` are listed.
std::string doubt_about_submodules(const tree::MissingSubmodules& missing, const Release& latest, const Json& status);

}  // namespace skerry::gitops
