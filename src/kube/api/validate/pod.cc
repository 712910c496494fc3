// Pods and their templates: the small fields of the spec, and in which order all other rules are asked.
#include <algorithm>
#include "kube/api/pod_resize.h"
#include "kube/api/validate/pod_rules.h"
#include "lib/base/ip_address.h"
#include "lib/base/strings.h"

namespace skerry::api {
namespace {

// As a subdomain, but a label may have "_" anywhere except at its end.
std::string search_domain_problem(std::string_view domain) {
  std::string plain(domain), problems = domain.size() > 253 ? "must be no more than 253 characters" : "";
  std::replace(plain.begin(), plain.end(), '_', '-');
  for (std::string_view label : split(plain, '.')) {
    if (!label.empty() && domain[label.data() - plain.data()] == '_') label.remove_prefix(1);
    if (!label.empty() && label.front() != '-' && label.back() != '-' &&
        label.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-") == label.npos)
      continue;
    add_problem(problems,
                "a lowercase RFC 1123 subdomain must consist of lower case alphanumeric characters, '_', '-' or '.', "
                "and must start and end with an alphanumeric character (e.g. 'example.com', regex used for validation "
                "is '_?[a-z0-9]([-_a-z0-9]*[a-z0-9])?(\\._?[a-z0-9]([-_a-z0-9]*[a-z0-9])?)*')");
    break;
  }
  return problems;
}

void check_pod_dns(const Spot& spec) {
  const Spot config = spec["dnsConfig"], servers = config["nameservers"], searches = config["searches"];
  spec["dnsPolicy"].one_of("ClusterFirstWithHostNet ClusterFirst Default None");
  if (spec["dnsPolicy"].is("None")) {
    if (!config) return config.required("must provide `dnsConfig` when `dnsPolicy` is None");
    if (!servers.need("must provide at least one DNS nameserver when `dnsPolicy` is None")) return;
  }
  if (servers.size() > 3) servers.invalid("must not have more than 3 nameservers");
  for (const Spot& server : servers) check_ip(server);
  if (searches.size() > 32) searches.invalid("must not have more than 32 search paths");
  size_t letters = 0;
  for (const Spot& search : searches) {
    const std::string_view domain = search.text();
    letters += domain.size() + (search.position() > 0);
    if (domain != ".") search.check(search_domain_problem, domain.substr(0, domain.size() - domain.ends_with('.')));
  }
  if (letters > 2048) searches.invalid("must not have more than 2048 characters (including spaces) in the search list");
  for (const Spot& option : config["options"]) option["name"].told_at(option).need("must not be empty");
}

void check_pod_host_names(const Spot& spec) {
  spec["hostname"].allow(dns_label_problem);
  spec["subdomain"].allow(dns_label_problem);
  if (const Spot name = spec["hostnameOverride"]) {
    if (spec["setHostnameAsFQDN"].is_true()) name.forbidden("may not be specified when setHostnameAsFQDN is true");
    if (spec["hostNetwork"].is_true()) name.forbidden("may not be specified when hostNetwork is true");
    name.no_longer_than(64);
    name.check(dns_subdomain_problem);
  }
  Texts addresses;
  for (const Spot& alias : spec["hostAliases"]) {
    const Spot address = alias["ip"];
    check_ip(address);
    if (!addresses.insert(address.text()).second) address.warn("duplicate ip " + in_quotes(address.text()));
    for (const Spot& name : alias["hostnames"]) name.check(dns_subdomain_problem);
  }
}

void check_pod_references(const Spot& spec) {
  for (const char* key :
       {"serviceAccountName", "nodeName", "priorityClassName", "runtimeClassName", "schedulingGroup.podGroupName"})
    spec[key].allow(dns_subdomain_problem);
  Texts secrets;
  for (const Spot& secret : spec["imagePullSecrets"]) {
    const Spot name = secret["name"];
    if (name.empty()) name.warn("invalid empty name \"\"");
    if (!secrets.insert(name.text()).second) name.warn("duplicate name " + in_quotes(name.text()));
  }
}

void check_pod_spec(const Spot& spec) {
  PodVolumes volumes = check_volumes(spec);
  check_containers(spec, volumes);
  check_pod_resources(spec);
  spec["restartPolicy"].one_of("Always OnFailure Never");
  check_pod_dns(spec);
  check_pod_security(spec);
  check_placement(spec);
  check_pod_references(spec);
  check_pod_host_names(spec);
  for (const Spot& gate : spec["readinessGates"]) gate["conditionType"].check(qualified_name_problem);
  spec["activeDeadlineSeconds"].between(1, INT32_MAX);
  if (const Spot grace = spec["terminationGracePeriodSeconds"]; grace.number() < 0)
    grace.warn("must be >= 0; negative values are invalid and will be treated as 1");
}

// The claim of an ephemeral volume is named after pod and volume.
void check_own_claims(const Spot& volumes, const std::string& pod) {
  if (!is_dns_subdomain(pod)) return;
  std::set<std::string> own;
  for (const Spot& volume : volumes) {
    if (!volume["ephemeral"] || volume["name"].empty()) continue;
    const std::string& claim = *own.insert(pod + "-" + volume["name"].text()).first;
    if (const std::string problem = dns_subdomain_problem(claim); !problem.empty())
      volume["name"].invalid("PVC name " + in_quotes(claim) + ": " + in_one_line(problem, ", "));
  }
  for (const Spot& volume : volumes)
    if (const Spot claim = volume["persistentVolumeClaim.claimName"]; own.contains(claim.text()))
      claim.invalid("must not reference a PVC that gets created for an ephemeral volume");
}

void check_whole_pod(const Spot& pod) {
  const Spot spec = pod["spec"];
  check_pod_annotations(pod["metadata.annotations"], spec);
  check_pod_spec(spec);
  check_own_claims(spec["volumes"], pod["metadata.name"].text());
  for (const char* list : kContainerLists)
    for (const Spot& container : spec[list])
      if (const Spot image = container["image"]; trim(image.text()) != image.text())
        image.invalid("must not have leading or trailing whitespace");
  for (const Spot& volume : spec["volumes"]) volume["image"].need_all("reference");
  if (spec["serviceAccountName"]) return;
  for (const Spot& volume : spec["volumes"])
    for (const Spot& source : volume["projected.sources"])
      source.forbid_all("serviceAccountToken", "must not be specified when serviceAccountName is not set");
}

void check_new_pod(const Spot& pod) {
  const Spot spec = pod["spec"], name = pod["metadata.name"], annotations = pod["metadata.annotations"];
  if (!is_dns_label(name.text()))
    name.warn(
        "this is used in the Pod's hostname, which can result in surprising behavior; a DNS label is recommended: [" +
        in_one_line(dns_label_problem(name.text()), " ") + "]");
  check_whole_pod(pod);
  spec.forbid_all("ephemeralContainers", "cannot be set on create");
  if (!spec["schedulingGates"].empty())
    spec.forbid_all("nodeName", "cannot be set until all schedulingGates have been cleared");
  if (annotations.key(kMirrorAnnotation) && spec["resourceClaims"])
    pod["[]"].forbidden("static pods do not support resource claims");
  check_annotated_profiles(annotations, spec);
  warn_of_pod_annotations(annotations, spec);
}

// Without warnings: little of a pod can be mended.
void check_changed_pod(FieldErrors& errors, const Json& object, const Json& old) {
  FieldErrors found;
  tell_new_faults(found, object, &old, check_whole_pod);
  if (!found.empty()) errors.add_all(found);
}

}  // namespace

void validate_pod_template(FieldErrors& errors, std::string_view path, const Json& pod_template) {
  const Spot whole(errors, path, pod_template), spec = whole["spec"], metadata = whole["metadata"].told_at(whole);
  metadata["labels"].apply(validate_labels);
  metadata["annotations"].apply(validate_annotations);
  check_pod_annotations(metadata["annotations"], spec);
  check_pod_spec(spec);
  check_annotated_profiles(metadata["annotations"], spec);
  spec.forbid_all("ephemeralContainers", "ephemeral containers not allowed in pod template");
  warn_of_pod_annotations(whole["metadata.annotations"], spec);
}

void validate_pod_template_kind(FieldErrors& errors, const Json& object, const Json* old) {
  const Json& pod_template = json::find(object, "template");
  if (old == nullptr || pod_template != json::find(*old, "template"))
    validate_pod_template(errors, "template", pod_template);
}

void validate_pod(FieldErrors& errors, const Json& object, const Json* old) {
  const Spot pod(errors, "", object);
  if (old == nullptr) return check_new_pod(pod);
  const Spot was(errors, "", *old), annotations = pod["metadata.annotations"];
  const bool same_spec = pod["spec"].json() == was["spec"].json();
  if (same_spec && annotations.json() == was["metadata.annotations"].json()) return;
  check_changed_pod(errors, object, *old);
  check_pod_annotations_update(annotations, was["metadata.annotations"]);
  if (!same_spec) check_pod_spec_update(pod["spec"], was["spec"]);
}

void validate_pod_resize(FieldErrors& errors, const Json& object, const Json& old) {
  if (json::find(old, {"metadata", "annotations"}).contains(kMirrorAnnotation))
    return errors.forbidden("[]", "static pods cannot be resized");
  if (json::str(old, {"spec", "os", "name"}) == "windows")
    return errors.forbidden("[]", "windows pods cannot be resized");
  check_changed_pod(errors, object, old);
  check_pod_sizes_update(Spot(errors, "", object), Spot(errors, "", old));
}

void validate_ephemeral_containers_update(FieldErrors& errors, const Json& object, const Json& old) {
  const Spot pod(errors, "", object), was(errors, "", old), list = pod["spec.ephemeralContainers"];
  if (json::find(old, {"metadata", "annotations"}).contains(kMirrorAnnotation))
    return errors.forbidden("[]", "static pods do not support ephemeral containers");
  check_changed_pod(errors, object, old);
  const Positions now = list.positions("name");
  for (const Spot& container : was["spec.ephemeralContainers"]) {
    const auto same = now.find(container["name"].text());
    if (same == now.end() || list.at(same->second).json() != container.json())
      list.forbidden("existing ephemeral containers " + in_quotes(container["name"].text()) + " may not be " +
                     (same == now.end() ? "removed\n" : "changed\n"));
  }
}

}  // namespace skerry::api
