#!/usr/bin/env python3
"""A server that is configured only by k3s's files, flags and variables: what they say takes effect."""
import atexit
import os
import shutil
import stat

from lib import SKERRY, Server, check, done, own_mounts, require, sh, temp_dir

CONFIG = """\ufeff---
write-kubeconfig-mode: 0644
write-kubeconfig-group: daemon
flannel-iface: eth1
data-dir: /var/lib/rancher/k3s
protect-kernel-defaults: "true"
tls-san:
disable: traefik,metrics-server
kubelet-arg:
  - config=/etc/rancher/k3s/kubelet.yaml
  - --kube-reserved=memory=64Mi
  - system-reserved=memory=32Mi
  - eviction-hard=memory.available<4Mi
kube-apiserver-arg:
  - enable-admission-plugins=NodeRestriction,EventRateLimit
  - admission-control-config-file=/etc/rancher/k3s/psa.yaml
  - audit-policy-file=/etc/rancher/k3s/audit.yaml
  - audit-log-path=/var/lib/rancher/k3s/server/logs/audit.log
  - default-not-ready-toleration-seconds=20
  - default-unreachable-toleration-seconds=30
kube-controller-manager-arg: [bind-address=0.0.0.0, node-cidr-mask-size=23, terminated-pod-gc-threshold=1]
""".replace("\n", "\r\n")
FILES = {
    "config.yaml": CONFIG,
    "config.yaml.d/10-labels.yaml": "kubelet-arg+: node-labels=shelf=top\n",
    "kubelet.yaml": "kind: KubeletConfiguration\nmaxPods: 250\ncontainerLogMaxSize: 1Mi\ncontainerLogMaxFiles: 2\n",
    "audit.yaml": "apiVersion: audit.k8s.io/v1\nkind: Policy\nrules: [{level: Metadata}]\n",
    "psa.yaml": "kind: AdmissionConfiguration\nplugins:\n- name: PodSecurity\n  configuration:\n"
                "    defaults: {enforce: baseline, enforce-version: latest}\n    exemptions: {namespaces: [kube-system]}\n",
    "registries.yaml": "mirrors: {}\n",
}
NODE = "/api/v1/nodes/node-1"


def write(path, text):
    os.makedirs(os.path.dirname(path), exist_ok=True)
    with open(path, "w", encoding="utf-8", newline="") as file:
        file.write(text)


def read(path):
    with open(path) as file:
        return file.read()


def private_directories():
    """/etc and /var/lib can be written without the host seeing it."""
    own_mounts()
    top = temp_dir()
    sh("mount", "-t", "tmpfs", "none", top)
    atexit.register(sh, "umount", "-l", top, check=False)
    sh("cp", "-a", "/etc", top + "/etc")
    for name in ("rancher", "skerry"):
        shutil.rmtree(f"{top}/etc/{name}", ignore_errors=True)
    sh("mount", "--bind", top + "/etc", "/etc")
    sh("mount", "-t", "tmpfs", "none", "/var/lib")


class Unconfigured(Server):
    """Starts only when asked to, and without the flags in `without`."""

    def start(self, wait=True):
        pass

    def run(self, *flags, without=()):
        full = self.argv
        self.argv = [word for before, word in zip([""] + full, full) if word not in without and before not in without]
        self.argv += flags
        write(self.log, "")
        Server.start(self)
        self.argv = full


def pod(name, **spec):
    return {"metadata": {"name": name}, "spec": {"containers": [{"name": "a", "image": "none"}], "schedulerName": "none", **spec}}


def kubeconfig_mode(server):
    return stat.S_IMODE(os.stat(server.kubeconfig).st_mode)


private_directories()
for name, text in FILES.items():
    write("/etc/rancher/k3s/" + name, text)

# ---- A node. Other tests run beside it, so it is a named instance, which reads k3s's file only on request.
s = Unconfigured(node=True)
sh("ip", "link", "add", "eth1", "type", "veth", "peer", "name", "gate1")
sh("ip", "addr", "add", "10.98.8.2/24", "dev", "eth1")
for link in ("eth1", "gate1"):
    sh("ip", "link", "set", link, "up")
os.environ.update(K3S_CONFIG_FILE="/etc/rancher/k3s/config.yaml", K3S_TOKEN="a-shared-secret")
s.run("--kube-apiserver-arg", "service-node-port-range=80-32767", "--disable=local-storage", without=("--node-ip", "--images-dir"))
s.wait_node(120)
log = read(s.log)
check("disable metrics-server is ignored" in log, "what has no effect is a warning")
check("config.yaml:5: data-dir is ignored" in log, "k3s's data directory is not used")
check(kubeconfig_mode(s) == 0o644 and os.stat(s.kubeconfig).st_gid == 1, "the kubeconfig has the mode and the group")
check(s.join_token().endswith(":a-shared-secret"), "K3S_TOKEN is the token")

