"""Jobs of short pods, for the budget of their writes and for the site benchmark."""
from lib import Machine, require

BATCH = "/apis/batch/v1/namespaces/default"
PARALLELISM = 5
SHORT_POD = {"spec": {"restartPolicy": "Never", "containers": [
    {"name": "main", "image": "skerry.local/busybox:1", "imagePullPolicy": "IfNotPresent", "command": ["echo", "done"]}]}}


def run_job(server: Machine, pods: int) -> None:
    """Returns when the Job has succeeded and has been deleted with its pods."""
    job = server.must("POST", BATCH + "/jobs", {"metadata": {"generateName": "short-"}, "spec": {
        "completions": pods, "parallelism": PARALLELISM, "template": SHORT_POD}})["metadata"]["name"]
    require(f"{pods} short pods succeed", lambda: int(server.must("GET", f"{BATCH}/jobs/{job}")["status"].get("succeeded", 0)) == pods, 600, server.explain)
    server.must("DELETE", f"{BATCH}/jobs/{job}?propagationPolicy=Background")
    require("they are deleted", lambda: not server.must("GET", f"/api/v1/namespaces/default/pods?labelSelector=job-name={job}")["items"])
