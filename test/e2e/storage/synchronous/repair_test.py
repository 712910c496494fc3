#!/usr/bin/env python3
"""Volumes that are fenced, damaged, unmountable or lost, and the remedies that their claims name."""
import glob
import os
import re
import shlex
import shutil
import signal

from lib import SKERRY, Lan, check, done, own_mounts, sh, synchronous

synchronous.require_kernel()
own_mounts()
lan = Lan()
api = lan.machine("one").run("server", node=True)
lan.explain = api.explain
PODS, BACKUP, TOOLS = "/api/v1/namespaces/default/pods", api.dir + "/backup.tar.gz", api.dir + "/tools"


def write(path, text):
    with open(path, "w") as file:
        file.write(text)


def replace_tool(name, script):
    """Only on the node `far`."""
    write(f"{TOOLS}/{name}", "#!/bin/sh\n" + script)
    os.chmod(f"{TOOLS}/{name}", 0o755)


os.mkdir(TOOLS)
write(TOOLS + "/mke2fs.conf", "[fs_types]\next4 = {\nfeatures = has_journal,extent,inline_data\n}\nsmall = {\ninode_ratio = 4096\n}\n")
replace_tool("mkfs.ext4", f'MKE2FS_CONFIG={TOOLS}/mke2fs.conf exec {shutil.which("mkfs.ext4")} "$@"')
os.environ["PATH"] = TOOLS + ":" + os.environ["PATH"]
far = lan.agent(api, name="two")
lan.until("both nodes are ready", lambda: api.is_ready(api) and api.is_ready(far))
api.account_token()


def pod_spec(claim):
    return {"terminationGracePeriodSeconds": 0, "volumes": [{"name": "v", "persistentVolumeClaim": {"claimName": claim}}], "containers": [
        {"name": "c", "image": "skerry.local/busybox:1", "command": ["sleep", "9999"], "volumeMounts": [{"name": "v", "mountPath": "/v"}]}]}


def run(script, pod="db-0"):
    return api.kubectl("exec", pod, "--", "sh", "-ec", script).strip()


def works(text, pod="db-0"):
    lan.until(text, lambda: run("echo >>/v/log; sync /v/log; cat /v/order", pod) == "sold")


def condition(kind, claim="data"):
    return next((c for c in api.must("GET", f"{synchronous.CLAIMS}/{claim}")["status"].get("conditions", []) if c["type"] == kind), {})


def events(reason, claim="data"):
    return [e["message"] for e in api.must("GET", "/api/v1/namespaces/default/events")["items"] if (e["reason"], e["involvedObject"]["name"]) == (reason, claim)]


def skerry(*words):
    ended = sh(*api.inside, SKERRY, *words, "--config", "/dev/null", "--data-dir", api.data, check=False, timeout=300)
    return ended.stdout + ended.stderr


def run_remedies(message):
    for command in re.findall(r"`kubectl ([^`]*)`", message):
        api.kubectl(*shlex.split(command))


def loop_device(pod="db-0"):
    return run("grep ' /v ' /proc/mounts", pod).split()[0]


def raise_error(pod="db-0"):
    write(f"/sys/fs/ext4/{os.path.basename(loop_device(pod))}/trigger_fs_error", "test")


def damage():
    """e2fsck does not reconnect a file without asking."""
    run("echo spare >/v/spare")
    primary = synchronous.primary(api, "data", [api, far])
    device, = glob.glob(primary.data + "/agent/volumes/*.device")
    for flag in "--freeze", "--unfreeze":  # This empties the journal, whose replay would undo the damage.
        sh(*primary.inside, "fsfreeze", flag, device.removesuffix(".device"))
    sh(*primary.inside, "debugfs", "-w", "-R", "unlink /spare", device)
    raise_error()
    lan.until("the claim says that it cannot be mounted", lambda: condition("FileSystemFailed").get("reason") == "MountFailed")


api.kubectl("cordon", api.name)
api.must("POST", synchronous.CLAIMS, synchronous.claim("data", size="32Mi"))
api.must("POST", synchronous.CLAIMS, synchronous.claim("local", "local-path", "16Mi"))
api.must("POST", PODS, {"metadata": {"name": "bare"}, "spec": pod_spec("local")})
api.must("POST", "/apis/apps/v1/namespaces/default/statefulsets", {"metadata": {"name": "db"}, "spec": {
    "selector": {"matchLabels": {"app": "db"}}, "template": {"metadata": {"labels": {"app": "db"}}, "spec": pod_spec("data")}}})
lan.until("the pods run", lambda: all(run("echo sold >/v/order; sync -f /v; echo ok", pod) == "ok" for pod in ("db-0", "bare")))
api.kubectl("uncordon", api.name)
volume = synchronous.volume_of(api, "data")
check("inline_data" not in sh("dumpe2fs", "-h", loop_device()).stdout, "the host's mke2fs.conf adds no feature")
check("2 volumes" in skerry("backup", "create", "default", BACKUP, "--kubeconfig", api.kubeconfig), "a backup is taken")

raise_error("bare")  # The node looks every ten seconds, so the result is checked further down.

