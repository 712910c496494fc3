"""What the tests of this folder share."""
import sys
sys.path[:0] = [__file__.rsplit("/", 3)[0] + "/security"]
from lib import *
from lib import require as until
import pods

PODS = "/api/v1/namespaces/default/pods/"
STAY = "trap 'exit 0' TERM; sleep 1000 & wait"
MI = 1 << 20


def condition(status, kind):
    return next((c for c in status.get("conditions", []) if c["type"] == kind), {})


def ready(status):
    return condition(status, "Ready").get("status") == "True"


def leaving_memory(mib):
    """The setting that leaves all pods together so much."""
    total = int(open("/proc/meminfo").readline().split()[1]) << 10
    return "--system-reserved=memory=%d" % (total - mib * MI)
