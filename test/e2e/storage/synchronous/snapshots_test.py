#!/usr/bin/env python3
"""Snapshots, clones and backups of synchronous volumes, and pods that follow their data source to its node."""
from lib import SKERRY, Lan, check, done, own_mounts, sh, synchronous

synchronous.require_kernel()
own_mounts()
lan = Lan()
api = lan.machine("one").run("server", node=True)
far = lan.agent(api, name="two")
lan.explain = api.explain
lan.until("both nodes are ready", lambda: api.is_ready(api) and api.is_ready(far))
api.account_token()
SNAPSHOTS = "/apis/snapshot.storage.k8s.io/v1/namespaces/default/volumesnapshots"
PODS = "/api/v1/namespaces/default/pods"
# At any one moment, the two counts differ by at most one.
WRITER = "n=0; while :; do n=$((n+1)); echo $n >>/v/a; echo $n >>/v/b; usleep 2000; done"


def start(name, of_class, source=None, script="exec sleep 9999", **spec):
    claim = synchronous.claim(name, of_class, "32Mi")
    claim["spec"]["dataSource"] = source
    api.must("POST", synchronous.CLAIMS, claim)
    api.must("POST", PODS, {"metadata": {"name": name}, "spec": {
        "terminationGracePeriodSeconds": 0, "volumes": [{"name": "v", "persistentVolumeClaim": {"claimName": name}}], **spec,
        "containers": [{"name": "c", "image": "skerry.local/busybox:1", "imagePullPolicy": "Never", "command": ["sh", "-c", script],
                        "volumeMounts": [{"name": "v", "mountPath": "/v"}]}]}})


def pod(name, ns="default"):
    return api.must("GET", "/api/v1/namespaces/%s/pods/%s" % (ns, name))


def run(name, script, ns="default"):
    lan.until("pod %s/%s runs" % (ns, name), lambda: pod(name, ns)["status"]["phase"] == "Running")
    return api.kubectl("exec", "-n", ns, name, "--", "sh", "-c", script).strip()


def check_moment(name, text, ns="default"):
    a, b = map(int, run(name, "tail -n1 /v/a; tail -n1 /v/b", ns).split())
    check(b > 0 and a - b in (0, 1), "%s: %d, %d" % (text, a, b))


def snapshot(name, claim):
    api.must("POST", SNAPSHOTS, {"apiVersion": "snapshot.storage.k8s.io/v1", "kind": "VolumeSnapshot", "metadata": {"name": name},
                                 "spec": {"source": {"persistentVolumeClaimName": claim}}})
    return {"apiGroup": "snapshot.storage.k8s.io", "kind": "VolumeSnapshot", "name": name}


def delete(*names):
    for name in names:
        api.must("DELETE", PODS + "/" + name)
    lan.until("the pods go", lambda: all(api.admin("GET", PODS + "/" + name)[0] == 404 for name in names))


def backup(*words):
    ended = sh(*api.inside, SKERRY, "backup", *words, "--config", "/dev/null", "--data-dir", api.data, "--kubeconfig", api.kubeconfig, check=False, timeout=300)
    print("       ", (ended.stdout + ended.stderr).strip())
    return ended.stdout if ended.returncode == 0 else ""


start("db", "synchronous", script=WRITER, nodeSelector={"kubernetes.io/hostname": far.name})
run("db", "until test -s /v/b; do usleep 10000; done")
live = snapshot("live", "db")
start("local", "local-path", live)
start("twin", "synchronous", {"kind": "PersistentVolumeClaim", "name": "db"})
check_moment("local", "a snapshot of a volume in use fills a local-path claim")
check_moment("twin", "a clone is a synchronous volume")
check([pod(name)["spec"]["nodeName"] for name in ("local", "twin")] == [far.name] * 2, "both pods run on the node that has the source")
lan.until("the clone gets its second copy", lambda: len(synchronous.in_sync(api, "twin")) == 2)

run("twin", "echo last words >/v/note")
delete("twin", "db")
start("from-idle", "synchronous", snapshot("idle", "twin"))
check(run("from-idle", "cat /v/note") == "last words", "a volume that no pod has is snapshotted too")

file = api.dir + "/shop.tar.gz"
check("4 volumes" in backup("create", "default", file), "a backup has synchronous volumes, whether in use or not")
check(backup("restore", file, "-n", "copy"), "it is restored, although the claims' data sources are not")
check(run("from-idle", "cat /v/note", "copy") == "last words", "with the data")
check_moment("local", "of each class", "copy")
done()
