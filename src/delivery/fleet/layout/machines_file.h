// Reads the machines file: a table of sites and machines, as a spreadsheet saves it (docs/fleet/enrollment.md).
#pragma once

#include <string_view>

#include "delivery/fleet/layout/declarations.h"

namespace skerry::fleet {

// An error names the line.
Status read_machines_file(std::string_view bytes, Declarations& declarations);

}  // namespace skerry::fleet
