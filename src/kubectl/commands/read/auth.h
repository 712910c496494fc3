// The commands below `kubectl auth`.
#pragma once

#include "kubectl/commands/command.h"
#include "kubectl/commands/completion.h"

namespace skerry::kubectl {

extern const Command kCanI, kWhoami, kReconcile;

}  // namespace skerry::kubectl
