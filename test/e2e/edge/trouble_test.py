#!/usr/bin/env python3
"""Random trouble for a server and two boxes: links that are cut, cut one way or lossy, kills, and power losses that drop what
was not synced.

    trouble_test.py [SECONDS [SEED]]        `make edge-chaos`: ten minutes

The seed decides what is done in which order; where in their work it hits the machines is chance.
"""
from cards import *
import random, threading

SECONDS = float(sys.argv[1]) if len(sys.argv) > 1 else 10
SEED = int(sys.argv[2]) if len(sys.argv) > 2 else secrets.randbelow(10**9)
print("seed", SEED)
dice = random.Random(SEED)
N = own_numbers()
DEPLOYMENTS = "/apis/apps/v1/namespaces/default/deployments"

lan = Lan()
lan.nft("add set bridge cuts lossy { type ifname; }; add rule bridge cuts pass ether type != arp iifname @lossy numgen random mod 100 < 30 drop;"
        "add rule bridge cuts pass ether type != arp oifname @lossy numgen random mod 100 < 30 drop")
server = CardBox(lan, "server").run("server")
boxes = [CardBox(lan, "box-%d" % n).give_image().run("agent", "--server", server.url, "--token", server.join_token()) for n in (1, 2)]
server.account_token()

# On each box a till, which counts in a volume and tells what it has synced, and a shop, of which new versions come all the time.
TILL = """n=$(cat /volume/count 2>/dev/null); echo ${n:=0} >>/out/found
while n=$((n + 1)); echo $n | dd of=/volume/count conv=notrunc,fsync 2>/dev/null && sync /volume; do echo $n >>/out/synced; sleep 0.1; done &
exec sleep %d"""


def shop(box, version):
    spec = box.pod("exec sleep %d" % (N + 100 * (boxes.index(box) + 1) + version % 100))
    return {"metadata": {"name": box.name}, "spec": {"replicas": 2, "revisionHistoryLimit": 1, "selector": {"matchLabels": {"shop": box.name}},
                                                     "template": {"metadata": {"labels": {"shop": box.name}}, "spec": spec}}}


for box in boxes:
    box.till = N + boxes.index(box)
    server.must("POST", "/api/v1/namespaces/default/persistentvolumeclaims",
                {"metadata": {"name": box.name}, "spec": {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "16Mi"}}}})
    spec = box.pod(TILL % box.till)
    spec["volumes"].append({"name": "volume", "persistentVolumeClaim": {"claimName": box.name}})
    spec["containers"][0]["volumeMounts"].append({"name": "volume", "mountPath": "/volume"})
    server.must("POST", PODS, {"metadata": {"name": "till-" + box.name}, "spec": spec})
    server.must("POST", DEPLOYMENTS, shop(box, 0))
lan.until("the tills count", lambda: all(box.told("synced") and box.till in sleepers() for box in boxes))
for box in boxes:
    box.pids = sleepers()[box.till]
for machine in lan.machines:
    machine.sync()

acknowledged, stopping = [], threading.Event()


