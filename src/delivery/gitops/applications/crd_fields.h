// Compares two definitions of a CRD. The API server drops the fields of an object that its CRD lacks. Pure.
#pragma once

#include <string>

#include "lib/json/json.h"

namespace skerry::gitops {

// Whether `crd` lacks a served version of `other`, or a named field of one.
bool lacks_fields_of(const Json& crd, const Json& other);
// Whether it lacks a version in which objects of the existing CRD `live` are stored.
bool lacks_stored_version_of(const Json& crd, const Json& live);

// Null if the CRD has no such version.
const Json& schema_of_version(const Json& crd, const std::string& version);
bool has_conversion_webhook(const Json& crd);
// The version whose schema would newly prune all objects of `live` as they are written. Empty if there is none.
std::string new_storage_version(const Json& crd, const Json& live);
// Whether it drops any value that `live_schema` keeps, also in a free-form field.
bool may_drop_values_of(const Json& schema, const Json& live_schema);
// Whether an object of `live_schema` has a value that `schema` drops. Its status and default values do not count.
bool loses_value(Json object, const Json& schema, const Json& live_schema);

}  // namespace skerry::gitops
