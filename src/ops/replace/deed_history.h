// What the server remembers of a node's deeds. Pure.
//
// Each new recovery code gives a node a new deed, which its peers never see if it is down. The record has the keys:
//
//   deed      the current one
//   earlier   those before it, back to the last replacement
//   revoked   the salts of those with a higher epoch than the replacement that has ended them
//   swapped   is present if the current one is a replacement's. Otherwise `replacement` has the last that was
#pragma once

#include "lib/base/clock.h"
#include "ops/replace/deed.h"

namespace skerry::estate {

// What remains of the record when its current deed ends. It has no secrets.
Json deed_history(const Json& record);
// It follows the clock. A mere counter would repeat after a restore of the datastore, or where a replacement has not
// heard of a deed, and the peers could then prefer the older of two deeds.
int64_t epoch_after(int64_t epoch, WallTime now);
// The lowest epoch that outranks every deed in the record, and those that it may have lost.
int64_t next_epoch(const Json& record, WallTime now);
// Raises the epoch of a replacement to what a peer or the server suggests. A new host often has no correct time yet.
int64_t with_suggested_epoch(int64_t epoch, const Json& answer);
// The text of its deed, or nothing.
std::string last_replacement(const Json& record);
// `shown` is signed with the current recovery code.
bool is_new_replacement(const Json& record, const Deed& shown);
void record_replacement(Json& record, const Deed& shown);

}  // namespace skerry::estate