def user():
    for number in range(1, 10**9):
        if stopping.wait(0.1):
            return
        if server.ask("POST", MAPS, {"metadata": {"name": "sale-%d" % number}}, timeout=2)[0] == 201:
            acknowledged.append("sale-%d" % number)
        if number % 10 == 0:
            box = boxes[number // 10 % 2]
            server.ask("PUT", DEPLOYMENTS + "/" + box.name, shop(box, number // 20), timeout=2)


def holds(claim, text):
    """During the trouble only what does not hold is told."""
    if not claim:
        check(False, text)
        print(lan.explain())
        done()


def heal():
    lan.heal()
    lan.nft("flush set bridge cuts lossy")


def kill(machine):
    machine.kill()
    machine.start(wait=False)


def lose_power(machine):
    synced, starts = machine.told("synced")[-1:], len(machine.told("found"))
    machine.cut_power()
    if machine is not server:
        holds(poll(lambda: machine.till not in sleepers()), "the till of %s has no power" % machine)
    machine.start(wait=False)
    if machine is server:
        return
    # Whatever its link and the server are like just now.
    holds(poll(lambda: machine.till in sleepers()), "the till of %s runs again" % machine)
    found = machine.told("found")[starts]
    holds(int(found) >= int(synced[0]), "the till of %s had synced %s, and finds %s" % (machine, synced[0], found))
    machine.pids = sleepers()[machine.till]


TROUBLES = {
    "is cut off": lan.cut,
    "is not heard": lambda m: lan.cut(m, one_way=True),
    "hears nothing": lambda m: lan.cut([other for other in lan.machines if other is not m], m, one_way=True),
    "loses packets": lambda m: lan.nft('add element bridge cuts lossy { "%s" }' % m.plug),
    "is killed": kill,
    "loses its power": lose_power,
}
writer = threading.Thread(target=user, daemon=True)
writer.start()
began, count = time.monotonic(), 0
# Each of them comes before any comes again, so that a short run has all.
while count < len(TROUBLES) or time.monotonic() < began + SECONDS:
    if count % len(TROUBLES) == 0:
        order = dice.sample(list(TROUBLES), len(TROUBLES))
    what, machine = order[count % len(TROUBLES)], dice.choice(lan.machines)
    count += 1
    if dice.random() < 0.5:
        heal()
        print("%6.1f  all links are whole" % (time.monotonic() - began))
    print("%6.1f  %s %s" % (time.monotonic() - began, machine, what), flush=True)
    TROUBLES[what](machine)
    # Mostly one thing follows the other at once; in a long run some last until the server gives a box up.
    time.sleep(dice.choice([0.05, 0.3, 1]) if dice.random() > 0.04 else min(SECONDS / 10, 70))
    holds(all(m.alive() for m in lan.machines), "no Skerry ends by itself")
    now = sleepers()
    for box in boxes:
        holds(now.get(box.till) == box.pids and len(box.pids) == 1, "the till of %s runs once, and ends only with the power" % box)
stopping.set()
writer.join()
heal()
check(True, "%d troubles: tills ran once, ended only with the power, came back and had what they had synced" % count)

server.wait_ready()
have = {item["metadata"]["name"] for item in server.must("GET", MAPS)["items"]}
check(not set(acknowledged) - have, "the server has all %d writes that it had acknowledged" % len(acknowledged))
for box in boxes:
    server.must("PUT", DEPLOYMENTS + "/" + box.name, shop(box, 99))
WANTED = {N: 1, N + 1: 1, N + 199: 2, N + 299: 2}


def agreed():
    running = {number: len(pids) for number, pids in sleepers().items() if N <= number < N + 1000}
    listed = server.must("GET", PODS)["items"]
    ready = [p for p in listed if any(c["type"] == "Ready" and c["status"] == "True" for c in p["status"].get("conditions", []))]
    return running == WANTED and len(listed) == len(ready) == 6 and all(map(server.is_ready, boxes))


require("the boxes run the last version and nothing else, and the server knows it", agreed, 300, lambda: server.explain() + lan.explain())
for box in boxes:
    check(poll(lambda: server.must("GET", PODS + "/till-" + box.name)["status"]["containerStatuses"][0]["containerID"].split("/")[-1]
               in open("/proc/%d/cgroup" % box.pids[0]).read()), "it names the container that runs the till of %s" % box)
harm = [line for m in lan.machines for line in m.said().splitlines() if ": moved to " in line or "is damaged:" in line]
# A box may have heard the server in the moment by which that outlives its card (cards.py). Lasting damage is in the server's own log.
harm = [line for line in harm if server.data not in line or line in server.said()]
check(not harm, "no power loss has damaged a mirror, the store or an image " + " ".join(harm))
done()
