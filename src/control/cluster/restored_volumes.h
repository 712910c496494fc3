// Marks the records of synchronous volumes after the datastore may have lost writes (api::replication::kRestored).
#pragma once

#include <string_view>

#include "kube/layout/layout.h"
#include "lib/base/clock.h"
#include "store/store/store.h"

namespace skerry::app {

// Conflict if a volume changes meanwhile. With `only_on`, it marks only unmarked volumes with a copy on that node.
Status mark_synchronous_volumes(store::Store& store, const Clock& clock, std::string_view only_on = {});

// Call before a restore of `snapshot`, a cluster reset or an accepted loss takes effect.
Status note_lost_writes(const Layout& layout, std::string_view snapshot = {});
// The same note as a key of the store, for whichever server starts first.
inline constexpr char kRestoreNoteKey[] = "/skerry/restored";
// Call before the server serves. It does nothing unless there is such a note, which it then removes.
// It also retains the local-path volumes whose deletion was under way, and cancels restores that overwrite volumes.
// A hub is marked too (restored_hub.h).
Status mark_restored_volumes(const Layout& layout, store::Store& store, const Clock& clock);

}  // namespace skerry::app
