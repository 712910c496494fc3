#!/usr/bin/env python3
"""`skerry backup` is killed at its steps. A restore completes when it is run again, and no pod gets a part of a volume."""
import base64
import glob
import gzip
import os
import re
import signal
import subprocess
import tarfile
import time
from pathlib import Path

from lib import SKERRY, check, check_memory, done, sh
from lib.interruptions import interrupt, steps_of
from e2e.storage.volumes.disks import CLAIMS, PODS, Machine, of_claim

s = Machine()
BACKUPS = s.dir + "/backups"
FILE = BACKUPS + "/shop.tar.gz"
DIGEST = "cd /v; md5sum * | md5sum"
os.mkdir(BACKUPS)


def command(*words):
    return [SKERRY, "backup", *words, "--config", "/dev/null", "--kubeconfig", s.kubeconfig]


def get(ns, path):
    code, found = s.admin("GET", f"/api/v1/namespaces/{ns}/{path}")
    return found if code == 200 else {}


def start_reader(ns):
    """A pod that prints the digest of the volume as soon as it gets it."""
    s.must("POST", f"/api/v1/namespaces/{ns}/pods", {"metadata": {"name": "reader"}, "spec": {
        "restartPolicy": "Never", "automountServiceAccountToken": False, "volumes": [{"name": "v", **of_claim("data")}],
        "containers": [{"name": "c", "image": "skerry.local/busybox:1", "command": ["sh", "-c", DIGEST], "volumeMounts": [{"name": "v", "mountPath": "/v"}]}]}})


def reader_output(ns):
    s.until("the pod has read the volume", lambda: get(ns, "pods/reader")["status"]["phase"] == "Succeeded")
    return s.kubectl("logs", "-n", ns, "reader").strip()


def check_completes(ns, what):
    again = sh(*command("restore", FILE, "-n", ns), check=False)
    check(again.returncode == 0, f"{what}: a second run succeeds {again.stderr}")
    if not get(ns, "pods/reader"):
        start_reader(ns)
    check(reader_output(ns) == digest, "the pod has all files")
    owners = get(ns, "secrets/pin")["metadata"].get("ownerReferences", [])
    check([owner["uid"] for owner in owners] == [get(ns, "configmaps/owner")["metadata"]["uid"]], "an object has its owner")
    check(get(ns, "serviceaccounts/default")["metadata"].get("labels") == {"changed": "yes"}, "the default ServiceAccount is restored")
    left = str([get(ns, ""), get(ns, "secrets"), get(ns, "persistentvolumeclaims"), get(ns, "pods")])
    check(not re.search("'skerry.io/(restoring|restore-pending)'", left), "no marker or holder is left")


s.claim("data", "32Mi")
s.pod("writer", of_claim("data"))
digest = s.run("writer", "for i in $(seq 12); do head -c 500000 /dev/urandom >/v/$i; done; " + DIGEST)
s.delete(PODS + "writer")
owner = s.must("POST", "/api/v1/namespaces/default/configmaps", {"metadata": {"name": "owner"}})["metadata"]
s.must("POST", "/api/v1/namespaces/default/secrets", {"metadata": {"name": "pin", "ownerReferences": [
    {"apiVersion": "v1", "kind": "ConfigMap", "name": "owner", "uid": owner["uid"]}]}})
s.patch("/api/v1/namespaces/default/serviceaccounts/default", {"metadata": {"labels": {"changed": "yes"}}})

print("create is killed")
create = command("create", "default", FILE)
steps = steps_of(create, under=BACKUPS, calls=("fsync", "linkat"))
os.rename(FILE, s.dir + "/whole")
for step in steps[:2]:
    check(interrupt(create, step).returncode != 0 and not os.listdir(BACKUPS), f"before {step.call}, it leaves no file")
os.rename(s.dir + "/whole", FILE)
for pod in s.must("GET", PODS[:-1])["items"]:
    s.delete(PODS + pod["metadata"]["name"])

