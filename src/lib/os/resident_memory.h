// Lowers the resident memory of a process that is about to be idle.
#pragma once

namespace skerry::os {

// Returns freed memory to the kernel, and unmaps the executable's read-only pages. They are mapped again from the page
// cache when they are used. It takes a millisecond or two.
void release_resident_memory();

}  // namespace skerry::os
