#!/usr/bin/env python3
"""A synchronous volume on two servers and an agent, with a third server that runs no pods: its life from the claim to
its deletion, through a restart of Skerry, a partition, a power cut and a crash of its process."""
import os
import signal
import time

from lib import Lan, check, done, failover, ledger, own_mounts, power, sh, synchronous

synchronous.require_kernel()
own_mounts()
lan = Lan()
images = ["--images-dir", ledger.image_dir()]
machines = [lan.machine(name) for name in ("server-1", "server-2", "agent")]
disks = {machine: power.Disk(machine, 1024) for machine in machines}
api = lan.machine("server-3").run("server", "--cluster-init")
for server in machines[:2]:
    server.run("server", *api.joining(), *images, node=True)
machines[2].run("agent", "--server", machines[0].url, "--token", api.join_token(), *images)
lan.wait_voters(api, 3)
lan.until("all nodes are ready", lambda: all(api.is_ready(machine) for machine in machines))

db = ledger.Ledger("sqlite", machines)
api.must("POST", ledger.STATEFUL_SETS, db.stateful_set())


def commits(text, on=lambda machine: True):
    since = time.monotonic()
    lan.until(text, lambda: db.last_commit_began > since and on(db.writer))


def whole():
    lan.until("all three copies are in sync", lambda: len(synchronous.in_sync(api, db.claim)) == 3)


def received(machine):
    return int(sh(*machine.inside, "cat", "/proc/net/dev").stdout.split("eth0:")[1].split()[0])


def pod():
    return api.must("GET", "/api/v1/namespaces/default/pods/" + db.pod)


commits("the database runs")
whole()
volume = synchronous.volume_of(api, db.claim)
api.kubectl("exec", db.pod, "--", "sh", "-c", "dd if=/dev/urandom of=/data/ballast bs=1M count=24 && sync")

# ---- I/O continues without Skerry.
first, before = db.writer, pod()
for machine in machines:
    machine.kill()
commits("commits continue while Skerry is stopped on all nodes")
for machine in machines:
    machine.start(wait=False)
lan.until("the nodes are back", lambda: all(machine.ask("GET", "/readyz")[0] == 200 for machine in machines[:2]))
lan.until("the pod can be reached again", lambda: "yes" in api.kubectl("exec", db.pod, "--", "echo", "yes"))
check(pod()["metadata"]["uid"] == before["metadata"]["uid"] and pod()["status"]["containerStatuses"][0]["restartCount"] == 0,
      "the pod was not restarted")

# ---- A partition: the old pod is killed before the new one starts.
old = [pid for pid in synchronous.processes(first) if synchronous.arguments(pid)[0] == "nc"]
check(old, "the pod's process is found")
lan.cut(first)
commits("the pod runs on another machine while its first is cut off", lambda machine: machine != first)
check(not [pid for pid in old if synchronous.arguments(pid)[0] == "nc"], "the old pod has been killed by then")
print("  outage: %.1f s" % db.take_longest_gap())
check(first.name not in synchronous.in_sync(api, db.claim), "the copy that is cut off is not in sync")
start = received(first)
lan.heal()
whole()
check(received(first) - start < 8 << 20, "it caught up with %d kB, far less than the volume's data" % ((received(first) - start) >> 10))

# ---- A power cut.
second = db.writer
disks[second].cut_power()
commits("the pod runs on another machine after a power cut", lambda machine: machine != second)
print("  outage: %.1f s" % db.take_longest_gap())
power.plug_in(second)
second.start()
whole()

# ---- The process of the primary crashes.
os.kill(synchronous.copy_process(db.writer, volume), signal.SIGKILL)
time.sleep(0.2)
commits("the database runs again after the volume's process was killed")
db.forget_read_errors()
whole()

# ---- A secondary dies.
secondary = next(machine for machine in machines if machine != db.writer)
before = pod()
failover.unplug(secondary)
lan.until("a secondary that is unplugged is dropped", lambda: secondary.name not in synchronous.in_sync(api, db.claim))
commits("commits continue without it")
check(pod()["status"]["containerStatuses"] == before["status"]["containerStatuses"], "the pod was not restarted for that")
power.plug_in(secondary)
whole()
problems = db.verify()
check(not problems, "all %d acknowledged commits are there: %s" % (len(db.commits), problems[:5]))
db.stop()

# ---- Expansion, which without CAP_SYS_RESOURCE needs a new pod.
api.patch(synchronous.CLAIMS + "/" + db.claim, {"spec": {"resources": {"requests": {"storage": "128Mi"}}}})
lan.until("the volume grows", lambda: api.must("GET", synchronous.VOLUMES + "/" + volume)["spec"]["capacity"]["storage"] == "128Mi")
api.kubectl("delete", "pod", db.pod)
lan.until("the claim has grown", lambda: api.must("GET", synchronous.CLAIMS + "/" + db.claim)["status"]["capacity"]["storage"] == "128Mi")
lan.until("the pod can use the new space", lambda: "fits" in api.kubectl(
    "exec", db.pod, "--", "sh", "-c", "dd if=/dev/zero of=/data/more bs=1M count=60 2>/dev/null && echo fits"))

# ---- The copies are equal, and go with the claim.
api.must("DELETE", ledger.STATEFUL_SETS + "/sqlite")
lan.until("the volume is detached", lambda: synchronous.record(api, db.claim).get("attached") is False)
whole()
files = [synchronous.copy_directory(machine, volume) + "/data.img" for machine in machines]
lan.until("the three copies are equal", lambda: len({hash(open(file, "rb").read()) for file in files}) == 1)
api.must("DELETE", synchronous.CLAIMS + "/" + db.claim)
lan.until("the volume is deleted", lambda: api.ask("GET", synchronous.VOLUMES + "/" + volume)[0] == 404)
check(not any(os.path.exists(os.path.dirname(file)) for file in files), "its data is gone")
check(not any(synchronous.copy_process(machine, volume) for machine in machines), "its processes are gone")
done()
