// Compares two definitions of a CRD. The API server drops the fields of an object that its CRD lacks. Pure.
#pragma once

#include <set>
#include <string>

#include "delivery/gitops/applications/release.h"
#include "lib/json/json.h"

namespace skerry::gitops {

// Whether `crd` lacks a served version of `other`, or a field of one.
bool lacks_fields_of(const Json& crd, const Json& other);
// Whether it lacks a version in which objects of the existing CRD `live` are stored.
bool lacks_stored_version_of(const Json& crd, const Json& live);

// The names of the CRDs that come from a chart's crds/ directory.
std::set<std::string> bundled_crds_of(const Release& release);

}  // namespace skerry::gitops
