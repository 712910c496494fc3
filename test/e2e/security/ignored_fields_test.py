#!/usr/bin/env python3
"""A field that is accepted and has no effect is named in its object's status, or in a Warning event."""
import json

from lib import Server, check, done, poll

s = Server()
GATEWAY, NETWORKING, ARGO = "gateway.networking.k8s.io/v1", "networking.k8s.io/v1", "argoproj.io/v1alpha1"
NGINX = "nginx.ingress.kubernetes.io/"
expected: list[tuple[str, str, str, bool]] = []
clean: list[tuple[str, str]] = []


def create(version: str, kind: str, spec: object, *words: str, annotations: object = None, event: bool = False, name: str = "") -> None:
    """`words` are expected in the status or the events. Without any, nothing may be reported."""
    name = name or "o%d" % (len(expected) + len(clean))
    plural = kind.lower().replace("policy", "policie").replace("ingress", "ingresse") + "s"
    path = ("/apis/" if "/" in version else "/api/") + version + ("/" if kind == "PersistentVolume" else "/namespaces/default/") + plural
    s.must("POST", path, {"apiVersion": version, "kind": kind, "metadata": {"name": name, "annotations": annotations or {}}, "spec": spec})
    expected.extend((path, name, word, event) for word in words)
    if not words:
        clean.append((path, name))


def report(path: str, name: str, event: bool) -> str:
    if event:
        events = s.must("GET", "/api/v1/namespaces/default/events?fieldSelector=reason=NotHonoured,involvedObject.name=" + name)["items"]
        return " ".join(e["message"] for e in events if e["type"] == "Warning")
    return json.dumps(s.must("GET", f"{path}/{name}").get("status", {}))


def route(rule: dict[str, object], *words: str, kind: str = "HTTPRoute") -> None:
    create(GATEWAY, kind, {"parentRefs": [{"name": "gate"}], "rules": [{"backendRefs": [WEB], **rule}]}, *words)


def edit(side: str, **edits: object) -> dict[str, object]:
    return {"filters": [{"type": side + "HeaderModifier", side.lower() + "HeaderModifier": edits}]}


def ingress(annotations: dict[str, str], *words: str, host: str = "", **more: object) -> None:
    rule = {"host": host or "h%d.lan" % (len(expected) + len(clean)), "http": {"paths": [
        {"path": "/", "pathType": "Prefix", "backend": {"service": {"name": "web", "port": {"number": 80}}}}]}}
    create(NETWORKING, "Ingress", {"rules": [rule], **more}, *words, event=True,
           annotations={k if "/" in k else NGINX + k: v for k, v in annotations.items()})


WEB = {"name": "web", "port": 80}
HTTP = {"name": "http", "protocol": "HTTP", "port": 8081}
create("v1", "Service", {"ports": [{"port": 80}]}, name="web")
create(GATEWAY, "Gateway", {"gatewayClassName": "skerry", "listeners": [HTTP]}, name="gate")
create(GATEWAY, "Gateway", {"gatewayClassName": "skerry", "listeners": [
    {"name": "a", "protocol": "HTTPS", "port": 8443, "tls": {"certificateRefs": [{"name": "x"}], "options": {"example.com/min": "1.3"}}},
    {"name": "b", "protocol": "TCP", "port": 8082, "hostname": "h", "allowedRoutes": {"namespaces": {"selector": {"matchLabels": {"a": "b"}}}}}]},
    "skerry.io/IgnoredFields", "listeners[0].tls.options", "listeners[1].hostname", "namespaces.selector")

route({**edit("Response", set=[{"name": "A", "value": "from a block scalar\n"}]), "retry": {"attempts": 2, "codes": [503]},
       "sessionPersistence": {"sessionName": "cart", "type": "Cookie"}, "timeouts": {"request": "1s"}})
route(edit("Response", set=[{"name": "A", "value": "two\nlines"}], add=[{"name": "Content-Length", "value": "1"}]),
      "PartiallyInvalid", "spec.rules[0].filters[0].responseHeaderModifier.set[0]", "add[0]")
