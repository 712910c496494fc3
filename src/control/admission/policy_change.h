// What a mutation of a MutatingAdmissionPolicy says is made of an object. Pure.
#pragma once

#include "kube/api/schema.h"
#include "lib/base/result.h"
#include "lib/cel/evaluation.h"
#include "lib/json/json.h"

namespace skerry::admission {

// An `Object{...}`, merged into `object` as server-side apply merges. It may name no list, map or object that is one
// piece: whatever it does not say of that would be lost. Errors have Kubernetes' words.
Result<Json> with_configuration(const api::Schema& schema, const Json& object, cel::Evaluation& e,
                                const cel::Value& configuration);

// A list of `JSONPatch{...}`, carried out. Where one of its tests fails, nothing is changed.
Result<Json> with_operations(const Json& object, cel::Evaluation& e, const cel::Value& operations);

}  // namespace skerry::admission
