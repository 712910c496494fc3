#!/usr/bin/env python3
"""What a tenant's volumes, autoscalers and standby pods cannot do to those who share his node and server."""
import struct, tempfile, threading
from lib import *
from lib import check_memory
import pods

CLONE_NEWNS = 0x20000
PODS = "/api/v1/namespaces/tenant/pods"
assert libc.unshare(CLONE_NEWNS) == 0
sh("mount", "--make-rslave", "/")
scratch = tempfile.mkdtemp()
sh("mount", "-t", "tmpfs", "none", scratch)
atexit.register(lambda: (sh("umount", "-l", scratch), os.rmdir(scratch)))
os.environ["PATH"] = scratch + ":" + os.environ["PATH"]
s = Server("--horizontal-pod-autoscaler-sync-period=250ms", node=True)
s.wait_node()
s.account_token()
s.namespace("tenant")


def until(holds, seconds=30):
    end = time.monotonic() + seconds
    while not (got := holds()) and time.monotonic() < end:
        time.sleep(0.05)
    return got


def make(name, container, notes=None, **spec):
    s.must("POST", PODS, {"metadata": {"name": name, "annotations": notes, "labels": {"app": name}}, "spec": dict(
        spec, containers=[container], nodeName=s.name, restartPolicy="Never", terminationGracePeriodSeconds=0)})


def status(name):
    return s.must("GET", PODS + "/" + name)["status"]


def others_run(name):
    pods.make(s, name, pods.shell("true"))
    return pods.ended(pods.wait(s, name, pods.ended, seconds=30))


def peak_mb():
    return next(int(line.split()[1]) for line in open("/proc/%d/status" % s.process.pid) if line.startswith("VmHWM")) >> 10


def disks_of_another_node():
    cert = s.join("evil")[2]
    codes = [s.call("POST", "/apis/storage.k8s.io/v1/csinodes", {"metadata": {"name": name}, "spec": {"drivers": [{"name": "disks.example", "nodeID": "evil"}]}},
                    cert=cert)[0] for name in ("evil", "node-2")]
    check(codes == [201, 403], "a node says where its own disks are attached, and not another's: %s" % codes)


def ended_pod_as_standby():
    make("ended", pods.shell("true"))
    assert until(lambda: pods.ended(status("ended")))
    code, _ = s.admin("PATCH", PODS + "/ended", {"metadata": {"annotations": {"skerry.io/standby": "{}"}}}, headers={"Content-Type": "application/merge-patch+json"})
    check(code == 422, "a pod that no quota counts any more does not become a standby pod")


def many_names():
    folder = scratch + "/names"
    os.mkdir(folder)
    open(folder + "/file", "w").close()
    for i in range(100000):
        os.link(folder + "/file", "%s/%0255d" % (folder, i))
    size, modes = {"storage": "1Gi"}, ["ReadWriteOnce"]
    s.must("POST", "/api/v1/persistentvolumes", {"metadata": {"name": "names"}, "spec": {"capacity": size, "accessModes": modes, "local": {"path": folder}, "nodeAffinity": {
        "required": {"nodeSelectorTerms": [{"matchExpressions": [{"key": "kubernetes.io/os", "operator": "Exists"}]}]}}}})
    s.must("POST", "/api/v1/namespaces/tenant/persistentvolumeclaims", {"metadata": {"name": "names"}, "spec": {
        "accessModes": modes, "resources": {"requests": size}, "storageClassName": ""}})
    before = peak_mb()
    make("names", pods.shell("true", volumeMounts=[{"name": "v", "mountPath": "/v"}]), securityContext={"fsGroup": 7},
         volumes=[{"name": "v", "persistentVolumeClaim": {"claimName": "names"}}])
    assert until(lambda: pods.ended(status("names")), 90)
    check(os.stat(folder + "/file").st_gid == 7, "fsGroup reaches the files")
    check_memory(peak_mb() - before < 15, "fsGroup keeps no 25 MB of names in memory: %d MB" % (peak_mb() - before))


