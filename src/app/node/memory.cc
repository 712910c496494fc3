#include "app/node/memory.h"

#include <malloc.h>

#include "lib/base/small_blocks.h"
#include "lib/os/resident_memory.h"
#include "lib/sqlite/page_caches.h"

namespace skerry::app {

void tune_allocator() {
  mallopt(M_ARENA_MAX, 2);
  mallopt(M_TRIM_THRESHOLD, 128 * 1024);
  mallopt(M_MMAP_THRESHOLD, 256 * 1024);
  store::track_page_caches();
}

void limit_caches_during_start() {
  SmallBlocks::use_in_executors(false);
  store::keep_page_caches_small(true);
}

void end_cache_limits() {
  SmallBlocks::use_in_executors(true);
  store::keep_page_caches_small(false);
}

void give_back_memory() {
  store::shrink_page_caches();
  os::release_resident_memory();
}

}  // namespace skerry::app
