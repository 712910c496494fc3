// Who makes a policy with parameters lets it read them, so he must be allowed to read them himself.
#include "control/admission/policy_params.h"
#include "kube/api/field_errors.h"

namespace skerry::admission {
namespace {

class PolicyRights final : public Plugin {
 public:
  explicit PolicyRights(PolicyParts parts) : parts_(std::move(parts)) {}
  std::string_view name() const override { return "AdmissionPolicyParameters"; }

  Status validate(Attempt& attempt) override {
    const api::Resource& row = attempt.row;
    if (attempt.object == nullptr || !attempt.request.subresource.empty() ||
        row.group != "admissionregistration.k8s.io" || row.kind.find("AdmissionPolicy") == std::string_view::npos)
      return {};
    const Json none, &spec = json::find(*attempt.object, "spec"),
                     &old = attempt.existing != nullptr ? json::find(*attempt.existing, "spec") : none;
    return row.kind.ends_with("Binding") ? check_binding(attempt, spec, old) : check_policy(attempt, spec, old);
  }

 private:
  Status check_policy(const Attempt& attempt, const Json& spec, const Json& old) const {
    const Json& kind = json::find(spec, "paramKind");
    if (kind.is_null() || kind == json::find(old, "paramKind")) return {};
    if (may_read(attempt, "get", kind, "*", "*")) return {};
    return forbidden_params(attempt, "spec.paramKind",
                            "user \"" + attempt.request.user.name +
                                "\" must have \"get\" permission on all objects of the referenced paramKind (kind=" +
                                json::str(kind, "kind") + ", apiVersion=" + json::str(kind, "apiVersion") + ")");
  }

  Status check_binding(const Attempt& attempt, const Json& spec, const Json& old) const {
    const Json& ref = json::find(spec, "paramRef");
    const std::string policy = json::str(spec, "policyName"), name = json::str(ref, "name");
    if (ref.is_null() || (ref == json::find(old, "paramRef") && policy == json::str(old, "policyName"))) return {};
    const char* plural =
        attempt.row.kind.starts_with("Mutating") ? "mutatingadmissionpolicies" : "validatingadmissionpolicies";
    const api::ObjectPtr found = parts_.reader.find({"admissionregistration.k8s.io", "v1", plural}, "", policy);
    const Json kind = found ? json::find(found->json(), {"spec", "paramKind"}) : Json();
    const std::string verb = name.empty() ? "list" : "get";
    if (may_read(attempt, verb, kind, json::str(ref, "namespace"), name)) return {};
    return forbidden_params(attempt, "spec.paramRef",
                            "user \"" + attempt.request.user.name + "\" does not have \"" + verb +
                                "\" permission on the object referenced by paramRef");
  }

  // Of a kind that is not known everything must be readable.
  bool may_read(const Attempt& attempt, const std::string& verb, const Json& kind, const std::string& ns,
                const std::string& name) const {
    auth::Attributes wanted;
    wanted.user = attempt.request.user;
    wanted.verb = verb;
    wanted.ns = ns;
    wanted.name = name;
    wanted.group = wanted.version = wanted.resource = "*";
    if (kind.is_object()) {
      const std::string api_version = json::str(kind, "apiVersion");
      const auto [group, version] = api::split_api_version(api_version);
      wanted.group = group;
      wanted.version = version;
      if (const auto row = param_row(kind, parts_.catalog)) wanted.resource = (*row)->plural;
    }
    return parts_.authorizer.authorize(wanted).allowed();
  }

  static Status forbidden_params(const Attempt& attempt, const char* field, const std::string& why) {
    api::FieldErrors errors;
    errors.forbidden(field, why);
    return errors.to_status(attempt.row.group, attempt.row.kind, attempt.name());
  }

  const PolicyParts parts_;
};

}  // namespace

std::unique_ptr<Plugin> make_policy_rights(PolicyParts parts) {
  return std::make_unique<PolicyRights>(std::move(parts));
}

}  // namespace skerry::admission
