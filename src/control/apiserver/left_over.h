// Finds webhooks and APIServices whose Service does not exist any more, and which therefore make requests fail. Older
// releases stored them without effect, so this may begin with an upgrade.
#pragma once

#include "control/registry/registry.h"

namespace skerry::apiserver {

// Names them in the log, each with the command that removes it.
void tell_left_over(const registry::Registry& registry);

}  // namespace skerry::apiserver
