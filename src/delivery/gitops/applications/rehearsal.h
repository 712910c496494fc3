// The dry run of a whole release, before any of it is written.
#pragma once

#include <string>

#include "delivery/gitops/applications/account.h"
#include "delivery/gitops/applications/record.h"

namespace skerry::gitops {

struct Rehearsal {
  std::string refusal{};             // the first one; empty: it can be applied, as far as can be known
  bool awaits_owner = false;         // see owner_may_let_go()
  Json differences = Json::array();  // as the status has them
  ChangedObjects changes{};
};

// What depends on other objects of the release, as those of a kind that it defines, is tried as far as it can be.
Rehearsal rehearse(Account& account, const Json& application, const Release& release, const std::string& occasion,
                   Json rewritten);

// Whether `item` is a Service that was refused only for a node port or cluster IP, which `release` takes away from
// another Service of the Application.
bool awaits_service_address(Account& account, const Json& application, const Release& release,
                            const Release::Item& item, const Error& error);

// Adds to status.differences, while there is room.
void note_difference(Json& differences, const ObjectId& id, const char* change, const Json& fields = Json());
void note_difference(Json& differences, const ObjectId& id, const Comparison& comparison);

}  // namespace skerry::gitops
