// After the datastore was restored, a volume's record may call stale copies in sync. It stays as it is until the
// copies have told the server the newest record that they have seen, or a person decides. Pure.
#pragma once

#include <string>
#include <vector>

#include "control/controllers/storage/copy_placement.h"
#include "kube/api/replication_reports.h"
#include "lib/base/clock.h"

namespace skerry::controllers {

// The nodes that may know a newer record and have not answered. None if the volume was not restored.
std::vector<std::string> awaited_copies(const Json& volume, const api::replication::Record& record);

// Whether it waits only for running nodes of an earlier version. Those never answer, but correct the record themselves.
bool awaits_only_earlier_versions(const Json& volume, const api::replication::Record& record, const CopyHosts& hosts,
                                  WallTime now);

enum class RestoreWait { kContinues, kLeftToNodes, kLossAccepted };
// The PersistentVolume after the next step, which is unchanged while it waits.
Json confirm_restored_record(Json volume, api::replication::Record record, RestoreWait wait);

}  // namespace skerry::controllers
