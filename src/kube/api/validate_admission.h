// What webhooks and admission policies have alike: which writes they are for. For src/kube/api's own use.
#pragma once

#include <string>

#include "kube/api/admission_expressions.h"
#include "kube/api/field_errors.h"

namespace skerry::api {

// RuleWithOperations: operations, apiGroups, apiVersions, resources, scope.
void validate_admission_rule(FieldErrors& errors, const std::string& path, const Json& rule);

// Names and expressions. `old`: the conditions as they were, which may stay; null on create.
void validate_match_conditions(FieldErrors& errors, const std::string& path, const Json& conditions, const Json* old,
                               ExpressionScope scope = {});

// Invalid, if it is none.
void validate_expression(FieldErrors& errors, const std::string& path, const AdmissionExpression& expression);

}  // namespace skerry::api
