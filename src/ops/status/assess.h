// The assessment: a pure function from facts to a report.
#pragma once

#include "ops/status/facts.h"
#include "ops/status/report.h"

namespace skerry::status {

// A section is OK only if everything in it was checked and is current.
Report assess(const Facts& facts);

}  // namespace skerry::status
