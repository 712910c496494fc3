// MutatingAdmissionPolicy: what policies make of an object that was sent, one after the other.
#include <set>

#include "control/admission/change.h"
#include "control/admission/policies.h"
#include "control/admission/policy_change.h"

namespace skerry::admission {
namespace {

// What is remembered from the first round to the second: who wants to see again what others changed after him.
struct PolicyRounds {
  Json last;                              // the object as the policies left it
  std::set<std::string> seen, once_more;  // with reinvocationPolicy IfNeeded; of these, whose object was changed since

  void changed() {
    once_more.merge(seen);
    seen.clear();
  }
};

class MutatingPolicies final : public Plugin {
 public:
  explicit MutatingPolicies(PolicyParts parts)
      : parts_(std::move(parts)),
        source_(parts_.reader, {"admissionregistration.k8s.io", "v1", "mutatingadmissionpolicies"},
                {"admissionregistration.k8s.io", "v1", "mutatingadmissionpolicybindings"}) {}
  std::string_view name() const override { return "MutatingAdmissionPolicy"; }
  bool sees_connections() const override { return true; }

  Status mutate(Attempt& attempt, Json& object) override {
    const auto bindings = source_.now();
    if (bindings == nullptr) return {};
    auto& note = attempt.notes[this];
    if (note == nullptr) note = std::make_shared<PolicyRounds>();
    PolicyRounds& rounds = *static_cast<PolicyRounds*>(note.get());
    if (attempt.round > 0 && object != rounds.last) rounds.changed();

    std::vector<PolicyFault> faults;
    for (const Invocation& invocation : invocations(attempt, *bindings, parts_, faults))
      for (const api::ObjectPtr& stored : invocation.params.stored) {
        const auto params = one_of(invocation.params, stored, parts_);
        if (params) TRY(invoke(attempt, object, invocation, *params, rounds, faults));
        else
          faults.push_back({invocation.binding.policy.get(), &invocation.binding,
                            "failed to configure binding: " + params.error().message});
      }
    if (!(rounds.seen.empty() && rounds.once_more.empty())) rounds.last = object;
    std::erase_if(faults, [](const PolicyFault& fault) { return fault.policy->ignores_failures; });
    if (!faults.empty()) return refusal(attempt, faults);
    return {};
  }

 private:
  // An Error refuses the write whatever the policy says of failures; those that it may ignore are added to `faults`.
  Status invoke(Attempt& attempt, Json& object, const Invocation& invocation, const Json& params, PolicyRounds& rounds,
                std::vector<PolicyFault>& faults) const {
    const PolicyBinding& binding = invocation.binding;
    const Policy& policy = *binding.policy;
    auto fault = [&](const Error& error) { faults.push_back({&policy, &binding, error.message, true}); };
    const std::string key = policy.name + "/" + binding.name + "/" + json::str(params, {"metadata", "namespace"}) +
                            "/" + json::str(params, {"metadata", "name"});
    const Json ns = namespace_for(policy, attempt, parts_.reader);
    const Round::More more{&params, ns.is_null() ? nullptr : &ns, &policy.variables};
    {
      const Shown shown = TRY(Shown::as(*invocation.row, attempt, parts_.convert));
      Subject subject(attempt, parts_.authorizer, *invocation.row, shown.object(), shown.existing());
      const auto meant = policy.conditions.match(subject, {&params});
      if (!meant) fault(meant.error());
      if (!meant || !*meant) return {};
    }
    if (attempt.round > 0 && !rounds.once_more.contains(key)) return {};
    bool changed = false;
    for (const Policy::Mutation& mutation : policy.mutations) {
      const Shown shown = TRY(Shown::as(*invocation.row, attempt, parts_.convert));
      auto made = carry_out(mutation, attempt, *invocation.row, shown, more);
      if (!made) fault(made.error());
      else if (TRY(take_over(attempt, *invocation.row, *shown.object(), std::move(*made), object, parts_.convert)))
        changed = true;
    }
    if (changed) {
      rounds.changed();
      attempt.again = true;
    }
    if (policy.reinvoked) rounds.seen.insert(key);
    return {};
  }

  Result<Json> carry_out(const Policy::Mutation& mutation, const Attempt& attempt, const api::Resource& row,
                         const Shown& shown, const Round::More& more) const {
    Subject subject(attempt, parts_.authorizer, row, shown.object(), shown.existing());
    Round round(subject, Round::kPolicyCost, more);
    if (!mutation.expression.fault.empty()) return Error(Reason::kInvalid, mutation.expression.fault);
    const cel::Value value = TRY(round.run(mutation.expression));
    if (mutation.json_patch) return with_operations(*shown.object(), round.evaluation(), value);
    const api::Subresource* own = own_kind(attempt);
    const api::Schema* schema = own != nullptr ? own->schema : row.schema;
    if (schema == nullptr) return Error(Reason::kInvalid, "there is no schema for what this subresource takes");
    return with_configuration(*schema, *shown.object(), round.evaluation(), value);
  }

  // The first fault's text, and all of them as causes.
  static Error refusal(const Attempt& attempt, const std::vector<PolicyFault>& faults) {
    Error error = refuse(attempt, "");
    auto details = std::make_shared<ErrorDetails>(*error.details);
    for (const PolicyFault& fault : faults) {
      const std::string by = fault.binding != nullptr ? " with binding '" + fault.binding->name + "'" : "";
      details->causes.push_back(
          {"", "policy '" + fault.policy->name + "'" + by + " denied request: " + fault.message, ""});
    }
    error.message = details->causes[0].message;
    error.details = std::move(details);
    if (faults[0].evaluated) error.reason = Reason::kInvalid, error.code = reason_code(Reason::kForbidden);
    return error;
  }

  const PolicyParts parts_;
  const PolicySource source_;
};

}  // namespace

std::unique_ptr<Plugin> make_mutating_policies(PolicyParts parts) {
  return std::make_unique<MutatingPolicies>(std::move(parts));
}

}  // namespace skerry::admission
