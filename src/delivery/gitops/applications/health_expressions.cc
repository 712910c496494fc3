#include "delivery/gitops/applications/health_expressions.h"

#include <utility>
#include <vector>

#include "delivery/gitops/applications/names.h"
#include "kube/api/catalog.h"
#include "lib/cel/program.h"

namespace skerry::gitops {
namespace {

constexpr size_t kMaxHealthExpressionBytes = 4096;
constexpr cel::Limits kHealthExpressionLimits{.cost = 1'000'000, .steps = 5'000'000, .memory = 4 << 20};

// In the order of evaluation. The first that is true decides.
constexpr std::pair<const char*, Health::State> kHealthExpressionFields[] = {
    {"inProgress", Health::kProgressing}, {"failed", Health::kDegraded}, {"current", Health::kHealthy}};

// Each member of the object `variables` is a variable. If `unchecked`, other names fail only when they are evaluated.
Result<cel::Program> compile_health_expression(const std::string& field, const std::string& expression,
                                               const Json& variables, bool unchecked) {
  if (expression.size() > kMaxHealthExpressionBytes)
    return Error(Reason::kInvalid, field + " is longer than " + std::to_string(kMaxHealthExpressionBytes) + " bytes");
  cel::Environment environment{.strict = false, .unchecked = unchecked, .encoders = true};
  for (const auto& member : variables.items())
    environment.variables.push_back({member.key(), cel::simple(cel::Kind::kDyn)});
  auto program = cel::Program::compile(expression, environment);
  if (program) return program;
  const std::string& lines = program.error().message;
  return Error(Reason::kInvalid, field + " is not valid CEL: " + lines.substr(0, lines.find('\n')));
}

Result<bool> run_health_expression(const cel::Program& program, const Json& variables) {
  cel::Evaluation evaluation(kHealthExpressionLimits);
  std::vector<cel::Value> values;
  for (const Json& member : variables) values.push_back(cel::Value::json(evaluation, member, nullptr));
  const cel::Value result = program.run(evaluation, values);
  if (result.is(cel::Kind::kBool)) return result.is_true();
  return Error(Reason::kInvalid, result.is_error() ? std::string(result.text()) : "the result is not a boolean");
}

// The version is ignored, and an entry for the kind takes precedence over one for its whole group.
const Json* find_health_expressions(const Json& entries, const ObjectId& id) {
  const Json* for_group = nullptr;
  for (const Json& entry : entries) {
    const std::string api_version = json::str(entry, "apiVersion"), kind = json::str(entry, "kind");
    if (!id.is(api::split_api_version(api_version).first, id.kind)) continue;
    if (kind == id.kind) return &entry;
    if (kind.empty() && for_group == nullptr) for_group = &entry;
  }
  return for_group;
}

Health evaluate_health_expressions(const Json& entry, const Json& object) {
  for (const auto& [field, state] : kHealthExpressionFields) {
    const std::string expression = json::str(entry, field), subject = std::string("its health check \"") + field + "\"";
    if (expression.empty()) continue;
    const auto program = compile_health_expression(subject, expression, object, true);
    if (!program) return {Health::kDegraded, program.error().message, true};
    const Result<bool> result = run_health_expression(*program, object);
    if (!result)
      return {Health::kUnknown, subject + " cannot be evaluated: " + result.error().message +
                                    (object.contains("status") ? "" : " (the object has no status)")};
    if (*result)
      return state == Health::kHealthy ? Health() : Health{state, subject + " is true", state == Health::kDegraded};
  }
  return {Health::kProgressing, "its health check \"current\" is false"};
}

}  // namespace

Status check_health_expressions(const Json& entries) {
  if (!entries.is_array()) return Error(Reason::kInvalid, "spec.healthCheckExprs is not a list");
  for (size_t i = 0; i < entries.size(); ++i) {
    const std::string path = "spec.healthCheckExprs[" + std::to_string(i) + "].";
    for (const char* required : {"apiVersion", "current"})
      if (json::str(entries[i], required).empty())
        return Error(Reason::kInvalid, path + required + " is required, and must be a string");
    for (const auto& field : kHealthExpressionFields)
      if (const std::string expression = json::str(entries[i], field.first); !expression.empty())
        TRY(compile_health_expression(path + field.first, expression, Json::object(), true));
  }
  return {};
}

std::optional<Health> health_by_expressions(const Json& spec, const Json& object) {
  if (!spec.contains("healthCheckExprs")) return std::nullopt;
  const Json* entry = find_health_expressions(json::list_of(spec, "healthCheckExprs"), ObjectId::of(object));
  if (entry == nullptr || annotation_in(object, "skerry.io/health") == "ignore") return std::nullopt;
  const Json& observed = json::find(object, {"status", "observedGeneration"});
  const Json& generation = json::find(object, {"metadata", "generation"});
  if (observed.is_number() && generation.is_number() && observed != generation)
    return Health{Health::kProgressing, "its controller has not seen it yet"};
  return evaluate_health_expressions(*entry, object);
}

Result<std::string> unmet_dependency(const std::string& ready_expression, const Json& self, const Json& dependency) {
  Json variables;
  variables["self"] = self;
  variables["dep"] = dependency;
  const cel::Program program =
      TRY(compile_health_expression("spec.dependsOn: readyExpr", ready_expression, variables, false));
  if (dependency.is_null()) return "does not exist";
  const Result<bool> is_ready = run_health_expression(program, variables);
  if (!is_ready) return "is not ready, because readyExpr cannot be evaluated: " + is_ready.error().message;
  return *is_ready ? "" : "is not ready according to readyExpr";
}

}  // namespace skerry::gitops
