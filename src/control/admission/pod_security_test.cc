#include <doctest/doctest.h>

#include <map>

#include "control/admission/plugins.h"
#include "control/admission/pod_security_checks.h"
#include "kube/api/catalog.h"
#include "lib/json/yaml.h"

using namespace skerry;
using namespace skerry::admission;

namespace {

constexpr auto kBase = SecurityLevel::kBaseline, kStrict = SecurityLevel::kRestricted;
constexpr int kNow = SecurityStandard::kLatest;

Json yaml(const std::string& text) {
  auto value = json::parse_yaml(text);
  REQUIRE_MESSAGE(value, text);
  return *value;
}

std::string judged(const std::string& pod, SecurityLevel level, int minor = kNow) {
  return details_of(security_violations(yaml(pod), {level, minor}));
}

// A pod that "restricted" accepts, with one more field in its spec, its securityContext and its container's.
std::string good(const std::string& spec = "", const std::string& context = "", const std::string& container = "",
                 const std::string& capabilities = "drop: [ALL]") {
  return "{spec: {securityContext: {runAsNonRoot: true, seccompProfile: {type: RuntimeDefault}" + context +
         "}, containers: [{name: a, securityContext: "
         "{allowPrivilegeEscalation: false, capabilities: {" +
         capabilities + "}" + container + "}}]" + spec + "}}";
}

api::Labels labelled(std::initializer_list<std::pair<std::string, std::string>> modes) {
  std::map<std::string, std::string> sorted;
  for (const auto& [mode, value] : modes) sorted["pod-security.kubernetes.io/" + mode] = value;
  return {sorted.begin(), sorted.end()};
}

struct Cluster {
  std::map<std::string, Json> objects;  // "resource/ns/name"
  PodSecurityOptions options;
  std::vector<std::string> warnings;

  void set_namespace(const std::string& name, const std::string& labels) {
    objects["namespaces//" + name] = yaml("{metadata: {name: " + name + ", labels: {" + labels + "}}}");
  }

  Status write(const std::string& group, const std::string& resource, const std::string& ns, const std::string& object,
               const std::string& old = "", const std::string& subresource = "", const std::string& user = "eve") {
    Reader reader{[this](const api::Gvr& gvr, const std::string& in, const std::string& name) -> api::ObjectPtr {
                    auto it = objects.find(gvr.resource + "/" + in + "/" + name);
                    return it == objects.end() ? nullptr : api::Object::from_json(it->second);
                  },
                  [this](const api::Gvr& gvr, const std::string& in) {
                    std::vector<api::ObjectPtr> out;
                    for (const auto& [key, value] : objects)
                      if (key.starts_with(gvr.resource + "/" + in + "/")) out.push_back(api::Object::from_json(value));
                    return out;
                  }};
    auto plugin = make_pod_security(reader, options);
    api::Request request;
    request.gvr = {group, "v1", resource};
    request.ns = ns;
    request.subresource = subresource;
    request.user.name = user;
    Json now = yaml(object), before = old.empty() ? Json() : yaml(old);
    static const api::Catalog catalog;
    const auto operation = old.empty() ? api::Verb::kCreate : api::Verb::kUpdate;
    Attempt attempt{request, *catalog.find(request.gvr), operation, &now, old.empty() ? nullptr : &before, {}};
    Status status = plugin->validate(attempt);
    warnings = attempt.warnings;
    return status;
  }
};

}  // namespace

