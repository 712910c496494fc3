// Skerry's datastore during a migration: the import of k3s's objects, and what has changed since. Skerry must not run.
#pragma once

#include <string>
#include <vector>

#include "lib/base/result.h"
#include "ops/migrate/convert.h"
#include "ops/migrate/record.h"

namespace skerry::migrate {

// Secrets are encrypted as the settings say. Skerry's revisions start above `revision`, so that no client can mistake
// one of k3s's for one of them.
Status import_objects(const Record& record, const StoredObjects& objects, int64_t revision);

// Lines such as "created configmaps shop/prices". A status, and what controllers derive from other objects, is left
// out.
Result<std::vector<std::string>> changes_since_import(const Record& record);

}  // namespace skerry::migrate
