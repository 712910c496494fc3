// Security contexts, the host's namespaces, and what goes with which operating system.
#include <algorithm>
#include "kube/api/validate/pod_rules.h"
#include "lib/base/strings.h"

namespace skerry::api {
namespace {

// Parts of lower case letters, digits, "-" and "_" with a letter or digit at both ends, and "." or "/" between them.
bool is_sysctl_name(std::string_view name) {
  auto alphanumeric = [](char c) { return (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9'); };
  char before = '.';
  for (char c : name) {
    const bool separator = c == '.' || c == '/', joint = c == '-' || c == '_';
    if (separator ? !alphanumeric(before) : joint ? before == '.' || before == '/' : !alphanumeric(c)) return false;
    before = c;
  }
  return alphanumeric(before) && name.size() <= 253;
}

void check_sysctls(const Spot& spec) {
  Texts names;
  for (const Spot& sysctl : spec["securityContext.sysctls"]) {
    const Spot name = sysctl["name"];
    if (is_sysctl_name(name.text())) name.unique(names);
    else if (name.need())
      name.invalid(
          "must have at most 253 characters and match regex "
          "^([a-z0-9]([-_a-z0-9]*[a-z0-9])?[\\./])*[a-z0-9]([-_a-z0-9]*[a-z0-9])?$");
    std::string dotted = name.text();
    std::replace(dotted.begin(), dotted.end(), '/', '.');
    if (spec["hostNetwork"].is_true() && dotted.starts_with("net."))
      name.invalid("may not be specified when 'hostNetwork' is true");
    if (spec["hostIPC"].is_true() &&
        (dotted.starts_with("fs.mqueue.") ||
         is_among(dotted,
                  "kernel.sem kernel.shm kernel.shmall kernel.shmmax kernel.shmmni kernel.shm_rmid_forced kernel.msg "
                  "kernel.msgmax kernel.msgmnb kernel.msgmni")))
      name.invalid("may not be specified when 'hostIPC' is true");
  }
}

void check_profile_type(const Spot& profile) {
  if (const Spot type = profile["type"]; type.empty())
    type.required("type is required when " + std::string(profile.name()) + " is set");
  else type.one_of("Localhost RuntimeDefault Unconfined");
}

void check_seccomp(const Spot& profile) {
  const Spot file = profile["localhostProfile"];
  const bool local = profile["type"].is("Localhost");
  check_profile_type(profile);
  if (local && file) file.check(inner_path_problem);
  else if (local) file.required("must be set when seccomp type is Localhost");
  else if (file) profile.told_at(file).invalid("can only be set when seccomp type is Localhost");
}

void check_app_armor(const Spot& profile) {
  const Spot name = profile["localhostProfile"];
  check_profile_type(profile);
  if (name && profile["type"].is("RuntimeDefault Unconfined"))
    name.invalid("can only be set when AppArmor type is Localhost");
  if (!profile["type"].is("Localhost")) return;
  name.need("must be set when AppArmor type is Localhost");
  if (trim(name.text()) != name.text()) name.invalid("must not be padded with whitespace");
  name.no_longer_than(4095);
}

// "user" or "domain\user".
void check_windows_user(const Spot& name) {
  const std::string& text = name.text();
  if (text.empty()) return name.invalid("runAsUserName cannot be an empty string");
  if (std::any_of(text.begin(), text.end(), [](unsigned char c) { return std::iscntrl(c); }))
    return name.invalid("runAsUserName cannot contain control characters");
  const auto parts = split(text, '\\');
  if (parts.size() > 2) return name.invalid("runAsUserName cannot contain more than one backslash");
  if (const std::string_view domain = parts.front(); parts.size() == 2) {
    const bool net_bios =
        !domain.empty() && domain.size() <= 15 && domain[0] != '.' && domain.find_first_of("/:*?\"<>|") == domain.npos;
    if (domain.size() >= 256) name.invalid("runAsUserName's Domain length must be under 256 characters");
    if (!net_bios && !is_dns_subdomain(to_lower(domain)))
      name.invalid("runAsUserName's Domain doesn't match the NetBios nor the DNS format");
  }
  const std::string_view user = parts.back();
  if (user.empty()) return name.invalid("runAsUserName's User cannot be empty");
  if (user.size() > 104) name.invalid("runAsUserName's User length must not be longer than 104 characters");
  if (user.find_first_not_of(". ") == user.npos)
    name.invalid("runAsUserName's User cannot contain only periods or spaces");
  if (user.find_first_of("\"/:;|=,+*?<>@[]") != user.npos)
    name.invalid("runAsUserName's User cannot contain the following characters: \"/\\:;|=,+*?<>@[]");
}

void check_windows_options(const Spot& options) {
  options["gmsaCredentialSpecName"].allow(dns_subdomain_problem);
  const Spot credentials = options["gmsaCredentialSpec"];
  if (credentials && credentials.empty()) credentials.invalid("gmsaCredentialSpec cannot be an empty string");
  if (credentials.text().size() > 64 * 1024) credentials.invalid("gmsaCredentialSpec size must be under 64 KiB");
  if (const Spot user = options["runAsUserName"]) check_windows_user(user);
}

void check_host_processes(const Spot& spec) {
  constexpr const char* kFlag = "securityContext.windowsOptions.hostProcess";
  const Spot common = spec[kFlag];
  bool any = false, all = true;
  for (const char* list : kContainerLists)
    for (const Spot& container : spec[list]) {
      const Spot own = container[kFlag];
      if (own && common && own.json() != common.json())
        own.invalid("pod hostProcess value must be identical if both are specified, was " + json::dump(common.json()));
      if ((own ? own : common).is_true()) any = true;
      else all = false;
    }
  if (any && !all)
    spec.invalid_text("",
                      "If pod contains any hostProcess containers then all containers must be HostProcess containers");
  if (const Spot network = spec["hostNetwork"]; any && !network.is_true())
    spec.errors().invalid(network.path(), false, "hostNetwork must be true if pod contains any hostProcess containers");
}

void check_escalation(const Spot& context) {
  if (!context["allowPrivilegeEscalation"].is_false()) return;
  if (context["privileged"].is_true())
    context.invalid("cannot set `allowPrivilegeEscalation` to false and `privileged` to true");
  if (context["capabilities.add"].texts().contains("CAP_SYS_ADMIN"))
    context.invalid("cannot set `allowPrivilegeEscalation` to false and `capabilities.Add` CAP_SYS_ADMIN");
}

// Of a pod or of a container: what only one of them has is missing in the other.
void check_security_context(const Spot& context, const Spot& spec) {
  if (context.empty()) return;
  check_user_ids(context);
  context["fsGroupChangePolicy"].one_of("Always OnRootMismatch");
  context["supplementalGroupsPolicy"].one_of("Merge Strict");
  context["seLinuxChangePolicy"].one_of("Recursive");
  context["procMount"].one_of("Default Unmasked");
  if (context["procMount"].is("Unmasked") && !spec["hostUsers"].is_false())
    context["procMount"].invalid("`hostUsers` must be false to use `Unmasked`");
  check_escalation(context);
  if (const Spot profile = context["seccompProfile"]) check_seccomp(profile);
  if (const Spot profile = context["appArmorProfile"]) check_app_armor(profile);
  if (const Spot options = context["windowsOptions"]) check_windows_options(options);
  if (spec["os.name"].is("linux"))
    context.forbid_all("windowsOptions", "windows options cannot be set for a linux pod");
  if (spec["os.name"].is("windows"))
    for (const Spot& setting : context)
      if (!is_among(setting.name(), "windowsOptions runAsNonRoot"))
        context.member(setting.name()).forbidden("cannot be set for a windows pod");
}

void check_host_namespaces(const Spot& spec) {
  if (const Spot shared = spec["shareProcessNamespace"]; shared.is_true() && spec["hostPID"].is_true())
    shared.told_at(spec["securityContext.shareProcessNamespace"])
        .invalid("ShareProcessNamespace and HostPID cannot both be enabled");
  if (!spec["hostUsers"].is_false()) return;
  constexpr const char* kWhy = "when `hostUsers` is false";
  if (spec["hostNetwork"].is_true()) spec["hostNetwork"].forbidden(kWhy);
  if (spec["hostPID"].is_true()) spec["HostPID"].forbidden(kWhy);
  if (spec["hostIPC"].is_true()) spec["HostIPC"].forbidden(kWhy);
  for (const char* list : kContainerLists)
    for (const Spot& container : spec[list]) container.forbid_all("volumeDevices", kWhy);
}

}  // namespace

void check_user_ids(const Spot& parent) {
  for (const char* key : {"fsGroup", "runAsUser", "runAsGroup", "uid", "gid"}) parent[key].between(0, INT32_MAX);
  for (const Spot& group : parent["supplementalGroups"]) group.between(0, INT32_MAX);
}

void check_pod_security(const Spot& spec) {
  for (const char* list : kContainerLists)
    for (const Spot& container : spec[list]) check_security_context(container["securityContext"], spec);
  check_security_context(spec["securityContext"], spec);
  check_sysctls(spec);
  check_host_namespaces(spec);
  check_host_processes(spec);
  const Spot os = spec["os"];
  if (os && os["name"].need()) os["name"].told_at(os).one_of("linux windows");
  if (!os["name"].is("windows")) return;
  spec.forbid_all("hostUsers hostPID hostIPC shareProcessNamespace", "cannot be set for a windows pod");
  spec.forbid_all("resources", "may not be set for a windows pod");
}

}  // namespace skerry::api
