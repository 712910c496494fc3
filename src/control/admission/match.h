// Which writes a webhook or an admission policy is for: rules, selectors, matchPolicy. Pure but for what it looks up.
#pragma once

#include <functional>
#include <string>
#include <string_view>

#include "control/admission/plugin.h"
#include "kube/api/catalog.h"
#include "kube/api/resource.h"
#include "lib/base/result.h"
#include "lib/json/json.h"

namespace skerry::admission {

// What `constraints` say of a write: a webhook (`rules`), or the matchConstraints / matchResources of a policy or a
// binding (`resourceRules`, `excludeResourceRules`, both with `resourceNames`); with namespaceSelector, objectSelector
// and matchPolicy, whose defaults are set. No rules at all: a webhook is for nothing, a policy for everything.
//
// The row in whose form the write is to be shown: its own, or, with matchPolicy Equivalent, that of another version or
// group with the same objects which a rule names. Null: not meant. An Error (the namespace is gone) refuses the write.
Result<api::ResourcePtr> match(const Attempt& attempt, const Json& constraints, const api::Catalog& catalog,
                               const Reader& reader);

// Webhook configurations, admission policies and their bindings: no webhook ever sees them, or nobody could mend a
// wrong one. Nor do they see the Leases of nodes: a dead webhook for everything would make all nodes look dead, too
// (Kubernetes does show them). Policies do see webhook configurations (invocations() in policies.h).
bool is_exempt(const Attempt& attempt);

// The namespace of the write; of a Namespace its own name.
std::string namespace_of(const Attempt& attempt);
Error namespace_not_found(const std::string& ns);
// "CREATE", "UPDATE", "DELETE", "CONNECT": as rules and AdmissionReviews name what is done.
std::string_view operation_name(const Attempt& attempt);

// An object of one row in the form of another one that shows the same objects (match()).
using Convert = std::function<Result<Json>(const Json& object, const api::Resource& from, const api::Resource& to)>;

}  // namespace skerry::admission
