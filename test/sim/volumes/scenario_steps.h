// The steps that several scenarios take.
#pragma once

#include "sim/volumes/cluster.h"

namespace skerry::volume_sim {

using Scenario = void (*)(Cluster& cluster, Machine& primary);

inline constexpr seconds kFailoverLimit{10};

void write_for_a_while(Cluster& cluster, Duration longest);
void await_checkpoint(Cluster& cluster);
void await_scrub(Cluster& cluster);
// Returns the tag of the sector.
Tag write_and_flush(Cluster& cluster, Machine& primary, uint64_t offset);
void await_drop(Cluster& cluster, const Machine& absent);
// All machines are off, and `stale` lacks the write `tag`.
void expect_others_set_aside(Cluster& cluster, Machine& stale, Tag tag);

}  // namespace skerry::volume_sim
