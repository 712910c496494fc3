// The state of each copy of a synchronously replicated volume, and the claim's conditions that show it. Pure.
#pragma once

#include <string>
#include <vector>

#include "control/controllers/storage/copy_placement.h"

namespace skerry::controllers {

// InSync, Syncing, OutOfSync, Offline, Failed, Pending or Removing.
const char* copy_state(const api::replication::Copy& copy, const CopyHosts& hosts);

struct CopyEvent {
  std::string type, reason, message;
};
// Updates status.conditions of the claim, and returns the events for what has changed.
std::vector<CopyEvent> report_copies(Json& claim, const api::replication::Record& record, const CopyHosts& hosts,
                                     size_t wanted_copies, const std::string& now, const Json& volume = {});

inline constexpr const char* kCopyMetricHeader =
    "# HELP skerry_volume_copies Copies of a synchronous volume in each state.\n# TYPE skerry_volume_copies gauge\n";
// The samples of that gauge for one volume. Every state has one, so that an alert can compare it with a number.
std::string copy_metrics(const Json& volume, const api::replication::Record& record, const CopyHosts& hosts);

// Whether the claim's annotation skerry.io/accept-data-loss names its present DataUnavailable condition.
bool is_loss_accepted(const Json& claim);

}  // namespace skerry::controllers
