// RecordedChange: both sides of a change, in the form in which they are recorded.
//
// Most objects have nothing to hide or to shorten. Their version is the stored text without its managedFields, and only
// the fields that differ are parsed.
#pragma once

#include <string>
#include <vector>

#include "kube/api/object.h"
#include "ops/history/changes.h"
#include "ops/history/redaction.h"

namespace skerry::history {

struct RecordedChange {
  std::string version{};  // the redacted object with its resourceVersion; empty if it was deleted
  // Redacted, and null where there is no object. Only Events are sure to be whole. Of other objects, they have the
  // kind, the annotations, the deletion time, the restart policy, and in an update the fields that differ.
  Json before{}, after{};
  std::vector<FieldChange> changes{}, redacted_changes{};  // of an update
};

// One of the objects may be null.
RecordedChange recorded_change(const api::Object* before, const api::Object* after, const Redactor& redactor);
// The same by parsing all of both objects, which is right for any object.
RecordedChange recorded_change_of_values(const api::Object* before, const api::Object* after, const Redactor& redactor);

// The text of a version, from a redacted recorded_form().
std::string version_text(Json redacted, int64_t revision);

}  // namespace skerry::history
