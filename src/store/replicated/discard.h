// Keeps the writes that a leader's entries or snapshot replace.
#pragma once

#include <string>
#include <vector>

#include "store/replicated/replicated_store.h"
#include "store/store/copy.h"

namespace skerry::replica {

// Returns false, and changes nothing, if the leader's snapshot lacks committed writes. Other writes that it lacks are
// listed in a small text file. The member takes no entries meanwhile, so the whole store is copied only before a
// snapshot (to Options::replaced_store), or for encrypted values. It is an error if the histories cannot be
// compared, or such writes cannot be saved.
Result<bool> keep_discarded_writes(const Options& options, store::Copy& copy, const raft::Discard& discard);
// Removes what an interrupted call has left.
void remove_discard_draft(const Options& options);

// A sentence for each such file beside the store at `path`.
std::vector<std::string> unconfirmed_write_notes(const std::string& path);
// Whether `file` is such a list, with values that `cipher` would encrypt.
bool lists_plaintext_writes(const std::string& file, const store::Cipher& cipher);

}  // namespace skerry::replica
