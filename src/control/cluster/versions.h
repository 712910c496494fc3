// Servers of several versions on one store (lib/base/version_skew.h): who is refused, and what the store remembers.
#pragma once

#include <string>
#include <vector>

#include "control/cluster/roll_call.h"
#include "lib/base/executor.h"
#include "store/store/store.h"

namespace skerry::app {

// "0.2.0", without what a build adds.
std::string own_version();

// Pure: Conflict where a server of version `own` may not serve. `latest`: that has ever served this store; may be
// empty.
Status check_versions(const std::string& own, const std::string& latest, const std::vector<KnownServer>& others);

// Whether a server that is older than `version` serves, and no server says that it leads. Pure.
bool may_earlier_version_lead(const std::vector<KnownServer>& servers, const std::string& version);

// At a start: the same, for the server `name`; empty if it has its store alone.
// Whether a later version has served this store.
Result<bool> admit_own_version(store::Store& store, const std::string& name);
// Notes in the store that this version serves it, unless a later one has; tries until that is done.
void note_own_version(store::Store& store, Executor& executor);

}  // namespace skerry::app
