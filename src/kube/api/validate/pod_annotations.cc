// Annotations of pods that mean something, most of them older forms of fields.
#include "kube/api/pod.h"
#include "kube/api/standby.h"
#include "kube/api/validate/pod_parts.h"
#include "kube/api/validate/pod_rules.h"
#include "lib/base/strings.h"
#include "lib/json/extent.h"

namespace skerry::api {
namespace {

constexpr std::string_view kPodSeccomp = "seccomp.security.alpha.kubernetes.io/pod",
                           kContainerSeccomp = "container.seccomp.security.alpha.kubernetes.io/";

void check_seccomp_annotation(const Spot& annotation) {
  const Json profile = annotated_profile(annotation.text());
  if (profile.is_object()) annotation.check(inner_path_problem, json::str(profile, "localhostProfile"));
  else if (!annotation.is("docker/default")) annotation.invalid("must be a valid seccomp profile");
}

void check_same_profile(const Spot& annotation, const Spot& field, const std::string& kind) {
  if (!annotation || !field["type"].is("Localhost RuntimeDefault Unconfined")) return;
  const Json named = annotated_profile(annotation.is("docker/default") ? "runtime/default" : annotation.text());
  if (json::str(named, "type") != field["type"].text())
    field["type"].forbidden(kind + " type in annotation and field must match");
  else if (field["type"].is("Localhost") && named != field.json())
    field["localhostProfile"].forbidden(kind + " profile in annotation and field must match");
}

std::string annotation_for(std::string_view prefix, const Spot& container) {
  return std::string(prefix) + container["name"].text();
}

}  // namespace

void check_pod_annotations(const Spot& annotations, const Spot& spec) {
  if (annotations.empty()) return;
  Texts containers;
  for (const char* list : kContainerLists) containers.merge(spec[list].texts("name"));
  for (const Spot& annotation : annotations) {
    const std::string_view key = annotation.name(), text = annotation.text();
    if (key == kMirrorAnnotation && spec["nodeName"].empty()) {
      annotation.invalid("must set spec.nodeName if mirror pod annotation is set");
    } else if (key == "controller.kubernetes.io/pod-deletion-cost") {
      const auto cost = parse_int(text);
      if (!cost || *cost < INT32_MIN || *cost > INT32_MAX || text[0] == '+' || (text[0] == '0' && text != "0"))
        annotation.invalid("must be a 32bit integer");
    } else if (key == "scheduler.alpha.kubernetes.io/tolerations" && !text.empty()) {
      if (auto list = json::parse_json_body(text))
        validate_tolerations(spec.errors(), annotations.member(key).path(), *list);
      else annotations.invalid_text(key, list.error().message);
    } else if (key == kPodSeccomp || key.starts_with(kContainerSeccomp)) {
      check_seccomp_annotation(annotations.member(key));
    } else if (key.starts_with(kAppArmorAnnotation)) {
      const std::string_view container = key.substr(kAppArmorAnnotation.size());
      if (!containers.contains(container)) annotation.invalid_text(container, "container not found");
      if (!text.empty() && annotated_profile(text).is_null())
        annotation.invalid("invalid AppArmor profile name: " + in_quotes(text));
    }
  }
}

void check_annotated_profiles(const Spot& annotations, const Spot& spec) {
  if (annotations.empty()) return;
  check_same_profile(annotations.key(kPodSeccomp), spec["securityContext.seccompProfile"], "seccomp");
  for (const char* list : kContainerLists)
    for (const Spot& container : spec[list]) {
      check_same_profile(annotations.key(annotation_for(kContainerSeccomp, container)),
                         container["securityContext.seccompProfile"], "seccomp");
      check_same_profile(annotations.key(annotation_for(kAppArmorAnnotation, container)),
                         container["securityContext.appArmorProfile"], "apparmor");
    }
}

void warn_of_pod_annotations(const Spot& annotations, const Spot& spec) {
  if (annotations.empty()) return;
  auto warn = [&](std::string_view key, const char* state, const char* field) {
    if (const Spot annotation = annotations.key(key))
      annotation.warn(std::string(state) + "; use the " + in_quotes(field) + " field instead");
  };
  warn("scheduler.alpha.kubernetes.io/critical-pod", "non-functional in v1.16+", "priorityClassName");
  warn("security.alpha.kubernetes.io/sysctls", "non-functional in v1.11+", "sysctls");
  warn("security.alpha.kubernetes.io/unsafe-sysctls", "non-functional in v1.11+", "sysctls");
  if (!spec["securityContext.seccompProfile"]) warn(kPodSeccomp, "non-functional in v1.27+", "seccompProfile");
  for (const char* list : kContainerLists)
    for (const Spot& container : spec[list]) {
      if (!container["securityContext.seccompProfile"])
        warn(annotation_for(kContainerSeccomp, container), "non-functional in v1.27+", "seccompProfile");
      const std::string key = annotation_for(kAppArmorAnnotation, container);
      const Spot common = spec["securityContext.appArmorProfile"];
      if (!container["securityContext.appArmorProfile"] &&
          (!common || common.json() != annotated_profile(annotations.key(key).text())))
        warn(key, "deprecated since v1.30", "appArmorProfile");
    }
}

void check_pod_annotations_update(const Spot& annotations, const Spot& old) {
  auto forbid = [](const Spot& annotation, const char* what) {
    if (annotation.name().starts_with(kAppArmorAnnotation))
      annotation.forbidden(std::string(what) + " AppArmor annotations");
    if (annotation.name() == kMirrorAnnotation) annotation.forbidden(std::string(what) + " mirror pod annotation");
  };
  for (const Spot& had : old)
    if (annotations.key(had.name()).json() != had.json()) forbid(had, "may not remove or update");
  for (const Spot& has : annotations)
    if (!old.key(has.name())) forbid(has, "may not add");
  // Its node would run copies of a pod that no quota counts any more.
  if (annotations.key(kStandbyRules) && !old.key(kStandbyRules))
    annotations.key(kStandbyRules).forbidden("may not add standby pod annotation");
}

}  // namespace skerry::api
