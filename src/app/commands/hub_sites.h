// What `skerry hub sites` prints. Pure.
#pragma once

#include <string>
#include <vector>

#include "lib/base/clock.h"
#include "lib/json/json.h"

namespace skerry::app {

// One line for each Site. `wide` adds the versions of its nodes, and the ages of its oldest backup and its report.
std::string format_site_table(const std::vector<Json>& sites, bool wide, WallTime now);

// A Site's causes with their log lines, its nodes, backups and certificates.
std::string format_site_details(const Json& site, WallTime now);

}  // namespace skerry::app
