// What of an object of the API may be shown to a stranger. Pure.
//
// Of what users write, a text stays only in a field that is known to be harmless, so a field that is new here is
// hidden. Metadata (but annotations), status and events stay, for the Scrubber to go over.
#pragma once

#include "lib/json/json.h"
#include "ops/support/scrubber.h"

namespace skerry::support {

// Hides, and tells the scrubber what it has hidden. `resource`: "pods".
void redact(std::string_view resource, Json& object, Scrubber& scrubber);
// Once the scrubber has heard of everything.
void scrub_strings(Json& value, const Scrubber& scrubber);

}  // namespace skerry::support
