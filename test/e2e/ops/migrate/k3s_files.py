"""Writes the files of an installed k3s to the disk of a machine that has not booted yet."""
import hashlib
import json
import secrets
import shutil
import sqlite3
from collections.abc import Sequence
from contextlib import closing
from typing import Any

import k3s_packaged
from k3s_keys import CLIENT, SERVER, Keys, Pair, encode
from k3s_machine import SCRIPTS, TOOLS, Machine

from lib import sh

DATA = "/var/lib/rancher/k3s"
KUBECONFIG = "/etc/rancher/k3s/k3s.yaml"
NODE_PASSWORD = "/etc/rancher/node/password"
TLS_SAN = "site.example.test"

_AGENT, _TLS = DATA + "/agent", DATA + "/server/tls"
_RELEASE = f"{DATA}/data/{hashlib.sha256(b'stand-in').hexdigest()}"

_UNIT = """[Unit]
Description=Stand-in for k3s
Wants=network-online.target
After=network-online.target

[Install]
WantedBy=multi-user.target

[Service]
Type=notify
EnvironmentFile=-/etc/default/%N
EnvironmentFile=-/etc/sysconfig/%N
EnvironmentFile=-/etc/systemd/system/{unit}.service.env
KillMode=process
Delegate=yes
LimitNOFILE=1048576
TasksMax=infinity
TimeoutStartSec=0
Restart=always
RestartSec=5s
ExecStartPre=-/sbin/modprobe br_netfilter
ExecStartPre=-/sbin/modprobe overlay
ExecStart=/usr/local/bin/k3s \\
    {role} \\
{arguments}
"""

_CONTAINERD = f"""version = 2

[plugins."io.containerd.internal.v1.opt"]
  path = "{_AGENT}/containerd"

[plugins."io.containerd.grpc.v1.cri"]
  stream_server_address = "127.0.0.1"
  stream_server_port = "10010"
  enable_unprivileged_ports = true
  enable_unprivileged_icmp = true
  disable_apparmor = true
  restrict_oom_score_adj = true
  sandbox_image = "{k3s_packaged.PAUSE_IMAGE}"

[plugins."io.containerd.grpc.v1.cri".containerd]
  snapshotter = "overlayfs"

[plugins."io.containerd.grpc.v1.cri".cni]
  bin_dir = "{DATA}/data/current/bin"
  conf_dir = "{_AGENT}/etc/cni/net.d"

[plugins."io.containerd.grpc.v1.cri".containerd.runtimes.runc]
  runtime_type = "io.containerd.runc.v2"
"""

_KUBELET = {
    "apiVersion": "kubelet.config.k8s.io/v1beta1", "kind": "KubeletConfiguration",
    "authentication": {"anonymous": {"enabled": False}, "x509": {"clientCAFile": _AGENT + "/client-ca.crt"}},
    "tlsCertFile": _AGENT + "/serving-kubelet.crt", "tlsPrivateKeyFile": _AGENT + "/serving-kubelet.key",
    "containerRuntimeEndpoint": "unix:///run/k3s/containerd/containerd.sock", "staticPodPath": _AGENT + "/pod-manifests",
    "clusterDNS": ["10.43.0.10"], "clusterDomain": "cluster.local", "cgroupDriver": "cgroupfs", "failSwapOn": False,
    # The disk is the host's, and how full it is must not matter.
    "evictionHard": {"nodefs.available": "10Mi"}, "imageGCHighThresholdPercent": 100,
}


def api_hosts(servers: Sequence[Machine]) -> list[str]:
    """The names and addresses for which the API's certificate is valid."""
    return ["kubernetes", "kubernetes.default", "kubernetes.default.svc", "kubernetes.default.svc.cluster.local", "localhost",
            "127.0.0.1", "10.43.0.1", TLS_SAN, *(host for server in servers for host in (server.name, server.address))]


def _write_json(machine: Machine, path: str, value: Any) -> None:
    machine.write(path, json.dumps(value, indent=2) + "\n")


def _write_pair(machine: Machine, stem: str, pair: Pair) -> None:
    machine.write(stem + ".crt", pair.certificate)
    machine.write(stem + ".key", pair.key, 0o600)


def _kubeconfig(port: int, ca: str, certificate: str, key: str, suffix: str = "") -> str:
    return f"""apiVersion: v1
clusters:
- cluster:
    certificate-authority{suffix}: {ca}
    server: https://127.0.0.1:{port}
  name: default
contexts:
- context:
    cluster: default
    user: default
  name: default
current-context: default
kind: Config
users:
- name: default
  user:
    client-certificate{suffix}: {certificate}
    client-key{suffix}: {key}
"""


