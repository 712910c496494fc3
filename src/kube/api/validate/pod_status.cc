// Writes to the status of a pod. They are the most frequent of all.
#include "kube/api/validate/pod_rules.h"
#include "lib/base/strings.h"

namespace skerry::api {
namespace {

// Lists of the status, and those of the spec that they tell of.
constexpr const char* kStatusLists[][2] = {{"status.containerStatuses", "spec.containers"},
                                           {"status.initContainerStatuses", "spec.initContainers"},
                                           {"status.ephemeralContainerStatuses", "spec.ephemeralContainers"}};

void check_observed_generation(const Spot& parent) {
  if (const Spot generation = parent["observedGeneration"]; generation.number() < 0)
    generation.invalid("must be a non-negative integer");
}

void check_address_families(const Spot& list) {
  size_t v4 = 0, v6 = 0;
  for (const Spot& item : list) {
    const Spot address = item["ip"].told_at(item);
    check_ip(address);
    if (list.size() > 1 && is_ip(address.text())) ++(is_ipv4(address.text()) ? v4 : v6);
  }
  if (list.size() > 2 || (list.size() == 2 && (v4 != 1 || v6 != 1)))
    list.invalid("may specify no more than one IP for each IP family");
}

void check_claim_statuses(const Spot& statuses, const Texts& declared) {
  Texts seen;
  for (const Spot& status : statuses) {
    const Spot name = status["name"];
    if (!declared.contains(name.text())) name.invalid("must match the name of an entry in `spec.resourceClaims`");
    name.unique(seen);
    status["resourceClaimName"].told_at(name).allow(dns_subdomain_problem);
  }
}

void check_resource_health(const Spot& resources) {
  Texts seen;
  for (const Spot& resource : resources) {
    resource["health"].one_of("Healthy Unhealthy Unknown");
    resource["resourceID"].unique(seen);
  }
}

void check_told_status(const Spot& pod) {
  const Spot status = pod["status"], hosts = status["hostIPs"], first = hosts.at(0);
  check_observed_generation(status);
  for (const Spot& condition : status["conditions"]) {
    if (const std::string& type = condition["type"].text(); !is_qualified_name(type))
      condition["Type"].check(qualified_name_problem, type);
    check_observed_generation(condition);
  }
  status["nominatedNodeName"].allow(dns_subdomain_problem);
  check_address_families(status["podIPs"]);
  check_address_families(hosts);
  if (first && first["ip"].text() != status["hostIP"].text()) first["ip"].invalid("must be equal to `hostIP`");
  if (const Spot claims = status["resourceClaimStatuses"])
    check_claim_statuses(claims, pod["spec.resourceClaims"].texts("name"));
  for (const auto& lists : kStatusLists)
    for (const Spot& container : pod[lists[0]]) {
      if (const Spot user = container["user.linux"]) check_user_ids(user);
      for (const Spot& allocated : container["allocatedResourcesStatus"]) check_resource_health(allocated["resources"]);
    }
}

bool may_run_again(const Spot& container, const Spot& pod, const Spot& end) {
  const Spot policy = container["restartPolicy"] ? container["restartPolicy"] : pod["spec.restartPolicy"];
  return policy.is("Always") || (policy.is("OnFailure") && end["exitCode"].number() != 0) ||
         container["restartPolicyRules"];
}

void check_ended_for_good(const Spot& statuses, const Spot& old, const Spot& containers, const Spot& pod) {
  Positions ended;
  for (const Spot& status : old)
    if (status["state.terminated"]) ended[status["name"].text()] = status.position();
  if (ended.empty()) return;
  Positions declared = containers.positions("name");
  for (const Spot& status : statuses) {
    const std::string& name = status["name"].text();
    if (status["state.terminated"] || !ended.contains(name) || !declared.contains(name)) continue;
    // A node that has lost a pod's sandbox goes through what precedes its containers again, and may say so.
    if (containers.name() != "spec.containers" && status["containerID"]) continue;
    const Spot was = old.at(ended[name]);
    if (!may_run_again(containers.at(declared[name]), pod, was["state.terminated"]))
      status["state"].forbidden("may not be transitioned to non-terminated state");
  }
}

}  // namespace

void validate_pod_status(FieldErrors& errors, const Json& object, const Json& old) {
  const Spot pod(errors, "", object), was(errors, "", old), annotations = pod["metadata.annotations"];
  tell_new_faults(errors, object, &old, check_told_status);
  if (annotations.json() != was["metadata.annotations"].json()) {
    check_pod_annotations_update(annotations, was["metadata.annotations"]);
    tell_new_faults(errors, object, &old,
                    [](const Spot& any) { check_pod_annotations(any["metadata.annotations"], any["spec"]); });
  }
  if (const Spot had = was["status.qosClass"]) pod["status.qosClass"].immutable(had);
  for (const auto& [statuses, containers] : kStatusLists)
    check_ended_for_good(pod[statuses], was[statuses], pod[containers], pod);
}

}  // namespace skerry::api
