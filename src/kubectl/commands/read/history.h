// `skerry history` and `skerry hub history`. They connect as kubectl does, but are not among its commands.
#pragma once

#include <string>

#include "kubectl/commands/command.h"
#include "lib/json/json.h"

namespace skerry::kubectl {

extern const Command kHistory, kSiteHistory;

// The lines for one entry of the timeline.
std::string history_entry_text(const Json& entry, bool with_namespace);

}  // namespace skerry::kubectl
