// The steps of a migration on one host, from the phase in its record until there is nothing left to do. Every step can
// be repeated.
#pragma once

#include "lib/base/result.h"
#include "ops/migrate/host_switch.h"
#include "ops/migrate/record.h"

namespace skerry::migrate {

Status continue_migration(Record record, const StopSkerry& stop_skerry);

}  // namespace skerry::migrate
