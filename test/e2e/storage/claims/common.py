"""What both tests of this folder do with their server."""
import os, sys
HERE = os.path.dirname(os.path.abspath(__file__))
sys.path[1:1] = [HERE + "/../../security", HERE + "/../../api/operator", HERE + "/../../../tools"]
from lib import *

PODS, CLAIMS, EVENTS = ("/api/v1/namespaces/default/" + kind for kind in ("pods", "persistentvolumeclaims", "events"))
VOLUMES, NODES = "/api/v1/persistentvolumes", "/api/v1/nodes"


class Cluster(Server):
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
        return super().patch(kind + "/" + name, changes)

    def delete(self, kind, name):
        self.must("DELETE", kind + "/" + name + "?gracePeriodSeconds=0")

    def why_waiting(self, pod):
        return "".join(c.get("message", "") for c in self.get(PODS, pod, "status", "conditions") or [] if c["type"] == "PodScheduled")

    def explain(self):
        return super().explain() + self.kubectl("logs", "-l", "app", "--prefix", "--ignore-errors", check=False)

    wait = Server.until
