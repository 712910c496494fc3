// The steps of a migration on one host, from the phase in its record until there is nothing left to do.
//
// Every step can be repeated. The first server rolls back if it was interrupted between closing k3s's API port and
// starting Skerry, and the other hosts follow whatever the first server does.
#pragma once

#include <functional>
#include <string>

#include "lib/base/result.h"
#include "ops/migrate/record.h"

namespace skerry::migrate {

// A line of the log that starts like this reports a step that has failed and will be repeated.
inline constexpr char kRetryPrefix[] = "Error: ";

// `stop_skerry` stops Skerry's service and its pods, and removes what it has set up in the kernel.
Status continue_migration(Record record, const std::function<Status()>& stop_skerry);

// The phase of the site's migration according to this host's Node under Skerry. Empty unless that Node is Ready.
std::string site_phase(const Record& record);

}  // namespace skerry::migrate