TEST_CASE("pod security: every control of both standards says what is wrong as Kubernetes does") {
  struct Row {
    std::string pod;
    SecurityLevel level;
    int minor;
    std::string expected;
  };
  const std::string none, bare = "{spec: {containers: [{name: a}]}}";
  const Row rows[] = {
      {bare, SecurityLevel::kPrivileged, kNow, none},
      {bare, kBase, kNow, none},
      {good(), kStrict, kNow, none},
      {bare, kStrict, kNow,
       "allowPrivilegeEscalation != false (container \"a\" must set securityContext.allowPrivilegeEscalation=false), "
       "unrestricted capabilities (container \"a\" must set securityContext.capabilities.drop=[\"ALL\"]), "
       "runAsNonRoot != true (pod or container \"a\" must set securityContext.runAsNonRoot=true), "
       "seccompProfile (pod or container \"a\" must set securityContext.seccompProfile.type to \"RuntimeDefault\" or "
       "\"Localhost\")"},
      {bare, kStrict, 18,
       "allowPrivilegeEscalation != false (container \"a\" must set securityContext.allowPrivilegeEscalation=false), "
       "runAsNonRoot != true (pod or container \"a\" must set securityContext.runAsNonRoot=true)"},
      {bare, kStrict, 0, "runAsNonRoot != true (pod or container \"a\" must set securityContext.runAsNonRoot=true)"},
      // host namespaces, privileged, in the order of Kubernetes
      {"{spec: {hostNetwork: true, hostPID: true, hostIPC: true, containers: [{name: a, securityContext: {privileged: "
       "true}}], initContainers: [{name: i, securityContext: {privileged: true}}]}}",
       kBase, kNow,
       "host namespaces (hostNetwork=true, hostPID=true, hostIPC=true), privileged (containers \"i\", \"a\" must not "
       "set securityContext.privileged=true)"},
      {"{spec: {containers: [{name: a}], ephemeralContainers: [{name: e, securityContext: {privileged: true}}]}}",
       kBase, kNow, "privileged (container \"e\" must not set securityContext.privileged=true)"},
      // capabilities
      {"{spec: {containers: [{name: a, securityContext: {capabilities: {add: [NET_RAW, CHOWN, SYS_ADMIN]}}}]}}", kBase,
       kNow,
       "non-default capabilities (container \"a\" must not include \"NET_RAW\", \"SYS_ADMIN\" in "
       "securityContext.capabilities.add)"},
      {good("", "", "", "drop: [ALL], add: [NET_BIND_SERVICE]"), kStrict, kNow, none},
      {good("", "", "", "drop: [NET_RAW], add: [CHOWN]"), kStrict, kNow,
       "unrestricted capabilities (container \"a\" must set securityContext.capabilities.drop=[\"ALL\"]; container "
       "\"a\" must not include \"CHOWN\" in securityContext.capabilities.add)"},
      {good("", "", "", "add: [SYS_ADMIN]"), kStrict, 21,
       "non-default capabilities (container \"a\" must not include \"SYS_ADMIN\" in securityContext.capabilities.add)"},
      // volumes
      {good(", volumes: [{name: h, hostPath: {path: /}}, {name: e, emptyDir: {}}]"), kBase, kNow,
       "hostPath volumes (volume \"h\")"},
      {good(", volumes: [{name: h, hostPath: {path: /}}, {name: f, nfs: {server: x}}, {name: i, image: {reference: "
            "x}}]"),
       kStrict, kNow,
       "restricted volume types (volumes \"h\", \"f\" use restricted volume types \"hostPath\", \"nfs\")"},
      {good(", volumes: [{name: h, hostPath: {path: /}}]"), kStrict, kNow,
       "restricted volume types (volume \"h\" uses restricted volume type \"hostPath\")"},
      // ports and probes
      {"{spec: {containers: [{name: a, ports: [{containerPort: 1}, {hostPort: 80}, {hostPort: 443}]}, {name: b, ports: "
       "[{hostPort: 80}]}]}}",
       kBase, kNow, "hostPort (containers \"a\", \"b\" use hostPorts 443, 80)"},
      {"{spec: {containers: [{name: a, livenessProbe: {httpGet: {host: 10.0.0.1}}, lifecycle: {preStop: {tcpSocket: "
       "{host: x}}}}]}}",
       kBase, kNow, "probe or lifecycle host (container \"a\" uses probe or lifecycle hosts \"10.0.0.1\", \"x\")"},
      {"{spec: {containers: [{name: a, livenessProbe: {httpGet: {host: 10.0.0.1}}}]}}", kBase, 33, none},
      // procMount, which pods with users of their own may unmask, but not in "restricted"
      {good("", "", ", procMount: Unmasked"), kBase, kNow,
       "procMount (container \"a\" must not set securityContext.procMount to \"Unmasked\")"},
      {good(", hostUsers: false", "", ", procMount: Unmasked"), kBase, kNow, none},
      {good(", hostUsers: false", "", ", procMount: Unmasked"), kBase, 34,
       "procMount (container \"a\" must not set securityContext.procMount to \"Unmasked\")"},
      {good(", hostUsers: false", "", ", procMount: Unmasked"), kStrict, kNow,
       "procMount (container \"a\" must not set securityContext.procMount to \"Unmasked\")"},
      // AppArmor, SELinux
      {good("", ", appArmorProfile: {type: Unconfined}"), kBase, kNow,
       "forbidden AppArmor profile (pod must not set AppArmor profile type to \"Unconfined\")"},
      {"{metadata: {annotations: {container.apparmor.security.beta.kubernetes.io/a: unconfined}}, spec: {containers: "
       "[{name: a, securityContext: {appArmorProfile: {type: Unconfined}}}]}}",
       kBase, kNow,
       "forbidden AppArmor profiles (container \"a\" and annotation must not set AppArmor profile type to "
       "\"Unconfined\", \"container.apparmor.security.beta.kubernetes.io/a=\"unconfined\"\")"},
      {good("", ", seLinuxOptions: {type: container_engine_t}"), kBase, kNow, none},
      {good("", ", seLinuxOptions: {type: container_engine_t}"), kBase, 30,
       "seLinuxOptions (pod set forbidden securityContext.seLinuxOptions: type \"container_engine_t\")"},
      {good("", ", seLinuxOptions: {type: spc_t, user: u}", ", seLinuxOptions: {role: r}"), kBase, kNow,
       "seLinuxOptions (pod and container \"a\" set forbidden securityContext.seLinuxOptions: type \"spc_t\"; user may "
       "not be set; role may not be set)"},
      // seccomp: an annotation, then a field
      {good("", "", ", seccompProfile: {type: Unconfined}"), kBase, kNow,
       "seccompProfile (container \"a\" must not set securityContext.seccompProfile.type to \"Unconfined\")"},
      {good("", "", ", seccompProfile: {type: Unconfined}"), kStrict, kNow,
       "seccompProfile (container \"a\" must not set securityContext.seccompProfile.type to \"Unconfined\")"},
      {good("", "", ", seccompProfile: {type: Localhost}"), kStrict, kNow, none},
      {"{metadata: {annotations: {seccomp.security.alpha.kubernetes.io/pod: unconfined}}, spec: {containers: [{name: "
       "a}]}}",
       kBase, 18, "seccompProfile (forbidden annotation seccomp.security.alpha.kubernetes.io/pod=\"unconfined\")"},
      {"{metadata: {annotations: {seccomp.security.alpha.kubernetes.io/pod: unconfined}}, spec: {containers: [{name: "
       "a}]}}",
       kBase, 19, none},
      // sysctls, release by release
      {good("", ", sysctls: [{name: net.ipv4.tcp_rmem}, {name: kernel.msgmax}, {name: net.ipv4.tcp_syncookies}]"),
       kBase, kNow, "forbidden sysctls (kernel.msgmax)"},
      {good("", ", sysctls: [{name: net.ipv4.tcp_rmem}, {name: net.ipv4.tcp_fin_timeout}]"), kBase, 31,
       "forbidden sysctls (net.ipv4.tcp_rmem)"},
      {good("", ", sysctls: [{name: net.ipv4.ip_local_reserved_ports}]"), kBase, 26,
       "forbidden sysctls (net.ipv4.ip_local_reserved_ports)"},
      {good("", ", windowsOptions: {hostProcess: true}"), kBase, kNow,
       "hostProcess (pod must not set securityContext.windowsOptions.hostProcess=true)"},
      // who runs
      {good("", "", ", runAsNonRoot: false"), kStrict, kNow,
       "runAsNonRoot != true (container \"a\" must not set securityContext.runAsNonRoot=false)"},
      {good("", ", runAsUser: 0", ", runAsUser: 0"), kStrict, kNow,
       "runAsUser=0 (pod and container \"a\" must not set runAsUser=0)"},
      {good("", ", runAsUser: 0"), kStrict, 22, none},
      {good(", hostUsers: false", ", runAsUser: 0", ", runAsNonRoot: false"), kStrict, kNow, none},
      {good(", hostUsers: false", ", runAsUser: 0"), kStrict, 34, "runAsUser=0 (pod must not set runAsUser=0)"},
      // Windows has no such things
      {"{spec: {os: {name: windows}, securityContext: {runAsNonRoot: true}, containers: [{name: a}]}}", kStrict, kNow,
       none},
      {"{spec: {os: {name: windows}, securityContext: {runAsNonRoot: true, seccompProfile: {type: RuntimeDefault}}, "
       "containers: [{name: a, securityContext: {capabilities: {drop: [ALL]}}}]}}",
       kStrict, 24,
       "allowPrivilegeEscalation != false (container \"a\" must set securityContext.allowPrivilegeEscalation=false)"},
  };
  for (const Row& row : rows) {
    CAPTURE(row.pod);
    CAPTURE(row.minor);
    CHECK(judged(row.pod, row.level, row.minor) == row.expected);
  }
}

