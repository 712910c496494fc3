// Encryption of a Raft log that a reset or a restore has set aside.
#pragma once

#include <string>

#include "store/store/cipher.h"

namespace skerry::replica {

// Atomically rewrites the log in `dir` as `cipher` would write it now. Values whose key is unknown stay as they are.
Status reseal_log(const std::string& dir, const store::Cipher& cipher);

}  // namespace skerry::replica
