#!/usr/bin/env python3
"""The class local-path: sizes hold and grow, data outlives pods, boots and servers, and goes only when its policy says so."""
from disks import *
from lib import check, done, glob, sh, temp_dir, SKERRY
from lib import skip_check
from lib.kernel import grows_mounted_volumes

s = Machine()
comes("the class is there", lambda: not s.gone(CLASSES + "local-path"))


def place(claim):
    said = until("the claim says where", lambda: s.must("GET", CLAIMS + claim)["metadata"].get("annotations", {}).get("skerry.io/data"))
    return said.removeprefix("node-1:")


def volume_of(claim):
    return VOLUMES + s.must("GET", CLAIMS + claim)["spec"]["volumeName"]


def megabytes(pod):
    return int(s.run(pod, "df -Pm /v").split()[-5])


def grow(claim, size):
    s.patch(CLAIMS + claim, {"spec": {"resources": {"requests": {"storage": size}}}})


def has_grown(claim, size):
    status = s.must("GET", CLAIMS + claim)["status"]
    return status["capacity"]["storage"] == size and not status.get("conditions")


def restart(*flags):
    s.stop()
    usual, s.argv = s.argv, s.argv + list(flags)
    s.start()
    s.argv = usual


print("a full disk hurts only the pod which filled it")
for name, size in ("greedy", "16Mi"), ("shop", "300Mi"), ("kept", "16Mi"):
    s.claim(name, size)
    s.pod(name, of_claim(name))
check(s.run("greedy", "ls -A /v; stat -c %a /v") == "777", "a new volume is empty, and for any user")
said = s.run("greedy", "echo mine >/v/note; dd if=/dev/zero of=/v/big bs=1M count=40 conv=fsync")
check("No space left" in said or "quota exceeded" in said, "40 MB do not go into 16")
check(s.run("shop", "echo row >/v/rows && sync /v/rows /v && cat /v/rows") == "row", "its neighbour writes")
s.run("kept", "echo precious >/v/note && sync /v/note /v")
greedy, shop, kept = place("greedy"), place("shop"), place("kept")
check(int(sh("du", "-scm", *glob.glob(greedy + "*")).stdout.split()[-2]) <= 17, "it has taken no more of the node's disk")
check(open(shop + "/rows").read() == "row\n", "the data lies where the claim says")
check(shop in sh(SKERRY, "kubectl", "--kubeconfig", s.kubeconfig, "describe", "pvc", "shop").stdout, "kubectl describe shows that")

print("growth")
grow("shop", "600Mi")
grow("greedy", "64Mi")
until("an answer", lambda: has_grown("shop", "600Mi") or s.told("shop", "FileSystemResizeFailed", "CAP_SYS_RESOURCE"))
if grows_mounted_volumes():
    check(500 < megabytes("shop") <= 600, "a volume grows under its pod")
else:
    skip_check("growth under a pod needs CAP_SYS_RESOURCE or XFS")

print("other pods")
s.pod("reader", of_claim("shop", readOnly=True))
s.pod("part", of_claim("shop"), {"subPath": "part"})
s.pod("scratch", {"ephemeral": {"volumeClaimTemplate": {"spec": claim_spec("16Mi")}}})
said = s.run("reader", "cat /v/rows; touch /v/x")
check(said.startswith("row") and "Read-only" in said, "readOnly holds")
s.run("part", "echo below >/v/f")
check(megabytes("scratch") <= 16, "an ephemeral volume has its size")
scratch = place("scratch-v")
s.delete(PODS + "reader", PODS + "part", PODS + "scratch", PODS + "greedy", PODS + "kept")
check(s.run("shop", "cat /v/part/f") == "below", "what a pod wrote to its subPath outlives it")
comes("an ephemeral volume goes with its pod", lambda: not glob.glob(scratch + "*"))
s.pod("second", of_claim("greedy"), securityContext={"runAsUser": 7, "fsGroup": 8})
check(s.run("second", "echo too >>/v/note; cat /v/note; stat -c %g /v/note").split() == ["mine", "too", "8"], "the next pod has the data, by its fsGroup")
comes("the full volume has grown", lambda: has_grown("greedy", "64Mi"))
check(50 < megabytes("second") <= 64, "and has room")
s.delete(PODS + "second")

print("claims are deleted while the node is away")
to_delete, to_retain = volume_of("greedy"), volume_of("kept")
restart("--disable-agent")
s.must("DELETE", to_delete)  # before its claim
s.delete(CLAIMS + "greedy", CLAIMS + "kept")
asked = lambda: [key for key in s.must("GET", "/api/v1/nodes/node-1")["metadata"]["annotations"] if key.startswith("reclaim.")]
comes("the volumes wait for the node", lambda: len(asked()) == 2 and not s.gone(to_delete))
s.patch(to_retain, {"spec": {"persistentVolumeReclaimPolicy": "Retain"}})
restart()
comes("back again, it deletes", lambda: s.gone(to_delete) and not glob.glob(greedy + "*") and not asked())
retained = s.must("GET", to_retain)["spec"]
s.delete(to_retain)
s.pod("by-host-path", {"hostPath": {"path": retained["local"]["path"] + "/", "type": "DirectoryOrCreate"}})
comes("a hostPath volume is refused instead of being empty", lambda: s.told("by-host-path", "FailedMount", "of the type local"))
s.delete(PODS + "by-host-path")
del retained["claimRef"]
s.must("POST", VOLUMES[:-1], {"metadata": {"name": "by-hand"}, "spec": retained})
s.claim("heir", "16Mi", volumeName="by-hand")
s.pod("heir", of_claim("heir"))
check(s.run("heir", "cat /v/note") == "precious", "but not what is retained, which a new volume can lead to")

