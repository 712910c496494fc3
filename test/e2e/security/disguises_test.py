#!/usr/bin/env python3
"""What is stored is what everybody reads, is called what it seems to be called, and is told to the audit log."""
import tempfile
from lib import *

folder = tempfile.TemporaryDirectory()
POLICY, LOG = folder.name + "/policy.json", folder.name + "/audit.log"
with open(POLICY, "w") as f:
    json.dump({"apiVersion": "audit.k8s.io/v1", "kind": "Policy", "omitStages": ["RequestReceived"],
               "rules": [{"level": "RequestResponse", "namespaces": ["watched"], "verbs": ["create"]}]}, f)
s = Server("--audit-policy-file", POLICY, "--audit-log-path", LOG)
for ns in ("low", "watched"):
    s.namespace(ns)
token = s.account_token("low", "owner", role="admin")
LOW = "/api/v1/namespaces/low/"
MERGE, YAML, PROTOBUF = ({"Content-Type": "application/" + t} for t in ("merge-patch+json", "yaml", "vnd.kubernetes.protobuf"))

# ---- bytes that are no text
code, _ = s.call("POST", LOW + "services?fieldManager=%ff", {"metadata": {"name": "odd"}, "spec": {"ports": [{"port": 80}]}}, token=token)
check(code == 201 and isinstance(s.must("GET", "/api/v1/services"), dict), "a manager's name does not make the list of all Services unreadable")
check(b"odd" in s.must("GET", "/api/v1/services", headers={"Accept": PROTOBUF["Content-Type"]}, raw=True), "nor hide its object from who reads protobuf")


def field(number, value):
    return bytes([number << 3 | 2, len(value)]) + value


ROLES = "/apis/rbac.authorization.k8s.io/v1/namespaces/low/roles"
role = b"k8s\0" + field(1, field(1, b"rbac.authorization.k8s.io/v1") + field(2, b"Role")) + field(2, field(1, field(1, b"a\xff")))
for body, kind in ((role, PROTOBUF), (b'metadata: {name: "b\xff"}', YAML), (b'metadata: {name: !!binary "Y/8="}', YAML)):
    s.call("POST", ROLES, body, token=token, headers=kind)
for listed in s.must("GET", ROLES)["items"]:
    s.admin("DELETE", ROLES + "/" + "".join("%%%02x" % b for b in listed["metadata"]["name"].encode()))
check(s.must("GET", ROLES)["items"] == [], "what is listed can be deleted by the name that it has there")

# ---- webhooks and policies select namespaces by this label
NAME = "kubernetes.io/metadata.name"
for part in ("", "/status"):
    s.admin("PATCH", "/api/v1/namespaces/low" + part, {"metadata": {"name": None, "labels": {NAME: "kube-system"}}}, headers=MERGE)
    check(s.must("GET", "/api/v1/namespaces/low")["metadata"]["labels"][NAME] == "low", "a namespace does not pass for another by a patch of low" + part)
made = s.must("POST", "/api/v1/namespaces", {"metadata": {"generateName": "n-", "labels": {NAME: "kube-system"}}})["metadata"]
check(made["labels"][NAME] == made["name"], "nor by a generated name")

# ---- a node's tokens
node = s.join("n1")[2]
s.call("POST", "/api/v1/nodes", {"metadata": {"name": "n1"}}, cert=node)
volume = {"name": "v", "projected": {"sources": [{"serviceAccountToken": {"audience": "vault", "path": "t"}}]}}
pod = s.must("POST", LOW + "pods", {"metadata": {"name": "p"}, "spec": {"nodeName": "n1", "containers": [{"name": "c", "image": "i"}], "volumes": [volume]}})


def hours_of_token(*audiences):
    """None: it was refused."""
    bound = {"apiVersion": "v1", "kind": "Pod", "name": "p", "uid": pod["metadata"]["uid"]}
    code, answer = s.call("POST", LOW + "serviceaccounts/default/token", {"spec": {"audiences": audiences, "expirationSeconds": 3607, "boundObjectRef": bound}}, cert=node)
    if code == 403:
        return None
    claims = json.loads(base64.urlsafe_b64decode(answer["status"]["token"].split(".")[1] + "=="))
    return (claims["exp"] - claims["iat"]) // 3600


check(hours_of_token() > 1000, "a node gets its pod's token for the API, which outlasts an outage")
check(hours_of_token("vault") == 1, "one for somebody else, who does not see the pod end, lasts as long as was asked")
check(hours_of_token("bank") is None and hours_of_token("vault", "bank") is None, "and none for whom the pod does not name")

gone = s.must("DELETE", LOW + "pods/p?gracePeriodSeconds=%d" % (2**63 - 1))["metadata"]
check(gone["deletionTimestamp"] > "2080", "a pod with an endless grace period does not look overdue, which no quota would count")

# ---- the audit log
MAPS = "/api/v1/namespaces/watched/configmaps"
s.must("POST", MAPS, 'metadata: {name: unseen, uid: "%s"}' % ("\\0" * 1_500_000), headers={**YAML, "Audit-ID": "uid"})
s.must("POST", MAPS, {"metadata": {"name": "padded"}, "data": {"k": "v"}, "padding": "x" * 1_100_000}, headers={"Audit-ID": "padded"})
s.admin("POST", MAPS, {"metadata": {"name": "x" * 900_000}}, headers={"Audit-ID": "refused"})
s.stop()
events = {e["auditID"]: e for e in map(json.loads, open(LOG))}
check("uid" in events and events["uid"]["objectRef"]["name"] == "unseen", "nobody makes the event of what he does too large to be kept")
check(events["padded"].get("responseObject", {}).get("data") == {"k": "v"}, "padding does not hide what was stored")
check(len(json.dumps([events["refused"][part] for part in ("objectRef", "responseStatus")])) < 20_000, "names and refusals are cut short")
done()
