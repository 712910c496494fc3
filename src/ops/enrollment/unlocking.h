// Decides whether a locked machine gets its recovery key (ops/disk_key). For the thread that owns `records`.
#pragma once

#include <string>

#include "ops/enrollment/records.h"

namespace skerry::enrollment {

// `identifiers` are those of the asking machine, with the fingerprint of its disk as `locked`. Its place is added to
// them. Without a user's decision, it must have proved the TPM that the hub knows. An error says why it has to wait.
Status check_may_unlock(Records& records, const fleet::DeclarationsPtr& declared, Json& identifiers, bool by_user);
// Gives the disk's Machine, if it has one, the hardware that the disk is in now.
Status record_unlock(Records& records, const Json& identifiers);

}  // namespace skerry::enrollment