TEST_CASE("pod security: which standard the labels of a namespace ask for") {
  struct Row {
    api::Labels labels;
    std::string enforce, audit, warn, error;
  };
  const std::string off = "privileged:latest",
                    prefix = "Namespace \"n\" is invalid: metadata.labels[pod-security.kubernetes.io/";
  const Row rows[] = {
      {{}, off, off, off, ""},
      {labelled({{"enforce", "baseline"}}), "baseline:latest", off, "baseline:latest", ""},
      {labelled({{"enforce", "restricted"}, {"enforce-version", "v1.30"}}), "restricted:v1.30", off, "restricted:v1.30",
       ""},
      {labelled({{"enforce", "restricted"}, {"warn", "privileged"}, {"audit", "baseline"}}), "restricted:latest",
       "baseline:latest", off, ""},
      {labelled({{"enforce", "Baseline"}}), "restricted:latest", off, off,
       prefix + "enforce]: Invalid value: \"Baseline\": must be one of privileged, baseline, restricted"},
      {labelled({{"warn", "x"}}), off, off, off,
       prefix + "warn]: Invalid value: \"x\": must be one of privileged, baseline, restricted"},
      {labelled({{"audit", "baseline"}, {"audit-version", "1.30"}}), off, "baseline:latest", off,
       prefix + "audit-version]: Invalid value: \"1.30\": must be \"latest\" or \"v1.x\""},
      {labelled({{"enforce-version", "v1.01"}}), off, off, off,
       prefix + "enforce-version]: Invalid value: \"v1.01\": must be \"latest\" or \"v1.x\""},
  };
  for (const Row& row : rows) {
    api::FieldErrors errors;
    const SecurityPolicy policy = policy_of(row.labels, {}, errors);
    CHECK(policy.enforce.to_string() == row.enforce);
    CHECK(policy.audit.to_string() == row.audit);
    CHECK(policy.warn.to_string() == row.warn);
    Status status = errors.to_status("", "Namespace", "n");
    CHECK((status ? "" : status.error().message) == row.error);
  }
}

