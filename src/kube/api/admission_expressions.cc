#include "kube/api/admission_expressions.h"

#include <algorithm>
#include <vector>

#include "lib/cel/authorizer.h"

namespace skerry::api {
namespace {

using cel::Kind;
using cel::TypeRef;

TypeRef request_type() {
  const TypeRef text = cel::simple(Kind::kString), texts = cel::list_of(text);
  const TypeRef kind = cel::object("kubernetes.GroupVersionKind",
                                   {{"group", "group", text}, {"version", "version", text}, {"kind", "kind", text}});
  const TypeRef resource =
      cel::object("kubernetes.GroupVersionResource",
                  {{"group", "group", text}, {"version", "version", text}, {"resource", "resource", text}});
  const TypeRef user = cel::object("kubernetes.UserInfo", {{"username", "username", text},
                                                           {"uid", "uid", text},
                                                           {"groups", "groups", texts},
                                                           {"extra", "extra", cel::map_of(text, texts)}});
  return cel::object("kubernetes.AdmissionRequest", {{"kind", "kind", kind},
                                                     {"resource", "resource", resource},
                                                     {"subResource", "subResource", text},
                                                     {"requestKind", "requestKind", kind},
                                                     {"requestResource", "requestResource", resource},
                                                     {"requestSubResource", "requestSubResource", text},
                                                     {"name", "name", text},
                                                     {"namespace", "namespace", text},
                                                     {"operation", "operation", text},
                                                     {"userInfo", "userInfo", user},
                                                     {"dryRun", "dryRun", cel::simple(Kind::kBool)},
                                                     {"options", "options", cel::simple(Kind::kDyn)}});
}

// Without what Kubernetes does not show: managedFields, ownerReferences.
TypeRef namespace_type() {
  const TypeRef text = cel::simple(Kind::kString), texts = cel::list_of(text), time = cel::simple(Kind::kTimestamp),
                number = cel::simple(Kind::kInt), map = cel::map_of(text, text);
  const TypeRef condition =
      cel::object("kubernetes.NamespaceCondition", {{"status", "status", text},
                                                    {"type", "type", text},
                                                    {"lastTransitionTime", "lastTransitionTime", time},
                                                    {"message", "message", text},
                                                    {"reason", "reason", text}});
  const TypeRef metadata =
      cel::object("kubernetes.NamespaceMetadata", {{"name", "name", text},
                                                   {"generateName", "generateName", text},
                                                   {"namespace", "namespace", text},
                                                   {"labels", "labels", map},
                                                   {"annotations", "annotations", map},
                                                   {"UID", "uid", text},
                                                   {"creationTimestamp", "creationTimestamp", time},
                                                   {"deletionGracePeriodSeconds", "deletionGracePeriodSeconds", number},
                                                   {"deletionTimestamp", "deletionTimestamp", time},
                                                   {"generation", "generation", number},
                                                   {"resourceVersion", "resourceVersion", text},
                                                   {"finalizers", "finalizers", texts}});
  return cel::object("kubernetes.Namespace",
                     {{"metadata", "metadata", metadata},
                      {"spec", "spec", cel::object("kubernetes.NamespaceSpec", {{"finalizers", "finalizers", texts}})},
                      {"status", "status",
                       cel::object("kubernetes.NamespaceStatus", {{"conditions", "conditions", cel::list_of(condition)},
                                                                  {"phase", "phase", text}})}});
}

// "list(JSONPatch)", "null_type": as messages about results name types.
std::string result_name(const cel::Type& type) {
  std::string out(cel::runtime_name(type));
  for (size_t i = 0; i < type.params.size(); ++i) out += (i == 0 ? "(" : ", ") + result_name(*type.params[i]);
  return type.params.empty() ? out : out + ")";
}

// What is known of a variable where others refer to it: not the fields of objects.
TypeRef kept_type(const cel::Type& type) {
  if (type.kind == Kind::kList) return cel::list_of(kept_type(*type.params[0]));
  if (type.kind == Kind::kMap) return cel::map_of(kept_type(*type.params[0]), kept_type(*type.params[1]));
  return cel::simple(type.kind >= Kind::kNull && type.kind <= Kind::kDuration ? type.kind : Kind::kDyn);
}

}  // namespace

const TypeRef& type_of_variable(ExpressionVariable variable) {
  static const TypeRef any = cel::simple(Kind::kDyn), request = request_type(), ns = namespace_type(),
                       authorizer = cel::authorizer_type(), check = cel::resource_check_type();
  switch (variable) {
    case kRequestVariable:
      return request;
    case kNamespaceVariable:
      return ns;
    case kAuthorizerVariable:
      return authorizer;
    case kRequestResourceVariable:
      return check;
    default:
      return any;
  }
}

AdmissionExpression compile_expression(std::string_view source, const ExpressionScope& scope,
                                       std::initializer_list<std::string_view> wanted) {
  auto or_any = [](const TypeRef& type) { return type != nullptr ? type : cel::simple(Kind::kDyn); };
  cel::Environment environment;
  // A name that is empty is none: what is not there keeps its place.
  environment.variables = {
      {"object", or_any(scope.object_type)},
      {"oldObject", or_any(scope.object_type)},
      {"request", type_of_variable(kRequestVariable)},
      {"namespaceObject", type_of_variable(kNamespaceVariable)},
      {scope.params ? "params" : "", or_any(scope.params_type)},
      {scope.authorizer ? "authorizer" : "", type_of_variable(kAuthorizerVariable)},
      {scope.authorizer ? "authorizer.requestResource" : "", type_of_variable(kRequestResourceVariable)},
      {scope.variables != nullptr ? "variables" : "", or_any(scope.variables)}};
  environment.pattern_steps = scope.pattern_steps;
  if (scope.changes) environment.find_type = cel::find_mutation_type;
  AdmissionExpression out;
  out.source = source;
  auto program = cel::Program::compile(source, environment);
  if (!program) {
    out.fault = "compilation failed: " + program.error().message;
    return out;
  }
  const std::string is = result_name(program->type());
  if (wanted.size() > 0 && std::find(wanted.begin(), wanted.end(), is) == wanted.end()) {
    std::string all;
    for (std::string_view name : wanted) all.append(all.empty() ? "" : " ").append(name);
    out.fault =
        (wanted.size() == 1 ? "must evaluate to " + all : "must evaluate to one of [" + all + "]") + " but got " + is;
    return out;
  }
  out.program = std::move(*program);
  return out;
}

PolicyVariables::PolicyVariables() : type_(cel::object("kubernetes.variables", {})) {}

const AdmissionExpression& PolicyVariables::add(const std::string& name, std::string_view expression,
                                                ExpressionScope scope) {
  scope.variables = type_;
  AdmissionExpression made = compile_expression(expression, scope, {});
  std::vector<cel::Type::Field> fields = type_->fields;
  std::erase_if(fields, [&](const auto& field) { return field.name == name; });
  fields.push_back({name, name, made.program ? kept_type(made.program->type()) : cel::simple(Kind::kDyn)});
  type_ = cel::object("kubernetes.variables", std::move(fields));
  return all_.emplace_back(Variable{name, std::move(made)}).expression;
}

}  // namespace skerry::api
