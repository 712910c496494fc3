#!/usr/bin/env python3
"""Calls that Skerry makes for a tenant reach its own namespace, or a Service that invites it, however they are spelled."""
import http.server
import itertools
import json
import threading

from lib import MERGE, Server, check, done, require

MARK = "skerry.io/written-by-tenant"
ARGO = "/apis/argoproj.io/v1alpha1/namespaces/team/"
SOURCES = "/apis/skerry.io/v1/namespaces/team/sources"
SERVE = "mkdir -p /w/api/v1; cd /w; echo secret-of-%s >index.html; tar cf files.tar index.html; exec httpd -f -p 80"
names = ("o%d" % n for n in itertools.count())
s = Server(node=True)


def pod(ns: str, name: str, script: str, **more: object) -> None:
    container = {"name": "c", "image": "skerry.local/busybox:1", "command": ["sh", "-c", script], **more}
    s.must("POST", f"/api/v1/namespaces/{ns}/pods", {"metadata": {"name": name, "labels": {"app": name}},
                                                     "spec": {"terminationGracePeriodSeconds": 0, "containers": [container]}})


def serve(ns: str) -> tuple[str, str]:
    """The cluster IP and the pod IP of the Service `web`."""
    service = s.must("POST", f"/api/v1/namespaces/{ns}/services", {"metadata": {"name": "web"}, "spec": {
        "selector": {"app": "web"}, "ports": [{"port": 80}]}})
    s.until(ns + " serves", lambda: s.admin("GET", f"/api/v1/namespaces/{ns}/services/web:80/proxy/", raw=True)[0] == 200)
    return service["spec"]["clusterIP"], s.must("GET", f"/api/v1/namespaces/{ns}/pods/web")["status"]["podIP"]


def create(path: str, kind: str, spec: object, admin: bool = False, name: str = "") -> str:
    name = name or next(names)
    body = {"apiVersion": "/".join(path.split("/")[2:4]), "kind": kind, "metadata": {"name": name}, "spec": spec}
    code, answer = s.admin("POST", path, body) if admin else s.call("POST", path, body, token=tenant)
    assert code == 201, answer
    return path + "/" + name


def metrics(url: str, provider: str = "web") -> list[object]:
    settings = {"url": url} if provider == "web" else {"address": url, "query": "up"}
    return [{"name": "m", "consecutiveErrorLimit": 0, "provider": {provider: settings}}]


def ended(path: str) -> str:
    return json.dumps(require("the run ends", lambda: (status := s.must("GET", path).get("status", {})).get("completedAt") and status))


def analyse(url: str, provider: str = "web", admin: bool = False, **more: object) -> str:
    return ended(create(ARGO + "analysisruns", "AnalysisRun", {"metrics": metrics(url, provider), **more}, admin))


def fetch(host: str, admin: bool = False) -> str:
    path = create(SOURCES, "Source", {"archive": {"url": f"http://{host}/files.tar"}}, admin)
    ready = require("the Source is tried", lambda: s.must("GET", path).get("status", {}).get("conditions"))[0]
    s.must("DELETE", path)
    return f"{ready['reason']}: {ready['message']}"


def refused(what: str, result: str, hint: str = "skerry.io/calls-from=team") -> None:
    check(hint in result and "secret-of" not in result and "Succe" not in result, f"{what} is refused: {result[-200:]}")


def annotate(path: str, **annotations: str | None) -> None:
    s.patch(path, {"metadata": {"annotations": {"skerry.io/" + k.replace("_", "-"): v for k, v in annotations.items()}}})


class Redirector(http.server.BaseHTTPRequestHandler):
    """Redirects /HOST/files.tar to that host."""
    def do_GET(self) -> None:
        self.send_response_only(302)
        self.send_header("Location", "http:/" + self.path)
        self.send_header("Content-Length", "0")
        self.end_headers()


threading.Thread(target=http.server.ThreadingHTTPServer(("127.0.0.1", 8099), Redirector).serve_forever, daemon=True).start()
for namespace in ("team", "bank"):
    s.namespace(namespace)
    pod(namespace, "web", SERVE % namespace)
