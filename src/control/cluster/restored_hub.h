// What a hub must know after its datastore has lost writes, such as the revocation of a site.
#pragma once

#include <string>

#include "kube/layout/layout.h"
#include "lib/base/clock.h"
#include "store/store/store.h"

namespace skerry::app {

// A restored hub must not trust the stored state of its sites. It does nothing on a server that has never led a hub.
Status note_restored_hub(const Layout& layout, const std::string& snapshot);

// If `store` is a hub's, this creates api::kRestoredHubMap in it, so that every server withholds secrets. It also
// writes the note above, unless `snapshot` is empty.
Status mark_restored_hub(const Layout& layout, store::Store& store, const Clock& clock, const std::string& snapshot);

}  // namespace skerry::app
