// Containers of all three kinds: ports, mounts, probes, hooks, restarts.
#include <algorithm>
#include <map>
#include "kube/api/validate/pod_rules.h"
#include "lib/base/strings.h"

namespace skerry::api {
namespace {

constexpr const char* kNotEphemeral = "cannot be set for an Ephemeral Container";
constexpr const char* kProbesAndHooks = "lifecycle livenessProbe readinessProbe startupProbe";
constexpr const char* kLinuxSignals =
    "SIGABRT SIGALRM SIGBUS SIGCHLD SIGCLD SIGCONT SIGFPE SIGHUP SIGILL SIGINT SIGIO SIGIOT SIGKILL SIGPIPE SIGPOLL "
    "SIGPROF SIGPWR SIGQUIT SIGRTMAX SIGRTMAX-1 SIGRTMAX-10 SIGRTMAX-11 SIGRTMAX-12 SIGRTMAX-13 SIGRTMAX-14 SIGRTMAX-2 "
    "SIGRTMAX-3 SIGRTMAX-4 SIGRTMAX-5 SIGRTMAX-6 SIGRTMAX-7 SIGRTMAX-8 SIGRTMAX-9 SIGRTMIN SIGRTMIN+1 SIGRTMIN+10 "
    "SIGRTMIN+11 SIGRTMIN+12 SIGRTMIN+13 SIGRTMIN+14 SIGRTMIN+15 SIGRTMIN+2 SIGRTMIN+3 SIGRTMIN+4 SIGRTMIN+5 "
    "SIGRTMIN+6 SIGRTMIN+7 SIGRTMIN+8 SIGRTMIN+9 SIGSEGV SIGSTKFLT SIGSTOP SIGSYS SIGTERM SIGTRAP SIGTSTP SIGTTIN "
    "SIGTTOU SIGURG SIGUSR1 SIGUSR2 SIGVTALRM SIGWINCH SIGXCPU SIGXFSZ";

std::string probe_header_problem(std::string_view name) {
  if (!name.empty() &&
      std::all_of(name.begin(), name.end(), [](unsigned char c) { return std::isalnum(c) || c == '-'; }))
    return "";
  return "a valid HTTP header must consist of alphanumeric characters or '-' (e.g. 'X-Header-Name', regex used for "
         "validation is '[-A-Za-z0-9]+')";
}

void check_action(const Spot& action, const Spot& spec) {
  if (action.name() == "exec") return action.need_all("command");
  if (action.name() == "sleep") {
    const Spot seconds = action["seconds"].told_at(action);
    const int64_t grace = spec["terminationGracePeriodSeconds"].number();
    if (seconds.number() < 0 || seconds.number() > grace)
      seconds.invalid("must be non-negative and less than terminationGracePeriodSeconds (" + std::to_string(grace) +
                      ")");
    return;
  }
  if (const Spot port = action["port"]; port.json().is_string()) port.check(port_name_problem);
  else port.between(1, 65535);
  action["scheme"].one_of("HTTP HTTPS");
  const Spot headers = action["httpHeaders"];
  for (const Spot& header : headers) headers.check(probe_header_problem, header["name"].text());
}

void check_handler(const Spot& handler, const Spot& spec) {
  int actions = 0;
  for (const char* key : {"exec", "httpGet", "tcpSocket", "grpc", "sleep"}) {
    if (!handler[key]) continue;
    if (actions++ == 0) check_action(handler[key], spec);
    else handler[key].forbidden("may not specify more than 1 handler type");
  }
  if (actions == 0) handler.required("must specify a handler type");
}

void check_probe(const Spot& probe, const Spot& spec) {
  check_handler(probe, spec);
  for (const char* key :
       {"initialDelaySeconds", "timeoutSeconds", "periodSeconds", "successThreshold", "failureThreshold"})
    probe[key].not_negative();
  const Spot grace = probe["terminationGracePeriodSeconds"], successes = probe["successThreshold"];
  const bool kills = probe.name() != "readinessProbe";
  if (grace && grace.number() <= 0) grace.invalid("must be greater than 0");
  if (grace && !kills) grace.invalid("must not be set for readinessProbes");
  if (kills && successes && successes.number() != 1) successes.invalid("must be 1");
}

void check_probes_and_hooks(const Spot& container, const Spot& spec) {
  for (const char* key : {"lifecycle.postStart", "lifecycle.preStop"})
    if (const Spot hook = container[key]) check_handler(hook, spec);
  container["lifecycle.stopSignal"].one_of(spec["os.name"].is("windows") ? "SIGKILL SIGTERM" : kLinuxSignals);
  for (const char* key : {"livenessProbe", "readinessProbe", "startupProbe"})
    if (const Spot probe = container[key]) check_probe(probe, spec);
}

void check_container_ports(const Spot& ports) {
  Texts names;
  for (const Spot& port : ports) {
    if (const Spot name = port["name"]; name && name.check(port_name_problem)) name.unique(names);
    if (const Spot number = port["containerPort"]; number.number() == 0) number.required();
    else number.between(1, 65535);
    if (const Spot number = port["hostPort"]; number.number() != 0) number.between(1, 65535);
    port["protocol"].one_of("SCTP TCP UDP");
  }
}

// `taken`: by the containers that run at the same time.
void check_host_ports(const Spot& container, bool host_network, std::set<std::string>& taken) {
  for (const Spot& port : container["ports"]) {
    const Spot host = port["hostPort"];
    if (host.number() == 0) continue;
    const std::string key = port["protocol"].text() + "/" + port["hostIP"].text() + "/" + std::to_string(host.number());
    if (!taken.insert(key).second) host.duplicate(key);
    if (host_network && host.number() != port["containerPort"].number())
      host.invalid("must match `containerPort` when `hostNetwork` is true");
  }
}

// How two definitions of one port of the pod get in each other's way; null if they do not.
const char* port_clash(const Spot& port, const Spot& other) {
  const int64_t host = port["hostPort"].number(), other_host = other["hostPort"].number();
  if (host == other_host && port["hostIP"].text() == other["hostIP"].text()) return "duplicate";
  if (host == 0 || other_host == 0) return "overlapping";
  return host == other_host && port["hostIP"].empty() != other["hostIP"].empty() ? "dangerously ambiguous" : nullptr;
}

class PortWarnings {
 public:
  void add(const Spot& port) {
    const std::string number = std::to_string(port["containerPort"].number());
    const std::string &name = port["name"].text(), &protocol = port["protocol"].text();
    if (port["hostIP"] && port["hostPort"].number() == 0)
      port.warn("hostIP set without hostPort: {Name:" + name + " HostPort:0 ContainerPort:" + number +
                " Protocol:" + protocol + " HostIP:" + port["hostIP"].text() + "}");
    auto& alike = by_number_[number + protocol];
    for (const auto& [path, other] : alike)
      if (const char* clash = port_clash(port, Spot(port.errors(), path, *other)))
        port.warn(clash + (" port definition with " + path));
    if (alike.size() < kMostCompared) alike.emplace_back(port.path(), &port.json());
    if (name.empty()) return;
    if (std::string& first = path_by_name_[name]; first.empty()) first = port.path();
    else
      port.warn("duplicate port name " + in_quotes(name) + " with " + first +
                ", services and probes that select ports by name will use " + first);
  }

