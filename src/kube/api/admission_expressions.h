// The variables and result types of CEL expressions in admission: match conditions, and all expressions of policies.
// Used to validate them here, and by control/admission/expressions.h to run them.
#pragma once

#include <initializer_list>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "lib/cel/program.h"

namespace skerry::api {

// The variables, in the order in which a run gives them.
enum ExpressionVariable : size_t {
  kObjectVariable,
  kOldObjectVariable,
  kRequestVariable,
  kNamespaceVariable,
  kParamsVariable,
  kAuthorizerVariable,
  kRequestResourceVariable,
  kPolicyVariables,
  kExpressionVariables  // how many there are
};
const cel::TypeRef& type_of_variable(ExpressionVariable variable);

// Which of them there are. The default is what match conditions of webhooks have.
struct ExpressionScope {
  bool params = false;  // the policy has a paramKind
  bool authorizer = true;
  bool changes = false;                // Object{...} and JSONPatch{...} may be made
  cel::TypeRef variables = nullptr;    // PolicyVariables::type(); null: there are none
  cel::TypeRef object_type = nullptr;  // of object and oldObject; null: any
  cel::TypeRef params_type = nullptr;
  // What patterns of expressions that are kept together may still have (cel::Environment); null: each for itself.
  size_t* pattern_steps = nullptr;
};
inline constexpr size_t kPolicyPatternSteps = 4 * cel::kPatternSteps;

// An expression, or why it is none.
struct AdmissionExpression {
  std::string source;
  std::optional<cel::Program> program;
  std::string fault;  // in Kubernetes' words; empty: none
};

// `wanted`: what it may be worth ("bool", "string", "null_type"); empty: anything.
AdmissionExpression compile_expression(std::string_view source, const ExpressionScope& scope,
                                       std::initializer_list<std::string_view> wanted);

// `spec.variables` of a policy. Each may refer to those before it.
class PolicyVariables {
 public:
  struct Variable {
    std::string name;
    AdmissionExpression expression;
  };
  static constexpr size_t kMost = 1000;

  PolicyVariables();
  // The scope of the policy; its own `variables` are put in.
  const AdmissionExpression& add(const std::string& name, std::string_view expression, ExpressionScope scope);
  const std::vector<Variable>& all() const { return all_; }
  const cel::TypeRef& type() const { return type_; }

 private:
  std::vector<Variable> all_;
  cel::TypeRef type_;  // an object that has them as fields
};

}  // namespace skerry::api
