// Server-side apply: a manager says what he wants of an object, and owns that from then on.
#pragma once

#include <string>

#include "kube/api/apply/managed_fields.h"

namespace skerry::api {

struct Application {
  FieldManager manager;
  const Json& config;      // what he wants, in the manager's version
  const Json& live;        // the object as it is, in the same version; where there is none, `nothing`
  const Json& nothing;     // an object of the kind that says nothing
  ManagedEntries managed;  // of the live object
  bool exists = true;      // there is a live object
  bool force = false;      // takes fields that others own
  std::string now;
};

struct Applied {
  Json object;
  ManagedEntries managed;
};

// The live object with what is applied, without what the manager applied before and does not any more, unless somebody
// else owns that. Conflict, with a cause for each field, where others own fields and want them otherwise.
// Expects a config in which faults_of() finds nothing.
Result<Applied> apply(const MergeType& type, const Application& application, const Versions& versions);

}  // namespace skerry::api
