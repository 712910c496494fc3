// Admission policies as they are kept ready: read and compiled once, with their bindings; and which of them a write
// concerns.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "control/admission/expressions.h"
#include "control/admission/match.h"
#include "control/admission/plugins.h"
#include "control/admission/policy_params.h"
#include "lib/base/guarded.h"

namespace skerry::admission {

// A ValidatingAdmissionPolicy or a MutatingAdmissionPolicy. Never changes.
struct Policy {
  explicit Policy(const api::ObjectPtr& source);

  struct Validation {
    api::AdmissionExpression expression;
    std::optional<api::AdmissionExpression> message_expression;
    std::string message;
    std::string reason;  // "Invalid" where the policy says nothing
  };
  struct AuditAnnotation {
    std::string key;
    api::AdmissionExpression value;
  };
  struct Mutation {
    bool json_patch;  // else an ApplyConfiguration
    api::AdmissionExpression expression;
  };

  std::string name;
  Json match_constraints;
  Json param_kind;  // null: there are no params
  bool ignores_failures = false;
  bool reinvoked = false;
  bool uses_namespace = false;  // some expression looks at namespaceObject
  MatchConditions conditions;
  api::PolicyVariables variables;
  std::vector<Validation> validations;
  std::vector<AuditAnnotation> audit_annotations;
  std::vector<Mutation> mutations;
};

struct PolicyBinding {
  std::string name;
  std::shared_ptr<const Policy> policy;
  Json match_resources, param_ref;  // null: none
  std::vector<std::string> actions;
};
using PolicyBindings = std::vector<PolicyBinding>;

// All bindings of one sort whose policy is there, by the policies' names and then their own.
class PolicySource {
 public:
  PolicySource(Reader reader, api::Gvr policies, api::Gvr bindings)
      : reader_(std::move(reader)), policies_(std::move(policies)), bindings_(std::move(bindings)) {}
  // As they are now; null: there are none.
  std::shared_ptr<const PolicyBindings> now() const;

 private:
  struct Read {
    std::vector<api::ObjectPtr> policies, bindings;
    std::vector<std::shared_ptr<const Policy>> compiled;  // of `policies`; null: no binding wants it
    std::shared_ptr<const PolicyBindings> out;
  };
  const Reader reader_;
  const api::Gvr policies_, bindings_;
  mutable Guarded<Read> read_;
};

// A policy that a write concerns, by one of its bindings.
struct Invocation {
  const PolicyBinding& binding;
  api::ResourcePtr row;  // in whose form the policy sees the write
  Params params;         // it is asked about each
};

// What cannot be found out about a policy, and so refuses a write unless the policy ignores failures.
struct PolicyFault {
  const Policy* policy;          // never null
  const PolicyBinding* binding;  // null: it concerns all of them
  std::string message;
  bool evaluated = false;  // an expression failed, not what the policy is set up with
};

// Those whom `attempt` concerns. Policies and their bindings concern none, or nobody could mend a wrong one.
std::vector<Invocation> invocations(const Attempt& attempt, const PolicyBindings& bindings, const PolicyParts& parts,
                                    std::vector<PolicyFault>& faults);

// The write's objects in the form of a row. Those that are in it already are not copied.
class Shown {
 public:
  static Result<Shown> as(const api::Resource& row, const Attempt& attempt, const Convert& convert);
  const Json* object() const { return object_ ? &*object_ : attempt_->object; }
  const Json* existing() const { return existing_ ? &*existing_ : attempt_->existing; }

 private:
  explicit Shown(const Attempt& attempt) : attempt_(&attempt) {}
  const Attempt* attempt_;
  std::optional<Json> object_, existing_;  // converted
};

// The Namespace in which a write happens, if `policy` looks at it; else null.
Json namespace_for(const Policy& policy, const Attempt& attempt, const Reader& reader);

}  // namespace skerry::admission
