// What may change in the spec of a pod.
#include <algorithm>
#include "kube/api/validate/pod_rules.h"

namespace skerry::api {
namespace {

bool check_deadline_update(const Spot& deadline, const Spot& old) {
  if (old && !deadline) deadline.invalid("must not update from a positive integer to nil value");
  else if (deadline.number() < 0 || deadline.number() > INT32_MAX) deadline.between(0, INT32_MAX);
  else if (old && deadline.number() > old.number()) deadline.invalid("must be less than or equal to previous value");
  else return true;
  return false;
}

void check_tolerations_kept(const Spot& tolerations, const Spot& old) {
  auto timeless = [](Json toleration) {
    if (toleration.is_object()) toleration.erase("tolerationSeconds");
    return json::dump(toleration);
  };
  std::set<std::string> now;
  for (const Spot& toleration : tolerations) now.insert(timeless(toleration.json()));
  for (const Spot& toleration : old)
    if (!now.contains(timeless(toleration.json())))
      return tolerations.forbidden("existing toleration can not be modified except its tolerationSeconds");
}

bool begins_with_items(const Spot& list, const Spot& first) {
  for (const Spot& item : first)
    if (list.at(item.position()).json() != item.json()) return false;
  return true;
}

// While a pod waits at a gate, the nodes that it may go to can become fewer.
void check_narrowed(const Spot& spec, const Spot& old) {
  const Spot labels = spec["nodeSelector"];
  for (const Spot& label : old["nodeSelector"])
    if (labels.key(label.name()).json() != label.json()) {
      labels.invalid("only additions to spec.nodeSelector are allowed (no mutations or deletions)");
      break;
    }
  constexpr const char* kTerms =
      "affinity.nodeAffinity.requiredDuringSchedulingIgnoredDuringExecution.nodeSelectorTerms";
  const Spot terms = spec[kTerms], had = old[kTerms];
  if (!had.empty() && had.size() != terms.size())
    return terms.invalid("no additions/deletions to non-empty NodeSelectorTerms list are allowed");
  for (const Spot& was : had) {
    const Spot term = terms.at(was.position());
    if (was.empty() != term.empty() || !begins_with_items(term["matchExpressions"], was["matchExpressions"]) ||
        !begins_with_items(term["matchFields"], was["matchFields"]))
      term.invalid("only additions are allowed (no mutations or deletions)");
  }
}

// The spec without what may change, and with today's defaults whenever it was stored.
Json fixed_part_of_pod(const Spot& whole, bool gated) {
  Json pod;
  Json& spec = pod["spec"] = whole.json();
  default_pod(pod);
  for (const char* list : {"containers", "initContainers"})
    for (Json& container : spec[list])
      if (container.is_object()) container.erase("image");
  for (const char* key : {"activeDeadlineSeconds", "tolerations", "schedulingGates"}) spec.erase(key);
  if (gated) spec["nodeSelector"] = spec["affinity"]["nodeAffinity"] = nullptr;
  return pod;
}

}  // namespace

void check_pod_spec_update(const Spot& spec, const Spot& old) {
  for (const char* list : {"containers", "initContainers"})
    if (spec[list].size() != old[list].size())
      return spec[list].forbidden("pod updates may not add or remove containers");
  if (!check_deadline_update(spec["activeDeadlineSeconds"], old["activeDeadlineSeconds"])) return;
  check_tolerations_kept(spec["tolerations"], old["tolerations"]);
  const Texts gates = old["schedulingGates"].texts("name");
  for (const Spot& gate : spec["schedulingGates"])
    if (const Spot name = gate["name"]; !gates.contains(name.text()))
      name.forbidden("only deletion is allowed, but found new scheduling gate '" + name.text() + "'");
  const bool gated = !gates.empty();
  if (gated) check_narrowed(spec, old);
  if (fixed_part_of_pod(spec, gated) != fixed_part_of_pod(old, gated))
    spec.forbidden(
        "pod updates may not change fields other than `spec.containers[*].image`,"
        "`spec.initContainers[*].image`,`spec.activeDeadlineSeconds`,`spec.tolerations` (only additions to "
        "existing tolerations),`spec.terminationGracePeriodSeconds` (allow it to be set to 1 if it was "
        "previously negative)");
}

}  // namespace skerry::api
