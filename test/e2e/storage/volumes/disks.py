"""For tests of volumes on a node: claims, pods that have them, commands in those. All in a mount namespace of its own."""
import os, sys, time

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "../../security"))
import lib, pods
from lib import MERGE

CLAIMS = "/api/v1/namespaces/default/persistentvolumeclaims/"
PODS = "/api/v1/namespaces/default/pods/"
VOLUMES = "/api/v1/persistentvolumes/"
CLASSES = "/apis/storage.k8s.io/v1/storageclasses/"
AS_CONTROLLER = {"Impersonate-User": "system:kube-controller-manager", "Impersonate-Group": "system:masters"}


def until(what, holds, seconds=90):
    if not (result := lib.poll(holds, seconds)):
        raise RuntimeError("never: " + what)
    return result


def comes(what, holds):
    lib.check(until(what, holds), what)


def claim_spec(size, **spec):
    return dict({"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": size}}}, **spec)


def of_claim(name, **more):
    return {"persistentVolumeClaim": dict(claimName=name, **more)}


class Machine(lib.Server):
    def __init__(self, *flags, net=True):
        """Without `net` it has no network of its own, and needs none for its pods."""
        if not os.path.exists("/dev/loop-control"):
            lib.skip("this machine has no loop devices")
        lib.own_mounts()
        super().__init__(*flags, node=True, net=net)
        sys.excepthook = lambda *what: (print(self.tail(3000)), lib.could_not(*what))
        self.of_pods = {} if net else {"hostNetwork": True, "tolerations": [{"operator": "Exists"}]}
        if net:
            self.wait_node()
        self.account_token()

    def claim(self, name, size, **spec):
        self.must("POST", CLAIMS[:-1], {"metadata": {"name": name}, "spec": claim_spec(size, **spec)})

    def static_claim(self, name, size, source, node, **terms):
        """Creates a PersistentVolume on that node and its claim, and returns the volume for a pod."""
        here = {"nodeSelectorTerms": [{"matchExpressions": [{"key": "kubernetes.io/hostname", "operator": "In", "values": [node]}]}]}
        spec = {"capacity": {"storage": size}, "accessModes": ["ReadWriteOnce"], "nodeAffinity": {"required": here}, **source, **terms}
        self.must("POST", VOLUMES[:-1], {"metadata": {"name": name}, "spec": spec})
        self.claim(name, size, volumeName=name, **terms)
        until("bound", lambda: self.must("GET", CLAIMS + name)["status"]["phase"] == "Bound")
        return of_claim(name)

    def pod(self, name, volume, mount=None, container=None, script="exec sleep 9999", **spec):
        container = container or {"volumeMounts": [dict(mount or {}, name="v", mountPath="/v")]}
        code, answer = pods.make(self, name, pods.shell(script, **container), volumes=[dict(volume, name="v")], restartPolicy="Always", **self.of_pods, **spec)
        assert code == 201 and not self.last_headers.get("Warning"), (answer, self.last_headers.get("Warning"))

    def run(self, pod, script):
        """What the script prints in the pod, once that runs. Needs no server."""
        def output():
            said = lib.sh(lib.SKERRY, "exec", *self.own, pod, "--", "sh", "-c", "exec 2>&1; echo begun; " + script, check=False).stdout
            return said.startswith("begun") and said
        return until("pod %s runs" % pod, output)[len("begun"):].strip()

    def gone(self, path):
        return self.admin("GET", path)[0] == 404

    def delete(self, *paths):
        for path in paths:
            self.must("DELETE", path + "?gracePeriodSeconds=1")
        until("%s go" % (paths,), lambda: all(map(self.gone, paths)))

    def told(self, name, reason, words=""):
        events = self.must("GET", "/api/v1/events?fieldSelector=involvedObject.name=" + name)["items"]
        return any(e["reason"] == reason and words in e["message"] for e in events)

    def mounted(self):
        with open("/proc/self/mountinfo") as table:
            return [line for line in table if self.dir + "/data/agent/volumes/" in line]