node = s.must("GET", NODE)
status = node["status"]
check({"type": "InternalIP", "address": "10.98.8.2"} in status["addresses"], "the node has the address of flannel-iface")
check(status["capacity"]["pods"] == "250", "maxPods of the kubelet's file")
check(node["metadata"]["labels"].get("shelf") == "top", "a drop-in adds to kubelet-arg")
check(node["spec"]["podCIDR"].endswith("/23"), "node-cidr-mask-size")
kept = int(status["capacity"]["memory"].removesuffix("Ki")) - int(status["allocatable"]["memory"].removesuffix("Ki"))
check(kept == (64 + 32 + 4) * 1024, f"both reservations and the threshold are kept from pods: {kept} KiB")
kubelet = s.must("GET", NODE + "/proxy/configz")["kubeletconfig"]
check(kubelet["containerLogMaxFiles"] == 2 and kubelet["containerLogMaxSize"] in ("1048576", "1Mi"), "log rotation")

s.namespace("shop")
pods = "/api/v1/namespaces/shop/pods"
check(s.admin("POST", pods, pod("host", hostPID=True))[0] == 403, "the Pod Security default is enforced")
check(s.admin("POST", "/api/v1/namespaces/kube-system/pods", pod("host", hostPID=True))[0] == 201, "and its exemption")
for name in ("one", "two"):
    made = s.must("POST", pods, pod(name))
    s.patch(f"{pods}/{name}/status", {"status": {"phase": "Succeeded"}})
check([t["tolerationSeconds"] for t in made["spec"]["tolerations"]] == [20, 30], "default tolerations")
service = {"metadata": {"name": "low"}, "spec": {"type": "NodePort", "ports": [{"port": 80, "nodePort": 81}]}}
check(s.admin("POST", "/api/v1/namespaces/shop/services", service)[0] == 201, "a flag adds to the file's kube-apiserver-arg")
check(s.must("GET", "/apis/storage.k8s.io/v1/storageclasses")["items"] == [], "--disable local-storage")
backend = {"service": {"name": "low", "port": {"number": 80}}}
s.must("POST", "/apis/networking.k8s.io/v1/namespaces/shop/ingresses", {"metadata": {"name": "web"}, "spec": {"defaultBackend": backend}})
require("the audit log is written", lambda: '"ingresses"' in read("/var/lib/rancher/k3s/server/logs/audit.log"))
require("finished pods above the threshold are deleted", lambda: len(s.must("GET", pods)["items"]) == 1)
check(not sh("ss", "-Hltn", "sport = :80").stdout, "without traefik, an Ingress leaves port 80 to another controller")
check(s.admin("GET", "/apis/metrics.k8s.io/v1beta1/nodes")[0] == 200, "the metrics API stays")
s.stop()
del os.environ["K3S_CONFIG_FILE"], os.environ["K3S_TOKEN"]

# ---- Which files an installation with the default paths reads. A control plane alone needs no instance name.
DEFAULTS = ("--config", "--instance", "--node-ip")
write("/etc/skerry/config.yaml", "# no settings\n")
new = Unconfigured(net=False)
new.run(without=DEFAULTS)
log = read(new.log)
check(kubeconfig_mode(new) == 0o644 and "using k3s's configuration in /etc/rancher/k3s/config.yaml" in log, "a new installation reads k3s's file")
check("using /etc/rancher/k3s/registries.yaml" in log, "and its registries.yaml")
new.stop()
write("/etc/skerry/config.yaml", "write-kubeconfig-mode: 640\n")
new.run(without=DEFAULTS)
check(kubeconfig_mode(new) == 0o640 and os.stat(new.kubeconfig).st_gid == 1, "later settings of its own win, and the others stay")
new.stop()

write("/etc/skerry/config.yaml", "")
old = Unconfigured(net=False)
old.run()
old.stop()
old.run(without=DEFAULTS)
check(kubeconfig_mode(old) == 0o600 and "config.yaml is not read" in read(old.log), "a cluster that was set up without the file does not change")
old.stop()

wrong = sh(SKERRY, "server", "--config", "/dev/null", "--disable-agent", "--selinux", "--kubelet-arg", "max-pod=1", check=False, timeout=120)
check(wrong.returncode == 2 and "--selinux is not supported" in wrong.stderr and 'did you mean "max-pods"' in wrong.stderr,
      "refusals and typing mistakes are reported together")


def refusal(*flags):
    return sh(SKERRY, *flags, "--config", "/dev/null", *old.own, check=False, timeout=120).stderr


check("allow-privileged is not supported" in refusal("server", "--selinux", "--kube-apiserver-arg", "allow-privileged=False"),
      "every spelling of allow-privileged=false is refused")
for text, message in (("plugins:\n  name: PodSecurity\n", "must be a list"),
                      ("plugins:\n- name: PodSecurity\n  defaults: {enforce: baseline}\n", '"defaults" is none of')):
    write("/etc/rancher/k3s/psa.yaml", "kind: AdmissionConfiguration\n" + text)
    check(message in refusal("server", "--selinux", "--pod-security-admission-config-file", "/etc/rancher/k3s/psa.yaml"),
          "a misplaced Pod Security default is not skipped: " + message)
sh("ip", "tuntap", "add", "vpn0", "mode", "tun")
check("would bypass the VPN" in refusal("agent", "--server", "https://127.0.0.1:1", "--flannel-iface", "vpn0", "--node-ip", "10.98.8.2"),
      "node-ip must not take traffic out of the VPN that flannel-iface names")
done()
