#!/usr/bin/env python3
"""A datastore snapshot from before a swap of volumes does not silently put pods back on the old ones."""
import hmac
import re
import shlex

from e2e.storage.volumes.disks import AS_CONTROLLER, CLAIMS, PODS, VOLUMES, Machine, of_claim, until
from lib import SKERRY, check, done, sh, synchronous, temp_dir

SCHEDULES = "/apis/skerry.io/v1/namespaces/default/backupschedules"
NIGHTLY = SCHEDULES + "/nightly"
NAMES = "local", "mirrored"
synchronous.require_kernel()
s = Machine("--backup-dir", temp_dir(), "--s3-passphrase", "sesame")


def status():
    return s.must("GET", NIGHTLY).get("status", {})


def volume(claim):
    return s.must("GET", CLAIMS + claim)["spec"]["volumeName"]


def warning(claim):
    return next((c["message"] for c in s.must("GET", CLAIMS + claim)["status"].get("conditions", []) if c["type"] == "VolumeSuperseded"), "")


def report(node, generation, key_of):
    """Registers a node that reports a newer volume for each claim, and waits until this node has recorded that."""
    reports = {}
    for name in NAMES:
        text = f"{s.must('GET', CLAIMS + name)['metadata']['uid']}/{generation}"
        proof = hmac.new(key_of(name).encode(), f"pvc-{node}-{name}/{text}/{node}".encode(), "sha256").hexdigest()[:32]
        reports[f"swapped-volume.skerry.io/pvc-{node}-{name}"] = f"{text}.{proof}"
    s.must("POST", "/api/v1/nodes", {"metadata": {"name": node, "annotations": reports}})
    until("this node knows of them", lambda: set(reports) <= set(s.must("GET", "/api/v1/nodes/" + s.name)["metadata"]["annotations"]))


def start_pods():
    for name in NAMES:
        if s.gone(PODS + name):
            s.pod(name, of_claim(name), terminationGracePeriodSeconds=1)


def rows(then):
    start_pods()
    found = {s.run(name, f"cat /v/rows; echo {then} >/v/rows; sync -f /v") for name in NAMES}
    s.delete(*(PODS + name for name in NAMES))
    return found


s.claim("local", "16Mi")
s.must("POST", synchronous.CLAIMS, synchronous.claim("mirrored", size="16Mi"))
rows("old")
s.kubectl("annotate", "pv", volume("local"), "skerry.io/replicated=true")
until("schedules are served", lambda: s.admin("GET", SCHEDULES)[0] == 200)
s.must("POST", SCHEDULES, {"apiVersion": "skerry.io/v1", "kind": "BackupSchedule", "metadata": {"name": "nightly"}, "spec": {"schedule": "@every 24h", "suspend": True}})
until("it is idle", lambda: status().get("state") == "Suspended")
s.patch(NIGHTLY + "/status", {"status": {"lastScheduleTime": "2020-01-01T00:00:00Z"}})
s.patch(NIGHTLY, {"spec": {"suspend": False}})
backup, = until("a backup is made", lambda: status().get("backups"))
sh(SKERRY, "snapshot", "save", "before", "--config", "/dev/null", *s.own)
old = [volume(name) for name in NAMES]
s.patch(NIGHTLY, {"metadata": {"annotations": {"skerry.io/restore": backup}}})
until("it is restored", lambda: status().get("handledRestore") == backup)
rows("new")
new = {name: volume(name) for name in NAMES}
check(s.must("GET", VOLUMES + new["local"])["metadata"]["annotations"].get("skerry.io/replicated") == "true", "a fresh volume stays replicated")

s.stop()
sh(SKERRY, "snapshot", "restore", "before", "--config", "/dev/null", *s.own)
s.start()
start_pods()
remedies = []
for name in NAMES:
    s.until(f"pod {name} waits", lambda name=name: new[name] in str(s.must("GET", PODS + name)["status"]))
    remedies.append(re.findall("`kubectl (.*?)`", until("its claim says why", lambda name=name: warning(name))))
check("newer volume" in sh(SKERRY, "status", "--timeout", "30s", *s.own, check=False).stdout, "skerry status reports it")

s.kubectl(*shlex.split(remedies[0][0].replace(new[NAMES[0]], new[NAMES[0]][:-1])))
until("a mistyped volume is refused", lambda: s.told(NAMES[0], "FailedBinding", "no node reports a volume"))
for _, keep_older in remedies:
    s.kubectl(*shlex.split(keep_older))
check(rows("old") == {"old"} and not any(map(warning, NAMES)), "one printed command continues with the older data")
for use_newer, _ in remedies:
    s.kubectl(*shlex.split(use_newer))
until("the claims change", lambda: all(volume(name) == new[name] and s.must("GET", CLAIMS + name)["status"]["phase"] == "Bound" for name in NAMES))
check(rows("newer") == {"new"} and not any(map(warning, NAMES)), "the other brings the newer data back, even after that")
check({s.must("GET", VOLUMES + name)["spec"]["persistentVolumeReclaimPolicy"] for name in old} == {"Retain"}, "and retains the older")

report("stranger", 9900000000, lambda name: s.must("GET", CLAIMS + name)["metadata"]["uid"])
check(rows("newer") == {"newer"} and not any(map(warning, NAMES)), "a node that could never read the volumes stops no pod")

print("another node has newer volumes, and connects while the pods run")
start_pods()
for name in NAMES:
    s.run(name, "true")
report("other", 9000000000, lambda name: s.must("GET", VOLUMES + volume(name))["metadata"]["annotations"]["skerry.io/volume-origin"])
for name in NAMES:
    s.until(f"pod {name} is stopped", lambda name=name: "running" not in s.must("GET", PODS + name)["status"]["containerStatuses"][0]["state"])
s.stop()
sh(SKERRY, "snapshot", "restore", "before", "--config", "/dev/null", *s.own)
s.start()
s.until("the claims wait after a restore although that node is off", lambda: all("on node other" in warning(name) for name in NAMES))

print("a snapshot has a deletion that was under way")
s.must("POST", "/api/v1/nodes", {"metadata": {"name": "off"}})
s.must("POST", VOLUMES[:-1], {"metadata": {"name": "pvc-gone", "annotations": {"skerry.io/local-path-node": "off", "pv.kubernetes.io/provisioned-by": "rancher.io/local-path"}},
                              "spec": s.must("GET", VOLUMES + old[0])["spec"] | {
    "local": {"path": "/absent/pvc-gone_default_gone"}, "claimRef": {"namespace": "default", "name": "gone", "uid": "gone"}}}, headers=AS_CONTROLLER)
until("the volume awaits its node", lambda: s.must("GET", VOLUMES + "pvc-gone")["status"]["phase"] == "Released")
sh(SKERRY, "snapshot", "save", "busy", "--config", "/dev/null", *s.own)
s.stop()
sh(SKERRY, "snapshot", "restore", "busy", "--config", "/dev/null", *s.own)
s.start()
check(s.must("GET", VOLUMES + "pvc-gone")["spec"]["persistentVolumeReclaimPolicy"] == "Retain", "the deletion is not repeated")
done()