def slow_metrics():
    def autoscale(ns, name, least, metrics):
        s.must("POST", "/apis/autoscaling/v2/namespaces/%s/horizontalpodautoscalers" % ns, {"metadata": {"name": name}, "spec": {
            "scaleTargetRef": {"apiVersion": "apps/v1", "kind": "Deployment", "name": "web"}, "minReplicas": least, "maxReplicas": 2, "metrics": metrics}})

    for ns in ("tenant", "default"):
        s.must("POST", "/apis/apps/v1/namespaces/%s/deployments" % ns, {"metadata": {"name": "web"}, "spec": {
            "paused": True, "selector": {"matchLabels": {"app": "web"}}, "template": {"metadata": {"labels": {"app": "web"}}, "spec": {"containers": [pods.shell("true")]}}}})
    make("slow", pods.shell("exec nc -ll -p 9090 -e sleep 3"), {"prometheus.io/port": "9090"})
    assert until(lambda: status("slow")["phase"] == "Running")
    for i in range(24):
        autoscale("tenant", "slow-%d" % i, 1, [{"type": "External", "external": {"metric": {"name": "m%d" % m}, "target": {"type": "Value", "value": "1"}}} for m in range(20)])
    autoscale("default", "web", 2, [])
    check(until(lambda: s.must("GET", "/apis/apps/v1/namespaces/default/deployments/web")["spec"]["replicas"] == 2),
          "autoscalers that wait for a slow pod leave room for those of other namespaces")
    s.must("DELETE", "/apis/autoscaling/v2/namespaces/tenant/horizontalpodautoscalers")
    s.must("DELETE", PODS + "/slow")


def serve_all_but_lookups(device, hangs):
    """A FUSE server. Ends when its mount is unmounted by force."""
    LOOKUP, GETATTR, STATFS, INIT, INTERRUPT, ENOSYS = 1, 3, 17, 26, 36, 38
    answers = {INIT: struct.pack("II56x", 7, 23), STATFS: bytes(80), GETATTR: struct.pack("16xQ52xII20x", 1, 0o40755, 2)}
    try:
        while True:
            _, what, unique = struct.unpack_from("IIQ", os.read(device, 1 << 17))
            body = answers.get(what, b"")
            if what in (LOOKUP, INTERRUPT):
                hangs.set()
            else:
                os.write(device, struct.pack("IiQ", 16 + len(body), 0 if body else -ENOSYS, unique) + body)
    except OSError:
        os.close(device)


def file_server_that_hangs():
    MNT_FORCE = 1
    if not os.path.exists("/dev/fuse"):
        return print("skipped: this machine has no FUSE")
    export, device, hangs = scratch + "/export", os.open("/dev/fuse", os.O_RDWR), threading.Event()
    os.mkdir(export)
    assert libc.mount(b"server", export.encode(), b"fuse", 0, b"fd=%d,rootmode=40000,user_id=0,group_id=0,allow_other" % device) == 0
    threading.Thread(target=serve_all_but_lookups, args=(device, hangs), daemon=True).start()
    with open(scratch + "/mount.nfs", "w") as f:
        f.write('#!/bin/sh\nexec mount --bind %s "$2"\n' % export)
    os.chmod(scratch + "/mount.nfs", 0o755)
    try:
        for i in range(9):
            make("nfs-%d" % i, pods.shell("true", volumeMounts=[{"name": "v", "mountPath": "/v", "subPath": "x"}]),
                 volumes=[{"name": "v", "nfs": {"server": "192.0.2.1", "path": "/"}}])
        assert hangs.wait(60)
        check(until(lambda: str(s.must("GET", PODS)).count("waiting for the servers") >= 7), "of nine pods whose file server hangs, seven wait for their turn")
        check(others_run("beside-nfs"), "and others' pods run")
    finally:
        libc.umount2(export.encode(), MNT_FORCE)


def standby_on_full_disk():
    s.kill()
    s.argv.append("--eviction-hard=nodefs.available<1Ei")
    s.start()
    assert until(lambda: "disk-pressure" in str(s.must("GET", "/api/v1/nodes/" + s.name)["spec"]))
    make("greedy", pods.shell("true", image="192.0.2.1/large"), {"skerry.io/standby": "{}"})
    check(until(lambda: status("greedy").get("reason")) == "DiskPressure", "no image is pulled to a full disk for a standby pod")


for attack in (disks_of_another_node, ended_pod_as_standby, many_names, slow_metrics, file_server_that_hangs, standby_on_full_disk):
    attack()
done()
