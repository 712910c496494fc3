// TenantMark: notes on an object that names URLs that a tenant has written it (kube/client/tenant_calls.h).
//
// A tenant is a user who may not use services/proxy in all namespaces; anybody else reaches every Service anyway. The
// mark stays until such an administrator removes it, so that a later change of theirs does not vouch for the tenant's
// URL.
#pragma once

#include "control/admission/plugin.h"
#include "kube/auth/authorizer.h"

namespace skerry::admission {

std::unique_ptr<Plugin> make_tenant_mark(const auth::Authorizer& authorizer);

// Whether an update to `object` is an apply, which keeps fields that the tenant has set, and so has to keep the mark.
// By itself, it would drop the mark if the tenant has put that into managedFields or the last-applied annotation.
bool is_apply(const Attempt& attempt, const Json& object);

}  // namespace skerry::admission
