#include <doctest/doctest.h>

#include "kube/api/catalog.h"
#include "kube/api/defaults.h"
#include "kube/api/policy_type_check.h"
#include "kube/api/validation.h"

using namespace skerry;
using namespace skerry::api;

namespace {

const Json kRules = Json::parse(
    R"j([{"apiGroups": ["apps"], "apiVersions": ["v1"], "operations": ["CREATE"], "resources": ["deployments"]}])j");

// What is said of a new object of that kind; "" if it is accepted. `spec` is added to one that is good but for it.
std::string faults(const char* kind, const char* spec) {
  static const Catalog catalog;
  const ResourcePtr row = catalog.find_kind("admissionregistration.k8s.io/v1", kind);
  Json object = {{"apiVersion", "admissionregistration.k8s.io/v1"}, {"kind", kind}, {"metadata", {{"name", "p"}}}};
  object["spec"] = std::string_view(kind).ends_with("Binding")
                       ? Json{{"policyName", "p"}}
                       : Json{{"matchConstraints", {{"resourceRules", kRules}}}};
  object["spec"].update(Json::parse(spec));
  REQUIRE(set_defaults(*row, object));
  const Status status = validate_create(*row, object);
  if (status) return "";
  const std::string& text = status.error().message;
  return text.substr(text.find("is invalid: ") + 12);
}

}  // namespace

