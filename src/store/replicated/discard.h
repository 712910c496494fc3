// Keeps the writes that a leader's entries or snapshot replace, as stores that `skerry snapshot restore` accepts.
#pragma once

#include <string>
#include <vector>

#include "store/replicated/replicated_store.h"
#include "store/store/copy.h"

namespace skerry::replica {

// Returns false, and changes nothing, if the leader's snapshot lacks committed writes. Writes that the leader lacks and
// that may have been acknowledged get a file of their own. Otherwise Options::replaced_store is overwritten.
bool keep_discarded_writes(const Options& options, store::Copy& copy, const raft::Discard& discard);
// Removes what an interrupted call has left.
void remove_discard_draft(const Options& options);

// A sentence for each such file beside the store at `path`.
std::vector<std::string> unconfirmed_write_notes(const std::string& path);

}  // namespace skerry::replica
