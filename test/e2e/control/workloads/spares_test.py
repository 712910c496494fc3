#!/usr/bin/env python3
"""A spare node is drained and powers off when it is not needed, and real magic packets wake it."""
import json
import re
import socket

from lib import Lan, check, done, sh
from lib.os_host import PLANS
from lib.wake_host import WAKE_MAGIC, WakeHost, without_poweroff
from lib.workloads import APPS, events, ready_pods, workload

NODES, LABEL = "/api/v1/nodes/", "node-role.kubernetes.io/spare"
BUDGETS = "/apis/policy/v1/namespaces/default/poddisruptionbudgets/"
BEAT = "--node-status-update-frequency=1s"
lan = Lan()
server = lan.machine().run("server", "--node-monitor-grace-period=8s", BEAT, node=True)
spare = lan.machine("spare")
spare.set_up("agent", "--server", server.url, "--token", server.join_token(), BEAT)
host = WakeHost(spare)
host.power_on()
mac = json.loads(sh("ip", "-n", spare.net_name, "-json", "link", "show", "eth0").stdout)[0]["address"]
wire = socket.socket(socket.AF_PACKET, socket.SOCK_DGRAM | socket.SOCK_NONBLOCK, socket.htons(0x0842))


def node(name="spare"):
    return server.must("GET", NODES + name)


def status(name="spare"):
    return node(name)["metadata"]["annotations"].get("skerry.io/sleep-status", "")


def await_status(words, name="spare"):
    lan.until(f"the status of {name} has {words!r}", lambda: words in status(name))


def await_event(reason, words):
    lan.until(f"the event {reason} has {words!r}", lambda: any(words in event for event in events(server, reason)))


def annotate(annotation):
    server.kubectl("annotate", "--overwrite", "node", "spare", annotation)


def places(name):
    return sorted(pod["spec"]["nodeName"] for pod in ready_pods(server, name))


def has_packet():
    """Takes all packets that have arrived."""
    found = False
    try:
        while True:
            found |= wire.recv(512).startswith(b"\xff" * 6 + bytes.fromhex(mac.replace(":", "")) * 16)
    except BlockingIOError:
        return found


def await_packet():
    has_packet()
    lan.until("a magic packet arrives", has_packet)


def falls_asleep():
    host.power_off()
    await_status("Asleep")
    check(host.wake_options == WAKE_MAGIC, "the spare has enabled magic packets")


lan.until("both nodes are ready", lambda: server.is_ready(server) and server.is_ready(spare))
server.kubectl("cordon", server.name)
server.must("POST", APPS + "deployments", workload("web"))
server.must("POST", APPS + "daemonsets", workload("agent", replicas=None, pod={"tolerations": [{"operator": "Exists"}]}))
server.must("POST", APPS + "deployments", workload("batch", replicas=0, pod={"nodeSelector": {"kubernetes.io/hostname": "spare"}}))
server.must("POST", BUDGETS, {"metadata": {"name": "web"}, "spec": {"minAvailable": 1, "selector": {"matchLabels": {"app": "web"}}}})
lan.until("the spare runs pods", lambda: places("web") == ["spare"] and len(places("agent")) == 2)
server.kubectl("uncordon", server.name)

certificate = server.join("other")[2]
for metadata, expected in (({"labels": {LABEL: "true"}}, 403), ({"annotations": {"skerry.io/sleep": "{}"}}, 403), ({}, 201)):
    code, answer = server.call("POST", NODES + "?dryRun=All", {"metadata": {"name": "other", **metadata}}, cert=certificate)
    check(code == expected, f"a node that registers with {metadata} gets {expected}: {answer.get('message')}")

# What keeps a spare awake.
annotate("skerry.io/sleep-after=soon")
server.kubectl("label", "node", "spare", server.name, LABEL + "=true")
await_event("InvalidSpare", "skerry.io/sleep-after")
await_status("it is a server", server.name)
annotate("skerry.io/sleep-after=1s")
await_status("the disruption budget default/web")
lan.nft(f'add chain bridge cuts wake {{ type filter hook forward priority 1; }}; add rule bridge cuts wake oifname "{spare.plug}" ether type 0x0842 drop')
server.must("DELETE", BUDGETS + "web")
await_packet()
await_packet()
check(not events(server, "SpareDraining"), "a spare that no magic packet reaches is not drained")
host.inhibitor.touch()
lan.nft("flush chain bridge cuts wake")
await_event("SpareSleepFailed", "inhibited")
host.inhibitor.unlink()

