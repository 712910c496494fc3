// The values of a release: the user's over a chart's over those of its subcharts. Internal.
#pragma once

#include "delivery/helm/rendering.h"

namespace skerry::helm {

extern const NamedType kValuesType;  // of .Values itself

// .Values of the top chart, with each enabled subchart's below its name. Fills `rendering.disabled`, by conditions and
// tags.
Result<Value> release_values(Rendering& rendering);

// values.schema.json: what is wrong, a line for each. References to other documents are not followed, and allow
// anything.
std::vector<std::string> schema_faults(Rendering& rendering, const Json& schema, const Json& values);

}  // namespace skerry::helm
