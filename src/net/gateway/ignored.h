// What an object of the Gateway API says that has no effect, for its status. Every field is either named here as one
// that is served, or reported, so a newer CRD cannot bring one that is dropped in silence. Pure.
#pragma once

#include "kube/api/ignored_fields.h"
#include "net/gateway/conditions.h"

namespace skerry::gateway {

// Of the rule of a route. Its filters and policies are read as a node reads them (filters.h).
void note_ignored_in_rule(const api::FieldPlace& rule, bool grpc);

// Sets the condition skerry.io/IgnoredFields of a Gateway, a ListenerSet or a BackendTLSPolicy that has some.
void report_ignored_fields(const Item& item, Conditions& conditions);

}  // namespace skerry::gateway
