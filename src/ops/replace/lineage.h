// Lineage: the generations from which this host's data descends. Only those may be overwritten on a peer. Pure.
//
// Serials cannot tell, because a host with older data soon has the highest one. So each head names a run: a random ID
// that changes when Skerry starts or turns to other peers, like a generation identifier of DRBD. The lineage has the
// last serial of each run. It is in the ledger, and so is rolled back with the disk, and in the manifest, and so is
// restored with the volumes. Heads of earlier releases have no run; the salt of their deed takes its place.
#pragma once

#include <string>
#include <vector>

#include "ops/replace/deed.h"

namespace skerry::estate {

inline constexpr size_t kMostSetAside = 16;  // They have to fit into a head.

std::string run_of(const Statement& head);
// The oldest runs are forgotten. Their generations then count as unique.
void extend_lineage(Json& lineage, const std::string& run, int64_t serial);
// The content digests of the volumes. A head lists them, because a replacement cannot decrypt its manifest.
std::vector<std::string> volume_digests(const Json& parts);
// Whether the generation is in the lineage, or has no other data of volumes than `parts`.
bool is_superseded(const Statement& head, const Json& lineage, const Json& parts);

// A head lists in `aside` the generations that its peer keeps beside it. An entry has the fields of that generation's
// head, its `deed`, and `list` (Deposit::set_aside). It is a `fallback` if it is kept only for an incomplete volume.
// It is `pinned` if it is kept although it is in the lineage (pins.h).
Json aside_entry(const Statement& head);
Statement head_of_entry(const Json& entry);
std::string backup_number(const Json& head_or_entry);

}  // namespace skerry::estate
