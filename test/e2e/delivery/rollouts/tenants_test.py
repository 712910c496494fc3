#!/usr/bin/env python3
"""What a tenant does not gain by Rollouts and analyses, and what he is told."""
import http.server, threading
from delivery import *

s = Site()
asked, held = [], threading.Event()


class Inside(http.server.BaseHTTPRequestHandler):
    """What only the server's machine can reach."""
    def do_GET(self):
        asked.append(self.path)
        if self.path == "/silent":
            return held.wait()
        self.send_response_only(302 if self.path == "/away" else 200)
        self.send_header("Location", "/followed")
        self.end_headers()
        self.wfile.write(self.headers.get("Token", "").encode())


threading.Thread(target=http.server.ThreadingHTTPServer(("127.0.0.1", 8099), Inside).serve_forever, daemon=True).start()


def begin(url, args=(), **web):
    name = "r" + secrets.token_hex(4)
    s.create("AnalysisRun", name, args=args, metrics=[{"name": "m", "consecutiveErrorLimit": 0, "successCondition": "len(result) == 7", "provider": {"web": {"url": url, **web}}}])
    return name


def ends(what, name, phase, words=""):
    status = poll(lambda: (status := s.status(name, "analysisruns")).get("completedAt") and status) or {}
    check(status.get("phase") == phase and words in status.get("message", ""), "%s: %s" % (what, status.get("message", "")[-90:]))


s.must("POST", CORE + "services", {"metadata": {"name": "alias"}, "spec": {"type": "ExternalName", "externalName": "localhost", "ports": [{"port": 8099}]}})
for url in ("http://127.0.0.1:8099/", "http://localhost:8099/", "http://2130706433:8099/", "http://127.1:8099/", "http://[::ffff:127.0.0.1]:8099/",
            "http://alias:8099/", "http://alias@127.0.0.1:8099/", "file:///etc/passwd"):
    ends(url, begin(url), "Error")
check(not asked, "the server's own machine was not asked")
s.patch(CORE[:-1], {"metadata": {"annotations": {"skerry.io/analysis-hosts": "example.com, 127.0.0.1"}}})
s.must("POST", CORE + "secrets", {"metadata": {"name": "key"}, "stringData": {"token": "hunter2"}})
ends("until the namespace allows it", begin("http://127.0.0.1:8099/", [{"name": "t", "valueFrom": {"secretKeyRef": {"name": "key", "key": "token"}}}],
                                            headers=[{"key": "Token", "value": "{{args.t}}"}]), "Successful")
check("hunter2" not in json.dumps(s.must("GET", ARGO + "analysisruns")), "a secret that comes back is not shown")
ends("no redirect is followed", begin("http://127.0.0.1:8099/away"), "Error", "302")
s.create("AnalysisRun", "dog", metrics=[{"name": "m", "provider": {"datadog": {}}}])
ends("another provider is refused", "dog", "Error", "datadog is not supported")

s.must("POST", "/apis/rbac.authorization.k8s.io/v1/clusterroles", {"metadata": {"name": "only"}, "rules": [{"apiGroups": ["argoproj.io"], "resources": ["*"], "verbs": ["*"]}]})
narrow, editor = s.account_token(name="narrow", role="only"), s.account_token(name="editor", role="edit")
for kind, spec in (("Rollout", {"strategy": {"blueGreen": {"activeService": "db"}}}), ("Rollout", {"workloadRef": {"name": "db"}}),
                   ("Rollout", {"strategy": {"canary": {"trafficRouting": {"nginx": {"stableIngress": "db"}}}}}),
                   ("AnalysisRun", {"metrics": []}), ("AnalysisTemplate", {"args": []})):
    s.until("more than the right to the kind is needed for %s" % spec, lambda: [403, 201] == [
        s.call("POST", ARGO + kind.lower() + "s?dryRun=All", argo(kind, "x", spec), token=who)[0] for who in (narrow, editor)])
s.must("POST", "/apis/rbac.authorization.k8s.io/v1/clusterroles", {"metadata": {"name": "one-route"}, "rules": [
    {"apiGroups": ["argoproj.io"], "resources": ["*"], "verbs": ["*"]},
    {"apiGroups": ["gateway.networking.k8s.io"], "resources": ["httproutes"], "resourceNames": ["own"], "verbs": ["patch"]}]})
s.must("POST", "/apis/rbac.authorization.k8s.io/v1/namespaces/default/rolebindings", {"metadata": {"name": "router"},
       "roleRef": {"kind": "ClusterRole", "name": "one-route"}, "subjects": [{"kind": "ServiceAccount", "name": "router", "namespace": "default"}]})
router = s.account_token(name="router", role="only")


def routed(**plugin):
    return {"strategy": {"canary": {"trafficRouting": {"plugins": {"argoproj-labs/gatewayAPI": plugin}}}}}


for code, plugin in ((201, {"httpRoute": "own"}), (403, {"httpRoute": "db"}), (403, {"httpRoutes": [{"name": "own"}, {"name": "db"}]}),
                     (403, {"grpcRoute": "own"}), (403, {"httpRouteSelector": {}}), (403, {"httpRoute": "own", "namespace": "kube-system"})):
    s.until("with the right to one route, %s gets %d" % (plugin, code),
            lambda: s.call("POST", ARGO + "rollouts?dryRun=All", argo("Rollout", "x", routed(**plugin)), token=router)[0] == code)
s.create("Rollout", "routed", **routed(httpRoute="db"))
check([s.call("PATCH", ARGO + "rollouts/routed", {"spec": change}, token=router, headers=MERGE)[0]
       for change in ({"strategy": {"canary": {"steps": [{"setWeight": 1}]}}}, {"replicas": 0})] == [403, 200], "the steps need that right, too")
s.service("db", "db")
s.deploy("web", 0, {"blueGreen": {"activeService": "db"}})
s.becomes("the Service of other pods is not taken", "web", "Degraded", words="does not select")
s.deploy("db", 0, {"blueGreen": {"activeService": "db"}})
s.becomes("nor that of another Rollout", "web", "Degraded", words="another Rollout")
check(s.call("PATCH", ARGO + "rollouts/db", {"spec": {"template": {"spec": {"hostNetwerk": True}}}}, token=narrow, headers=MERGE)[0] == 200, "a template may be changed")
s.becomes("and a mistake in it is told", "db", "Degraded", words="hostNetwerk")

begin("http://127.0.0.1:8099/silent", timeoutSeconds=60)
s.until("a measurement waits", lambda: "/silent" in asked)
s.stop()
check(s.process.returncode == 0, "the server stops all the same")
s.start()
s.until("and takes it again", lambda: asked.count("/silent") == 2)
done()
