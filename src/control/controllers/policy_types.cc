#include "control/controllers/policy_types.h"

#include "kube/api/policy_type_check.h"

namespace skerry::controllers {
namespace {

const api::Gvr& validating_policies() {
  static const api::Gvr gvr{"admissionregistration.k8s.io", "v1", "validatingadmissionpolicies"};
  return gvr;
}

}  // namespace

PolicyTypes::PolicyTypes(Context& context) : Part(context, "validating-policy-types") {
  enqueue_all_of(validating_policies(), false);
}

Result<Outcome> PolicyTypes::reconcile(const Key& name) {
  const api::ObjectPtr object = cache(validating_policies()).get(name);
  if (!object || object->meta().deleting) return Outcome{};
  Json policy = object->json();
  const int64_t generation = object->meta().generation;
  if (json::integer(policy, {"status", "observedGeneration"}) >= generation) return Outcome{};
  policy["status"]["typeChecking"] = api::check_policy_types(policy, context_.catalog);
  policy["status"]["observedGeneration"] = generation;
  auto written = client().update_status(validating_policies(), "", std::move(policy));
  if (!written && !written.error().is(Reason::kNotFound)) return written.error();
  return Outcome{};
}

}  // namespace skerry::controllers
