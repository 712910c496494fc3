// ValidatingAdmissionPolicy: what policies say of the finished object: refusals, warnings, notes for the audit log.
#include <algorithm>

#include "control/admission/policies.h"
#include "lib/base/strings.h"

namespace skerry::admission {
namespace {

constexpr size_t kMaxPolicyMessage = 5 * 1024, kMaxAnnotation = 10 * 1024, kMaxAuditedFailures = 50;

struct Denial {
  std::string message;
  std::string reason;
  size_t index = 0;  // of the validation
};

// Kubernetes' text for a validation that is not met.
std::string denial_message(Round& round, const Policy::Validation& validation) {
  if (validation.message_expression) {
    const auto said = round.run(*validation.message_expression);
    if (round.exhausted()) return "failed messageExpression: " + said.error().message;
    const std::string text(said && said->is(cel::Kind::kString) ? trim(said->text()) : "");
    if (!text.empty() && text.size() <= kMaxPolicyMessage && text.find('\n') == std::string::npos) return text;
  }
  if (std::string_view text = trim(validation.message); !text.empty()) return std::string(text);
  return "failed expression: " + std::string(trim(validation.expression.source));
}

std::vector<Denial> denials_of(const Policy& policy, Subject& subject, const Round::More& more) {
  Round round(subject, Round::kPolicyCost, more);
  std::vector<Denial> out;
  std::vector<size_t> unmet;
  for (size_t i = 0; i < policy.validations.size(); ++i) {
    const auto value = round.run(policy.validations[i].expression);
    if (round.exhausted() && !policy.ignores_failures) return {{value.error().message, "Invalid"}};
    if (!value) out.push_back({value.error().message, "Invalid", i});
    else if (!value->is_true()) unmet.push_back(i);
  }
  if (policy.ignores_failures) out.clear();
  for (size_t i : unmet) out.push_back({denial_message(round, policy.validations[i]), policy.validations[i].reason, i});
  if (round.exhausted() && policy.ignores_failures) return {};
  std::sort(out.begin(), out.end(), [](const Denial& a, const Denial& b) { return a.index < b.index; });
  return out;
}

class ValidatingPolicies final : public Plugin {
 public:
  explicit ValidatingPolicies(PolicyParts parts)
      : parts_(std::move(parts)),
        source_(parts_.reader, {"admissionregistration.k8s.io", "v1", "validatingadmissionpolicies"},
                {"admissionregistration.k8s.io", "v1", "validatingadmissionpolicybindings"}) {}
  std::string_view name() const override { return "ValidatingAdmissionPolicy"; }
  bool sees_connections() const override { return true; }

  Status validate(Attempt& attempt) override {
    const auto bindings = source_.now();
    if (bindings == nullptr) return {};
    Findings findings;
    std::vector<PolicyFault> faults;
    for (const Invocation& invocation : invocations(attempt, *bindings, parts_, faults))
      TRY(ask(attempt, invocation, findings));
    for (const PolicyFault& fault : faults)
      if (!fault.policy->ignores_failures) findings.deny(*fault.policy, fault.binding, fault.message, "Invalid");
    for (auto& [key, values] : findings.annotations) attempt.annotations[key] = join(values, ", ");
    if (!findings.audited.empty())
      attempt.annotations["validation.policy.admission.k8s.io/validation_failure"] = json::dump(findings.audited);
    if (findings.denied) return refusal(attempt, *findings.denied);
    return {};
  }

 private:
  struct Findings {
    std::optional<Denial> denied;  // the first
    std::map<std::string, std::vector<std::string>> annotations;
    Json audited = Json::array();

    void deny(const Policy& policy, const PolicyBinding* binding, const std::string& why, const std::string& reason) {
      if (denied) return;
      const std::string by = binding != nullptr ? " with binding '" + binding->name + "'" : "";
      denied = {"ValidatingAdmissionPolicy '" + policy.name + "'" + by + " denied request: " + why, reason};
    }
  };

  // As Kubernetes has it: a Forbidden's text under the reason that the policy gives.
  static Error refusal(const Attempt& attempt, const Denial& denial) {
    Error error = refuse(attempt, denial.message);
    const Reason reason = reason_from_name(denial.reason);
    error.reason = reason == Reason::kUnknown ? Reason::kInvalid : reason;
    auto details = std::make_shared<ErrorDetails>(*error.details);
    details->causes.push_back({"", denial.message, ""});
    error.details = std::move(details);
    return error;
  }

  Status ask(Attempt& attempt, const Invocation& invocation, Findings& findings) const {
    const PolicyBinding& binding = invocation.binding;
    const Policy& policy = *binding.policy;
    const Shown shown = TRY(Shown::as(*invocation.row, attempt, parts_.convert));
    Subject subject(attempt, parts_.authorizer, *invocation.row, shown.object(), shown.existing());
    const Json ns = namespace_for(policy, attempt, parts_.reader);
    for (const api::ObjectPtr& stored : invocation.params.stored) {
      const auto one = one_of(invocation.params, stored, parts_);
      if (!one && !policy.ignores_failures)
        findings.deny(policy, &binding, "failed to configure binding: " + one.error().message, "Invalid");
      if (!one) continue;
      const Json& params = *one;
      const Round::More more{&params, ns.is_null() ? nullptr : &ns, &policy.variables};
      const auto meant = policy.conditions.match(subject, {&params});
      if (!meant && !policy.ignores_failures) act(attempt, binding, {meant.error().message, "Invalid"}, findings);
      if (!meant || !*meant) continue;
      for (const Denial& denial : denials_of(policy, subject, more)) act(attempt, binding, denial, findings);
      annotate(policy, binding, subject, more, findings);
    }
    return {};
  }

  // What the binding wants done about it.
  static void act(Attempt& attempt, const PolicyBinding& binding, const Denial& denial, Findings& findings) {
    const Policy& policy = *binding.policy;
    for (const std::string& action : binding.actions) {
      if (action == "Deny") findings.deny(policy, &binding, denial.message, denial.reason);
      if (action == "Warn")
        attempt.warnings.push_back("Validation failed for ValidatingAdmissionPolicy '" + policy.name +
                                   "' with binding '" + binding.name + "': " + denial.message);
      if (action == "Audit" && findings.audited.size() < kMaxAuditedFailures)
        findings.audited.push_back({{"message", denial.message},
                                    {"policy", policy.name},
                                    {"binding", binding.name},
                                    {"expressionIndex", denial.index},
                                    {"validationActions", binding.actions}});
    }
  }

  static void annotate(const Policy& policy, const PolicyBinding& binding, Subject& subject, const Round::More& more,
                       Findings& findings) {
    if (policy.audit_annotations.empty()) return;
    Round round(subject, Round::kPolicyCost, more);
    for (const Policy::AuditAnnotation& annotation : policy.audit_annotations) {
      const auto value = round.run(annotation.value);
      if (!value && !policy.ignores_failures) findings.deny(policy, &binding, value.error().message, "Invalid");
      if (round.exhausted()) return;
      if (!value || !value->is(cel::Kind::kString)) continue;
      const std::string text(trim(value->text()).substr(0, kMaxAnnotation));
      if (text.empty()) continue;
      auto& all = findings.annotations[policy.name + "/" + annotation.key];
      if (std::find(all.begin(), all.end(), text) == all.end()) all.push_back(text);
    }
  }

  const PolicyParts parts_;
  const PolicySource source_;
};

}  // namespace

std::unique_ptr<Plugin> make_validating_policies(PolicyParts parts) {
  return std::make_unique<ValidatingPolicies>(std::move(parts));
}

}  // namespace skerry::admission
