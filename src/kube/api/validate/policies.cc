// Admission policies and their bindings.
#include <algorithm>
#include <set>

#include "kube/api/kinds.h"
#include "kube/api/validate/spot.h"
#include "kube/api/validate_admission.h"
#include "kube/api/validate_names.h"
#include "lib/base/strings.h"
#include "lib/json/jsonpath.h"

namespace skerry::api {
namespace {

constexpr size_t kMaxAnnotationExpression = 5 * 1024, kMaxAnnotationsOfPolicy = 20;

// An identifier of expressions that is no word of the language.
bool is_identifier(std::string_view name) {
  constexpr std::string_view kWords[] = {"true",     "false",   "null",      "in",       "as",  "break",  "const",
                                         "continue", "else",    "for",       "function", "if",  "import", "let",
                                         "loop",     "package", "namespace", "return",   "var", "void",   "while"};
  auto letter = [](char c) { return c == '_' || ((c | 0x20) >= 'a' && (c | 0x20) <= 'z'); };
  return !name.empty() && letter(name[0]) &&
         std::all_of(name.begin(), name.end(), [&](char c) { return letter(c) || (c >= '0' && c <= '9'); }) &&
         std::find(std::begin(kWords), std::end(kWords), name) == std::end(kWords);
}

// The text, unless there is nothing in it but white space.
std::string given_text(const Json& object, const char* key) {
  std::string text = json::str(object, key);
  return trim(text).empty() ? "" : text;
}

void check_param_kind(FieldErrors& errors, const Json& param, const std::string& path) {
  const std::string version_path = child(path, "apiVersion"), text = json::str(param, "apiVersion"),
                    kind = json::str(param, "kind");
  const size_t slash = text.find('/');
  if (text.empty()) {
    errors.required(version_path);
  } else if (std::count(text.begin(), text.end(), '/') > 1) {
    errors.invalid(version_path, text, "unexpected GroupVersion string: " + text);
  } else {
    const std::string group = slash == std::string::npos ? "" : text.substr(0, slash),
                      version = slash == std::string::npos ? text : text.substr(slash + 1);
    if (!group.empty()) check(errors, version_path, group, dns_subdomain_problem(group));
    if (version.empty()) errors.invalid(version_path, text, "version must be specified");
    else check(errors, version_path, version, dns1035_problem(version));
  }
  if (kind.empty()) errors.required(child(path, "kind"));
  else if (std::string problem = dns1035_problem(to_lower(kind)); !problem.empty())
    errors.invalid(child(path, "kind"), kind,
                   "may have mixed case, but should otherwise match: " + in_one_line(problem, ","));
}

void check_match_resources(FieldErrors& errors, const Json& match, const std::string& path, bool mutates) {
  if (!match.is_object()) return;
  Spot(errors, child(path, "matchPolicy"), json::find(match, "matchPolicy")).one_of("Equivalent Exact");
  for (const char* key : {"namespaceSelector", "objectSelector"}) {
    const Json& selector = json::find(match, key);
    if (selector.is_null()) errors.required(child(path, key));
    else validate_label_selector(errors, child(path, key), selector);
  }
  for (const char* key : {"resourceRules", "excludeResourceRules"}) {
    const Json& rules = list_of(match, key);
    for (size_t i = 0; i < rules.size() && !errors.full(); ++i) {
      const std::string at = index(child(path, key), i);
      const Json& names = list_of(rules[i], "resourceNames");
      std::set<std::string> seen;
      for (size_t n = 0; n < names.size(); ++n) {
        const std::string name = names[n].is_string() ? names[n].get<std::string>() : "";
        check(errors, index(child(at, "resourceNames"), n), name, path_segment_problem(name));
        if (!seen.insert(name).second) errors.duplicate(index(child(at, "resourceNames"), n), name);
      }
      validate_admission_rule(errors, at, rules[i]);
    }
  }
  // What is deleted cannot be changed.
  if (!mutates) return;
  for (const Json& rule : list_of(match, "resourceRules"))
    for (const Json& operation : list_of(rule, "operations"))
      validate_choice(errors, child(path, "resourceRules.operations"), operation, {"*", "CONNECT", "CREATE", "UPDATE"},
                      false);
}

// What both kinds of policies have, but for their variables.
void check_policy(FieldErrors& errors, const Json& spec, const Json& old, bool mutates) {
  Spot(errors, "spec.failurePolicy", json::find(spec, "failurePolicy")).one_of("Fail Ignore");
  const Json &param = json::find(spec, "paramKind"), &match = json::find(spec, "matchConstraints");
  if (!param.is_null()) check_param_kind(errors, param, "spec.paramKind");
  if (match.is_null()) {
    errors.required("spec.matchConstraints");
  } else {
    check_match_resources(errors, match, "spec.matchConstraints", mutates);
    if (list_of(match, "resourceRules").empty()) errors.required("spec.matchConstraints.resourceRules");
  }
  // They may not refer to variables.
  const bool same_kind = json::find(old, "paramKind") == param;
  const Json& conditions = json::find(old, "matchConditions");
  validate_match_conditions(errors, "spec.matchConditions", json::find(spec, "matchConditions"),
                            same_kind && !conditions.is_null() ? &conditions : nullptr, {.params = !param.is_null()});
}

PolicyVariables check_variables(FieldErrors& errors, const Json& spec, const ExpressionScope& scope) {
  PolicyVariables out;
  const Json& variables = list_of(spec, "variables");
  if (variables.size() > PolicyVariables::kMost) {
    errors.too_many("spec.variables", variables.size(), PolicyVariables::kMost);
    return out;
  }
  for (size_t i = 0; i < variables.size() && !errors.full(); ++i) {
    const std::string at = index("spec.variables", i), name = given_text(variables[i], "name"),
                      expression = given_text(variables[i], "expression");
    if (name.empty()) errors.required(child(at, "name"), "name is not specified");
    else if (!is_identifier(name)) errors.invalid(child(at, "name"), name, "must be a valid CEL identifier");
    if (expression.empty()) errors.required(child(at, "expression"), "expression is not specified");
    else validate_expression(errors, child(at, "expression"), out.add(name, expression, scope));
  }
  return out;
}

void check_validation(FieldErrors& errors, const Json& validation, const std::string& at,
                      const ExpressionScope& scope) {
  const std::string expression = given_text(validation, "expression"),
                    message_expression = given_text(validation, "messageExpression"),
                    message = json::str(validation, "message");
  if (expression.empty()) errors.required(child(at, "expression"), "expression is not specified");
  else validate_expression(errors, child(at, "expression"), compile_expression(expression, scope, {"bool"}));
  if (!message_expression.empty()) {
    ExpressionScope of_message = scope;
    of_message.authorizer = false;
    validate_expression(errors, child(at, "messageExpression"),
                        compile_expression(message_expression, of_message, {"string"}));
  } else if (std::string given = json::str(validation, "messageExpression"); !given.empty()) {
    errors.invalid(child(at, "messageExpression"), given, "must be non-empty if specified");
  }
  if (!message.empty() && trim(message).empty())
    errors.invalid(child(at, "message"), message, "must be non-empty if specified");
  else if (trim(message).find_first_of("\r\n") != std::string_view::npos)
    errors.invalid(child(at, "message"), message, "must not contain line breaks");
  Spot(errors, child(at, "reason"), json::find(validation, "reason")).one_of("Forbidden Invalid RequestEntityTooLarge");
}

void check_audit_annotation(FieldErrors& errors, const Json& annotation, const std::string& policy,
                            const std::string& at, const ExpressionScope& scope) {
  const std::string key = json::str(annotation, "key");
  if (policy.empty()) errors.invalid(child(at, "key"), key, "requires metadata.name be non-empty");
  else check(errors, child(at, "key"), policy + "/" + key, qualified_name_problem(policy + "/" + key));
  const std::string expression(trim(json::str(annotation, "valueExpression")));
  if (expression.empty()) errors.required(child(at, "valueExpression"), "valueExpression is not specified");
  else if (expression.size() > kMaxAnnotationExpression)
    errors.required(child(at, "valueExpression"),
                    "must not exceed " + std::to_string(kMaxAnnotationExpression) + " bytes in length");
  else
    validate_expression(errors, child(at, "valueExpression"),
                        compile_expression(expression, scope, {"string", "null_type"}));
}

void check_mutation(FieldErrors& errors, const Json& mutation, const std::string& at, const ExpressionScope& scope) {
  const std::string type = json::str(mutation, "patchType");
  validate_choice(errors, child(at, "patchType"), type, {"ApplyConfiguration", "JSONPatch"}, true);
  const bool json_patch = type == "JSONPatch";
  if (!json_patch && type != "ApplyConfiguration") return;
  const char *key = json_patch ? "jsonPatch" : "applyConfiguration",
             *other = json_patch ? "applyConfiguration" : "jsonPatch";
  const Json& change = json::find(mutation, key);
  const std::string expression(trim(json::str(change, "expression")));
  if (change.is_null()) errors.required(child(at, key), "must be specified when patchType is " + type);
  else if (expression.empty()) errors.required(child(child(at, key), "expression"));
  else
    validate_expression(errors, child(child(at, key), "expression"),
                        compile_expression(expression, scope, {json_patch ? "list(JSONPatch)" : "Object"}));
  if (!json::find(mutation, other).is_null())
    errors.invalid(child(at, other), "{" + std::string(other) + "}", "must not be specified when patchType is " + type);
}

void check_param_ref(FieldErrors& errors, const Json& ref) {
  if (!ref.is_object()) return;
  const std::string at = "spec.paramRef", name = json::str(ref, "name");
  const Json& selector = json::find(ref, "selector");
  if (!name.empty()) check(errors, child(at, "name"), name, path_segment_problem(name));
  if (!selector.is_null()) validate_label_selector(errors, child(at, "selector"), selector);
  if (!name.empty() && !selector.is_null())
    for (const char* key : {"name", "selector"})
      errors.forbidden(child(at, key), "name and selector are mutually exclusive");
  if (name.empty() && selector.is_null()) errors.required(at, "one of name or selector must be specified");
  validate_choice(errors, child(at, "parameterNotFoundAction"), json::find(ref, "parameterNotFoundAction"),
                  {"Deny", "Allow"}, true);
}

}  // namespace

void validate_validating_policy(FieldErrors& errors, const Json& object, const Json* old) {
  const Json none, &spec = json::find(object, "spec"), &before = old != nullptr ? json::find(*old, "spec") : none;
  if (spec == before) return;  // what was accepted may stay
  check_policy(errors, spec, before, false);
  size_t steps = kPolicyPatternSteps;
  ExpressionScope scope{.params = !json::find(spec, "paramKind").is_null(), .pattern_steps = &steps};
  const PolicyVariables variables = check_variables(errors, spec, scope);
  scope.variables = variables.type();
  const Json &validations = list_of(spec, "validations"), &annotations = list_of(spec, "auditAnnotations");
  if (validations.empty() && annotations.empty())
    for (const char* field : {"spec.validations", "spec.auditAnnotations"})
      errors.required(field, "validations or auditAnnotations must contain at least one item");
  for (size_t i = 0; i < validations.size() && !errors.full(); ++i)
    check_validation(errors, validations[i], index("spec.validations", i), scope);
  if (annotations.size() > kMaxAnnotationsOfPolicy)
    errors.invalid("spec.auditAnnotations", annotations,
                   "must not have more than " + std::to_string(kMaxAnnotationsOfPolicy) + " auditAnnotations");
  std::set<std::string> keys;
  for (size_t i = 0; i < annotations.size() && !errors.full(); ++i) {
    const std::string at = index("spec.auditAnnotations", i), key = json::str(annotations[i], "key");
    check_audit_annotation(errors, annotations[i], json::str(object, {"metadata", "name"}), at, scope);
    if (!keys.insert(key).second) errors.duplicate(child(at, "key"), key);
  }
}

void validate_validating_policy_status(FieldErrors& errors, const Json& object, const Json& old) {
  tell_new_faults(errors, object, &old, [](const Spot& policy) {
    for (const Spot& warning : policy["status.typeChecking.expressionWarnings"]) {
      warning.need_all("warning fieldRef");
      if (auto path = json::JsonPath::parse("{" + warning["fieldRef"].text() + "}"); !path)
        warning["fieldRef"].invalid("invalid JSONPath: " + path.error().message);
    }
    policy["status.conditions"].apply(validate_conditions);
  });
}

void validate_mutating_policy(FieldErrors& errors, const Json& object, const Json* old) {
  const Json none, &spec = json::find(object, "spec"), &before = old != nullptr ? json::find(*old, "spec") : none;
  if (spec == before) return;
  check_policy(errors, spec, before, true);
  size_t steps = kPolicyPatternSteps;
  ExpressionScope scope{.params = !json::find(spec, "paramKind").is_null(), .pattern_steps = &steps};
  const PolicyVariables variables = check_variables(errors, spec, scope);
  scope.variables = variables.type();
  scope.changes = true;
  const Json& mutations = list_of(spec, "mutations");
  if (mutations.empty()) errors.required("spec.mutations", "mutations must contain at least one item");
  for (size_t i = 0; i < mutations.size() && !errors.full(); ++i)
    check_mutation(errors, mutations[i], index("spec.mutations", i), scope);
  validate_choice(errors, "spec.reinvocationPolicy", json::find(spec, "reinvocationPolicy"), {"IfNeeded", "Never"},
                  true);
}

void validate_policy_binding(FieldErrors& errors, const Json& object, const Json*) {
  const bool mutates = json::str(object, "kind") == "MutatingAdmissionPolicyBinding";
  const Json& spec = json::find(object, "spec");
  const std::string policy = json::str(spec, "policyName");
  if (policy.empty()) errors.required("spec.policyName");
  else check(errors, "spec.policyName", policy, dns_subdomain_problem(policy));
  check_param_ref(errors, json::find(spec, "paramRef"));
  check_match_resources(errors, json::find(spec, "matchResources"), "spec.matchResources", mutates);
  if (mutates) return;
  const Json& actions = list_of(spec, "validationActions");
  std::set<std::string> seen;
  for (size_t i = 0; i < actions.size(); ++i) {
    const std::string at = index("spec.validationActions", i);
    Spot(errors, at, actions[i]).one_of("Audit Deny Warn");
    if (actions[i].is_string() && !seen.insert(actions[i].get<std::string>()).second) errors.duplicate(at, actions[i]);
  }
  if (seen.contains("Deny") && seen.contains("Warn"))
    errors.invalid("spec.validationActions", actions,
                   "must not contain both Deny and Warn (repeating the same validation failure information in the API "
                   "response and headers serves no purpose)");
  if (actions.empty()) errors.required("spec.validationActions", "at least one validation action is required");
}

}  // namespace skerry::api