tenant = s.account_token("team", "dev", role="edit")
own, foreign = serve("team"), serve("bank")
TEAM, BANK = "/api/v1/namespaces/team", "/api/v1/namespaces/bank/services/web"
s.until("the role edit has the add-ons' kinds", lambda: all(s.call("GET", p, token=tenant)[0] == 200 for p in (ARGO + "rollouts", SOURCES)))

for host in ("web", "web.team.svc.cluster.local", *own):
    check("secret-of-team" in analyse(f"http://{host}/"), "an analysis reaches its own namespace at " + host)
for host in ("web.team.svc", *own):
    check(fetch(host).startswith("Succeeded"), "and so does a Source at " + host)

s.must("POST", TEAM + "/services", {"metadata": {"name": "alias"}, "spec": {"type": "ExternalName", "externalName": "web.bank.svc.cluster.local"}})
annotate(BANK, auth_url_from="team")
as_number = str(int.from_bytes(bytes(map(int, foreign[0].split("."))), "big"))
for hosts in (None, "*"):
    annotate(TEAM, analysis_hosts=hosts, source_hosts=hosts)
    for host in ("WEB.bank.svc.cluster.local.", *foreign, f"[::ffff:{foreign[1]}]", *([as_number] if hosts else [])):
        refused(f"with the hosts {hosts}, an analysis of {host}", analyse(f"http://{host}/"))
        refused("and a Source", fetch(host))
refused("the short name", analyse("http://web.bank/"))
refused("Prometheus", analyse("http://web.bank", "prometheus"))
refused("an ExternalName", analyse("http://alias/"), "ExternalName")
for host in ("web.bank.svc", *foreign):
    refused("a redirect to " + host, fetch("127.0.0.1:8099/" + host))
check(fetch(foreign[0], admin=True).startswith("Succeeded"), "an administrator's Source reaches all that its namespace lists")
for hosts in ("*.svc.cluster.local", foreign[0] + "/24"):
    annotate(TEAM, source_hosts=hosts)
    check(fetch("web.bank.svc.cluster.local", admin=True).startswith("Succeeded"), "also a Service's name under " + hosts)
    refused("a tenant's Source there", fetch("web.bank.svc.cluster.local"))

CHARTS = "/apis/helm.cattle.io/v1/namespaces/team/helmcharts"
s.must("POST", "/apis/rbac.authorization.k8s.io/v1/clusterroles", {"metadata": {"name": "charts"}, "rules": [
    {"apiGroups": ["helm.cattle.io"], "resources": ["helmcharts"], "verbs": ["*"]}]})
s.account_token("team", "dev", role="charts")
s.until("the tenant may write HelmCharts", lambda: s.call("GET", CHARTS, token=tenant)[0] == 200)
chart = create(CHARTS, "HelmChart", {"chart": f"http://{foreign[0]}/files.tar"})
source = SOURCES + "/" + require("the chart has a Source", lambda: s.must("GET", SOURCES)["items"])[0]["metadata"]["name"]
s.until("which has the tenant's mark", lambda: MARK in s.must("GET", source)["metadata"].get("annotations", {}))
annotate(chart, written_by_tenant=None)
s.until("until an administrator removes the chart's", lambda: MARK not in s.must("GET", source)["metadata"].get("annotations", {}))
s.call("PATCH", chart, {"spec": {"chart": f"http://{foreign[0]}/other.tar"}}, token=tenant, headers=MERGE)
s.until("the tenant changes the chart", lambda: "other.tar" in json.dumps(s.must("GET", source)["spec"]))
s.call("DELETE", chart + "?propagationPolicy=Orphan", token=tenant)
s.until("and orphans the Source", lambda: not s.must("GET", source)["metadata"].get("ownerReferences"))
check(MARK in s.must("GET", source)["metadata"].get("annotations", {}), "which stays a tenant's")
annotate(TEAM, analysis_hosts=None, source_hosts=None)

