// Failures that another Application of the same bundle may still cure.
//
// The Applications of a bundle start together, so one may fail to render, or fail its dry run, for lack of a CRD or
// an object that a sibling is about to create. Such a failure is final only when it has happened again after all
// siblings have finished that do not wait for the failed one. Pure.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "delivery/fleet/site/decisions.h"

namespace skerry::fleet {

// From the name of an Application to those that wait for it: its parent, and those that depend on it.
using Waiters = std::multimap<std::string, std::string>;

// For one bundle.
class ProvisionalFailures {
 public:
  // Changes the failures that are not final to Progressing. Returns the Applications that have to be retried now.
  std::set<std::string> review(std::vector<InstalledApplication>& states, const Waiters& waiters);

 private:
  std::set<std::string> retried_;
  size_t retried_count_ = 0;  // last time. If fewer fail now, one has recovered, and it may cure the others.
};

}  // namespace skerry::fleet
