// What a node knows better than the EndpointSlices that it has: how its own pods are now. Pure.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "kube/api/object.h"

namespace skerry::onsite {

// The pods of one node.
struct NodePods {
  std::string node;
  std::vector<Json> running;        // those of the API, with the status that they have on the node
  std::set<std::string> unstarted;  // uids of the other pods that the API has for the node
};

// Whether `slice` has an endpoint on `node`. Does not parse it.
bool has_endpoint_on(const api::Object& slice, const std::string& node);

// The uids of the node's pods that the slices list with the wrong readiness or address, lack, or list although they are
// deleted. Pods and slices arrive by separate watches, so an up-to-date Pod does not imply an up-to-date slice.
std::set<std::string> pods_with_stale_endpoints(const std::vector<api::ObjectPtr>& services,
                                                const std::vector<api::ObjectPtr>& slices, const NodePods& pods);

// Slices to be laid over the mirror's, by key. The pods with these `uids` leave the slices that the server made, and
// those of them that are among `pods` come into slices of their own. Nothing for a Service whose slices are right.
std::map<std::string, api::ObjectPtr> corrected_slices(const std::vector<api::ObjectPtr>& services,
                                                       const std::vector<api::ObjectPtr>& slices,
                                                       const std::set<std::string>& uids,
                                                       const std::vector<Json>& pods);

}  // namespace skerry::onsite
