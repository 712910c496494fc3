#!/usr/bin/env python3
"""Control characters in objects reach neither the output of commands nor the log. Output for programs is unchanged."""
import base64
import io
import json
import pathlib
import re
import subprocess
import tarfile

from lib import SKERRY, Server, check, done, poll

TEXT = "bad\x1b[31m\x9b2J\x07\x08\rgood"
SHOWN = b"bad^[[31m\\u009b2J\\u0007\\u0008"
CONTROL = re.compile(b"[\x00-\x08\x0b-\x1f\x7f]|\xc2[\x80-\x9f]")
server = Server(node=True)


def output(*argv):
    return subprocess.run(argv, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, check=False).stdout


def check_escaped(what, text, shown=SHOWN):
    check(shown in text and not CONTROL.search(text), f"{what} shows control characters as text: {text[-300:]!r}")


server.until("the namespace exists", lambda: server.admin("GET", "/api/v1/namespaces/default")[0] == 200)
server.must("POST", "/api/v1/namespaces/default/events", {
    "metadata": {"name": "e"}, "involvedObject": {"kind": "Pod", "name": "p", "namespace": "default"}, "reason": "R",
    "type": "Warning", "message": TEXT})
server.must("POST", "/apis/rbac.authorization.k8s.io/v1/namespaces/default/roles", {"metadata": {"name": TEXT}})
for arguments in (["events"], ["get", "events"], ["describe", "events"], ["get", "events", "-o", "custom-columns=M:.message"],
                  ["get", "roles", "-o", "name"], ["label", "roles", "--all", "a=b"], ["create", "role", TEXT, "--verb=get", "--resource=pods"]):
    check_escaped("kubectl " + arguments[0], output(*server.command(*arguments)))
for form in "jsonpath={.message}", "go-template={{.message}}":
    check(output(*server.command("get", "event", "e", "-o", form)) == TEXT.encode(), form + " prints the value itself")
raw = output(*server.command("get", "--raw", "/api/v1/namespaces/default/events/e"))
check(json.loads(raw)["message"] == TEXT, "--raw prints the server's response")

packed = io.BytesIO()
with tarfile.open(fileobj=packed, mode="w:gz") as archive:
    for name, text in {"Chart.yaml": "{name: c, version: 1.0.0}", "templates/a.yaml": "{{ fail %s }}" % json.dumps(TEXT + "\nforged")}.items():
        member = tarfile.TarInfo("c/" + name)
        member.size = len(text)
        archive.addfile(member, io.BytesIO(text.encode()))
CHARTS = "/apis/helm.cattle.io/v1/namespaces/kube-system/helmcharts"
server.until("HelmCharts are served", lambda: server.admin("GET", CHARTS)[0] == 200)
server.must("POST", CHARTS, {"apiVersion": "helm.cattle.io/v1", "kind": "HelmChart", "metadata": {"name": "c"},
                             "spec": {"chartContent": base64.b64encode(packed.getvalue()).decode()}})
log = pathlib.Path(server.log)
poll(lambda: b"forged" in log.read_bytes(), 120)
check_escaped("the log", log.read_bytes())
check(b"\nforged" not in log.read_bytes(), "a message cannot start a line of the log")

own = [*server.own, "--config", server.dir + "/config.yaml"]
poll(lambda: b"bad" in output(SKERRY, "gitops", "status", *own), 120)
check_escaped("skerry gitops status", output(SKERRY, "gitops", "status", *own), b"\\u009b2J")  # C0 controls are spaces
output(SKERRY, "token", "create", "--description", TEXT, *own)
check_escaped("skerry token list", output(SKERRY, "token", "list", *own))
check_escaped("an error of a command", output(SKERRY, "ps", TEXT, *own))
licenses = output(SKERRY, "version", "--licenses")
check(b"\f" in licenses and b"\\u000c" not in licenses, "license texts keep their form feeds")

script = r"printf '\033[1m\r\n'"
server.until("a pod is created", lambda: server.admin("POST", "/api/v1/namespaces/default/pods", {
    "metadata": {"name": "p"}, "spec": {"terminationGracePeriodSeconds": 0, "containers": [
        {"name": "c", "image": "skerry.local/busybox:1", "command": ["sh", "-c", script + "; exec sleep 999"]}]}})[0] == 201)
check(poll(lambda: output(*server.command("logs", "p")).startswith(b"\x1b[1m"), 120), "kubectl logs is unchanged")
check(output(SKERRY, "logs", "p", *own).startswith(b"\x1b[1m"), "skerry logs is unchanged")
for redirect in "", " >&2":
    check(output(*server.command("exec", "p", "--", "sh", "-c", script + redirect)) == b"\x1b[1m\r\n", f"kubectl exec{redirect} is unchanged")
done()
