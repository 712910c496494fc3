#!/usr/bin/env python3
"""No helper process can read the cluster's keys, and each is restarted if its broker is killed (docs/operate/security.md)."""
import atexit
import base64
import io
import os
import signal
import subprocess
import tarfile
from pathlib import Path

from lib import SANITIZED, SKERRY, Lan, check, done, own_mounts, sh, skip, synchronous
from lib.replacing import run_in, start_pod

IPC_LOCK_AND_SYS_RESOURCE = 1 << 14 | 1 << 24


def status_of(pid):
    try:
        return {line.split(":")[0]: line.split()[1:] for line in Path(f"/proc/{pid}/status").read_text().splitlines()}
    except OSError:
        return {}


def confined_child(parent, command):
    """The seccomp filter is the last step."""
    pids = sh("pgrep", "-P", str(parent), "-f", f"^[^ ]* {command} ", check=False).stdout.split()
    return next((int(pid) for pid in pids if status_of(pid).get("NoNewPrivs") == ["1"] and status_of(pid).get("Seccomp") == ["2"]), None)


def endless_chart():
    files = {"Chart.yaml": b"{apiVersion: v2, name: spin, version: 1.0.0}",
             "templates/a.yaml": b"{{$text := repeat 1000000 `x`}}{{range until 100000}}{{$_ := sha256sum $text}}{{end}}"}
    archive = io.BytesIO()
    with tarfile.open(fileobj=archive, mode="w:gz") as tar:
        for name, text in files.items():
            entry = tarfile.TarInfo("spin/" + name)
            entry.size = len(text)
            tar.addfile(entry, io.BytesIO(text))
    return base64.b64encode(archive.getvalue()).decode()


def check_helper(parent, command, capabilities=0):
    pid = lan.until(f"{command} runs with a seccomp filter", lambda: confined_child(parent, command))
    os.kill(pid, signal.SIGSTOP)
    status = status_of(pid)
    check("0" not in status["Uid"] + status["Gid"] + status["Groups"] and status["Uid"][0] not in users, f"as its own user: {status['Uid']}")
    users.add(status["Uid"][0])
    check(all(int(status[kind][0], 16) & ~capabilities == 0 for kind in ("CapPrm", "CapEff", "CapBnd")), "without other capabilities")
    check(key.exists() and not any(os.path.exists(f"/proc/{pid}/{start}{key}") for start in ("root", "cwd")), "the keys are not in its view")
    opened = sh("find", f"/proc/{pid}/fd", "-printf", "%l ", check=False).stdout
    check("socket:" in opened and f"{server.data}/server" not in opened, "and none of them is open")
    os.kill(pid, signal.SIGCONT)
    return pid


if SANITIZED:
    skip("a sanitizer needs /proc, so its build has no sandbox")
synchronous.require_kernel()
own_mounts()
lan = Lan()
server = lan.machine("server").run("server", node=True)
lan.agent(server)
key, users = Path(server.data, "server/tls/server-ca.key"), set()
lan.until("both nodes are ready", lambda: all(map(server.is_ready, lan.machines)))
server.kubectl("create", "ingress", "till", "--rule=till.test/*=web:80")
server.must("POST", synchronous.CLAIMS, synchronous.claim("data"))
start_pod(server, "db", "true", {"kubernetes.io/hostname": "server"}, claim="data")
lan.until("a pod writes to a synchronous volume", lambda: run_in(server, "db", "echo row | tee /data/rows; sync"))

for command, capabilities in ("dns", 0), ("ingress-proxy", 0), ("__replicate", IPC_LOCK_AND_SYS_RESOURCE):
    helper = check_helper(server.process.pid, command, capabilities)
    os.kill(int(sh("pgrep", "-P", str(helper), "-x", "skerry-broker").stdout), signal.SIGKILL)
    lan.until("it is restarted after its broker was killed", lambda c=command, old=helper: confined_child(server.process.pid, c) not in (None, old))
lan.until("the pod has its data again", lambda: "row" in (run_in(server, "db", "cat /data/rows") or "").split())

witness = subprocess.Popen([SKERRY, "witness", "--data-dir", server.dir + "/witness"], stderr=subprocess.DEVNULL)
atexit.register(witness.kill)
broker = int(sh("pgrep", "-P", str(check_helper(os.getpid(), "witness"))).stdout)
witness.kill()
lan.until("a broker exits with its helper", lambda: status_of(broker).get("State", "Z")[0] == "Z")

server.must("POST", "/apis/helm.cattle.io/v1/namespaces/kube-system/helmcharts", {
    "apiVersion": "helm.cattle.io/v1", "kind": "HelmChart", "metadata": {"name": "spin"}, "spec": {"chartContent": endless_chart()}})
check_helper(server.process.pid, "__render")

ANNOTATION = r"jsonpath={.items[*].metadata.annotations.skerry\.io/apparmor-default}"
check(server.kubectl("get", "nodes", "-o", ANNOTATION) == "true true", "the nodes of a new cluster use the default AppArmor profile")
done()
