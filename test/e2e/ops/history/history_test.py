#!/usr/bin/env python3
"""The flight recorder of one server with a node: past states, authors, restarts, secrets, authorization and faults."""
import base64
import contextlib
import itertools
import json
import os
import sqlite3
import zlib
from datetime import datetime, timedelta, timezone
from pathlib import Path

from lib import SKERRY, Server, check, done, own_mounts, sh

ROOT = "/v1-skerry/history/"
CORE = "/api/v1/namespaces/default/"
DEPLOYMENTS = "/apis/apps/v1/namespaces/default/deployments"
SECRET, NEW_SECRET = "opensesame42", "correct horse battery"

own_mounts()
server = Server(node=True)
server.wait_node()
FILE = Path(server.dir, "data/history/history.db")


def timeline(query=""):
    return server.must("GET", ROOT + "timeline?" + query)


def entries(query="", **fields):
    return [entry for entry in timeline(query)["entries"] if fields.items() <= entry.items()]


def now():
    return timeline("limit=1")["now"]


def history(*arguments):
    result = sh(*server.command(*arguments, client=(SKERRY, "history")), check=False)
    return result.stdout + result.stderr


def container(script, **fields):
    return {"name": "main", "image": "skerry.local/busybox:1", "imagePullPolicy": "Never", "command": ["sh", "-c", script], **fields}


def running_pods():
    return [pod["metadata"]["name"] for pod in server.must("GET", CORE + "pods?labelSelector=app%3Dtill")["items"]
            if pod["status"].get("phase") == "Running"]


def recorded_text():
    """Every record of the stopped server's file, decompressed."""
    with contextlib.closing(sqlite3.connect(FILE)) as db:
        bases = {key: zlib.decompress(data) for key, data in db.execute("SELECT id, data FROM bases")}
        records = [zlib.decompressobj(zdict=bases[base]).decompress(data) for base, data in db.execute("SELECT base, data FROM records") if data]
    return b"\n".join([FILE.read_bytes(), *bases.values(), *records])


def past_states():
    editor = server.account_token(name="editor", role="edit")
    server.must("POST", DEPLOYMENTS, {"metadata": {"name": "till"}, "spec": {"selector": {"matchLabels": {"app": "till"}}, "template": {
        "metadata": {"labels": {"app": "till"}}, "spec": {"terminationGracePeriodSeconds": 0, "containers": [container("sleep 999")]}}}})
    [old] = server.until("the first pod runs", running_pods)
    server.until("its Scheduled event is recorded", lambda: entries(name=old, reason="Scheduled"))
    then = now()
    patch = {"spec": {"template": {"spec": {"containers": [{"name": "main", "env": [{"name": "MENU", "value": "winter"}]}]}}}}
    server.call("PATCH", DEPLOYMENTS + "/till", patch, token=editor, headers={"Content-Type": "application/strategic-merge-patch+json"})
    server.until("the pod is replaced", lambda: (pods := running_pods()) and old not in pods)

    table = server.kubectl("get", "pods", "--at", then).splitlines()
    check(len(table) == 2 and table[1].split()[:3] == [old, "1/1", "Running"], f"get --at shows the former pod {table}")
    check(server.kubectl("get", "pods", "--at", "0s", "-o", "name").split() == ["pod/" + running_pods()[0]], "a duration counts back from now")
    check("No resources" in server.kubectl("get", "pods", "--at", then, "-l", "app=other"), "label selectors apply")
    check(old in server.kubectl("get", "pods", "-A", "--at", then, "--field-selector", "status.phase=Running"), "field selectors apply")
    check("MENU" not in (text := server.kubectl("get", "deploy/till", "--at", then, "-o", "yaml")) and "sleep 999" in text, "one object as YAML")
    check("Scheduled" in (text := server.kubectl("describe", "pod", old, "--at", then)) and "Running" in text, "describe --at, with events")
    check("Ready" in server.kubectl("get", "nodes", "--at", then), "cluster-scoped kinds")
    check("not found at" in server.kubectl("get", "pod", running_pods()[0], "--at", then, check=False), "an object that did not exist yet")
    for time in "2h", "2099-01-01T00:00:00Z", (datetime.now(timezone.utc) - timedelta(days=3)).strftime("%A 03:12"):
        check("is outside the history" in server.kubectl("get", "pods", "--at", time, check=False), f"{time} is outside the history")
    check("cannot read the time" in server.kubectl("get", "pods", "--at", "teatime", check=False), "a malformed time is refused")
    check("unknown flag: --at" in server.kubectl("delete", "deploy/till", "--at", then, check=False), "a command that writes refuses --at")
    check("cannot be used with --watch" in server.kubectl("get", "pods", "-w", "--at", then, check=False), "the past cannot be watched")
    check("does not record leases" in server.kubectl("get", "leases", "--at", then, check=False), "a kind that is not recorded is an error")
    check(server.admin("DELETE", ROOT + "objects" + DEPLOYMENTS + "/till?at=0s")[0] == 405, "the routes only read")

    text = history("deployment/till")
    check("deployment/till  Updated by system:serviceaccount:default:editor" in text, "a change has its author")
    check("containers[main].env[MENU].value: <none> -> winter" in text, "a change has its fields")
    check("replicaset/till-" in text and f"pod/{old}  Deleted" in text and "ScalingReplicaSet" in text, "dependents and events are included")
    check("node/" not in text and "node/" in history("--limit", "5000"), "only the whole history has other objects")
    return then, old


