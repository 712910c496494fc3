// What the server remembers of a node's deeds. Pure.
//
// Each new recovery code gives a node a new deed, which its peers never see if it is down. The record has the keys:
//
//   deed      the one that the host has, as far as is known. Servers of earlier releases read no other
//   offered   a newer one, which the host takes only if it has none of that recovery code
//   earlier   those before it, back to the last replacement
//   revoked   the salts of those with a higher epoch than the replacement that has ended them
//   swapped   is present if the current one is a replacement's. Otherwise `replacement` has the last that was
#pragma once

#include <optional>

#include "lib/base/clock.h"
#include "ops/replace/deed.h"

namespace skerry::estate {

// An annotation of a Node, in which its host proves which deed it has. Hosts of earlier releases do not set it.
inline constexpr const char* kReportedDeed = "skerry.io/backup-identity";
std::string deed_report(const Holder& holder);
// Nothing unless the Node reports one that `seed` has signed.
std::optional<Deed> reported_deed(const Json& node, const std::string& seed);

// The text of the deed that was recorded last, or nothing.
std::string newest_deed(const Json& record);
bool has_single_deed(const Json& record);
std::optional<Deed> last_deed_by(const Json& record, const std::string& seed);
// `kept` is a deed of the same recovery code that the host may have. This removes the record's other keys.
void record_issue(Json& record, const Deed& issued, const std::optional<Deed>& kept);
// If `shown` is the newest, an abandoned replacement can no longer continue from the others. True if that is new.
bool record_adoption(Json& record, const Deed& shown);
// It follows the clock. A mere counter would repeat after a restore of the datastore, or where a replacement has not
// heard of a deed, and the peers could then prefer the older of two deeds.
int64_t epoch_after(int64_t epoch, WallTime now);
// The lowest epoch that outranks every deed in the record, and those that it may have lost.
int64_t next_epoch(const Json& record, const std::optional<Deed>& reported, WallTime now);
// Raises the epoch of a replacement to what a peer or the server suggests. A new host often has no correct time yet.
int64_t with_suggested_epoch(int64_t epoch, const Json& answer);
// The text of its deed, or nothing.
std::string last_replacement(const Json& record);
// `shown` is signed with the current recovery code.
bool is_new_replacement(const Json& record, const Deed& shown);
void record_replacement(Json& record, const Deed& shown);

}  // namespace skerry::estate
