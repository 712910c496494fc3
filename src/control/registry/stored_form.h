// Where the store holds an object in another form than this version serves, for the sake of an earlier release that may
// open the same store, join its Raft log or restore its snapshots.
//
// There is one such case. A release without the mesh serves an AuthorizationPolicy's status as it finds it, but does
// not enforce the policy. So a true Enforced condition is stored as Unknown, with a reason that this version reads as
// true.
#pragma once

#include <string_view>

#include "lib/base/bytes.h"

namespace skerry::registry {

// The second undoes the first, unless a client has written the stored form. `collection` is a name such as
// "deployments.apps", and `object` is compact JSON.
Bytes to_stored_form(std::string_view collection, Bytes object);
Bytes from_stored_form(std::string_view collection, Bytes object);

}  // namespace skerry::registry