TEST_CASE("pod security: settings of the cluster") {
  auto options =
      PodSecurityOptions::parse({"enforce=baseline", "warn=restricted:v1.30"},
                                {"namespace=kube-system", "user=system:serviceaccount:a:b", "runtimeclass=vm"});
  REQUIRE(options);
  CHECK(options->defaults.enforce.to_string() == "baseline:latest");
  CHECK(options->defaults.warn.to_string() == "restricted:v1.30");
  CHECK(options->exempt_users == std::vector<std::string>{"system:serviceaccount:a:b"});
  for (const char* bad :
       {"", "baseline", "enforce", "enforce=", "enforce=strict", "enforce=baseline:30", "deny=baseline"})
    CHECK_MESSAGE(!PodSecurityOptions::parse({bad}, {}), bad);
  for (const char* bad : {"", "kube-system", "namespace=", "group=x"})
    CHECK_MESSAGE(!PodSecurityOptions::parse({}, {bad}), bad);
}

TEST_CASE("pod security: pods are refused, templates warned of, what was there is left alone") {
  Cluster c;
  c.set_namespace("locked", "pod-security.kubernetes.io/enforce: baseline");
  c.set_namespace("open", "");
  const std::string bad = "{metadata: {name: p}, spec: {hostPID: true, containers: [{name: a, image: x}]}}";
  CHECK(c.write("", "pods", "open", bad));
  auto refused = c.write("", "pods", "locked", bad);
  REQUIRE(!refused);
  CHECK(refused.error().is(Reason::kForbidden));
  CHECK(refused.error().message ==
        "pods \"p\" is forbidden: violates PodSecurity \"baseline:latest\": host namespaces (hostPID=true)");

  const std::string workload =
      "{metadata: {name: w}, spec: {template: {spec: {hostPID: true, containers: [{name: a}]}}}}";
  for (const char* kind : {"deployments", "replicasets", "statefulsets", "daemonsets"}) {
    CHECK(c.write("apps", kind, "locked", workload));
    CHECK(c.warnings ==
          std::vector<std::string>{"would violate PodSecurity \"baseline:latest\": host namespaces (hostPID=true)"});
  }
  CHECK(c.write("batch", "cronjobs", "locked",
                "{metadata: {name: w}, spec: {jobTemplate: {spec: {template: {spec: {hostPID: true}}}}}}"));
  CHECK(c.warnings.size() == 1);
  CHECK(c.write("apps", "deployments", "open", workload));
  CHECK(c.warnings.empty());

  // A pod from before the label: everything but another image and a further container.
  CHECK(c.write("", "pods", "locked", bad, bad));
  CHECK(c.write("", "pods", "locked", bad, bad, "status"));
  CHECK(!c.write("", "pods", "locked",
                 "{metadata: {name: p}, spec: {hostPID: true, containers: [{name: a, image: y}]}}", bad));
  const std::string old = "{metadata: {name: p}, spec: {containers: [{name: a, image: x}]}}";
  const std::string debug =
      "{metadata: {name: p}, spec: {containers: [{name: a, image: x}], ephemeralContainers: [{name: d, image: x, "
      "securityContext: {privileged: true}}]}}";
  CHECK(!c.write("", "pods", "locked", debug, old, "ephemeralcontainers"));
  CHECK(c.write("", "pods", "open", debug, old, "ephemeralcontainers"));
}

