#!/usr/bin/env python3
"""The size and speed of the flight recorder for a site of 30 pods. Prints "name value unit".

It replays the changes of DAYS (30) days as fast as it can, in the role of the node. A day has three rollouts of three
pods, 24 container restarts, and 48 short jobs. The samples of resource use cannot be hurried, so they are added to the
file afterwards, in its format. [idle] and [quiet] measure the idle server, whose recorder is on.
"""
import contextlib
import json
import os
import random
import secrets
import sqlite3
import statistics
import time
import zlib
from pathlib import Path
from typing import Any

from lib import Server, require

DAYS = int(os.environ.get("DAYS", "30"))
APPLICATIONS, REPLICAS, ROLLOUTS, RESTARTS, JOBS, SAMPLES = 10, 3, 3, 24, 48, 288
CORE = "/api/v1/namespaces/default/"
DEPLOYMENTS = "/apis/apps/v1/namespaces/default/deployments"
HISTORY = "/v1-skerry/history/"
Object = dict[str, Any]

server = Server()


def template(name: str) -> Object:
    container = {"name": "main", "image": f"registry.example/shop/{name}:{secrets.token_hex(4)}",
                 "env": [{"name": f"SETTING_{number}", "value": f"{name}-{number}"} for number in range(8)],
                 "resources": {"requests": {"cpu": "10m", "memory": "32Mi"}}, "readinessProbe": {"httpGet": {"port": 8080}}}
    return {"metadata": {"labels": {"app": name}}, "spec": {"containers": [container], "terminationGracePeriodSeconds": 0}}


def pods() -> list[Object]:
    return list(server.must("GET", CORE + "pods")["items"])


def report(pod: Object, phase: str, ready: bool, **container: Any) -> None:
    now = time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime())
    status = {"name": "main", "ready": ready, "restartCount": 0, "image": pod["spec"]["containers"][0]["image"],
              "imageID": "sha256:" + secrets.token_hex(32), "containerID": "skerry://" + secrets.token_hex(32),
              "state": {"running": {"startedAt": now}}, **container}
    conditions = [{"type": kind, "status": str(ready), "lastTransitionTime": now} for kind in ("Initialized", "ContainersReady", "Ready")]
    server.patch(CORE + f"pods/{pod['metadata']['name']}/status", {"status": {"phase": phase, "conditions": conditions, "containerStatuses": [status]}})


def record_events(pod: Object, *reasons: str) -> None:
    about = {"apiVersion": "v1", "kind": "Pod", **{key: pod["metadata"][key] for key in ("namespace", "name", "uid")}}
    for reason in reasons:
        server.must("POST", CORE + "events", {"metadata": {"generateName": about["name"] + "."}, "involvedObject": about, "reason": reason,
                                              "type": "Normal", "message": f"{reason} {pod['spec']['containers'][0]['image']}"})


def start(pod: Object) -> None:
    record_events(pod, "Scheduled", "Pulled", "Created", "Started")
    report(pod, "Running", False)
    report(pod, "Running", True)


def finish_rollouts() -> bool:
    for pod in pods():
        if pod["status"]["phase"] == "Pending":
            start(pod)
    return all(item["status"].get("observedGeneration") == item["metadata"]["generation"] and
               {item["status"].get(key) for key in ("replicas", "updatedReplicas", "readyReplicas")} == {REPLICAS}
               for item in server.must("GET", DEPLOYMENTS)["items"])


def replay_day() -> None:
    for number in random.sample(range(APPLICATIONS), ROLLOUTS):
        server.patch(f"{DEPLOYMENTS}/app-{number}", {"spec": {"template": template(f"app-{number}")}})
    require("the rollouts finish", finish_rollouts)
    for pod in random.choices(pods(), k=RESTARTS):
        terminated = {"terminated": {"exitCode": 1, "reason": "Error", "containerID": "skerry://" + secrets.token_hex(32)}}
        report(pod, "Running", False, lastState=terminated)
        record_events(pod, "BackOff", "Created", "Started")
        report(pod, "Running", True, lastState=terminated)
    for _ in range(JOBS):
        pod = server.must("POST", CORE + "pods", {"metadata": {"generateName": "job-"}, "spec": template("job")["spec"]})
        start(pod)
        server.must("DELETE", CORE + "pods/" + pod["metadata"]["name"])
    server.must("DELETE", CORE + "events")


def add_samples(file: Path, names: list[str]) -> None:
    def sample() -> bytes:
        return json.dumps({"default/" + name: [random.randrange(500), random.randrange(200_000)] for name in names}, separators=(",", ":")).encode()
    with contextlib.closing(sqlite3.connect(file)) as db, db:
        dictionary = sample()
        base = db.execute("INSERT INTO bases(family, data) VALUES(0, ?)", [zlib.compress(dictionary)]).lastrowid
        first = db.execute("SELECT min(stamp) FROM records").fetchone()[0]
        for number in range(DAYS * SAMPLES, 0, -1):
            packer = zlib.compressobj(zdict=dictionary)
            db.execute("INSERT INTO records VALUES(?, 1, 0, NULL, NULL, ?, ?)", [first - number * 300_000_000, base, packer.compress(sample()) + packer.flush()])


def milliseconds(path: str) -> float:
    began = time.monotonic()
    server.must("GET", HISTORY + path)
    return (time.monotonic() - began) * 1000


def main() -> None:
    for name in (f"app-{number}" for number in range(APPLICATIONS)):
        server.must("POST", DEPLOYMENTS, {"metadata": {"name": name}, "spec": {
            "replicas": REPLICAS, "selector": {"matchLabels": {"app": name}}, "template": template(name)}})
    require("the pods start", finish_rollouts)
    moments = []
    for _ in range(DAYS):
        replay_day()
        moments.append(server.must("GET", HISTORY + "timeline?limit=1")["now"])
    names = [pod["metadata"]["name"] for pod in pods()]
    server.stop()
    file = Path(server.dir, "data/history/history.db")
    add_samples(file, names)
    server.start()
    if server.must("GET", HISTORY + "timeline?types=gap")["entries"][0]["reason"] != "Stopped":
        raise RuntimeError("the recorder fell behind, so the record is incomplete")
    print(f"history_size_mb {sum(part.stat().st_size for part in file.parent.iterdir()) / 1e6:.1f} MB")
    times = [milliseconds(f"objects{CORE}pods?at={moment}") for moment in moments]
    print(f"history_moment_ms {statistics.median(times):.1f} ms")
    print(f"history_moment_worst_ms {max(times):.1f} ms")
    print(f"history_object_ms {milliseconds('timeline?resource=deployments.apps&namespace=default&name=app-0&limit=200'):.1f} ms")
    print(f"history_usage_ms {milliseconds('usage'):.1f} ms")


main()
