// What a Source asks for and what it tells, as pure functions.
#pragma once

#include "delivery/source/source.h"
#include "lib/json/json.h"

namespace skerry::gitops {

inline constexpr char kVerificationFailed[] = "VerificationFailed";  // A reason of the condition Ready.

inline constexpr size_t kMaxSourceHistory = 20;  // entries of status.history

// Without the contents of its Secrets.
source::Origin origin_of_source(const Json& spec);

// Until the next attempt, after so many failures in a row.
milliseconds source_delay(const Json& spec, int failures);
milliseconds source_timeout(const Json& spec);

// `held`: the fields of the status that tell of the tree; null: there is none. `attempt`: how the last one went.
// Equal to the object's status unless there is news.
Json source_status(const Json& object, const Json& held, const Status& attempt, WallTime now);

}  // namespace skerry::gitops