falls_asleep()
lan.until("its pods have left", lambda: places("web") == places("agent") == [server.name])
server.kubectl("set", "env", "daemonset/agent", "VERSION=2")
server.kubectl("rollout", "status", "daemonset/agent", "--timeout=100s")
server.kill()
server.start()
lan.until("its heartbeats are missed", lambda: not server.is_ready(spare))
report = server.skerry("status").stdout
check("1 asleep" in report and "Node spare" not in report, f"a sleeping node is no fault: {report}")
check("NotReady,Asleep" in server.kubectl("get", "node", "spare"), "kubectl shows that it sleeps")
token = server.skerry("replace", "token", "spare").stdout.strip()
newcomer = lan.machine("newcomer")
newcomer.set_up("agent", "--server", server.url, "--token", token, "--replace", "spare")
newcomer.argv = [*without_poweroff(), *(word.replace("newcomer", "spare") for word in newcomer.argv)]
newcomer.start()
remedy = lan.until("it is not replaced", lambda: re.search("is a spare that sleeps.*`kubectl (.*)`", newcomer.tail()))[1]
newcomer.lose_power()

# What wakes it.
server.kubectl("scale", "deployment/batch", "--replicas=1")
await_status("Waking: the pod default/batch-")
await_packet()
server.must("POST", PLANS, {"apiVersion": "skerry.io/v1", "kind": "UpgradePlan", "metadata": {"name": "default"},
                            "spec": {"version": "99.0.0", "nodeSelector": {"matchLabels": {"kubernetes.io/hostname": "spare"}}}})
await_status("Waking: it has an upgrade")
plan = lan.until("the plan has a status", lambda: server.must("GET", PLANS + "/default").get("status"))
check(plan["upgraded"] == 0 and plan["message"] == "spare is asleep", f"it does not count as upgraded: {plan}")
server.must("DELETE", PLANS + "/default")
await_status("Waking: the pod default/batch-")
server.kubectl(*remedy.split())
await_status("Waking: it has cluster-autoscaler.kubernetes.io/scale-down-disabled")
annotate("cluster-autoscaler.kubernetes.io/scale-down-disabled-")
host.power_on()
lan.until("the pending pod runs on the spare", lambda: places("batch") == ["spare"] and len(places("agent")) == 2)
await_status("fits on no other node")
server.kubectl("scale", "deployment/batch", "--replicas=0")
falls_asleep()

# The order is still in the node's mirror and on the server when somebody presses the power button.
server.kubectl("cordon", "spare")
host.power_on()
await_status("Awake: it is cordoned")
check(not host.request.exists(), "a spare that is powered on by hand ignores the old order")
check(node()["spec"]["unschedulable"], "the user's cordon is kept")
server.kubectl("uncordon", "spare")
falls_asleep()

worker = lan.machine("worker")
worker.set_up("agent", "--server", server.url, "--token", server.join_token(), BEAT)
worker.argv = [*without_poweroff(), *worker.argv]
worker.start()
lan.until("the worker is ready", lambda: server.is_ready(worker))
server.kubectl("label", "node", "worker", LABEL + "=true")
await_event("SpareCannotSleep", "worker: Awake: its interface eth0 does not support Wake-on-LAN")
server.kubectl("label", "node", "worker", LABEL + "-")
lan.until("a former spare loses its status", lambda: not status("worker"))
worker.lose_power()
await_status("Waking: node worker is unreachable")
await_packet()
annotate("skerry.io/wake-timeout=1s")
await_event("SpareWakeFailed", mac)
report = server.skerry("status")
check(report.returncode != 0 and "Node spare is a spare that did not wake" in report.stdout, f"that is a fault: {report.stdout}")
host.power_on()
await_status("Awake: node worker is unreachable")

# The server does not know why it is off, as after a restore.
lan.until("the spare has reported its card", lambda: mac in node()["metadata"]["annotations"]["skerry.io/wake-on-lan"])
has_packet()
spare.lose_power()
await_status("Unreachable: magic packets are sent to " + mac)
lan.until("a magic packet arrives", has_packet)
report = server.skerry("status").stdout
check("Node spare has been marked unreachable" in report, f"it is still a fault: {report}")
server.kubectl("cordon", "spare")
lan.until("a cordon ends the packets", lambda: "skerry.io/sleep" not in node()["metadata"]["annotations"])
done()
