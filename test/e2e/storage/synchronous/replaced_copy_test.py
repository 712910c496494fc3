#!/usr/bin/env python3
"""A copy that a spare node has replaced is offered, and restores redundancy, when the other copies are lost."""
import json
import os
import re
import shlex

from lib import check, done, ledger, synchronous
from two_copies import TwoCopies

site = TwoCopies(parameters={"copies": "2", "replaceAfter": "2s"})
api, db, until = site.api, site.db, site.until


def write(text):
    until(f"the pod writes {text}", lambda: site.in_pod(f"echo {text} | dd of=/data/account conv=fsync 2>/dev/null && echo done") == "done")


def join(machine):
    return machine.run("agent", "--server", api.url, "--token", api.join_token(), "--images-dir", ledger.image_dir())


def replace_with(name):
    replaced.lose_power()
    spare = join(site.lan.machine(name))
    until(f"{name} replaces the copy", lambda: synchronous.in_sync(api, db.claim) == {primary.name, name})
    return spare


def lose(*machines):
    for machine in machines:
        machine.lose_power()
    api.kubectl("delete", "node", *(machine.name for machine in machines))


def report_of(machine):
    annotations = api.must("GET", "/api/v1/persistentvolumes/" + synchronous.volume_of(api, db.claim))["metadata"]["annotations"]
    return json.loads(annotations["skerry.io/copy-reports"]).get(machine.name, {})


def remedy():
    conditions = api.must("GET", f"{synchronous.CLAIMS}/{db.claim}")["status"].get("conditions", [])
    return re.search(rf"stale copy on node {replaced.name}: `kubectl (.*?)`", " ".join(one.get("message", "") for one in conditions))


write("balance=1")
primary, replaced = site.whole()
lose(replace_with("till-3"))
write("balance=2")
replaced.start()
until("without a spare node, the replaced copy catches up", lambda: synchronous.in_sync(api, db.claim) == {primary.name, replaced.name})

replaced.lose_power()
spare = site.lan.machine("till-4")
site.lan.cut([spare], [primary])
join(spare)
until("a spare node that cannot be filled yet replaces it", lambda: len(synchronous.record(api, db.claim)["copies"]) == 3)
replaced.start()
answers = until("the primary confirms the replaced copy's writes", lambda: report_of(primary).get("hasWrites"))
replaced.lose_power()
site.lan.heal()
until("the new copy fills", lambda: synchronous.in_sync(api, db.claim) == {primary.name, spare.name})
for machine in primary, spare:
    machine.kill()
for machine in primary, spare:
    machine.lose_power()
question = report_of(replaced)["lastWrite"]
replaced.start()
until("after a power cut, only the replaced copy returns", lambda: report_of(replaced).get("lastWrite") != question)
image = synchronous.copy_directory(replaced, synchronous.volume_of(api, db.claim)) + "/data.img"
check(all(answers.values()) and os.path.exists(image), "the old confirmation does not delete it")
lose(spare, primary)
api.kubectl(*shlex.split(until("the remedy offers the replaced copy", remedy)[1]))
check(until("the pod runs again", lambda: site.in_pod("cat /data/account")) == "balance=2", "it has that copy's data")
done()
