"""What the tests of this folder share beside test/security's server and pods."""
import os, sys
sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "security"))
from lib import *
import pods

PODS = "/api/v1/namespaces/default/pods/"
MERGE = {"Content-Type": "application/merge-patch+json"}


def until(holds, seconds=60):
    """What `holds` gives once that is true, or when time has run out."""
    end = time.monotonic() + seconds
    while not (got := holds()) and time.monotonic() < end:
        time.sleep(0.05)
    return got


def kubectl(server, *words):
    r = sh(SKERRY, "kubectl", "--kubeconfig", server.kubeconfig, *words, check=False)
    return (r.stdout + r.stderr).strip()


def events(server, reason):
    return [e["message"] for e in server.must("GET", "/api/v1/events")["items"] if e["reason"] == reason]
