// What the server remembers of a node's deeds. Pure.
//
// Each new recovery code gives a node a new deed, which its peers never see if it is down. The record has the keys:
//
//   deed      the current one
//   earlier   those before it, back to the last replacement
//   revoked   the salts of those with a higher epoch than the replacement that has ended them
#pragma once

#include "lib/base/clock.h"
#include "ops/replace/deed.h"

namespace skerry::estate {

// What remains of the record when its current deed ends. It has no secrets.
Json deed_history(const Json& record);
// `may_have_deed`: the node may still hold one that the record lacks, which the new one must not overtake.
int64_t next_epoch(const Json& record, bool may_have_deed, WallTime now);
// `shown` is signed with the current recovery code.
bool is_new_replacement(const Json& record, const Deed& shown);
void record_replacement(Json& record, const Deed& shown);

}  // namespace skerry::estate
