// The part of the first server, which decides for the site.
#pragma once

#include "lib/base/clock.h"
#include "lib/base/result.h"
#include "ops/migrate/record.h"

namespace skerry::migrate {

// Takes the record to kMigrated, and then watches the other servers if there are any.
// It fails if it was interrupted between closing k3s's API port and starting Skerry.
// From kVerifying on, Conflict means that the other servers have left Skerry.
Status lead_migration(Record& record);

// Skerry must be stopped. It tells the other hosts to roll back, and returns when their pods have stopped.
Status lead_rollback(const Record& record);

// Answers in place of k3s, which must be stopped. With etcd, k3s itself answers only when other servers have returned.
void announce_k3s(const Record& record, seconds duration);

// Tells the other hosts the phase through their Nodes.
Status annotate_nodes(const Record& record, Phase phase, milliseconds timeout);

}  // namespace skerry::migrate
