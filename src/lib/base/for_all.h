// for_all: calls that each may wait (for the disk, a server), made at the same time.
#pragma once

#include <cstddef>
#include <functional>

#include "lib/base/executor.h"

namespace skerry {

// Calls work(0) ... work(count - 1) on several threads and returns when all have returned. The caller's thread works,
// too: from within the executor's own work this cannot hang, however busy the pool, and it goes on when that has been
// stopped. Others' work gets its turn between two calls. An exception of one call is thrown here, after all the others.
void for_all(Executor& executor, size_t count, const std::function<void(size_t i)>& work);

}  // namespace skerry
