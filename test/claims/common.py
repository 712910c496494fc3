"""What both tests of this folder do with their server."""
import os, sys
HERE = os.path.dirname(os.path.abspath(__file__))
sys.path[1:1] = [HERE + "/../security", HERE + "/../operator", HERE + "/../tools"]
from lib import *

PODS, CLAIMS, EVENTS = ("/api/v1/namespaces/default/" + kind for kind in ("pods", "persistentvolumeclaims", "events"))
VOLUMES, NODES = "/api/v1/persistentvolumes", "/api/v1/nodes"


class Cluster(Server):
    def command(self, *argv):
        return [SKERRY, "kubectl", "--kubeconfig", self.kubeconfig, "--cache-dir", self.dir + "/cache", *argv]

    def kubectl(self, *argv, **options):
        return sh(*self.command(*argv), timeout=120, **options).stdout.strip()

    def get(self, kind, name, *keys):
        """None where the object or a key is missing."""
        code, value = self.admin("GET", kind + "/" + name)
        assert code in (200, 404), value
        for key in keys:
            value = value.get(key) if isinstance(value, dict) else None
        return value if code == 200 else None

    def patch(self, kind, name, **changes):
        return self.must("PATCH", kind + "/" + name, changes, headers={"Content-Type": "application/merge-patch+json"})

    def delete(self, kind, name):
        self.must("DELETE", kind + "/" + name + "?gracePeriodSeconds=0")

    def why_waiting(self, pod):
        return "".join(c.get("message", "") for c in self.get(PODS, pod, "status", "conditions") or [] if c["type"] == "PodScheduled")

    def wait(self, what, condition):
        """What follows builds on it, so the test ends if it does not come."""
        end, pause = time.monotonic() + 120, 0.01
        while not condition():
            if time.monotonic() > end:
                print(self.kubectl("get", "events,pods,pvc,pv"), self.tail(2000), sep="\n")
                print(self.kubectl("logs", "-l", "app", "--prefix", "--ignore-errors", check=False))
                check(False, what)
                done()
            time.sleep(pause)
            pause = min(2 * pause, 0.3)
        check(True, what)
