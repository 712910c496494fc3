#!/usr/bin/env python3
"""A container that restarts at once, and has no readiness probe, begins the wait of minReadySeconds again."""
import time

from e2e.storage.volumes.disks import PODS, Machine, until
from lib import check, done

s = Machine()


def status():
    return s.must("GET", PODS + "web")["status"]


def ready_since(pod):
    return next((one["lastTransitionTime"] for one in pod.get("conditions", []) if (one["type"], one["status"]) == ("Ready", "True")), "")


s.pod("web", {"emptyDir": {}}, script="until rm /v/crash; do sleep 0.1; done 2>/dev/null; exit 1")
first = until("the pod is ready", lambda: ready_since(status()))
time.sleep(1)  # Conditions have their time in seconds.
s.run("web", "(sleep 1; touch /v/crash) >/dev/null 2>&1 &")
after = until("it is ready again", lambda: (pod := status())["containerStatuses"][0]["restartCount"] == 1 and ready_since(pod) and pod)
check(ready_since(after) > first, f"it is ready since its restart, and not since {first}")
done()
