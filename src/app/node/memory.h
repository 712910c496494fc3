// What the process keeps of the machine's memory.
#pragma once

namespace skerry::app {

// Few arenas, freed memory back to the kernel early. Call first in main(): the allocator looks at it once. Two arenas
// on small machines cost no throughput that could be measured and keep half of the memory after a burst of pods.
void tune_allocator();

// The objects that a start creates stay for the life of the process. If blocks and database pages were cached
// meanwhile, those objects would be spread over a larger heap, which could never shrink again: 2 MB more on a new
// server.
void limit_caches_during_start();
void end_cache_limits();

// Gives freed memory and SQLite's cached pages back, and lets go of the executable's pages (they come back from the
// page cache when they are touched): what only the start needed, most of it, is then nobody's any more. A millisecond
// or two.
void give_back_memory();

}  // namespace skerry::app