check("secret-of-bank" in analyse("http://web.bank/", admin=True), "an administrator's analysis needs no invitation")
s.must("POST", TEAM + "/secrets", {"metadata": {"name": "target"}, "stringData": {"host": "web.bank"}})
refused("unless its host is from a Secret, which", analyse("http://{{args.h}}/", admin=True, args=[
    {"name": "h", "valueFrom": {"secretKeyRef": {"name": "target", "key": "host"}}}]))
template = create(ARGO + "analysistemplates", "AnalysisTemplate", {"metrics": metrics("http://web/")}, admin=True, name="look")
for change in ({"spec": {"metrics": metrics("http://web.bank/")}}, {"metadata": {"annotations": {MARK: None}}}):
    check(MARK in s.call("PATCH", template, change, token=tenant, headers=MERGE)[1]["metadata"].get("annotations", {}),
          f"a tenant's change leaves a mark: {list(change)}")
APPLY = {"Content-Type": "application/apply-patch+yaml"}
shared = {"apiVersion": "argoproj.io/v1alpha1", "kind": "AnalysisTemplate", "metadata": {"name": "shared"}, "spec": {"metrics": metrics("http://web/")}}
applied = ARGO + "analysistemplates/shared?fieldManager=ops"
code, _ = s.call("PATCH", applied, shared | {"metadata": {"name": "shared", "annotations": {MARK: "true"}}}, token=tenant, headers=APPLY)
check(code == 201 and MARK in s.must("PATCH", applied, shared, headers=APPLY)["metadata"].get("annotations", {}), "an administrator's apply keeps it")


def roll_out(admin: bool) -> str:
    """The status of the run that a Rollout makes of the template."""
    app = next(names)
    spec = {"metadata": {"labels": {"app": app}}, "spec": {"containers": [{"name": "c", "image": "skerry.local/busybox:1"}]}}
    path = create(ARGO + "rollouts", "Rollout", {"replicas": 0, "selector": {"matchLabels": {"app": app}}, "template": spec, "strategy": {
        "canary": {"steps": [{"analysis": {"templates": [{"templateName": "look"}]}}]}}}, admin, app)
    require("a first version", lambda: s.must("GET", path).get("status", {}).get("phase") == "Healthy")
    s.patch(path, {"spec": {"template": {"metadata": {"labels": {"version": "2"}}}}})
    run = require("a run", lambda: [r for r in s.must("GET", ARGO + "analysisruns")["items"] if r["metadata"]["name"].startswith(app + "-")])
    return ended(ARGO + "analysisruns/" + run[0]["metadata"]["name"])


refused("an administrator's Rollout with that template", roll_out(admin=True))
annotate(template, written_by_tenant=None)
check("secret-of-bank" in roll_out(admin=True), "until an administrator removes the mark")
refused("a tenant's Rollout with an administrator's template", roll_out(admin=False))

annotate(BANK, calls_from="shop, team")
for host in ("web.bank.svc", foreign[0]):
    check("secret-of-bank" in analyse(f"http://{host}/") and fetch(host).startswith("Succeeded"), "an invitation opens " + host)
refused("a pod, whose other ports it is not for,", analyse(f"http://{foreign[1]}/"))

# The part before the '@' looks like the pod's own address. A probe that followed would fail on the 404.
REDIRECT = ("mkdir -p /w/cgi-bin; cd /w; printf '#!/bin/sh\\necho Status: 302\\necho Location: http://%%s:80@%s/none\\necho\\n' $(hostname -i)"
            " >cgi-bin/go; chmod +x cgi-bin/go; exec httpd -f -p 80")
pod("team", "probed", REDIRECT % foreign[1], readinessProbe={"httpGet": {"port": 80, "path": "/cgi-bin/go"}, "periodSeconds": 1})
s.until("a probe follows no redirect to another pod",
        lambda: any(c["ready"] for c in s.must("GET", TEAM + "/pods/probed")["status"].get("containerStatuses", [])))
done()
