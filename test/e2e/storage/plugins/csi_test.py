#!/usr/bin/python3
"""A CSI driver in a pod, laid out as the public hostpath driver is: its volumes from claim to deletion, through a boot without the
server and the loss of a node."""
import glob, hashlib, os, sys
HERE = os.path.dirname(os.path.abspath(__file__))
sys.path[1:1] = [HERE + "/../../security"]
from lib import *
import pods
from csi_driver import NAME, ZONE
from csi_sidecars import ATTACHMENTS, CLAIMS, STORAGE, VOLUMES, Sidecars

PODS, NODES = "/api/v1/namespaces/default/pods/", "/api/v1/nodes/"
own_mounts()
sh("mount", "-t", "tmpfs", "/dev/folders", "/var/lib")  # The name makes it look like a disk.
KUBELET, DATA = "/var/lib/kubelet", "/var/lib/folders/"
SOCKET = KUBELET + "/plugins/folders/csi.sock"

s = Server()
sidecars = Sidecars(s, SOCKET)
get, patch = sidecars.get, sidecars.patch
own = ["--data-dir", s.dir + "/agent", "--run-dir", s.dir + "/agent-run", "--instance", "c" + secrets.token_hex(1)]


def boot():
    global agent
    agent = s.start_agent(*own, "--log-dir", s.dir + "/log", "--kubelet-dir", KUBELET, "--images-dir", IMAGES)


@atexit.register
def lose_power():
    agent.kill()
    agent.wait()
    sh(SKERRY, "killall", *own, check=False)
    check(KUBELET + "/" not in open("/proc/self/mountinfo").read(), "killall leaves no volume mounted")
    sh("umount", "--lazy", KUBELET, check=False)


def wait(what, condition, meanwhile=sidecars.work):
    def holds():
        if condition():
            return True
        meanwhile()
    require(what, holds, explain=lambda: s.explain() + (pods.log(s, "driver") if s.alive() else ""))


def nothing():
    pass


def events():
    return ["%s %s %s" % (e["involvedObject"]["name"], e["reason"], e["message"]) for e in get("/api/v1/namespaces/default/events")["items"]]


def told(beginning, text):
    return any(event.startswith(beginning) and text in event for event in events())


def read(path):
    return open(DATA + path).read() if os.path.exists(DATA + path) else ""


def calls(verb, volume=""):
    return [call for call in map(json.loads, read("calls").split("\n")[:-1]) if call["verb"] == verb and call["volume_id"].startswith(volume)]


def gone(path):
    return s.admin("GET", path)[0] == 404