route(edit("Request", add=[{"name": "Host", "value": "h"}], remove=["a b"]), "add[0]", "remove[0]", kind="GRPCRoute")
route({"filters": [{"type": "URLRewrite", "urlRewrite": {"hostname": "a/b", "path": {"type": "ReplaceFullPath", "replacePrefixMatch": "/"}},
                    "cors": {"allowOrigins": ["*"]}}]}, "urlRewrite.hostname", "path.replacePrefixMatch", "filters[0].cors")
route({"filters": [{"type": "RequestRedirect", "requestRedirect": {"scheme": "https"}}]}, "rules[0].backendRefs")
route({"retry": {"attempts": 11, "backoff": "soon"}, "sessionPersistence": {"sessionName": "a b", "idleTimout": "1h"}},
      "retry.attempts", "retry.backoff", "sessionName", "idleTimout")
route({"matches": [{"headers": [{"name": "a", "value": "1\n"}, {"name": "A", "value": "2"}]}]}, "headers[0].value", "headers[1]")
route({"backendRefs": [{**WEB, **edit("Request", set=[{"name": "a", "value": 1}])}]}, "backendRefs[0].filters[0].requestHeaderModifier.set[0].value")
# However its type is spelled, a mirror's backend is resolved like any other.
route({"backendRefs": [{**WEB, "filters": [{"type": "requestmirror", "requestMirror": {"backendRef": {**WEB, "namespace": "kube-system"}}}]}]},
      "RefNotPermitted")

ingress({"enable-cors": "true", "cors-max-age": "5", "permanent-redirect": "https://a$request_uri"}, host="main.lan")
ingress({"canary": "true", "canary-weight": "5", "cors-max-age": "5", "enable-cors": "true", "limit-rps": "1"}, "limit-rps", host="main.lan")
ingress({"cors-allow-origin": "https://a", "canary-weight": "5", "temporal-redirect": "/$arg_next"}, "cors-allow-origin", "canary-weight", "temporal-redirect")
ingress({"skerry.io/mirror-percent": "5"}, "mirror-percent", "the certificate other", tls=[{"hosts": ["other.lan"], "secretName": "other"}])
ingress({"cert-manager.io/cluster-issuer": "letsencrypt", "cert-manager.io/duration": "1h"}, "cluster-issuer", "cert-manager.io/duration")

create("v1", "Service", {"ports": [{"port": 80}]}, "hold-connections", annotations={"skerry.io/hold-connections": "60"}, event=True)
create(NETWORKING, "NetworkPolicy", {"podSelector": {}, "policyTypes": ["Ingress"], "egress": [{}]}, "spec.egress", event=True)
create("v1", "PersistentVolume", {"capacity": {"storage": "1Gi"}, "accessModes": ["ReadWriteOnce"], "flocker": {"datasetName": "d"}}, "spec.flocker", event=True)
TEMPLATE = {"metadata": {"labels": {"a": "b"}, "annotations": {"kubernetes.io/egress-bandwidth": "1M"}}, "spec": {"containers": [{"name": "c", "image": "i"}]}}
WORKLOAD = {"replicas": 0, "selector": {"matchLabels": {"a": "b"}}, "template": TEMPLATE}
create("apps/v1", "Deployment", WORKLOAD, "egress-bandwidth", event=True)
create(ARGO, "Rollout", {**WORKLOAD, "strategy": {"canary": {"abortScaleDownDelaySeconds": 5}}}, "canary.abortScaleDownDelaySeconds")
create(ARGO, "AnalysisRun", {"metrics": [{"name": "m", "initialDelay": "1h", "provider": {"web": {"url": "http://web/", "timeoutSeconds": 90}}}],
                             "dryRun": [{"metricName": "typo"}]}, "timeoutSeconds", "spec.dryRun[0]")
create("helm.cattle.io/v1", "HelmChart", {"chart": "no-repository", "jobImage": "helm"}, "spec.jobImage")

for path, name, word, event in expected:
    check(poll(lambda: word in report(path, name, event)), f"{path.split('/')[-1]}/{name} reports {word}")
for path, name in clean:
    said = report(path, name, False) + report(path, name, True)
    check(not report(path, name, True) and "Invalid" not in said and "Ignored" not in said, f"nothing is reported of {path.split('/')[-1]}/{name}")
done()