print("a boot without the disk")
storage = os.path.dirname(shop)
s.stop()
sh(SKERRY, "killall", *s.own)
check(not s.mounted(), "killall unmounts")
os.rename(storage, storage + ".away")
s.start()
comes("no empty volume takes the place of the data", lambda: s.told("shop", "FailedMount", "is its disk mounted"))
os.rename(storage + ".away", storage)
check(s.run("shop", "cat /v/rows") == "row", "the pod starts when it is back")

print("a claim is deleted while only the mount point of its disk is there")
s.claim("hidden", "16Mi")
s.pod("hidden", of_claim("hidden"))
s.run("hidden", "true")
hidden, hidden_volume = place("hidden"), volume_of("hidden")
SNAPSHOTS = "/apis/snapshot.storage.k8s.io/v1/namespaces/default/volumesnapshots/"
s.must("POST", SNAPSHOTS[:-1], {"apiVersion": "snapshot.storage.k8s.io/v1", "kind": "VolumeSnapshot", "metadata": {"name": "hidden"},
                                "spec": {"source": {"persistentVolumeClaimName": "hidden"}}})
content = until("its snapshot", lambda: (now := s.must("GET", SNAPSHOTS + "hidden").get("status", {})).get("readyToUse") and now)["boundVolumeSnapshotContentName"]
s.delete(PODS + "hidden")
comes("its volume is unmounted", lambda: hidden not in open("/proc/mounts").read())
sh("mount", "-t", "overlay", "-o", f"lowerdir=/etc,upperdir={temp_dir()},workdir={temp_dir()}", "overlay", "/etc")
with open("/etc/fstab", "w") as fstab:
    fstab.write(f"{storage}.away {storage} none bind,nofail 0 0\n")
os.rename(storage, storage + ".away")
os.mkdir(storage)
s.delete(CLAIMS + "hidden")
comes("the deletion waits", lambda: s.told(os.path.basename(hidden_volume), "VolumeFailedDelete", "is not mounted"))
s.must("DELETE", SNAPSHOTS + "hidden")
comes("so does that of its snapshot", lambda: s.told(content, "SnapshotDeleteError", "is not mounted"))
s.claim("early", "16Mi")
s.pod("early", of_claim("early"))
comes("so does a new volume, which the disk would hide", lambda: s.told("early", "FailedMount", "is not mounted"))
os.rmdir(storage)
os.rename(storage + ".away", storage)
sh("umount", "--lazy", "/etc")
s.run("early", "true")
early = volume_of("early")
s.delete(PODS + "early", CLAIMS + "early")
until("it is deleted", lambda: s.gone(early))
comes("and is carried out when the disk is back", lambda: s.gone(hidden_volume) and not glob.glob(hidden + "*"))
comes("also for the snapshot", lambda: s.gone(SNAPSHOTS + "hidden") and not os.listdir(storage + "/snapshots"))

print("a boot with the volumes in another directory")
s.stop()
sh(SKERRY, "killall", *s.own)
moved = s.dir + "/moved"
os.rename(storage, moved)
s.argv += ["--default-local-storage-path", moved]
s.start()
remedy = f"mkdir -p '{os.path.dirname(storage)}' && ln -sT '{moved}' '{storage}'"
comes("the pod's event names the link that is missing", lambda: s.told("shop", "FailedMount", remedy))
sh("sh", "-c", remedy)
check(s.run("shop", "cat /v/rows") == "row", "with the link, the pod has its data")
s.stop()
sh(SKERRY, "killall", *s.own)
del s.argv[-2:]
os.remove(storage)
os.rename(moved, storage)
s.start()
check(s.run("shop", "cat /v/rows") == "row", "and also after the move back")

print("a boot without the server's state")
s.lose_power()
sh(SKERRY, "killall", *s.own)
for file in glob.glob(s.dir + "/data/server/state.db*"):
    os.remove(file)
s.start(wait=False)
check(s.run("shop", "cat /v/rows") == "row", "the pod has its data")
s.stop()
said = sh(SKERRY, "uninstall", *s.argv[2:]).stdout
check("kept " + storage in said and not os.path.exists(s.dir + "/data/agent"), "uninstall names what it keeps")
check(glob.glob(shop + "*") and glob.glob(kept + "*"), "nothing was deleted")
done()
