"""Helpers of the tests that replace failed machines."""
from servers import *


def refused(machine, what, message, kind, *flags):
    """The machine exits with an error that contains `message`."""
    open(machine.log, "w").close()
    machine.run(kind, *flags, wait=False, node=True)
    poll(lambda: not machine.alive())
    check(not machine.alive() and machine.process.returncode != 0 and message in machine.tail(), "%s: %s" % (what, machine.tail(250).splitlines()[-1:]))


def retires(machine):
    machine.lan.until(machine.name + " exits because it was replaced", lambda: not machine.alive() and "this host was replaced" in machine.tail(400))
    check(len(sh(*machine.inside, SKERRY, "ps", *machine.own, check=False).stdout.splitlines()) <= 1, "and runs no pod")
    open(machine.log, "w").close()


def wipe(machine):
    machine.lose_power()
    os.rename(machine.data, machine.data + "-failed")
    os.mkdir(machine.data)


def addresses(server):
    """Of the members, by name."""
    code, answer = server.ask("GET", "/v1-skerry/members")
    return {member["name"]: member["address"].split(":")[0] for member in answer["members"]} if code == 200 else {}


def start_pod(server, name, script, selector, claim=None):
    container = {"name": "main", "image": "skerry.local/busybox:1", "command": ["sh", "-c", script + "; exec sleep 9999"]}
    spec = {"containers": [container], "nodeSelector": selector, "terminationGracePeriodSeconds": 0}
    if claim:
        container["volumeMounts"] = [{"name": claim, "mountPath": "/" + claim}]
        spec["volumes"] = [{"name": claim, "persistentVolumeClaim": {"claimName": claim}}]
    server.lan.until("pod %s is created" % name, lambda: server.ask("POST", PODS, {"metadata": {"name": name}, "spec": spec})[0] in (201, 409))


def run_in(machine, pod, script):
    """Returns what it prints, or None if it fails."""
    ran = sh(*machine.inside, SKERRY, "exec", *machine.own, pod, "--", "sh", "-c", script, check=False, timeout=120)
    return ran.stdout.strip() if ran.returncode == 0 else None
