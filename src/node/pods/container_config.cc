#include "node/pods/container_config.h"

#include <algorithm>

#include "kube/api/pod.h"
#include "lib/base/strings.h"
#include "node/images/image_volumes.h"
#include "node/pods/confinement.h"

namespace skerry::agent {
namespace {

// The container's own setting, or the pod's.
const Json& security(const Json& pod, const Json& container, const char* key) {
  const Json& own = json::find(container, {"securityContext", key});
  return own.is_null() ? json::find(pod, {"spec", "securityContext", key}) : own;
}

std::optional<int64_t> as_integer(const Json& v) {
  return v.is_number_integer() ? std::optional(v.get<int64_t>()) : std::nullopt;
}

Status verify_non_root(const ContainerInputs& in, const runtime::User& user) {
  const Json& wanted = security(in.pod, in.container, "runAsNonRoot");
  if (!wanted.is_boolean() || !wanted.get<bool>()) return {};
  const std::string where =
      "(pod: \"" + json::str(in.pod, {"metadata", "name"}) + "_" + json::str(in.pod, {"metadata", "namespace"}) + "(" +
      json::str(in.pod, {"metadata", "uid"}) + ")\", container: " + json::str(in.container, "name") + ")";
  if (user.uid) {
    if (*user.uid == 0) return Error(Reason::kInvalid, "container's runAsUser breaks non-root policy " + where);
    return {};
  }
  if (in.image.uid) {
    if (*in.image.uid == 0)
      return Error(Reason::kInvalid, "container has runAsNonRoot and image will run as root " + where);
    return {};
  }
  if (in.image.user.empty())
    return Error(Reason::kInvalid, "container has runAsNonRoot and image will run as root " + where);
  return Error(Reason::kInvalid, "container has runAsNonRoot and image has non-numeric user (" + in.image.user +
                                     "), cannot verify user is non-root " + where);
}

}  // namespace

runtime::SandboxConfig make_sandbox_config(const Json& pod, uint32_t attempt, const std::string& hostname,
                                           const std::string& log_directory) {
  runtime::SandboxConfig s;
  s.pod_uid = json::str(pod, {"metadata", "uid"});
  s.pod_name = json::str(pod, {"metadata", "name"});
  s.pod_namespace = json::str(pod, {"metadata", "namespace"});
  s.attempt = attempt;
  s.host_network = json::boolean(pod, {"spec", "hostNetwork"});
  s.host_pid = json::boolean(pod, {"spec", "hostPID"});
  s.host_ipc = json::boolean(pod, {"spec", "hostIPC"});
  s.share_process_namespace = json::boolean(pod, {"spec", "shareProcessNamespace"});
  s.own_users = !json::boolean(pod, {"spec", "hostUsers"}, true);
  s.hostname = s.host_network ? "" : hostname;
  s.log_directory = log_directory;
  s.cgroup_parent = cgroup_parent(pod);
  s.pod_resources = pod_resources(pod);
  for (auto& c : json::array_or_empty(json::find(pod, {"spec", "securityContext", "sysctls"})))
    s.sysctls[json::str(c, "name")] = json::str(c, "value");
  return s;
}

Result<runtime::ContainerConfig> make_container_config(const ContainerInputs& in) {
  const Json &pod = in.pod, &container = in.container;
  runtime::ContainerConfig c;
  c.name = json::str(container, "name");
  c.attempt = in.attempt;
  c.image_ref = in.image.id;
  c.image_name = json::str(container, "image");
  auto lookup = [&](std::string_view name) { return find_variable(in.environment, name); };
  for (auto& s : json::strings(json::find(container, "command"))) c.command.push_back(expand(s, lookup));
  for (auto& s : json::strings(json::find(container, "args"))) c.args.push_back(expand(s, lookup));
  c.env = in.environment;
  c.working_dir = json::str(container, "workingDir");
  c.resources = container_resources(pod, container, in.machine);
  c.user.uid = as_integer(security(pod, container, "runAsUser"));
  c.user.gid = as_integer(security(pod, container, "runAsGroup"));
  for (auto& g : json::array_or_empty(json::find(pod, {"spec", "securityContext", "supplementalGroups"})))
    if (g.is_number_integer()) c.user.supplemental_groups.push_back(g.get<int64_t>());
  if (auto g = as_integer(json::find(pod, {"spec", "securityContext", "fsGroup"})))
    c.user.supplemental_groups.push_back(*g);
  c.user.strict_groups = json::str(pod, {"spec", "securityContext", "supplementalGroupsPolicy"}) == "Strict";
  TRY(verify_non_root(in, c.user));
  const Json& sc = json::find(container, "securityContext");
  c.privileged = json::boolean(sc, "privileged");
  c.read_only_rootfs = json::boolean(sc, "readOnlyRootFilesystem");
  const Json& escalation = json::find(sc, "allowPrivilegeEscalation");
  c.no_new_privileges = escalation.is_boolean() && !escalation.get<bool>();
  c.add_capabilities = json::strings(json::find(sc, {"capabilities", "add"}));
  c.drop_capabilities = json::strings(json::find(sc, {"capabilities", "drop"}));
  // Without a user namespace of its own its root could write the machine's /proc/sys.
  c.unmask_proc = json::str(sc, "procMount") == "Unmasked" && !json::boolean(pod, {"spec", "hostUsers"}, true);
  c.apparmor_profile = apparmor_profile(pod, container);
  const Json& label = security(pod, container, "seLinuxOptions");
  c.selinux = {json::str(label, "user"), json::str(label, "role"), json::str(label, "type"), json::str(label, "level")};
  const Json& seccomp = security(pod, container, "seccompProfile");
  const std::string type = json::str(seccomp, "type", in.seccomp_default ? "RuntimeDefault" : "Unconfined");
  if (!c.privileged && type == "RuntimeDefault") c.seccomp.type = runtime::Seccomp::Type::kRuntimeDefault;
  if (!c.privileged && type == "Localhost") {
    const std::string file = json::str(seccomp, "localhostProfile");
    if (file.empty() || file.starts_with("/") || file.find("..") != std::string::npos)
      return Error(Reason::kInvalid, "seccomp: localhostProfile must be a relative path below the seccomp directory");
    c.seccomp = {runtime::Seccomp::Type::kLocalhost, in.seccomp_directory + "/" + file};
  }
  c.log_path = c.name + "/" + std::to_string(in.attempt) + ".log";
  c.stdin_open = json::boolean(container, "stdin");
  c.stdin_once = json::boolean(container, "stdinOnce");
  c.tty = json::boolean(container, "tty");
  c.stop_signal = json::str(container, {"lifecycle", "stopSignal"});
  return c;
}

bool is_read_only_volume(const Json& pod, std::string_view volume) {
  for (auto& v : json::array_or_empty(json::find(pod, {"spec", "volumes"})))
    if (json::str(v, "name") == volume)
      return v.contains("image") || v.contains("configMap") || v.contains("secret") || v.contains("downwardAPI") ||
             v.contains("projected");
  return false;
}

Result<std::vector<runtime::Mount>> make_mounts(const ContainerInputs& in, const MountedVolumes& mounted,
                                                Volumes& volumes) {
  std::vector<runtime::Mount> out;
  const std::string uid = json::str(in.pod, {"metadata", "uid"}), name = json::str(in.container, "name");
  size_t index = 0;
  for (auto& m : json::array_or_empty(json::find(in.container, "volumeMounts"))) {
    const std::string volume = json::str(m, "name");
    auto it = mounted.paths.find(volume);
    if (it == mounted.paths.end())
      return Error(Reason::kInvalid, "cannot find volume \"" + volume + "\" to mount into container \"" + name + "\"");
    runtime::Mount mount;
    mount.host_path = it->second;
    std::string sub_path = json::str(m, "subPath");
    if (auto expression = json::str(m, "subPathExpr"); !expression.empty()) {
      std::string missing;
      sub_path = expand(expression, [&](std::string_view variable) {
        auto v = find_variable(in.environment, variable);
        if (!v || v->empty()) missing = variable;
        return v;
      });
      if (!missing.empty())
        return Error(Reason::kInvalid, "failed to expand subPathExpr of volumeMount \"" + volume +
                                           "\": missing value for \"" + missing + "\"");
      if (sub_path.empty() || sub_path[0] == '/')
        return Error(Reason::kInvalid, "error SubPath `" + sub_path + "` must not be an absolute path");
      for (size_t at = 0; (at = sub_path.find("..", at)) != std::string::npos; at += 2)
        if ((at == 0 || sub_path[at - 1] == '/') && (at + 2 == sub_path.size() || sub_path[at + 2] == '/'))
          return Error(Reason::kInvalid, "unable to provision SubPath `" + sub_path + "`: must not contain '..'");
    }
    mount.image = json::str(image_volume(in.pod, volume), "image");
    mount.relabel = may_relabel(in.pod, volume);
    const std::string propagation = json::str(m, "mountPropagation");
    const auto binding =
        propagation == "Bidirectional" ? os::BindPropagation::kBothWays : os::BindPropagation::kFromSource;
    if (!mount.image.empty()) mount.image_sub_path = sub_path;
    else if (const auto stand_in = mounted.stand_ins.find(clean_path(it->second + "/" + sub_path));
             stand_in != mounted.stand_ins.end())
      mount.host_path = stand_in->second;
    else if (!sub_path.empty())
      mount.host_path = TRY(volumes.bind_sub_path(uid, name, index, it->second, sub_path, binding));
    ++index;
    mount.container_path = json::str(m, "mountPath");
    if (!mount.container_path.starts_with('/')) mount.container_path = "/" + mount.container_path;
    const bool asked_read_only = json::boolean(m, "readOnly");
    mount.read_only = asked_read_only || is_read_only_volume(in.pod, volume) || mounted.read_only.contains(volume);
    mount.recursive_read_only = asked_read_only && (json::str(m, "recursiveReadOnly") == "Enabled" ||
                                                    json::str(m, "recursiveReadOnly") == "IfPossible");
    if (propagation == "HostToContainer") mount.propagation = runtime::Mount::Propagation::kHostToContainer;
    if (propagation == "Bidirectional") mount.propagation = runtime::Mount::Propagation::kBidirectional;
    out.push_back(std::move(mount));
  }
  return out;
}

Status add_volume_devices(const Json& container, const MountedVolumes& mounted, std::vector<runtime::Device>& devices) {
  for (auto& device : json::list_of(container, "volumeDevices")) {
    const std::string volume = json::str(device, "name"), inside = json::str(device, "devicePath");
    const auto it = mounted.paths.find(volume);
    if (it == mounted.paths.end())
      return Error(Reason::kInvalid, "cannot find volume \"" + volume + "\" to pass into the container");
    if (!inside.starts_with('/'))
      return Error(Reason::kInvalid, "error DevicePath `" + inside + "` must be an absolute path");
    devices.push_back({it->second, inside, mounted.read_only.contains(volume) ? "r" : "rwm"});
  }
  return {};
}

}  // namespace skerry::agent