def _install_programs(machine: Machine) -> None:
    """The host gets iproute2. It has no iptables of its own, like a minimal Debian, so k3s uses the one in bin/aux."""
    parts, programs = TOOLS / "k3s-host", machine.path(_RELEASE + "/bin")
    for directory in ("etc", "lib", "usr/lib"):
        sh("cp", "-a", f"{parts}/{directory}/.", f"{machine.path(directory)}/")
    shutil.rmtree(machine.path("/etc/containerd"), ignore_errors=True)
    machine.path("/usr/lib/systemd/system/containerd.service").unlink()
    for program in ("bin/ip", "bin/ss", "sbin/bridge"):
        shutil.copy(parts / program, machine.path(program))

    (programs / "aux").mkdir(parents=True)
    for name in ("containerd", "containerd-shim-runc-v2", "ctr", "runc"):
        shutil.copy(parts / "usr/bin" / name, programs)
    for name in ("bridge", "host-local", "loopback", "portmap"):
        shutil.copy(TOOLS / "cni/usr/lib/cni" / name, programs)
    shutil.copy(parts / "usr/sbin/xtables-nft-multi", programs / "aux")
    for name in (tables + action for tables in ("iptables", "ip6tables") for action in ("", "-save", "-restore")):
        (programs / "aux" / name).symlink_to("xtables-nft-multi")
    machine.path(DATA + "/data/current").symlink_to(_RELEASE)

    for source, name in (("k3s", "k3s"), ("killall.sh", "k3s-killall.sh"), ("uninstall.sh", machine.unit + "-uninstall.sh")):
        machine.write("/usr/local/bin/" + name, (SCRIPTS / source).read_text().replace("@UNIT@", machine.unit), 0o755)
    for name in ("kubectl", "crictl", "ctr"):
        machine.path("/usr/local/bin/" + name).symlink_to("k3s")


def _install_service(machine: Machine, first: Machine, keys: Keys, etcd: bool) -> None:
    unit = f"/etc/systemd/system/{machine.unit}.service"
    role, arguments = ("server", ["--tls-san", TLS_SAN]) if machine.is_server else ("agent", [])
    if etcd and machine.is_server:
        arguments += ["--cluster-init"] if machine is first else ["--server", f"https://{first.address}:6443"]
    machine.write(unit, _UNIT.format(unit=machine.unit, role=role, arguments="".join(f"\t'{word}' \\\n" for word in arguments)))
    environment = "" if machine is first else f"K3S_TOKEN='{keys.token}'\n"
    if not machine.is_server:
        environment += f"K3S_URL='https://{first.address}:6443'\n"
    machine.write(unit + ".env", environment, 0o600)
    link = machine.path(f"/etc/systemd/system/multi-user.target.wants/{machine.unit}.service")
    link.parent.mkdir(exist_ok=True)
    link.symlink_to(unit)
    machine.write("/etc/rancher/k3s/config.yaml", "node-label:\n  - example.test/site=shop\n")


def _install_node(machine: Machine, servers: Sequence[Machine], keys: Keys) -> None:
    machine.write(NODE_PASSWORD, secrets.token_hex(16) + "\n", 0o600)
    machine.write(_AGENT + "/server-ca.crt", keys.server.pair.certificate, 0o600)
    machine.write(_AGENT + "/client-ca.crt", keys.client.pair.certificate, 0o600)
    serving = keys.server.issue(machine.name, hosts=[machine.name, "localhost", "127.0.0.1", machine.address], usages=[SERVER])
    _write_pair(machine, _AGENT + "/serving-kubelet", serving)
    for config, stem, user, group in (("kubelet", "kubelet", "system:node:" + machine.name, "system:nodes"),
                                      ("kubeproxy", "kube-proxy", "system:kube-proxy", ""),
                                      ("k3scontroller", "k3s-controller", "system:k3s-controller", "")):
        path = f"{_AGENT}/client-{stem}"
        _write_pair(machine, path, keys.client.issue(user, group))
        text = _kubeconfig(6443 if machine.is_server else 6444, _AGENT + "/server-ca.crt", path + ".crt", path + ".key")
        machine.write(f"{_AGENT}/{config}.kubeconfig", text, 0o600)
    if not machine.is_server:
        _write_json(machine, _AGENT + "/etc/k3s-agent-load-balancer.json",
                    {"ServerURL": f"https://{servers[0].address}:6443", "ServerAddresses": [server.address + ":6443" for server in servers]})

    for directory in ("containerd", "pod-manifests", "images"):
        machine.path(f"{_AGENT}/{directory}").mkdir()
    k3s_packaged.write_image(machine.path(_AGENT + "/images/k3s-airgap-images.tar"))
    machine.write(_AGENT + "/etc/containerd/config.toml", _CONTAINERD)
    _write_json(machine, _AGENT + "/etc/kubelet.conf.d/00-k3s-defaults.conf", _KUBELET)
    _write_json(machine, _AGENT + "/etc/flannel/net-conf.json", {"Network": "10.42.0.0/16", "EnableIPv4": True, "Backend": {"Type": "vxlan"}})
    addresses = {"type": "host-local", "ranges": [[{"subnet": machine.pod_network + "/24"}]], "routes": [{"dst": "10.42.0.0/16"}]}
    _write_json(machine, _AGENT + "/etc/cni/net.d/10-flannel.conflist", {"name": "cbr0", "cniVersion": "1.0.0", "plugins": [
        {"type": "bridge", "bridge": "cni0", "isDefaultGateway": True, "hairpinMode": True, "mtu": 1450, "ipam": addresses},
        {"type": "portmap", "capabilities": {"portMappings": True}}]})
    machine.path(_AGENT).chmod(0o700)


