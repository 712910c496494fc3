// The objects by which a binding sets a policy's parameters.
#pragma once

#include <string>
#include <vector>

#include "control/admission/plugins.h"

namespace skerry::admission {

// The row of a paramKind {apiVersion, kind}.
Result<api::ResourcePtr> param_row(const Json& param_kind, const api::Catalog& catalog);

struct Params {
  api::ResourcePtr row{};                // of their kind
  std::vector<api::ObjectPtr> stored{};  // null: the policy is asked without any
};

// What `param_ref` means for a write in `ns`: one null where either is missing; none where there is nothing and the
// binding allows that. An Error has Kubernetes' words.
Result<Params> params_of(const Json& param_kind, const Json& param_ref, const std::string& ns,
                         const PolicyParts& parts);
// One of them as the policy sees it. Many may be meant, and each may be large: only one at a time is taken apart.
Result<Json> one_of(const Params& params, const api::ObjectPtr& stored, const PolicyParts& parts);

}  // namespace skerry::admission
