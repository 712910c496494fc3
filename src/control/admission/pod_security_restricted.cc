// The controls that the standard "restricted" has beyond "baseline".
#include "control/admission/pod_security_view.h"

namespace skerry::admission {
namespace {

Finding privilege_escalation(const PodView& pod, int minor) {
  if (minor >= 25 && pod.is_windows()) return {};
  const Names names =
      pod.where([](const Json& context) { return json::find(context, "allowPrivilegeEscalation") != false; });
  if (names.empty()) return {};
  return SecurityViolation{"allowPrivilegeEscalation != false",
                           containers(names) + " must set securityContext.allowPrivilegeEscalation=false"};
}

Finding capabilities_restricted(const PodView& pod, int minor) {
  if (minor >= 25 && pod.is_windows()) return {};
  const Names keeping = pod.where([](const Json& context) {
    const Json& drop = json::array_or_empty(json::find(context, {"capabilities", "drop"}));
    return std::find(drop.begin(), drop.end(), "ALL") == drop.end();
  });
  NameSet added;
  const Names adding = pod.where([&](const Json& context) {
    bool bad = false;
    for (const Json& c : json::array_or_empty(json::find(context, {"capabilities", "add"})))
      if (c.is_string() && c != "NET_BIND_SERVICE") bad = true, added.insert(c.get<std::string>());
    return bad;
  });
  Names details;
  if (!keeping.empty())
    details.push_back(containers(keeping) + " must set securityContext.capabilities.drop=[\"ALL\"]");
  if (!adding.empty())
    details.push_back(containers(adding) + " must not include " + quoted(added) +
                      " in securityContext.capabilities.add");
  if (details.empty()) return {};
  return SecurityViolation{"unrestricted capabilities", join(details, "; ")};
}

Finding restricted_volumes(const PodView& pod, int) {
  Names names;
  NameSet types;
  for (const Json& v : json::list_of(pod.spec, "volumes")) {
    std::string type = "unknown";
    bool good = false;
    for (const auto& [key, source] : v.items()) {
      if (key == "name" || source.is_null()) continue;
      good |= one_of(key, {"configMap", "csi", "downwardAPI", "emptyDir", "ephemeral", "image", "persistentVolumeClaim",
                           "projected", "secret"});
      type = key;
    }
    if (good) continue;
    names.push_back(json::str(v, "name"));
    types.insert(type);
  }
  if (names.empty()) return {};
  return SecurityViolation{"restricted volume types",
                           plural(names, "volume ", "volumes ") + quoted(names) + plural(names, " uses ", " use ") +
                               plural(types, "restricted volume type ", "restricted volume types ") + quoted(types)};
}

Finding run_as_non_root(const PodView& pod, int minor) {
  if (minor >= 35 && pod.has_own_users()) return {};
  auto says = [](bool value) {
    return [value](const Json& context) { return json::find(context, "runAsNonRoot") == value; };
  };
  if (const std::string who = setters(says(false)(pod.context), pod.where(says(false))); !who.empty())
    return SecurityViolation{"runAsNonRoot != true", who + " must not set securityContext.runAsNonRoot=false"};
  if (says(true)(pod.context)) return {};
  const Names unset = pod.where([&](const Json& context) { return !says(true)(context); });
  if (unset.empty()) return {};
  return SecurityViolation{"runAsNonRoot != true",
                           "pod or " + containers(unset) + " must set securityContext.runAsNonRoot=true"};
}

Finding run_as_user(const PodView& pod, int minor) {
  if (minor >= 35 && pod.has_own_users()) return {};
  auto bad = [](const Json& context) { return json::integer(context, "runAsUser", -1) == 0; };
  const std::string who = setters(bad(pod.context), pod.where(bad));
  if (who.empty()) return {};
  return SecurityViolation{"runAsUser=0", who + " must not set runAsUser=0"};
}

Finding seccomp_restricted(const PodView& pod, int minor) {
  return minor >= 25 && pod.is_windows() ? Finding() : seccomp_fields(pod, true);
}

constexpr SecurityCheck kRestricted[] = {
    {privilege_escalation, 8}, {capabilities_restricted, 22}, {proc_mount, 35}, {restricted_volumes}, {run_as_non_root},
    {run_as_user, 23},         {seccomp_restricted, 19}};

}  // namespace

std::span<const SecurityCheck> restricted_checks() { return kRestricted; }

}  // namespace skerry::admission