TEST_CASE("pod security: exemptions") {
  Cluster c;
  c.options =
      *PodSecurityOptions::parse({"enforce=restricted"}, {"namespace=system", "user=operator", "runtimeclass=vm"});
  for (const char* name : {"system", "other"}) c.set_namespace(name, "");
  const std::string pod = "{metadata: {name: p}, spec: {containers: [{name: a}]}}";
  CHECK(!c.write("", "pods", "other", pod));
  CHECK(c.write("", "pods", "system", pod));
  CHECK(c.write("", "pods", "other", pod, "", "", "operator"));
  CHECK(c.write("", "pods", "other", "{metadata: {name: p}, spec: {runtimeClassName: vm, containers: [{name: a}]}}"));
  CHECK(c.write("", "namespaces", "",
                "{metadata: {name: system, labels: {pod-security.kubernetes.io/enforce: baseline}}}"));
  CHECK(c.warnings == std::vector<std::string>{"namespace \"system\" is exempt from Pod Security, and the policy "
                                               "(enforce=baseline:latest) will be ignored"});
}

TEST_CASE("pod security: host programs violate baseline by the handler of their class") {
  Cluster c;
  c.set_namespace("locked", "pod-security.kubernetes.io/enforce: baseline");
  c.set_namespace("strict", "pod-security.kubernetes.io/enforce: restricted");
  c.objects["runtimeclasses//alias"] = yaml("{metadata: {name: alias}, handler: skerry-host}");
  c.objects["runtimeclasses//vm"] = yaml("{metadata: {name: vm}, handler: skerry-vm}");
  const auto pod = [](const std::string& name) { return good(", runtimeClassName: " + name); };
  for (const char* ns : {"locked", "strict"}) {
    const Status refused = c.write("", "pods", ns, pod("alias"));
    REQUIRE(!refused);
    CHECK(refused.error().message.ends_with(
        "host programs (runtimeClassName \"alias\" reads the node's programs and libraries)"));
    CHECK(c.write("", "pods", ns, pod("vm")));
  }
  for (const char* name : {"alias", "host", "host-raw"}) {  // The last two do not exist yet.
    CHECK(c.write("apps", "deployments", "locked", "{spec: {template: " + pod(name) + "}}"));
    REQUIRE(c.warnings.size() == 1);
    CHECK(c.warnings[0].find("host programs") != std::string::npos);
  }

  const std::string debugged = good(", runtimeClassName: alias, ephemeralContainers: [{name: e, image: host}]");
  CHECK(!c.write("", "pods", "locked", debugged, pod("alias"), "ephemeralcontainers"));

  c.objects["pods/open/p"] = yaml("{metadata: {name: p}, spec: {runtimeClassName: alias}}");
  CHECK(c.write("", "namespaces", "",
                "{metadata: {name: open, labels: {pod-security.kubernetes.io/enforce: baseline}}}",
                "{metadata: {name: open}}"));
  REQUIRE(c.warnings.size() == 2);
  CHECK(c.warnings[1] == "p: host programs");

  c.objects["runtimeclasses//host"] = yaml("{metadata: {name: host}, handler: runc}");
  CHECK(c.write("", "pods", "locked", pod("host")));
  c.options.exempt_runtime_classes = {"alias"};
  CHECK(c.write("", "pods", "locked", pod("alias")));
}

