#include "control/admission/policies.h"

#include <algorithm>
#include <map>

#include "control/admission/change.h"
#include "control/admission/policy_params.h"

namespace skerry::admission {
namespace {

// Notes what the policy's expressions look at.
api::AdmissionExpression noted(Policy& policy, api::AdmissionExpression expression) {
  if (expression.program && expression.program->uses(api::kNamespaceVariable)) policy.uses_namespace = true;
  return expression;
}

}  // namespace

Policy::Policy(const api::ObjectPtr& source) : name(source->meta().name) {
  const Json object = source->json(), &spec = json::find(object, "spec");
  match_constraints = json::find(spec, "matchConstraints");
  param_kind = json::find(spec, "paramKind");
  ignores_failures = json::str(spec, "failurePolicy") == "Ignore";
  reinvoked = json::str(spec, "reinvocationPolicy") == "IfNeeded";
  api::ExpressionScope scope{.params = !param_kind.is_null()};
  conditions = MatchConditions(json::find(spec, "matchConditions"), scope);
  size_t steps = api::kPolicyPatternSteps;
  scope.pattern_steps = &steps;
  for (const Json& v : json::list_of(spec, "variables"))
    noted(*this, variables.add(json::str(v, "name"), json::str(v, "expression"), scope));
  scope.variables = variables.type();
  api::ExpressionScope of_message = scope;
  of_message.authorizer = false;
  auto compile = [&](const Json& from, const char* key, const api::ExpressionScope& where, auto... wanted) {
    return noted(*this, api::compile_expression(json::str(from, key), where, {std::string_view(wanted)...}));
  };
  for (const Json& v : json::list_of(spec, "validations")) {
    Validation& made = validations.emplace_back(
        Validation{compile(v, "expression", scope, "bool"), {}, json::str(v, "message"), json::str(v, "reason")});
    if (made.reason.empty()) made.reason = "Invalid";
    if (!json::str(v, "messageExpression").empty())
      made.message_expression = compile(v, "messageExpression", of_message, "string");
  }
  for (const Json& a : json::list_of(spec, "auditAnnotations"))
    audit_annotations.push_back({json::str(a, "key"), compile(a, "valueExpression", scope, "string", "null_type")});
  scope.changes = true;
  for (const Json& m : json::list_of(spec, "mutations")) {
    const bool patch = json::str(m, "patchType") == "JSONPatch";
    mutations.push_back({patch, compile(json::find(m, patch ? "jsonPatch" : "applyConfiguration"), "expression", scope,
                                        patch ? "list(JSONPatch)" : "Object")});
  }
}

std::shared_ptr<const PolicyBindings> PolicySource::now() const {
  std::vector<api::ObjectPtr> bindings = reader_.list(bindings_, "");
  if (bindings.empty()) return nullptr;
  std::vector<api::ObjectPtr> policies = reader_.list(policies_, "");
  auto read = read_.lock();
  if (read->out != nullptr && read->policies == policies && read->bindings == bindings) return read->out;

  std::vector<std::shared_ptr<const Policy>> compiled(policies.size());
  std::multimap<std::string, std::pair<std::string, Json>> by_policy;  // names and specs of bindings
  for (const api::ObjectPtr& binding : bindings) {
    Json spec = json::find(binding->json(), "spec");
    std::string policy = json::str(spec, "policyName");
    by_policy.emplace(std::move(policy), std::pair(binding->meta().name, std::move(spec)));
  }
  auto out = std::make_shared<PolicyBindings>();
  for (size_t i = 0; i < policies.size(); ++i)
    for (auto [it, end] = by_policy.equal_range(policies[i]->meta().name); it != end; ++it) {
      const auto& [name, spec] = it->second;
      if (compiled[i] == nullptr) {
        auto known = std::find(read->policies.begin(), read->policies.end(), policies[i]);
        if (known != read->policies.end()) compiled[i] = read->compiled[size_t(known - read->policies.begin())];
        if (compiled[i] == nullptr) compiled[i] = std::make_shared<Policy>(policies[i]);
      }
      out->push_back({name, compiled[i], json::find(spec, "matchResources"), json::find(spec, "paramRef"),
                      json::strings(json::find(spec, "validationActions"))});
    }
  *read = {std::move(policies), std::move(bindings), std::move(compiled), out};
  return out;
}

std::vector<Invocation> invocations(const Attempt& attempt, const PolicyBindings& bindings, const PolicyParts& parts,
                                    std::vector<PolicyFault>& faults) {
  std::vector<Invocation> out;
  if (attempt.row.group == "admissionregistration.k8s.io" &&
      attempt.row.kind.find("AdmissionPolicy") != std::string::npos)
    return out;
  const Policy* last = nullptr;  // bindings of one policy stand together
  Result<api::ResourcePtr> row = api::ResourcePtr();
  for (const PolicyBinding& binding : bindings) {
    const Policy& policy = *binding.policy;
    if (&policy != last) {
      last = &policy;
      row = match(attempt, policy.match_constraints, parts.catalog, parts.reader);
      if (row && *row && !policy.param_kind.is_null())
        if (auto kind = param_row(policy.param_kind, parts.catalog); !kind) row = kind.error();
      if (!row) faults.push_back({&policy, nullptr, "failed to configure policy: " + row.error().message});
    }
    if (!row || !*row) continue;
    auto fault = [&](const Error& error) {
      faults.push_back({&policy, &binding, "failed to configure binding: " + error.message});
    };
    if (!binding.match_resources.is_null()) {
      auto meant = match(attempt, binding.match_resources, parts.catalog, parts.reader);
      if (!meant) fault(meant.error());
      if (!meant || !*meant) continue;
    }
    auto params = params_of(policy.param_kind, binding.param_ref, attempt.request.ns, parts);
    if (!params) fault(params.error());
    else if (!params->stored.empty()) out.push_back({binding, *row, std::move(*params)});
  }
  return out;
}

Result<Shown> Shown::as(const api::Resource& row, const Attempt& attempt, const Convert& convert) {
  Shown out(attempt);
  if (&row == &attempt.row || own_kind(attempt) != nullptr) return out;
  if (attempt.object != nullptr) out.object_ = TRY(convert(*attempt.object, attempt.row, row));
  if (attempt.existing != nullptr) out.existing_ = TRY(convert(*attempt.existing, attempt.row, row));
  return out;
}

Json namespace_for(const Policy& policy, const Attempt& attempt, const Reader& reader) {
  const std::string& ns = attempt.request.ns;
  if (!policy.uses_namespace || ns.empty()) return {};
  const api::ObjectPtr found = reader.find(api::kNamespaces, "", ns);
  return found ? found->json() : Json();
}

}  // namespace skerry::admission