# ---- With a back-off, the last of these would take minutes.
for _ in range(6):
    os.kill(synchronous.copy_process(far, volume), signal.SIGKILL)
    works("a fenced pod restarts")

# ---- Faults of the file system, of one node, and of all copies.
lan.until("a local-path volume is repaired", lambda: events("FileSystemError", "local") and events("FileSystemRecovered", "local"))
works("its pod restarts", "bare")
lan.until("which ends the condition", lambda: not condition("FileSystemFailed", "local"))

raise_error()
lan.until("a file system error is reported and repaired", lambda: events("FileSystemError") and events("FileSystemRecovered"))
works("the volume takes writes again")
lan.until("the claim is healthy", lambda: not condition("FileSystemFailed") and condition("Replicated")["status"] == "True")

replace_tool("e2fsck", "echo unsupported feature; exit 12")
raise_error()
lan.until("the claim names the node that cannot mount", lambda: "two Failed (it cannot be mounted" in condition("Replicated")["message"])
works("the pod moves to the other copy")
lan.until("which ends the outage", lambda: not condition("FileSystemFailed"))
os.remove(TOOLS + "/e2fsck")

damage()
status = skerry("status")
check("claim data: it cannot be mounted" in status, "skerry status says so: " + status)
check(len(synchronous.in_sync(api, "data")) == 2, "both copies stay in sync")
run_remedies(condition("FileSystemFailed")["message"])
works("the repair that the claim names works")
check(run("cat /v/lost+found/*") == "spare", "it has saved the damaged file")
copy = re.search(r"\S+\.img", lan.until("an event names the copy", lambda: events("CopiedBeforeRepair"))[0])[0]
check(sh("e2fsck", "-fn", copy, check=False).returncode == 4 and sh("debugfs", "-R", "cat /order", copy).stdout == "sold\n", "which is from before the repair")
lan.until("the condition ends", lambda: not condition("FileSystemFailed"))

# ---- A restore replaces volumes of both classes.
run("echo later >/v/order")
damage()
api.kubectl("delete", "pod", "bare", "--grace-period=1")
image, = glob.glob(far.data + "/storage/*_local.img")
write(image, "x" * 8192)
api.must("POST", PODS, {"metadata": {"name": "bare"}, "spec": pod_spec("local")})
lan.until("a local-path claim reports its damage too", lambda: condition("FileSystemFailed", "local").get("reason") == "MountFailed")
output = skerry("backup", "restore", BACKUP, "--kubeconfig", api.kubeconfig)
check("2 volumes" in output, "the restore succeeds: " + output)
works("the StatefulSet has the backup's files")
works("and so has the pod without an owner", "bare")
lan.until("the claims are healthy",
          lambda: not any(condition(kind, claim) for kind in ("FileSystemFailed", "DataUnavailable") for claim in ("data", "local")))
old = [image, synchronous.copy_directory(api, volume), synchronous.copy_directory(far, volume)]
check(all(map(os.path.exists, old)), "the old volumes are kept")
run_remedies(output)
lan.until("until the printed commands delete them", lambda: not any(map(os.path.exists, old)))

# ---- Expansion needs free space.
volume = synchronous.volume_of(api, "data")
for size, refused in ("4Ti", True), ("48Mi", False):
    api.kubectl("patch", "pvc", "data", "-p", '{"spec":{"resources":{"requests":{"storage":"%s"}}}}' % size)
    lan.until(f"an expansion to {size} is refused: {refused}", lambda refused=refused: bool(condition("ControllerResizeError")) == refused)

# ---- A claim is created again beside its old data.
api.kubectl("patch", "pv", volume, "-p", '{"spec":{"persistentVolumeReclaimPolicy":"Retain"}}')
api.kubectl("delete", "statefulset/db", "pvc/data")
api.must("POST", synchronous.CLAIMS, synchronous.claim("data", size="32Mi"))
api.must("POST", PODS, {"metadata": {"name": "again"}, "spec": pod_spec("data")})
warnings = lan.until("a warning names the old copy", lambda: [text for text in events("EarlierVolumeExists") if volume in text])
sh("cp", re.search(r"\S+/data.img", warnings[0])[0], api.dir + "/copy.img")
sh("mount", "-o", "loop", api.dir + "/copy.img", TOOLS)
check(os.path.exists(TOOLS + "/order"), "it can be read as the warning says")
sh("umount", TOOLS)

# ---- One node leaves the cluster, and the other loses its storage.
lan.until("the new volume has a file system", lambda: synchronous.record(api, "data").get("formatted"))
api.kubectl("delete", "pod", "again", "bare", "--grace-period=1")
for machine in far, api:
    machine.stop()
    sh(*machine.inside, SKERRY, "killall", *machine.own)
shutil.rmtree(api.data + "/storage")
api.start()
api.kubectl("delete", "node", far.name)
lan.until("both claims report the loss", lambda: condition("DataUnavailable") and condition("DataUnavailable", "local"))
output = skerry("backup", "restore", BACKUP, "--kubeconfig", api.kubeconfig)
check("2 volumes" in output, "the restore succeeds: " + output)
for pod in "db-0", "bare":
    works("the files are back", pod)
done()
