// The check of kube/departure/check.h for the commands that act on this host.
#pragma once

#include "app/commands/last_datastore.h"
#include "app/config/options.h"
#include "kube/departure/check.h"

namespace skerry::app {

// A refusal is an error only at a terminal and without `force`. Otherwise it is printed as a warning, because scripts
// that tear down a whole cluster must get through.
Status enforce_at_terminal(const departure::Verdict& verdict, bool force);
// Does that with what the Skerry that runs here knows, and finds no risk if none runs.
Status check_own_departure(const Options& options, departure::Action action, bool force);

DatastoreEvidence gather_datastore_evidence(const Options& options);

}  // namespace skerry::app
