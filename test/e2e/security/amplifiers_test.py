#!/usr/bin/env python3
"""Requests of a modest size that would take gigabytes or minutes if the server did all that they ask for. It has 256 MB."""
from lib import *

s = Server(limit_mb=256)
s.namespace("low")
token = s.account_token("low", "owner", role="admin")
LOW, APPS = "/api/v1/namespaces/low/", "/apis/apps/v1/namespaces/low/"
STRATEGIC, APPLY = "application/strategic-merge-patch+json", "application/apply-patch+yaml"


def ask(method, path, body=None, kind="application/json", accept="*/*"):
    """The status and the text of the answer; (0, b"") where there was none, and then the server starts anew."""
    try:
        return s.call(method, path, body, token=token, headers={"Content-Type": kind, "Accept": accept}, raw=True)
    except (OSError, http.client.HTTPException):
        s.kill()
        s.start()
        return 0, b""


def owner(name, fields):
    return {"manager": name, "operation": "Apply", "apiVersion": "v1", "fieldsType": "FieldsV1", "fieldsV1": fields}


def config_map(name, data, owners=()):
    return {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": name, **({"managedFields": owners} if owners else {})}, "data": data}


def replica_set(name, anything=None, env=()):
    """A template's managedFields take any JSON."""
    template = {"metadata": {"labels": {"a": "b"}, "managedFields": [owner("m", anything or {})]},
                "spec": {"containers": [{"name": "c", "image": "i", "env": env}]}}
    return {"metadata": {"name": name}, "spec": {"replicas": 0, "selector": {"matchLabels": {"a": "b"}}, "template": template}}


def put_with_owners(name, data, owners):
    s.must("POST", LOW + "configmaps", config_map(name, data))
    s.must("PUT", LOW + "configmaps/" + name, config_map(name, data, owners))


s.call("GET", LOW + "pods/p/made-up")
s.call("GET", LOW + "pods/p/status")
# The server counts a request after it has sent the answer.
counted = poll(lambda: b'subresource="status"' in s.admin("GET", "/metrics", raw=True)[1])
check(counted and b"made-up" not in s.admin("GET", "/metrics", raw=True)[1], "what a stranger makes up is not kept for /metrics")

ROLES = "/apis/rbac.authorization.k8s.io/v1/namespaces/low/roles"
words = ["w%d" % i for i in range(200)]
for what, rule in {"not held": {"verbs": words, "apiGroups": words, "resources": words},
                   "held": {"verbs": ["get"] * 200, "apiGroups": [""] * 200, "resources": ["pods"] * 200}}.items():
    code, _ = ask("POST", ROLES, {"metadata": {"name": "r"}, "rules": [{**rule, "resourceNames": words}]})
    check(code == 403, "a role of 1.6 billion rights, %s: %d" % (what, code))

for count, wanted in ((190_000, 400), (19_000, 422)):
    code, _ = ask("POST", LOW + "pods", {"metadata": {"name": "p"}, "spec": {"containers": [{}] * count}})
    check(code == wanted, "%d containers that leave everything to defaults: %d" % (count, code))

terms = [{"topologyKey": "t", "labelSelector": {}, "matchLabelKeys": words}] * 900
spec = {"containers": [{"name": "c", "image": "i"}], "affinity": {"podAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": terms}}}
code, _ = ask("POST", LOW + "pods", {"metadata": {"name": "p", "labels": {word: "x" * 63 for word in words}}, "spec": spec})
check(code == 400, "180,000 keys that each become an expression: %d" % code)

selectors = [{"cel": {"expression": "[1]" + (".map(x," + "[" * 20 + "x" + "]" * 20 + ")") * 150 + " == []"}}] * 32
requests = [{"name": word, "exactly": {"deviceClassName": "c", "selectors": selectors}} for word in words[:12]]
code, _ = ask("POST", "/apis/resource.k8s.io/v1/namespaces/low/resourceclaims", {"metadata": {"name": "c"}, "spec": {"devices": {"requests": requests}}})
check(code == 422, "a claim with expressions that take a minute to compile: %d" % code)

data = {"k%d" % i: "" for i in range(5000)}
put_with_owners("shared", data, [owner("m%d" % i, {"f:data": {}}) for i in range(5000)])
code, _ = ask("PATCH", LOW + "configmaps/shared?fieldManager=x", config_map("shared", {"new": ""}), APPLY)
check(code == 200, "an apply where 5,000 managers own one map of 5,000 keys: %d" % code)

put_with_owners("named", data, [owner("m" * 500_000, {"f:data": {"f:" + key: {} for key in data}})])
code, _ = ask("PATCH", LOW + "configmaps/named?fieldManager=x", config_map("named", {key: "x" for key in data}), APPLY)
check(code == 409, "5,000 conflicts with a manager who wanted a name of 500 kB: %d" % code)

s.must("POST", APPS + "replicasets", replica_set("long", env=[{"name": "E%d" % i} for i in range(10_000)]))
again = {"spec": {"template": {"spec": {"containers": [{"name": "c", "env": [{"name": "E0"}]}] * 20_000}}}}
code, _ = ask("PATCH", APPS + "replicasets/long", again, STRATEGIC)
check(code == 413, "a patch that goes through a long list 20,000 times: %d" % code)
s.must("DELETE", APPS + "replicasets/long")

s.must("POST", LOW + "podtemplates", {"metadata": {"name": "grown"}, "template": replica_set("", {"x": {}})["spec"]["template"]})
more = [{"op": "add", "path": "/template/metadata/managedFields/0/fieldsV1/%d" % i, "value": [0] * 150_000} for i in range(3)]
codes = [s.admin("PATCH", LOW + "podtemplates/grown", [op], headers={"Content-Type": "application/json-patch+json"})[0] for op in more]
check(codes[0] == 200 and codes[-1] == 413, "an object does not grow by patches without end: %s" % codes)

deep = {"f:%d" % i: {} for i in range(10_000)}
for _ in range(170):
    deep = {"f:a": deep}
for i in range(40):
    s.must("POST", LOW + "configmaps", config_map("deep-%d" % i, {}, [owner("m", deep)]))
for accept in ("application/yaml", "application/json;pretty=1"):
    code, text = ask("GET", LOW + "configmaps", accept=accept)
    check(code == 200 and b"deep-39" in text, "a list of 400,000 lines that are 170 deep, as %s: %d" % (accept, code))

for i in range(40):
    s.must("POST", LOW + "podtemplates", {"metadata": {"name": "wide-%d" % i}, "template": replica_set("", {"x": [{}] * 100_000})["spec"]["template"]})
token = s.account_token("low", "reader", role="cluster-admin")
for accept in ("application/vnd.kubernetes.protobuf", "application/json;as=Table;g=meta.k8s.io;v=v1"):
    code, text = ask("GET", LOW + "podtemplates?includeObject=Object", accept=accept)
    check(code == 200 and b"wide-39" in text, "a list of 4 million values, as %s: %d" % (accept, code))
done()