TEST_CASE("policies: what is refused when they are written") {
  struct Case {
    const char *kind, *spec, *fault;
  };
  const char *validating = "ValidatingAdmissionPolicy", *mutating = "MutatingAdmissionPolicy",
             *binding = "ValidatingAdmissionPolicyBinding", *mutating_binding = "MutatingAdmissionPolicyBinding";
  const Case cases[] = {
      {validating, R"j({"validations": [{"expression": "object.spec.replicas > 1"}]})j", ""},
      {validating, R"j({"validations": [{"expression": "1"}]})j",
       R"(spec.validations[0].expression: Invalid value: "1": must evaluate to bool but got int)"},
      {validating, R"j({"validations": [{"expression": "true", "reason": "Gone"}]})j",
       R"(spec.validations[0].reason: Unsupported value: "Gone": supported values: "Forbidden", "Invalid", "RequestEntityTooLarge")"},
      {validating, R"j({"validations": [{"expression": "true", "messageExpression": "authorizer.path('/x')"}]})j",
       "spec.validations[0].messageExpression: Invalid value: \"authorizer.path('/x')\": compilation failed: ERROR: "
       "<input>:1:1: "
       "undeclared reference to 'authorizer' (in container '')\n | authorizer.path('/x')\n | ^"},
      {validating,
       R"j({"validations": [{"expression": "variables.a"}], "variables": [{"name": "a", "expression": "true"}]})j", ""},
      {validating, R"j({"validations": [{"expression": "true"}], "variables": [{"name": "in", "expression": "1"}]})j",
       R"(spec.variables[0].name: Invalid value: "in": must be a valid CEL identifier)"},
      {validating,
       R"j({"validations": [{"expression": "true"}], "matchConditions": [{"name": "a", "expression": "true"}, {"name": "a", "expression": "true"}]})j",
       R"(spec.matchConditions[1].name: Duplicate value: "a")"},
      {validating, R"j({"auditAnnotations": [{"key": "k", "valueExpression": "1"}]})j",
       R"(spec.auditAnnotations[0].valueExpression: Invalid value: "1": must evaluate to one of [string null_type] but got int)"},
      {validating, "{}",
       "[spec.validations: Required value: validations or auditAnnotations must contain at least one item, "
       "spec.auditAnnotations: Required value: validations or auditAnnotations must contain at least one item]"},
      {validating, R"j({"validations": [{"expression": "true"}], "matchConstraints": {}})j",
       "spec.matchConstraints.resourceRules: Required value"},
      {validating, R"j({"validations": [{"expression": "true"}], "paramKind": {"apiVersion": "a/b/c", "kind": "X"}})j",
       R"(spec.paramKind.apiVersion: Invalid value: "a/b/c": unexpected GroupVersion string: a/b/c)"},
      {validating,
       R"j({"validations": [{"expression": "true"}], "matchConstraints": {"resourceRules": [{"apiGroups": ["", "*"], "apiVersions": ["v1"], "operations": ["READ"], "resources": ["pods/*", "pods/log"]}]}})j",
       R"([spec.matchConstraints.resourceRules[0].operations[0]: Unsupported value: "READ": supported values: "*", "CONNECT", "CREATE", "DELETE", "UPDATE", )"
       R"(spec.matchConstraints.resourceRules[0].apiGroups: Invalid value: ["","*"]: if '*' is present, must not specify other API groups, )"
       R"(spec.matchConstraints.resourceRules[0].resources[1]: Invalid value: "pods/log": if 'pods/*' is present, must not specify pods/log])"},
      {mutating,
       R"j({"reinvocationPolicy": "Never", "mutations": [{"patchType": "ApplyConfiguration", "applyConfiguration": {"expression": "Object{spec: Object.spec{replicas: 1}}"}}]})j",
       ""},
      {mutating,
       R"j({"reinvocationPolicy": "Never", "mutations": [{"patchType": "JSONPatch", "jsonPatch": {"expression": "[JSONPatch{op: 'remove', path: '/spec'}]"}}]})j",
       ""},
      {mutating,
       R"j({"reinvocationPolicy": "Never", "mutations": [{"patchType": "JSONPatch", "jsonPatch": {"expression": "Object{}"}}]})j",
       R"(spec.mutations[0].jsonPatch.expression: Invalid value: "Object{}": must evaluate to list(JSONPatch) but got Object)"},
      {mutating, R"j({"mutations": [{"patchType": "JSONPatch", "applyConfiguration": {"expression": "Object{}"}}]})j",
       R"([spec.mutations[0].jsonPatch: Required value: must be specified when patchType is JSONPatch, )"
       R"(spec.mutations[0].applyConfiguration: Invalid value: "{applyConfiguration}": must not be specified when patchType is JSONPatch, )"
       R"(spec.reinvocationPolicy: Required value])"},
      {binding, R"j({"validationActions": ["Deny"]})j", ""},
      {binding, R"j({"validationActions": ["Deny", "Warn"]})j",
       R"(spec.validationActions: Invalid value: ["Deny","Warn"]: must not contain both Deny and Warn (repeating the same validation failure information in the API response and headers serves no purpose))"},
      {binding, R"j({"validationActions": ["Deny"], "paramRef": {"name": "a"}})j",
       "spec.paramRef.parameterNotFoundAction: Required value"},
      {mutating_binding, R"j({"paramRef": {"parameterNotFoundAction": "Deny"}})j",
       "spec.paramRef: Required value: one of name or selector must be specified"},
  };
  for (const Case& c : cases) {
    CAPTURE(c.spec);
    CHECK(faults(c.kind, c.spec) == c.fault);
  }
}

TEST_CASE("policies: their types are checked for the kinds they are for") {
  const Catalog catalog;
  Json policy;
  policy["spec"]["matchConstraints"]["resourceRules"] = kRules;
  policy["spec"]["variables"] = {{{"name", "n"}, {"expression", "object.spec.replicas"}}};
  policy["spec"]["validations"] = {{{"expression", "variables.n > 1 && object.metadata.labels.all(k, v, v != '')"}}};
  CHECK(check_policy_types(policy, catalog) == Json::object());
  policy["spec"]["validations"] = {
      {{"expression", "variables.n > '1'"}, {"messageExpression", "'got ' + object.spec.replica"}}};
  CHECK(check_policy_types(policy, catalog) == Json::parse(R"j({"expressionWarnings": [
    {"fieldRef": "spec.validations[0].expression", "warning":
     "apps/v1, Kind=Deployment: ERROR: <input>:1:13: found no matching overload for '_>_' applied to '(int, string)'\n | variables.n > '1'\n | ............^\n"},
    {"fieldRef": "spec.validations[0].messageExpression", "warning":
     "apps/v1, Kind=Deployment: ERROR: <input>:1:21: undefined field 'replica'\n | 'got ' + object.spec.replica\n | ....................^\n"}]})j"));
}