def claim(name, **spec):
    """The name that its volume will have."""
    spec = {"storageClassName": "folders", "accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}, **spec}
    return "pvc-" + s.must("POST", CLAIMS.rstrip("/"), {"metadata": {"name": name}, "spec": spec})["metadata"]["uid"]


def run(name, script, source, use={"volumeMounts": [{"name": "v", "mountPath": "/v"}]}, **spec):
    source = {"persistentVolumeClaim": {"claimName": source}} if isinstance(source, str) else {"csi": {"driver": NAME, **source}}
    container = pods.shell("trap exit TERM; %s; sleep 999 & wait" % script, **use)
    code, pod = pods.make(s, name, container, volumes=[{"name": "v", **source}], restartPolicy="Always", terminationGracePeriodSeconds=5, **spec)
    assert code == 201, pod


def remove(*names):
    for name in names:
        s.must("DELETE", PODS + name)
    wait("the pods end: " + ", ".join(names), lambda: all(gone(PODS + name) for name in names))


def attachment(node):
    return ATTACHMENTS + "csi-" + hashlib.sha256((volume + NAME + node).encode()).hexdigest()


def drivers():
    return s.admin("GET", STORAGE + "csinodes/" + s.name)[1].get("spec", {}).get("drivers")


# ---- the driver is installed
boot()
s.wait_node()
s.account_token()
check(not os.path.exists(KUBELET), "kubelet's directory is not made for nobody")
s.must("POST", STORAGE + "csidrivers", {"metadata": {"name": NAME}, "spec": {
    "podInfoOnMount": True, "requiresRepublish": True, "volumeLifecycleModes": ["Persistent", "Ephemeral"], "tokenRequests": [{"audience": "vault"}]}})
s.must("POST", STORAGE + "storageclasses", {"metadata": {"name": "folders"}, "provisioner": NAME, "volumeBindingMode": "WaitForFirstConsumer", "allowVolumeExpansion": True})
for namespace, name in ("kube-system", "stage"), ("kube-system", "publish"), ("kube-system", "expand"), ("default", "inline"):
    s.must("POST", "/api/v1/namespaces/%s/secrets" % namespace, {"metadata": {"name": name}, "stringData": {"key": name}})
mounts = [(os.path.dirname(SOCKET), "/csi", "DirectoryOrCreate", {}), (DATA, "/data", "DirectoryOrCreate", {}), (KUBELET + "/plugins_registry", "/registration", "Directory", {})]
mounts += [(path, path, "Directory", {"mountPropagation": "Bidirectional"}) for path in (KUBELET + "/pods", KUBELET + "/plugins")]
mounts += [(path, path, "Directory", {"readOnly": True}) for path in ("/usr", "/lib", "/lib64", HERE) if os.path.exists(path)]  # this machine's Python
pods.make(s, "driver", pods.shell("exec /usr/bin/python3 %s/csi_driver.py %s" % (HERE, SOCKET), securityContext={"privileged": True},
                                  readinessProbe={"grpc": {"port": 9898, "service": "csi"}, "periodSeconds": 1, "timeoutSeconds": 10},
                                  volumeMounts=[{"name": "m%d" % i, "mountPath": m[1], **m[3]} for i, m in enumerate(mounts)]),
          volumes=[{"name": "m%d" % i, "hostPath": {"path": m[0], "type": m[2]}} for i, m in enumerate(mounts)], restartPolicy="Always", terminationGracePeriodSeconds=60)
wait("the driver registers", lambda: drivers() == [{"name": NAME, "nodeID": "box", "topologyKeys": [ZONE], "allocatable": {"count": 9}}])
check(get(NODES + s.name)["metadata"]["labels"].get(ZONE) == "shop", "the node has its topology")

# ---- a claim, for two pods
volume = claim("books")
STAGING = "%s/plugins/kubernetes.io/csi/%s/%s/" % (KUBELET, NAME, hashlib.sha256(volume.encode()).hexdigest())
os.makedirs(STAGING)
with open(STAGING + "vol_data.json", "w") as record:  # as kubelet leaves it in a migration
    print(json.dumps({"driverName": NAME, "seLinuxMountContext": "", "volumeHandle": volume}), file=record)
run("writer", "echo start >>/v/starts", "books", securityContext={"runAsUser": 1000, "fsGroup": 2000})
wait("a pod that is not root writes into the driver's volume", lambda: read(volume + "/starts") == "start\n")
run("reader", "cat /v/starts", "books")
wait("another reads it", lambda: pods.log(s, "reader") == "start\n")
[staged], published = calls("stage"), calls("publish")[0]
check(staged["capability"] == {"mount": {"fs_type": "ext4", "mount_flags": ["noatime"]}, "access_mode": {"value": 7}} and staged["volume_context"] == {"kind": "fast"},
      "it was staged once, as its PersistentVolume says")
check((staged["secrets"], published["secrets"]) == ({"key": "stage"}, {"key": "publish"}), "each call has its own secret")
token = json.loads(published["volume_context"]["csi.storage.k8s.io/serviceAccount.tokens"])["vault"]["token"]
review = s.must("POST", "/apis/authentication.k8s.io/v1/tokenreviews", {"spec": {"token": token, "audiences": ["vault"]}})["status"]
check(review["user"]["extra"]["authentication.kubernetes.io/pod-name"] == ["writer"], "the driver gets a token of the pod")
unique = "kubernetes.io/csi/%s^%s" % (NAME, volume)
status = get(NODES + s.name)["status"]
check((status["volumesInUse"], status["volumesAttached"]) == ([unique], [{"name": unique, "devicePath": ""}]), "the Node lists the volume")
patch(CLAIMS + "books", spec={"resources": {"requests": {"storage": "2Gi"}}})
wait("the claim grows", lambda: [get(CLAIMS + "books")["status"].get(key) for key in ("capacity", "conditions")] == [{"storage": "2Gi"}, None])
check([calls("expand")[0][key] for key in ("capacity_range", "secrets")] == [{"bytes": str(2 << 30)}, {"key": "expand"}], "on the node, too")

# ---- other kinds of volumes, and some that cannot be had
sidecars.driver("CreateSnapshot", volume_id=volume, name="monday")
claim("restored", dataSource={"apiGroup": "snapshot.storage.k8s.io", "kind": "VolumeSnapshot", "name": "monday"})
claim("raw", volumeMode="Block")
run("restored", "cat /v/starts", "restored")
run("raw", "stat -c '%F %t:%T' /dev/raw", "raw", {"volumeDevices": [{"name": "v", "devicePath": "/dev/raw"}]})
run("inline", "touch /v/x 2>&1", {"readOnly": True, "nodePublishSecretRef": {"name": "inline"}, "volumeAttributes": {"csi.storage.k8s.io/pod.namespace": "kube-system"}})
s.must("POST", "/api/v1/namespaces/default/secrets", {"metadata": {"name": "binary"}, "data": {"key": "/w=="}})
run("binary", "true", {"nodePublishSecretRef": {"name": "binary"}})
run("refused", "true", {"volumeAttributes": {"refuse": "yes"}})
run("driverless", "true", {"driver": "nobody.example.com"})
wait("a claim is filled from a snapshot", lambda: pods.log(s, "restored") == "start\n")
wait("a block volume is a device", lambda: pods.log(s, "raw") == "block special file 7:ea\n")
check(len(glob.glob(KUBELET + "/pods/*/volumeDevices/kubernetes.io~csi/pvc-*")) == 1, "with a link at kubelet's path")
wait("an inline volume is mounted", lambda: "Read-only file system" in pods.log(s, "inline"))
inline = calls("publish", "csi-")[0]
check(inline["readonly"] and inline["volume_context"]["csi.storage.k8s.io/pod.namespace"] == "default", "its pod cannot pass for another")
patch("/api/v1/namespaces/default/secrets/inline", stringData={"key": "new"})
wait("it is published again with a new secret", lambda: calls("publish", "csi-")[-1]["secrets"] == {"key": "new"})
wait("a driver's refusal is an event", lambda: told("refused FailedMount", "rpc error: code = FailedPrecondition desc = 100 % refused"))
wait("a binary secret is refused", lambda: told("binary FailedMount", "of the Secret default/binary is not valid UTF-8"))
wait("the driver's gRPC probe succeeds", lambda: get(PODS + "driver")["status"]["containerStatuses"][0]["ready"])
remove("reader", "restored", "raw", "inline", "binary", "refused", "driverless")
wait("their volumes are detached", lambda: len(sidecars.all(ATTACHMENTS)) == 1)
check(len(calls("unstage")) == 2 and not calls("unstage", volume), "but not the one that a pod still has")

# ---- the node boots without its server
s.kill()
lose_power()
boot()
wait("without a server the pod gets its volume again", lambda: read(volume + "/starts") == "start\n" * 2, nothing)
s.start()

# ---- another node wants the volume, and is lost with it
other = s.join("node-2")[2]
s.must("POST", NODES.rstrip("/"), {"metadata": {"name": "node-2"}})
s.must("POST", STORAGE + "csinodes", {"metadata": {"name": "node-2"}, "spec": {"drivers": [{"name": NAME, "nodeID": "other"}]}})
run("far", "true", "books", nodeName="node-2")
wait("a second node has to wait", lambda: told("far FailedAttachVolume Multi-Attach error", "already used by pod(s) writer"))
check(s.call("GET", attachment(s.name), cert=other)[0] == 403, "it may not read the first one's attachment")
asked = {"spec": {"audiences": ["bank"], "boundObjectRef": {"apiVersion": "v1", "kind": "Pod", "name": "far", "uid": get(PODS + "far")["metadata"]["uid"]}}}
check("not found in pod spec" in s.call("POST", "/api/v1/namespaces/default/serviceaccounts/default/token", asked, cert=other)[1]["message"], "nor have tokens that no driver asks for")
open(DATA + "busy", "w").close()
s.must("DELETE", PODS + "writer?gracePeriodSeconds=0")
wait("the driver cannot unmount", lambda: told("writer FailedUnMount", "it is busy"))
check(not calls("detach", volume) and gone(attachment("node-2")), "so the volume stays, though its pod is gone")
agent.kill()
agent.wait()
os.remove(DATA + "busy")
boot()
wait("the agent's next life unmounts it, and it moves", lambda: get(NODES + "node-2")["status"].get("volumesAttached"))
check(s.call("GET", attachment("node-2"), cert=other)[0] == 200, "a node may read its own attachment")
patch(NODES + "node-2/status", status={"volumesInUse": [unique], "conditions": [{"type": "Ready", "status": "False"}]})
run("heir", "cat /v/starts", "books")
patch(NODES + "node-2", spec={"taints": [{"key": "node.kubernetes.io/out-of-service", "effect": "NoExecute"}]})
wait("a node that is out of service loses pod and volume", lambda: gone(PODS + "far") and pods.log(s, "heir").startswith("start\n" * 2))

# ---- the driver cannot unstage
open(DATA + "stuck", "w").close()
unstaged = len(calls("unstage", volume))
remove("heir")
wait("a failure to unstage is an event", lambda: told("heir FailedUnMount", "it is stuck"))
run("successor", "cat /v/starts", "books")
wait("the next pod gets the volume", lambda: pods.log(s, "successor").startswith("start\n"))
remove("successor")
wait("it fails for that pod, too", lambda: told("successor FailedUnMount", "it is stuck"))
check(get(NODES + s.name)["status"]["volumesInUse"] == [unique], "the volume stays in use without a pod")
agent.kill()
agent.wait()
os.remove(DATA + "stuck")
boot()
wait("it is unstaged after a restart", lambda: len(calls("unstage", volume)) > unstaged and not get(NODES + s.name)["status"].get("volumesInUse"))

# ---- an administrator has mounted the volume elsewhere
run("last", "cat /v/starts", "books")
wait("a pod gets the volume", lambda: pods.log(s, "last").startswith("start\n"))
elsewhere, unstaged = "/var/lib/elsewhere", len(calls("unstage", volume))
os.mkdir(elsewhere)
sh("mount", "--bind", "--make-private", STAGING + "globalmount", elsewhere)
remove("last")
wait("the other mount is reported", lambda: told("last FailedUnMount", "still mounted at " + elsewhere))
check(len(calls("unstage", volume)) == unstaged, "the volume stays staged")
sh("umount", elsewhere)
wait("until it is unmounted there", lambda: not get(NODES + s.name)["status"].get("volumesInUse"))

# ---- everything is removed
s.must("DELETE", CLAIMS.rstrip("/"))
wait("the volumes are deleted with their claims", lambda: not sidecars.all(VOLUMES))
remove("driver")
wait("the driver is taken off the CSINode", lambda: not drivers())
left = sh("find", KUBELET, "-type", "f").stdout.split() + os.listdir(KUBELET + "/pods")
check(not left and KUBELET + "/" not in open("/proc/self/mountinfo").read(), "nothing is left on the node %s" % (left or ""))
done()
