#include "app/node/memory.h"

#include <malloc.h>

#include "lib/os/resident_memory.h"

namespace skerry::app {

void tune_allocator() {
  mallopt(M_ARENA_MAX, 2);
  mallopt(M_TRIM_THRESHOLD, 128 * 1024);
  mallopt(M_MMAP_THRESHOLD, 256 * 1024);
}

void give_back_memory() { os::release_resident_memory(); }

}  // namespace skerry::app
