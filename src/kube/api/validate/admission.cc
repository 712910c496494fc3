#include "kube/api/validate_admission.h"

#include <algorithm>
#include <set>

#include "kube/api/validate/spot.h"
#include "kube/api/validate_names.h"
#include "lib/base/strings.h"

namespace skerry::api {
namespace {

bool has_text(const Json& list, std::string_view text) {
  return std::any_of(list.begin(), list.end(), [&](const Json& v) { return v == text; });
}

// "*" stands for all, and so for itself.
void check_star(FieldErrors& errors, const std::string& path, const Json& list, const char* others) {
  if (list.size() > 1 && has_text(list, "*"))
    errors.invalid(path, list, std::string("if '*' is present, must not specify other ") + others);
}

void check_resources(FieldErrors& errors, const std::string& path, const Json& resources) {
  if (resources.empty()) errors.required(path);
  std::set<std::string> all_below, all_beside;  // x of "x/*", and of "*/x"
  bool everything = false, every_resource = false, a_resource = false;
  for (size_t i = 0; i < resources.size(); ++i) {
    const std::string text = resources[i].is_string() ? resources[i].get<std::string>() : "";
    if (text.empty()) {
      errors.required(index(path, i));
      continue;
    }
    everything |= text == "*/*";
    every_resource |= text == "*";
    const size_t slash = text.find('/');
    if (slash == std::string::npos) {
      a_resource = text != "*";
      continue;
    }
    const std::string resource = text.substr(0, slash), below = text.substr(slash + 1);
    if (all_below.contains(resource))
      errors.invalid(index(path, i), text, "if '" + resource + "/*' is present, must not specify " + text);
    if (all_beside.contains(below))
      errors.invalid(index(path, i), text, "if '*/" + below + "' is present, must not specify " + text);
    if (below == "*") all_below.insert(resource);
    if (resource == "*") all_beside.insert(below);
  }
  if (resources.size() > 1 && everything)
    errors.invalid(path, resources, "if '*/*' is present, must not specify other resources");
  if (every_resource && a_resource)
    errors.invalid(path, resources, "if '*' is present, must not specify other resources without subresources");
}

}  // namespace

void validate_admission_rule(FieldErrors& errors, const std::string& path, const Json& rule) {
  const Json& operations = list_of(rule, "operations");
  if (operations.empty()) errors.required(child(path, "operations"));
  check_star(errors, child(path, "operations"), operations, "operations");
  const Spot whole(errors, path, rule);
  for (const Spot& operation : whole["operations"]) operation.one_of("* CONNECT CREATE DELETE UPDATE");
  const Json &groups = list_of(rule, "apiGroups"), &versions = list_of(rule, "apiVersions");
  if (groups.empty()) errors.required(child(path, "apiGroups"));
  check_star(errors, child(path, "apiGroups"), groups, "API groups");
  if (versions.empty()) errors.required(child(path, "apiVersions"));
  check_star(errors, child(path, "apiVersions"), versions, "API versions");
  for (size_t i = 0; i < versions.size(); ++i)
    if (versions[i] == "") errors.required(index(child(path, "apiVersions"), i));
  check_resources(errors, child(path, "resources"), list_of(rule, "resources"));
  whole["scope"].one_of("* Cluster Namespaced");
}

void validate_expression(FieldErrors& errors, const std::string& path, const AdmissionExpression& expression) {
  if (!expression.fault.empty()) errors.invalid(path, expression.source, expression.fault);
}

void validate_match_conditions(FieldErrors& errors, const std::string& path, const Json& conditions, const Json* old,
                               ExpressionScope scope) {
  if (old != nullptr && *old == conditions) return;
  const Json& all = json::array_or_empty(conditions);
  if (all.size() > 64) errors.too_many(path, all.size(), 64);
  std::set<std::string> names;
  size_t steps = kPolicyPatternSteps;
  scope.pattern_steps = &steps;
  for (size_t i = 0; i < all.size() && !errors.full(); ++i) {
    const std::string at = index(path, i), name = json::str(all[i], "name");
    const std::string expression(trim(json::str(all[i], "expression")));
    if (expression.empty()) errors.required(child(at, "expression"));
    else validate_expression(errors, child(at, "expression"), compile_expression(expression, scope, {"bool"}));
    if (name.empty()) errors.required(child(at, "name"));
    else check(errors, child(at, "name"), name, qualified_name_problem(name));
    if (!name.empty() && !names.insert(name).second) errors.duplicate(child(at, "name"), name);
  }
}

}  // namespace skerry::api
