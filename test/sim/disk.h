// Disk: what a simulated machine loses with its power.
//
// The files are real ones on a tmpfs. Where the program writes, truncates or syncs them it gets here first (disk.cc,
// rules.mk): of each block what it held is kept until an fsync has returned. A power cut leaves of each such block the
// new or the old content, or sectors of both, and of each size the new or an old one. Names (what was created, renamed,
// removed) stay: those are cut off by test/powercut on a real file system.
//
// Process::written counts the blocks that are written to, and for each fsync a commit of the file system's journal.
#pragma once

#include <string>

#include "kernel.h"

namespace skerry::sim {

// After kill() of all that ran in `folder`: what it had open is closed, and its files are as new to SQLite, which knows
// files of this one program by their inodes.
void close_files(const std::string& folder);
// After close_files().
void cut_power(const std::string& folder);
// How long an fsync takes, for all; now and then one takes longer.
void set_sync_time(Time usual, Time longest);

struct DiskCounts {
  uint64_t syncs = 0, blocks_lost = 0, blocks_kept = 0, blocks_torn = 0;
};
const DiskCounts& disk_counts();

}  // namespace skerry::sim
