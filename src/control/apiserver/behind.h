// What a server still answers that cannot reach the majority, and so may be behind the others.
//
// Its objects and the rights to read them are of one moment, so a get or a list shows nobody what he could not have
// read then: these go on, with a warning. What is of now (logs, a shell, metrics, new certificates) must not be given
// by rights that may have been taken away since: it is left to those whose rights nobody can take. Nodes get nothing,
// as they act on what they read, have a copy of their own, and know the other servers.
#pragma once

#include <string_view>

#include "control/apiserver/route.h"
#include "kube/api/request.h"

namespace skerry::apiserver {

inline constexpr std::string_view kBehindWarning =
    "this server cannot reach the majority of the cluster's servers (or its etcd or its own disk): what it shows may "
    "be out of date";

// What an answer depends on.
enum class Need {
  kNothing,   // this process alone: health, version, its metrics, the page
  kObjects,   // get, list, discovery
  kRights,    // streams, other servers' APIs, commands
  kMajority,  // writes, reviews, watches
};
// Pure. `from_outside`: the route's objects are not in the store.
Need need_of(const Route& route, std::string_view path, bool from_outside);
// Pure.
bool may_be_answered_behind(Need need, const api::UserInfo& user);

}  // namespace skerry::apiserver
