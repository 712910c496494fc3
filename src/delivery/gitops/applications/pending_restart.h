// A workload whose ConfigMap or Secret has changed still looks healthy until it is restarted for that.
#pragma once

#include <optional>

#include "delivery/gitops/applications/account.h"
#include "delivery/gitops/applications/health.h"

namespace skerry::gitops {

// Progressing if such a restart is due.
std::optional<Health> pending_restart(const Json& live, Account& account);

}  // namespace skerry::gitops