 private:
  static constexpr size_t kMostCompared = 8;
  std::map<std::string, std::vector<std::pair<std::string, const Json*>>> by_number_;
  std::map<std::string, std::string> path_by_name_;
};

void check_mount_options(const Spot& mount, const Spot& container) {
  mount["subPath"].allow(inner_path_problem);
  mount["subPathExpr"].allow(inner_path_problem);
  const Spot propagation = mount["mountPropagation"], recursive = mount["recursiveReadOnly"];
  propagation.one_of("Bidirectional HostToContainer None");
  if (propagation.is("Bidirectional") && !container["securityContext.privileged"].is_true())
    propagation.forbidden("Bidirectional mount propagation is available only to privileged containers");
  recursive.one_of("Disabled Enabled IfPossible");
  if (!recursive.is("Enabled IfPossible")) return;
  if (!mount["readOnly"].is_true()) recursive.forbidden("may only be specified when readOnly is true");
  if (propagation && !propagation.is("None"))
    recursive.forbidden("may only be specified when mountPropagation is None or not specified");
}

void check_mounts(const Spot& container, const PodVolumes& volumes) {
  const Spot mounts = container["volumeMounts"], devices = container["volumeDevices"];
  const Texts device_names = devices.texts("name"), device_paths = devices.texts("devicePath");
  Texts paths;
  for (const Spot& mount : mounts) {
    const Spot name = mount["name"], path = mount["mountPath"];
    mount.need_all("name mountPath");
    if (path.text().find('\0') != std::string::npos) path.invalid("must not contain NUL");  // "/proc\0" is /proc
    if (!volumes.all.contains(name.text())) name.not_found();
    if (!paths.insert(path.text()).second) path.invalid("must be unique");
    if (device_names.contains(name.text())) name.invalid("must not already exist in volumeDevices");
    if (device_paths.contains(path.text())) path.invalid("must not already exist as a path in volumeDevices");
    if (mount["subPath"] && mount["subPathExpr"])
      mount["subPathExpr"].invalid("subPathExpr and subPath are mutually exclusive");
    check_mount_options(mount.told_at(mounts), container);
  }
}

void check_block_devices(const Spot& container, const PodVolumes& volumes) {
  const Spot mounts = container["volumeMounts"];
  const Texts mount_names = mounts.texts("name"), mount_paths = mounts.texts("mountPath");
  Texts names, paths;
  for (const Spot& device : container["volumeDevices"]) {
    const Spot name = device["name"], path = device["devicePath"];
    device.need_all("name devicePath");
    if (!names.insert(name.text()).second) name.invalid("must be unique");
    if (!volumes.all.contains(name.text())) name.not_found();
    else if (!volumes.claims.contains(name.text()))
      name.invalid("can only use volume source type of PersistentVolumeClaim or Ephemeral for block mode");
    if (!backstep_problem(path.text()).empty()) path.invalid("can not contain backsteps ('..')");
    else if (!paths.insert(path.text()).second) path.invalid("must be unique");
    if (mount_names.contains(name.text())) name.invalid("must not already exist in volumeMounts");
    if (mount_paths.contains(path.text())) path.invalid("must not already exist as a path in volumeMounts");
  }
}

void check_resize_policies(const Spot& policies, const Spot& spec) {
  Texts resources;
  for (const Spot& policy : policies) {
    const Spot resource = policy["resourceName"].told_at(policies), restart = policy["restartPolicy"].told_at(policies);
    resource.told_at(policy).unique(resources);
    if (resource.need()) resource.one_of("cpu memory");
    if (restart.need()) restart.one_of("NotRequired RestartContainer");
    if (spec["restartPolicy"].is("Never") && !restart.is("NotRequired"))
      restart.invalid("must be 'NotRequired' when `restartPolicy` is 'Never'");
  }
}

void check_restart_rules(const Spot& container) {
  const Spot policy = container["restartPolicy"], rules = container["restartPolicyRules"];
  policy.one_of("Always Never OnFailure");
  if (!policy && !rules.empty()) policy.required("must specify restartPolicy when restart rules are used");
  if (rules.size() > 20) rules.errors().too_long(rules.path(), 20);
  for (const Spot& rule : rules) {
    const Spot codes = rule["exitCodes"];
    if (!rule["action"].is("Restart RestartAllContainers")) rule["action"].unsupported("Restart RestartAllContainers");
    if (!codes) codes.required("must be specified");
    else if (!codes["operator"].is("In NotIn")) codes["operator"].unsupported("In NotIn");
    if (codes["values"].size() > 255) codes.errors().too_long(codes["values"].path(), 255);
  }
}

void check_any_container(const Spot& container, const Spot& spec, const PodVolumes& volumes, Texts& names) {
  container["name"].need(dns_label_problem);
  container["image"].need();
  container["terminationMessagePolicy"].one_of("File FallbackToLogsOnError");
  check_container_ports(container["ports"]);
  check_environment(container, volumes);
  check_mounts(container, volumes);
  if (container["volumeDevices"]) check_block_devices(container, volumes);
  container["imagePullPolicy"].one_of("Always IfNotPresent Never");
  check_resize_policies(container["resizePolicy"], spec);
  container["name"].unique(names);
}

// No more than a container to look around with.
void check_ephemeral_container(const Spot& container, const Texts& targets) {
  if (const Spot target = container["targetContainerName"]; target && !targets.contains(target.text()))
    target.not_found();
  container.forbid_all("ports resizePolicy restartPolicy restartPolicyRules", kNotEphemeral);
  if (!container["resources"].empty()) container["resources"].forbidden(kNotEphemeral);
  container.forbid_all(kProbesAndHooks, kNotEphemeral);
  for (const Spot& mount : container["volumeMounts"]) mount.forbid_all("subPath subPathExpr", kNotEphemeral);
}

}  // namespace

void check_containers(const Spot& spec, const PodVolumes& volumes) {
  const Spot containers = spec["containers"], inits = spec["initContainers"];
  Texts names;
  std::set<std::string> host_ports;
  containers.need();
  for (const Spot& container : containers) {
    check_any_container(container, spec, volumes, names);
    check_probes_and_hooks(container, spec);
    check_restart_rules(container);
    check_host_ports(container, spec["hostNetwork"].is_true(), host_ports);
  }
  for (const Spot& container : inits) {
    check_any_container(container, spec, volumes, names);
    if (container["restartPolicy"].is("Always")) check_probes_and_hooks(container, spec);
    else container.forbid_all(kProbesAndHooks, "may not be set for init containers without restartPolicy=Always");
    check_restart_rules(container);
    host_ports.clear();
    check_host_ports(container.told_at(inits.at(0)), false, host_ports);
  }
  const Texts targets = names;
  for (const Spot& container : spec["ephemeralContainers"]) {
    check_any_container(container, spec, volumes, names);
    check_ephemeral_container(container, targets);
  }
  PortWarnings warnings;
  for (const Spot* list : {&inits, &containers})
    for (const Spot& container : *list)
      for (const Spot& port : container["ports"])
        if (port.takes_warnings()) warnings.add(port);
}

}  // namespace skerry::api
