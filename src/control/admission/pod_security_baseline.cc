// The controls of the standard "baseline": no way known from the pod to its node.
#include "control/admission/pod_security_view.h"

namespace skerry::admission {
namespace {

// Who sets a profile of `field` that leaves the runtime's and the node's own ones; `types` gets what they ask for.
std::string profile_setters(const PodView& pod, const char* field, NameSet& types) {
  auto bad = [&](const Json& context) {
    const Json& profile = json::find(context, field);
    const std::string type = json::str(profile, "type");
    if (!profile.is_object() || one_of(type, {"RuntimeDefault", "Localhost"})) return false;
    types.insert(type);
    return true;
  };
  const bool by_pod = bad(pod.context);
  return setters(by_pod, pod.where(bad));
}

Finding app_armor(const PodView& pod, int) {
  NameSet values;
  std::string who = profile_setters(pod, "appArmorProfile", values);
  Names all(values.begin(), values.end()), annotations;
  for (const auto& [key, value] : pod.annotations.items()) {
    const std::string profile = value.is_string() ? value.get<std::string>() : "";
    if (key.starts_with("container.apparmor.security.beta.kubernetes.io/") && !profile.empty() &&
        profile != "runtime/default" && !profile.starts_with("localhost/"))
      annotations.push_back(key + "=" + json::dump(value));
  }
  if (!annotations.empty()) who += (who.empty() ? "" : " and ") + plural(annotations, "annotation", "annotations");
  all.insert(all.end(), annotations.begin(), annotations.end());
  if (who.empty()) return {};
  return SecurityViolation{plural(all, "forbidden AppArmor profile", "forbidden AppArmor profiles"),
                           who + " must not set AppArmor profile type to " + quoted(all)};
}

Finding capabilities_baseline(const PodView& pod, int) {
  NameSet added;
  const Names names = pod.where([&](const Json& context) {
    bool bad = false;
    for (const Json& c : json::array_or_empty(json::find(context, {"capabilities", "add"}))) {
      const std::string name = c.is_string() ? c.get<std::string>() : "";
      if (one_of(name, {"AUDIT_WRITE", "CHOWN", "DAC_OVERRIDE", "FOWNER", "FSETID", "KILL", "MKNOD", "NET_BIND_SERVICE",
                        "SETFCAP", "SETGID", "SETPCAP", "SETUID", "SYS_CHROOT"}))
        continue;
      added.insert(name);
      bad = true;
    }
    return bad;
  });
  if (names.empty()) return {};
  return SecurityViolation{"non-default capabilities", containers(names) + " must not include " + quoted(added) +
                                                           " in securityContext.capabilities.add"};
}

Finding host_namespaces(const PodView& pod, int) {
  Names shared;
  for (const char* field : {"hostNetwork", "hostPID", "hostIPC"})
    if (json::boolean(pod.spec, field)) shared.push_back(std::string(field) + "=true");
  if (shared.empty()) return {};
  return SecurityViolation{"host namespaces", join(shared, ", ")};
}

Finding host_path(const PodView& pod, int) {
  Names names;
  for (const Json& v : json::list_of(pod.spec, "volumes"))
    if (!json::find(v, "hostPath").is_null()) names.push_back(json::str(v, "name"));
  if (names.empty()) return {};
  return SecurityViolation{"hostPath volumes", plural(names, "volume ", "volumes ") + quoted(names)};
}

Finding host_ports(const PodView& pod, int) {
  Names names;
  NameSet ports;
  for (const Json* c : pod.all) {
    bool bad = false;
    for (const Json& p : json::list_of(*c, "ports"))
      if (int64_t port = json::integer(p, "hostPort"); port != 0) bad = true, ports.insert(std::to_string(port));
    if (bad) names.push_back(json::str(*c, "name"));
  }
  if (names.empty()) return {};
  return SecurityViolation{"hostPort", containers(names) + plural(names, " uses ", " use ") +
                                           plural(ports, "hostPort ", "hostPorts ") +
                                           join({ports.begin(), ports.end()}, ", ")};
}

// Probes and hooks that make the node's agent speak to hosts of the pod's choice.
Finding probe_hosts(const PodView& pod, int) {
  NameSet names, hosts;
  for (const Json* c : pod.all)
    for (const Json* handler :
         {&json::find(*c, "livenessProbe"), &json::find(*c, "readinessProbe"), &json::find(*c, "startupProbe"),
          &json::find(*c, {"lifecycle", "postStart"}), &json::find(*c, {"lifecycle", "preStop"})})
      for (const char* kind : {"httpGet", "tcpSocket"})
        if (std::string host = json::str(*handler, {kind, "host"}); !host.empty())
          names.insert(json::str(*c, "name")), hosts.insert(host);
  if (names.empty()) return {};
  return SecurityViolation{"probe or lifecycle host",
                           containers(names) + plural(names, " uses ", " use ") +
                               plural(hosts, "probe or lifecycle host ", "probe or lifecycle hosts ") + quoted(hosts)};
}

Finding privileged(const PodView& pod, int) {
  const Names names = pod.where([](const Json& context) { return json::boolean(context, "privileged"); });
  if (names.empty()) return {};
  return SecurityViolation{"privileged", containers(names) + " must not set securityContext.privileged=true"};
}

Finding proc_mount_baseline(const PodView& pod, int minor) {
  return minor >= 35 && pod.has_own_users() ? Finding() : proc_mount(pod, minor);
}

Finding selinux(const PodView& pod, int minor) {
  NameSet types;
  bool user = false, role = false;
  auto bad = [&](const Json& context) {
    const Json& options = json::find(context, "seLinuxOptions");
    const std::string type = json::str(options, "type");
    const bool bad_type = !one_of(type, {"", "container_t", "container_init_t", "container_kvm_t"}) &&
                          !(minor >= 31 && type == "container_engine_t");
    const bool sets_user = !json::str(options, "user").empty(), sets_role = !json::str(options, "role").empty();
    if (bad_type) types.insert(type);
    user |= sets_user;
    role |= sets_role;
    return bad_type || sets_user || sets_role;
  };
  const bool by_pod = bad(pod.context);
  const std::string who = setters(by_pod, pod.where(bad));
  if (who.empty()) return {};
  Names what;
  if (!types.empty()) what.push_back(plural(types, "type ", "types ") + quoted(types));
  if (user) what.push_back("user may not be set");
  if (role) what.push_back("role may not be set");
  return SecurityViolation{"seLinuxOptions",
                           who + " set forbidden securityContext.seLinuxOptions: " + join(what, "; ")};
}

// Until 1.18 a seccomp profile was an annotation.
Finding seccomp_annotations(const PodView& pod) {
  NameSet bad;
  auto look = [&](const std::string& key) {
    const Json& value = json::find(pod.annotations, key);
    if (!value.is_string()) return;
    const std::string profile = value.get<std::string>();
    if (profile != "runtime/default" && profile != "docker/default" && !profile.starts_with("localhost/"))
      bad.insert(key + "=" + json::dump(value));
  };
  look("seccomp.security.alpha.kubernetes.io/pod");
  for (const Json* c : pod.all) look("container.seccomp.security.alpha.kubernetes.io/" + json::str(*c, "name"));
  if (bad.empty()) return {};
  return SecurityViolation{"seccompProfile", "forbidden " + plural(bad, "annotation ", "annotations ") +
                                                 join({bad.begin(), bad.end()}, ", ")};
}

Finding seccomp_baseline(const PodView& pod, int minor) {
  return minor >= 19 ? seccomp_fields(pod, false) : seccomp_annotations(pod);
}

Finding sysctls(const PodView& pod, int minor) {
  static const std::pair<std::string_view, int> kSafe[] = {{"kernel.shm_rmid_forced", 0},
                                                           {"net.ipv4.ip_local_port_range", 0},
                                                           {"net.ipv4.tcp_syncookies", 0},
                                                           {"net.ipv4.ping_group_range", 0},
                                                           {"net.ipv4.ip_unprivileged_port_start", 0},
                                                           {"net.ipv4.ip_local_reserved_ports", 27},
                                                           {"net.ipv4.tcp_keepalive_time", 29},
                                                           {"net.ipv4.tcp_fin_timeout", 29},
                                                           {"net.ipv4.tcp_keepalive_intvl", 29},
                                                           {"net.ipv4.tcp_keepalive_probes", 29},
                                                           {"net.ipv4.tcp_rmem", 32},
                                                           {"net.ipv4.tcp_wmem", 32}};
  Names bad;
  for (const Json& s : json::list_of(pod.context, "sysctls")) {
    const std::string name = json::str(s, "name");
    if (std::none_of(std::begin(kSafe), std::end(kSafe),
                     [&](auto& safe) { return safe.first == name && safe.second <= minor; }))
      bad.push_back(name);
  }
  if (bad.empty()) return {};
  return SecurityViolation{"forbidden sysctls", join(bad, ", ")};
}

Finding windows_host_process(const PodView& pod, int) {
  auto bad = [](const Json& context) { return json::boolean(context, {"windowsOptions", "hostProcess"}); };
  const std::string who = setters(bad(pod.context), pod.where(bad));
  if (who.empty()) return {};
  return SecurityViolation{"hostProcess", who + " must not set securityContext.windowsOptions.hostProcess=true"};
}

constexpr SecurityCheck kBaseline[] = {{app_armor},       {capabilities_baseline, 0, 22},
                                       {host_namespaces}, {host_path, 0, 0},
                                       {host_ports},      {probe_hosts, 34},
                                       {privileged},      {proc_mount_baseline, 0, 35},
                                       {selinux},         {seccomp_baseline, 0, 19},
                                       {sysctls},         {windows_host_process}};

}  // namespace

Finding proc_mount(const PodView& pod, int) {
  NameSet types;
  const Names names = pod.where([&](const Json& context) {
    const Json& type = json::find(context, "procMount");
    if (!type.is_string() || type == "Default") return false;
    types.insert(type.get<std::string>());
    return true;
  });
  if (names.empty()) return {};
  return SecurityViolation{"procMount",
                           containers(names) + " must not set securityContext.procMount to " + quoted(types)};
}

Finding seccomp_fields(const PodView& pod, bool required) {
  NameSet values;
  if (const std::string who = profile_setters(pod, "seccompProfile", values); !who.empty())
    return SecurityViolation{"seccompProfile",
                             who + " must not set securityContext.seccompProfile.type to " + quoted(values)};
  if (!required || json::find(pod.context, "seccompProfile").is_object()) return {};
  const Names unset = pod.where([](const Json& context) { return !json::find(context, "seccompProfile").is_object(); });
  if (unset.empty()) return {};
  return SecurityViolation{"seccompProfile",
                           "pod or " + containers(unset) +
                               " must set securityContext.seccompProfile.type to \"RuntimeDefault\" or \"Localhost\""};
}

std::span<const SecurityCheck> baseline_checks() { return kBaseline; }

}  // namespace skerry::admission
