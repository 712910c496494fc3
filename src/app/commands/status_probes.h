// The read-only requests that `skerry status` sends to this machine's node, server or witness, and to their peers.
#pragma once

#include "app/commands/status_instance.h"
#include "lib/base/clock.h"
#include "ops/status/facts.h"

namespace skerry::app {

// Adds the replies to `facts`. There are at most two rounds of parallel requests, and each ends after `timeout`.
// Requests that are stuck, as in a DNS lookup, are abandoned with their threads. The caller must therefore exit without
// running static destructors.
void probe_instance(const StatusInstance& instance, milliseconds timeout, status::Facts& facts);

}  // namespace skerry::app
