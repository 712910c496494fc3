// What a server or an agent does about its disk before it reads or writes anything else there.
#pragma once

#include "kube/layout/layout.h"

namespace skerry::app {

// Mends keys, certificates and the like from their twins (lib/os/checked_file.h), and makes room on a disk that is
// full. For who holds the data directory's lock.
void check_data_dir(const Layout& layout);

}  // namespace skerry::app
