// Expressions over one write: match conditions of webhooks and policies, and everything that a policy says.
//
//   Subject subject(attempt, authorizer);
//   bool asked = TRY(conditions.match(subject));
#pragma once

#include <array>
#include <optional>
#include <string>
#include <vector>

#include "control/admission/plugin.h"
#include "kube/api/admission_expressions.h"
#include "kube/auth/authorizer.h"
#include "lib/cel/authorizer.h"
#include "lib/cel/evaluation.h"

namespace skerry::admission {

// A write as expressions see it, for one thread. Made once for all that ask about it.
class Subject final : public cel::Authorizer {
 public:
  // Both outlive it.
  Subject(const Attempt& attempt, const auth::Authorizer& authorizer);
  // The same write in another version of its kind, by which somebody's rules matched it. All outlive it.
  Subject(const Attempt& attempt, const auth::Authorizer& authorizer, const api::Resource& matched, const Json* object,
          const Json* existing);

  const Json* object() const { return object_; }      // null for a deletion
  const Json* existing() const { return existing_; }  // null for a creation
  // AdmissionRequest of admission.k8s.io/v1 without uid, object and oldObject, which webhooks are sent beside it.
  const Json& request() const;
  // What `authorizer.requestResource` asks about.
  cel::AuthorizationQuery resource() const;

  cel::AuthorizationAnswer authorize(const cel::AuthorizationQuery& query) override;

 private:
  const Attempt& attempt_;
  const auth::Authorizer& authorizer_;
  const api::Resource& matched_;
  const Json *const object_, *const existing_;
  const std::string name_;
  mutable std::optional<Json> request_;
};

// Expressions that are asked about a write one after the other: their costs have a bound together, and what a policy's
// variables are worth is found out once, when somebody asks.
class Round final : cel::LazyObject {
 public:
  static constexpr uint64_t kPolicyCost = 10'000'000, kConditionsCost = 2'500'000;  // Kubernetes'

  // What else there is to see; null: nothing. All outlive the round.
  struct More {
    const Json* params = nullptr;
    const Json* ns = nullptr;  // the Namespace of the object
    const api::PolicyVariables* variables = nullptr;
  };
  Round(Subject& subject, uint64_t cost, const More& more)
      : subject_(subject), more_(more), evaluation_({}, &subject), left_(cost) {
    if (more.variables != nullptr) {
      known_.resize(more.variables->all().size());
      bound_ = known_.size();
    }
  }

  // What it is worth; the value lives as long as the round. An Error has Kubernetes' words.
  Result<cel::Value> run(const api::AdmissionExpression& expression);
  // The cost is used up: nothing more is run, and the last Error concerns all.
  bool exhausted() const { return exhausted_; }
  cel::Evaluation& evaluation() { return evaluation_; }

 private:
  static constexpr int kMostNested = 20;  // variables that refer to variables: each takes its part of the stack

  std::span<const cel::Value> values(const cel::Program& program) const;
  cel::Value value(api::ExpressionVariable variable) const;
  cel::Value field(cel::Evaluation& e, std::string_view name) const override;
  cel::Value evaluate(cel::Evaluation& e, size_t variable) const;

  Subject& subject_;
  const More more_;
  mutable cel::Evaluation evaluation_;
  mutable std::array<bool, api::kExpressionVariables> made_{};
  mutable std::array<cel::Value, api::kExpressionVariables> values_;
  // Of the policy's variables: what is known, and how many of them the one that is being evaluated can see.
  mutable std::vector<std::optional<cel::Value>> known_;
  mutable size_t bound_ = 0;
  mutable int nested_ = 0;
  mutable uint64_t variables_cost_ = 0;
  uint64_t left_;
  bool exhausted_ = false;
};

// `matchConditions` of a webhook or a policy, compiled once. Never changes: any number of threads may ask.
class MatchConditions {
 public:
  MatchConditions() = default;
  // What does not compile fails when it is asked. The default scope is that of webhooks.
  explicit MatchConditions(const Json& conditions, api::ExpressionScope scope = {});
  bool empty() const { return conditions_.empty(); }

  // False if one of them is false. An Error if one failed and none is false: it has Kubernetes' words, and the caller's
  // failurePolicy says what follows.
  Result<bool> match(Subject& subject, const Round::More& more = {}) const;

 private:
  std::vector<api::AdmissionExpression> conditions_;
};

}  // namespace skerry::admission