TEST_CASE("pod security: a stricter label tells which pods would not come again; a wrong one is refused once") {
  Cluster c;
  c.objects["pods/ns/b"] = yaml("{metadata: {name: b}, spec: {hostPID: true, containers: [{name: a}]}}");
  c.objects["pods/ns/c"] = yaml("{metadata: {name: c}, spec: {hostPID: true, containers: [{name: a}]}}");
  c.objects["pods/ns/a"] =
      yaml("{metadata: {name: a}, spec: {containers: [{name: a, securityContext: {privileged: true}}]}}");
  c.objects["pods/ns/d"] = yaml("{metadata: {name: d}, spec: {containers: [{name: a}]}}");
  auto ns = [](const std::string& labels) { return "{metadata: {name: ns, labels: {" + labels + "}}}"; };
  const std::string enforce = "pod-security.kubernetes.io/enforce: ", plain = ns("");
  CHECK(c.write("", "namespaces", "", ns(enforce + "baseline"), plain));
  CHECK(c.warnings ==
        std::vector<std::string>{
            "existing pods in namespace \"ns\" violate the new PodSecurity enforce level \"baseline:latest\"",
            "a: privileged", "b (and 1 other pod): host namespaces"});
  CHECK(c.write("", "namespaces", "", ns(enforce + "baseline"), ns(enforce + "restricted")));
  CHECK(c.warnings.empty());
  auto wrong = c.write("", "namespaces", "", ns(enforce + "strict"), plain);
  REQUIRE(!wrong);
  CHECK(wrong.error().is(Reason::kInvalid));
  CHECK(!c.write("", "namespaces", "", ns(enforce + "strict")));
  CHECK(c.write("", "namespaces", "", ns(enforce + "strict, a: b"), ns(enforce + "strict")));
}