def _install_credentials(machine: Machine, servers: Sequence[Machine], keys: Keys) -> None:
    hosts, admin = api_hosts(servers), keys.client.issue("system:admin", "system:masters")
    pairs = {
        "server-ca": keys.server.pair, "client-ca": keys.client.pair, "request-header-ca": keys.request_header.pair,
        "etcd/server-ca": keys.etcd_server.pair, "etcd/peer-ca": keys.etcd_peer.pair,
        "serving-kube-apiserver": keys.server.issue("kube-apiserver", hosts=hosts, usages=[SERVER]),
        "client-admin": admin,
        "client-supervisor": keys.client.issue("system:k3s-supervisor", "system:masters"),
        "client-kube-apiserver": keys.client.issue("system:apiserver", "system:masters"),
        "client-controller": keys.client.issue("system:kube-controller-manager"),
        "client-scheduler": keys.client.issue("system:kube-scheduler"),
        "client-auth-proxy": keys.request_header.issue("system:auth-proxy"),
        "etcd/client": keys.etcd_server.issue("etcd-client"),
        "etcd/server-client": keys.etcd_server.issue("etcd-server", hosts=hosts, usages=[SERVER, CLIENT]),
        "etcd/peer-server-client": keys.etcd_peer.issue("etcd-peer", hosts=hosts, usages=[SERVER, CLIENT]),
    }
    for stem, pair in pairs.items():
        _write_pair(machine, f"{_TLS}/{stem}", pair)
    for stem in ("server-ca", "client-ca"):
        machine.write(f"{_TLS}/{stem}.nochain.crt", pairs[stem].certificate)
    for name in ("service.key", "service.current.key"):
        machine.write(f"{_TLS}/{name}", keys.service_key, 0o600)
    for name in ("admin", "supervisor", "controller", "scheduler"):
        text = _kubeconfig(6443, _TLS + "/server-ca.crt", f"{_TLS}/client-{name}.crt", f"{_TLS}/client-{name}.key")
        machine.write(f"{DATA}/server/cred/{name}.kubeconfig", text, 0o600)
    machine.write(KUBECONFIG, _kubeconfig(6443, encode(keys.server.pair.certificate), encode(admin.certificate), encode(admin.key), "-data"), 0o600)

    machine.write(DATA + "/server/cred/passwd", f"{keys.password},node,node,k3s:agent\n{keys.password},server,server,k3s:server\n", 0o600)
    machine.write(DATA + "/server/token", keys.token + "\n", 0o600)
    for name in ("node-token", "agent-token"):
        machine.path(f"{DATA}/server/{name}").symlink_to(DATA + "/server/token")


def _install_server(machine: Machine, etcd: bool) -> None:
    machine.path(DATA + "/server/db").mkdir()
    if etcd:
        machine.write(DATA + "/server/db/etcd/name", machine.name, 0o600)
        machine.path(DATA + "/server/db/etcd").chmod(0o700)
    else:
        with closing(sqlite3.connect(machine.path(DATA + "/server/db/state.db"))) as database:
            database.execute("CREATE TABLE kine (id INTEGER PRIMARY KEY AUTOINCREMENT, name INTEGER, created INTEGER, deleted INTEGER, "
                             "create_revision INTEGER, prev_revision INTEGER, lease INTEGER, value BLOB, old_value BLOB)")
    for name, objects in k3s_packaged.MANIFESTS.items():
        machine.write(f"{DATA}/server/manifests/{name}", "---\n".join(json.dumps(item, indent=2) + "\n" for item in objects), 0o600)
    for chart in k3s_packaged.CHARTS:
        machine.write(f"{DATA}/server/{k3s_packaged.chart_path(chart)}", k3s_packaged.chart_archive(chart), 0o600)
    machine.path(DATA + "/server").chmod(0o700)


def install(machine: Machine, machines: Sequence[Machine], keys: Keys, etcd: bool) -> None:
    servers = [other for other in machines if other.is_server]
    _install_programs(machine)
    _install_service(machine, servers[0], keys, etcd)
    _install_node(machine, servers, keys)
    if machine.is_server:
        _install_credentials(machine, servers, keys)
        _install_server(machine, etcd)
    settings = {
        "NAME": machine.name, "ADDRESS": machine.address, "POD_NETWORK": machine.pod_network, "MAC": machine.flannel_mac,
        "PEERS": " ".join(f"{other.address},{other.pod_network},{other.flannel_mac}" for other in machines if other is not machine),
        "ETCD_MEMBERS": ",".join(f"{server.name}=https://{server.address}:2380" for server in servers) if etcd else "",
        "LEADER_ELECT": "true" if len(servers) > 1 else "false",
    }
    machine.write("/opt/stand-in/settings", "".join(f"{name}='{value}'\n" for name, value in settings.items()))
    _write_json(machine, "/opt/stand-in/node.json", k3s_packaged.node(machine))
