#!/usr/bin/env python3
"""What must not hold up a site's own Applications: another Helm controller, tenants that hang, stray files."""
import pathlib, socket
from follower import *

CHARTS = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions/helmcharts.helm.cattle.io"
git.commit({"site/a.yaml": config("a"), **{name + "/a.yaml": "".join(config(name + str(i)) for i in range(20)) for name in ("one", "two")}})
s = Follower("--gitops", git.url(), "--gitops-path", "site")


def follows(what, value):
    s.becomes(what, "Synced", s.push({"site/a.yaml": config("a", value)}))


s.until("the site follows git", lambda: s.value("a"))
theirs = s.must("GET", CHARTS)["spec"]["versions"]
theirs[0]["served"] = False
s.patch(CHARTS, {"spec": {"versions": theirs}})
s.until("somebody takes HelmCharts over", lambda: "another installation has defined helmcharts" in s.tail(100000))
follows("GitOps goes on", "2")
s.stop()
s.start()
follows("also after a restart", "3")

s.must("POST", "/api/v1/namespaces", {"metadata": {"name": "tenant", "annotations": {"skerry.io/source-hosts": "*"}}})
s.kubectl("create", "rolebinding", "edit", "-n", "tenant", "--clusterrole=edit", "--serviceaccount=tenant:default")
deaf = socket.create_server((IP, 0))
deaf.settimeout(90)
HOOKS = "/apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations"
s.until("the tenant's namespace is furnished", lambda: s.get("/api/v1/namespaces/tenant/configmaps/kube-root-ca.crt"))
s.must("POST", HOOKS, {"metadata": {"name": "deaf"}, "webhooks": [{
    "name": "deaf.example.com", "sideEffects": "None", "admissionReviewVersions": ["v1"], "timeoutSeconds": 30, "failurePolicy": "Ignore",
    "clientConfig": {"url": "https://%s:%d/" % deaf.getsockname()},
    "namespaceSelector": {"matchLabels": {"kubernetes.io/metadata.name": "tenant"}},
    "rules": [{"apiGroups": [""], "apiVersions": ["v1"], "operations": ["CREATE"], "resources": ["configmaps"]}]}]})
s.make("Source", "theirs", "tenant", git={"url": git.url()})
for name in "one", "two":
    s.make("Application", name, "tenant", source="theirs", path=name)
calls = [deaf.accept()[0] for _ in range(2)]
follows("and while two passes of a tenant hang for minutes", "4")
s.must("DELETE", HOOKS + "/deaf")
for end in deaf, *calls:
    end.close()

folder = pathlib.Path(s.dir, "data/server/manifests")
with open(folder / "images.tar", "w") as stray:
    stray.truncate(20 << 20)
(folder / "b.yaml").write_text(config("b"))
s.until("a manifest is applied beside a large file that is none", lambda: s.value("b"))
done()
