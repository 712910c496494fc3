#include "kube/api/policy_type_check.h"

#include <map>
#include <string>
#include <vector>

#include "kube/api/admission_expressions.h"
#include "kube/api/expression_types.h"
#include "kube/api/field_errors.h"
#include "lib/base/strings.h"

namespace skerry::api {
namespace {

constexpr size_t kMostTypes = 10;
constexpr size_t kMostWords = 64 * 1024;  // of all warnings; the last one may go beyond

std::string kind_name(const Resource& row) {
  return std::string(row.group) + "/" + std::string(row.version) + ", Kind=" + std::string(row.kind);
}

// The kinds that rules name without a "*", by their names.
std::map<std::string, ResourcePtr> kinds_of(const Json& policy, const Catalog& catalog) {
  std::map<std::string, ResourcePtr> out;
  for (const Json& rule : list_of(json::find(policy, {"spec", "matchConstraints"}), "resourceRules"))
    for (const std::string& group : json::strings(json::find(rule, "apiGroups")))
      for (const std::string& version : json::strings(json::find(rule, "apiVersions")))
        for (const std::string& resource : json::strings(json::find(rule, "resources")))
          if (const ResourcePtr row = catalog.find(group, version, resource)) {
            out.emplace(kind_name(*row), row);
            if (out.size() == kMostTypes) return out;
          }
  return out;
}

// One kind with the policy's variables, as they are typed there.
struct CheckedKind {
  std::string name;
  ExpressionScope scope;
};

}  // namespace

Json check_policy_types(const Json& policy, const Catalog& catalog) {
  const Json &spec = json::find(policy, "spec"), &param_kind = json::find(spec, "paramKind");
  const ResourcePtr params = catalog.find_kind(json::str(param_kind, "apiVersion"), json::str(param_kind, "kind"));
  const cel::TypeRef params_type = params ? type_of(*params->schema, false, std::string(params->kind)) : nullptr;
  std::vector<CheckedKind> kinds;
  for (const auto& [name, row] : kinds_of(policy, catalog)) {
    ExpressionScope scope{.params = params != nullptr,
                          .object_type = type_of(*row->schema, false, std::string(row->kind)),
                          .params_type = params_type};
    PolicyVariables variables;
    for (const Json& v : list_of(spec, "variables"))
      variables.add(json::str(v, "name"), json::str(v, "expression"), scope);
    scope.variables = variables.type();
    kinds.push_back({name, std::move(scope)});
  }

  Json warnings = Json::array();
  size_t words = 0;
  const Json& validations = list_of(spec, "validations");
  for (size_t i = 0; i < validations.size(); ++i)
    for (const char* key : {"expression", "messageExpression"}) {
      const std::string expression = json::str(validations[i], key);
      if (expression.empty() || words > kMostWords) continue;
      std::vector<std::string> found;
      for (const CheckedKind& kind : kinds) {
        std::string fault = compile_expression(expression, kind.scope, {}).fault;
        constexpr std::string_view kWords = "compilation failed: ";
        if (fault.starts_with(kWords)) fault.erase(0, kWords.size());
        if (fault.empty()) continue;
        words += fault.size();
        found.push_back(kind.name + ": " + fault + "\n");
      }
      if (!found.empty())
        warnings.push_back({{"fieldRef", child(index("spec.validations", i), key)}, {"warning", join(found, "\n")}});
    }
  Json out = Json::object();
  if (!warnings.empty()) out["expressionWarnings"] = std::move(warnings);
  return out;
}

}  // namespace skerry::api
