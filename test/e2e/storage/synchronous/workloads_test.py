#!/usr/bin/env python3
"""Deployments on synchronous volumes, on two servers with a witness and an agent: pods that share a claim through a
restart of the volume, an update, a drain and the loss of a server, and a pod with two claims of which one hangs."""
import os
import signal

from lib import SKERRY, Lan, check, done, failover, own_mounts, power, synchronous

synchronous.require_kernel()
own_mounts()
DEPLOYMENTS = "/apis/apps/v1/namespaces/default/deployments"
lan = Lan()
servers = lan.servers(2, node=True)
api = servers[0]
machines = [*servers, lan.agent(api)]
witness = lan.machine("witness")
witness.argv = [*witness.inside, SKERRY, "witness", "--data-dir", witness.data]
witness.start(wait=False)
secret = lan.until("the witness has a token", lambda: witness.skerry("witness", "token").stdout.strip())
lan.until("it is added", lambda: api.skerry("member", "add-witness", witness.host, "--witness-token", secret).returncode == 0)
lan.until("all nodes are ready", lambda: all(api.is_ready(machine) for machine in machines))
api.must("POST", "/apis/storage.k8s.io/v1/storageclasses", {
    "metadata": {"name": "two"}, "provisioner": "synchronous.skerry.io", "volumeBindingMode": "WaitForFirstConsumer",
    "parameters": {"copies": "2"}})


def deploy(name, replicas, mounts, script, **spec):
    """Each volume in `mounts` gets a claim of its name."""
    claims = sorted({mount["name"] for mount in mounts})
    for claim in claims:
        api.must("POST", synchronous.CLAIMS, synchronous.claim(claim, "two"))
    container = {"name": "c", "image": "skerry.local/busybox:1", "imagePullPolicy": "Never", "command": ["sh", "-c", script],
                 "volumeMounts": mounts}
    spec |= {"terminationGracePeriodSeconds": 1, "containers": [container],
             "volumes": [{"name": claim, "persistentVolumeClaim": {"claimName": claim}} for claim in claims]}
    api.must("POST", DEPLOYMENTS, {"metadata": {"name": name}, "spec": {
        "replicas": replicas, "selector": {"matchLabels": {"app": name}}, "template": {"metadata": {"labels": {"app": name}}, "spec": spec}}})


def running(app):
    """The node of each running pod, by the pod's name."""
    code, found = api.ask("GET", "/api/v1/namespaces/default/pods?labelSelector=app%3D" + app, timeout=3)
    return {pod["metadata"]["name"]: pod["spec"]["nodeName"] for pod in (found["items"] if code == 200 else []) if pod["status"]["phase"] == "Running"}


def run(pod, script):
    return api.kubectl("exec", pod, "--", "sh", "-c", script).strip()


def whole(*claims):
    lan.until("all copies are in sync", lambda: all(len(synchronous.in_sync(api, claim)) == 2 for claim in claims))


def shared_on(text, machine):
    lan.until(text, lambda: list(running("web").values()) == [machine.name] * 2 and all(
        run(pod, "touch /sub/new && cat /sub/file /all/sub/file").split() == ["kept"] * 2 for pod in running("web")))


# ---- A pod with two claims.
deploy("pair", 1, [{"name": claim, "mountPath": "/" + claim} for claim in ("data", "log")],
       "while sleep 0.2; do for file in /data/n /log/n; do echo >>$file; sync $file; done; done")
lan.until("the pod with two claims runs", lambda: running("pair"))
whole("data", "log")
hosts = synchronous.in_sync(api, "data")
check(hosts == synchronous.in_sync(api, "log"), "both claims have their copies on the same nodes")

hung = synchronous.primary(api, "data", machines)
process = synchronous.copy_process(hung, synchronous.volume_of(api, "data"))
os.kill(process, signal.SIGSTOP)
lan.until("the pod moves while the process of one volume hangs", lambda: set(running("pair").values()) == hosts - {hung.name})
lan.until("the claim names the cause", lambda: hung.name + " Failed (the process of its copy does not answer" in api.kubectl("describe", "pvc", "data"))
os.kill(process, signal.SIGCONT)
whole("data", "log")
api.must("DELETE", DEPLOYMENTS + "/pair")

# ---- Two pods with one claim, a subPath, a read-only mount and an fsGroup.
deploy("web", 2, [{"name": "shared", "mountPath": "/sub", "subPath": "sub"}, {"name": "shared", "mountPath": "/all", "readOnly": True}],
       "exec sleep 9999", securityContext={"runAsUser": 1001, "fsGroup": 1001}, nodeSelector={"node-role.kubernetes.io/control-plane": "true"})
lan.until("both pods run", lambda: len(running("web")) == 2)
whole("shared")
first = synchronous.primary(api, "shared", servers)
run(min(running("web")), "echo kept >/sub/file && sync /sub/file /sub")
shared_on("they run on one node and see the same data", first)

os.kill(synchronous.copy_process(first, synchronous.volume_of(api, "shared")), signal.SIGKILL)
shared_on("their mounts work again after the volume's process was killed", first)
check("Read-only" in run(min(running("web")), "touch /all/new || true"), "the read-only mount is still read-only")

before = running("web")
api.kubectl("rollout", "restart", "deployment/web")
lan.until("a rolling update replaces both pods", lambda: len(now := running("web")) == 2 and not now.keys() & before.keys())
whole("shared")
first = synchronous.primary(api, "shared", servers)
second = servers[first is servers[0]]
api.kubectl("drain", first.name, "--ignore-daemonsets", "--pod-selector=app=web")
shared_on("a drain moves them", second)
api.kubectl("uncordon", first.name)
whole("shared")

api = first
failover.unplug(second)
shared_on("with the witness, they survive the loss of their server", first)
power.plug_in(second)
whole("shared")
done()