def secrets_and_restarts():
    manifest = Path(server.dir, "secret.json")
    manifest.write_text(json.dumps({"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "db"}, "stringData": {"word": SECRET}}))
    server.kubectl("apply", "-f", str(manifest))
    server.must("POST", CORE + "secrets", {"metadata": {"name": "release"}, "type": "helm.sh/release.v1", "stringData": {"release": "helm-values"}})
    server.must("POST", CORE + "configmaps", {"metadata": {"name": "copy"}, "data": {"note": "say " + SECRET}})
    server.must("POST", CORE + "pods", {"metadata": {"name": "crash"}, "spec": {"containers": [container(
        'echo "cannot log in with $WORD"; exit 7', env=[{"name": "WORD", "valueFrom": {"secretKeyRef": {"name": "db", "key": "word"}}}])]}})
    restart = server.until("a restart has log lines", lambda: [entry for entry in entries("types=restart") if entry.get("log")])[0]
    check(restart["exitCode"] == 7 and restart["log"] == ["cannot log in with [hidden]"], f"exit code and filtered log {restart}")
    check("    | cannot log in with" in history("pod", "crash"), "the command shows the log lines")
    server.must("DELETE", CORE + "pods/crash")
    server.patch(CORE + "secrets/db", {"stringData": {"word": NEW_SECRET}})
    check(entries("resource=secrets&namespace=default&name=db")[-1]["changes"] == [{"path": "data.word"}], "a Secret's change names only the key")


def authorization():
    server.must("POST", "/apis/rbac.authorization.k8s.io/v1/clusterroles", {
        "metadata": {"name": "no-logs"}, "rules": [{"apiGroups": [""], "resources": ["pods", "events"], "verbs": ["get", "list"]}]})
    token = server.account_token(name="reader", role="no-logs")
    seen = server.call("GET", ROOT + "timeline?namespace=default", token=token)[1]["entries"]
    check({entry["kind"] for entry in seen if entry["type"] == "change"} == {"Pod"}, "a user sees changes of the kinds they may list")
    check(any(entry["type"] == "restart" for entry in seen) and not any("log" in entry for entry in seen), "log lines need pods/log")
    check(server.call("GET", ROOT + f"objects{CORE}pods?at=0s", token=token)[0] == 200, "past pods need only list")
    for path in ("timeline", "usage", "timeline?resource=secrets&namespace=default&name=db", f"objects{CORE}secrets?at=0s",
                 "objects/api/v1/pods?at=0s"):
        check(server.call("GET", ROOT + path, token=token)[0] == 403, f"{path} is forbidden")
    link = sh(SKERRY, "ui", *server.own, "--config", "/dev/null").stdout.split("token=")[1].split()[0]
    for path in "timeline", "usage", "objects/api/v1/pods?at=0s":
        check(server.call("GET", ROOT + path, token=link)[0] == 200, f"a link of the web UI reads {path}")


def usage():
    [series] = server.until("resource use is sampled", lambda: server.must("GET", ROOT + "usage?namespace=default")["series"])
    check(series["namespace"] == "default" and series["points"][0][2] > 0, f"a sample has the pods' memory {series}")


def interruptions(then, old):
    last = entries(name="db", reason="Updated")[-1]["time"]
    server.until("the entries are on the disk", lambda: timeline("limit=1")["savedUntil"] >= last)
    server.kill()
    server.start()
    [gap] = entries("types=gap")
    check(gap["reason"] == "Crashed" and gap["until"] > gap["time"], "kill -9 is recorded")
    check(old in server.kubectl("get", "pods", "--at", then) and entries(name="db", time=last), "the record survives kill -9")
    check("nothing was recorded at that time" in server.kubectl("get", "pods", "--at", gap["time"]), "a time in a gap has a warning")

    server.patch(CORE + "configmaps/copy", {"data": {"note": "say no " + SECRET}})
    changes = entries("resource=configmaps&namespace=default&name=copy")[-1]["changes"]
    check(changes == [{"path": "data.note", "from": "say [hidden]", "to": "say no [hidden]"}], f"a former value stays hidden after a restart: {changes}")

    server.stop()
    text = recorded_text()
    check(b"cannot log in with" in text and b"winter" in text, "the scan reads the records")
    for value in SECRET, NEW_SECRET, "helm-values":
        check(value.encode() not in text and base64.b64encode(value.encode()) not in text, f"the file lacks {value}")

    server.argv.append("--flight-recorder=false")
    server.start()
    check("flight recorder is off" in history(), "the recorder can be turned off")
    server.must("DELETE", CORE + "configmaps/copy")
    server.stop()
    server.argv.pop()
    server.start()
    check(entries("types=gap")[-1]["reason"] == "Stopped", "a clean stop is recorded")
    check("configmap/copy  Deleted while nothing was recorded" in history("cm/copy"), "changes in a gap are found afterwards")


def faults():
    server.stop()
    FILE.write_bytes(os.urandom(50_000))
    server.start()
    server.until("recording begins again", lambda: server.admin("GET", ROOT + "timeline")[0] == 200 and entries(reason="RecordDamaged"))
    check(FILE.with_suffix(".db.damaged").exists(), "a corrupt file is set aside")

    server.stop()
    sh("mount", "-t", "tmpfs", "-o", "size=4m", "tmpfs", str(FILE.parent))
    filler = FILE.with_name("filler")
    filler.write_bytes(bytes(4 << 20))
    server.start()
    server.must("POST", CORE + "configmaps", {"metadata": {"name": "while-full"}})
    check("full" in history(), "on a full disk the server runs, and the history names the cause")
    filler.unlink()
    server.until("recording resumes", lambda: "configmap/while-full" in server.kubectl("get", "cm", "--at", "0s", "-o", "name"))

    sh("dd", "if=/dev/zero", f"of={filler}", check=False)
    names = (f"large-{i}" for i in itertools.count())
    server.until("the recorder pauses", lambda: server.must("POST", CORE + "configmaps", {
        "metadata": {"name": next(names)}, "data": {"noise": os.urandom(50_000).hex(" ")}}) and "pauses" in server.tail(4000).split("recording again")[-1])
    server.stop()
    filler.unlink()
    server.start()
    check(entries("types=gap")[-1]["reason"] == "WriteFailed", "a stop on a full disk is no crash")
    server.stop()
    sh("umount", str(FILE.parent))


moment, former_pod = past_states()
secrets_and_restarts()
authorization()
usage()
interruptions(moment, former_pod)
faults()
done()
