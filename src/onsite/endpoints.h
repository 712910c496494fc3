// What a node knows better than the EndpointSlices that it has: how its own pods are now. Pure.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "api/object.h"

namespace skerry::onsite {

// Slices to be laid over the mirror's, by key. The pods with these `uids` leave the slices that the server made, and
// those of them that are among `pods` come into slices of their own. Nothing for a Service whose slices are right.
std::map<std::string, api::ObjectPtr> corrected_slices(const std::vector<api::ObjectPtr>& services,
                                                       const std::vector<api::ObjectPtr>& slices,
                                                       const std::set<std::string>& uids,
                                                       const std::vector<Json>& pods);

}  // namespace skerry::onsite
