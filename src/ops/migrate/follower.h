// The part of the other hosts, which do what the first server's answers say.
#pragma once

#include <string>

#include "lib/base/result.h"
#include "ops/migrate/host_switch.h"
#include "ops/migrate/record.h"

namespace skerry::migrate {

// It succeeds only when the site can no longer roll back. Conflict means that the site has left Skerry.
Status follow_first_server(Record& record, const StopSkerry& stop_skerry);

// Skerry must be stopped. It tells the first server so, and returns when k3s may start.
void follow_rollback(const Record& record);

// Why Skerry's service must not start now, or "" if it may. This holds for the first server too.
std::string reason_to_hold_skerry(const Record& record);

// The phase of the site's migration according to this host's Node under Skerry. Empty unless that Node is Ready.
std::string site_phase(const Record& record);

}  // namespace skerry::migrate
