// Encoded field sets: what managers own stays text (fieldsV1 as FieldSet::encode() writes it) when other fields change.
//
// A write touches a few of the hundred fields that an object's managers own. Only the text on the way to those is
// looked at, all else is copied as it is: 2 kB take some microseconds, a tenth of what parsing them would.
#pragma once

#include <string>
#include <string_view>

#include "kube/api/apply/field_set.h"

namespace skerry::api {

// `fields` without the paths of `gone`; empty if none is left.
std::string fields_without(std::string_view fields, const FieldSet& gone);
// `fields`, which may be empty, and the paths of `more`.
std::string fields_with(std::string_view fields, const FieldSet& more);

}  // namespace skerry::api