print("restore is killed")
# Each state is reached by one step of the restore. The command runs in short slices, so that it stops soon after that step.
STATES = {
    "namespace": lambda ns: get(ns, ""),
    "claim": lambda ns: get(ns, "persistentvolumeclaims/data"),
    "half": lambda ns: glob.glob(f"{s.dir}/data/storage/*_{ns}_data/*"),
    "filled": lambda ns: glob.glob(f"{s.dir}/data/storage/*_{ns}_data.restored"),
    "released": lambda ns: "restored-from" in str(get(ns, "persistentvolumeclaims/data")),
    "ownerless": lambda ns: get(ns, "secrets/pin"),
}
for ns, reached in STATES.items():
    process = subprocess.Popen(command("restore", FILE, "-n", ns), stdout=subprocess.DEVNULL)
    while process.poll() is None:
        process.send_signal(signal.SIGSTOP)
        if reached(ns):
            break
        process.send_signal(signal.SIGCONT)
        time.sleep(0.002)
    process.kill()
    process.wait()
    if "'skerry.io/restoring'" in str(get(ns, "persistentvolumeclaims/data")):
        s.until("the claim reports the unfinished restore", lambda: "run it again" in str(get(ns, "persistentvolumeclaims/data")["status"]))
        s.until("pods can be created", lambda: get(ns, "serviceaccounts/default"))
        start_reader(ns)
        s.until("a pod waits", lambda: "its restore has not finished" in str(get(ns, "pods/reader")["status"]))
    check_completes(ns, "killed at " + ns)
check_completes("half", "after a complete restore")

print("the backup is cut short")
plain = gzip.decompress(Path(FILE).read_bytes())
Path(s.dir, "cut.tar.gz").write_bytes(gzip.compress(plain[:len(plain) // 2], 1))
s.namespace("cut")
s.must("POST", "/api/v1/namespaces/cut/persistentvolumeclaims", {"metadata": {"name": "data"}, "spec": {
    "accessModes": ["ReadWriteOncePod"], "resources": {"requests": {"storage": "32Mi"}}}})
s.until("pods can be created", lambda: get("cut", "serviceaccounts/default"))
check(sh(*command("restore", s.dir + "/cut.tar.gz", "-n", "cut"), check=False).returncode != 0, "the restore fails")
s.kubectl("annotate", "-n", "cut", "pvc", "data", "skerry.io/restoring-")
start_reader("cut")
s.until("the node itself knows that the volume is half restored", lambda: "RestoreIncomplete" in str(get("cut", "persistentvolumeclaims/data")["status"]))
check(sh(*command("restore", FILE, "-n", "cut"), check=False).returncode == 0 and reader_output("cut") == digest, "a whole backup completes it")

refused = sh(*command("restore", FILE), check=False)
check(refused.returncode != 0 and "not empty" in refused.stderr and "skerry.io/restoring'" not in str(s.must("GET", CLAIMS + "data")),
      "a volume with other data is neither overwritten nor blocked")

print("create streams")


def peak_mb(ns):
    """Runs the command under a small parent, because a child's peak includes the process that it was forked from."""
    measure = "import resource, subprocess, sys; subprocess.run(sys.argv[1:], check=True); print(resource.getrusage(resource.RUSAGE_CHILDREN).ru_maxrss)"
    return int(sh("python3", "-c", measure, *command("create", ns, f"{BACKUPS}/{ns}.tar.gz")).stdout.split()[-1]) >> 10


s.namespace("small")
s.namespace("large")
for number in range(48):
    s.must("POST", "/api/v1/namespaces/large/configmaps", {"metadata": {"name": f"c{number}"}, "data": {"text": base64.b64encode(os.urandom(48)).decode() * 8000}})
growth = peak_mb("large") - peak_mb("small")
check_memory(growth < 24, f"24 MB of objects take {growth} MB more memory than none")
with tarfile.open(BACKUPS + "/large.tar.gz") as archive:
    check(len(re.findall(rb'"name":"c\d+"', archive.extractfile("backup.json").read())) == 48, "and all are in the backup")
done()
