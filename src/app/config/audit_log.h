// AuditLog: the server's audit log as the settings want it.
#pragma once

#include <memory>

#include "app/config/options.h"
#include "control/audit/auditor.h"

namespace skerry::app {

// Whether the settings can work: the policy is one, and there is somewhere to write to.
Status check_audit_log(const Options& options);
// Null where none is wanted.
Result<std::unique_ptr<audit::Auditor>> open_audit_log(const Options& options, const Clock& clock);

}  // namespace skerry::app
