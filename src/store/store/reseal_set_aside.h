// Encryption of the stores that restores, rollbacks and a leader's snapshots have set aside.
#pragma once

#include <string>

#include "store/store/cipher.h"

namespace skerry::store {

// With a revision, it names a store with writes that a Raft member had to discard.
inline constexpr char kUnconfirmedSuffix[] = "-unconfirmed.";

// Whether `file` is one of the stores that were set aside from the one at `path`.
bool is_set_aside_store(const std::string& path, const std::string& file);

// Whether a store or snapshot is unreadable, or has plaintext that `cipher` would encrypt.
bool may_have_plaintext(const std::string& file, const Cipher& cipher);

// Atomically rewrites each of `path`-replaced, -unconfirmed.N, -old and -old.N that has stale values. Values whose
// encryption key is unknown stay as they are. A file that cannot be read is only logged, because damage is a usual
// reason for a restore.
Status reseal_set_aside_stores(const std::string& path, const Cipher& cipher);

}  // namespace skerry::store
