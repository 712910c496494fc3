#!/usr/bin/env python3
"""What clients rely on at the edges of the API: encodings, strict apply, definitions that change, OpenAPI."""
import os, sys
sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "../../security"))
from lib import *

s = Server()
CRDS = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions"
DEFINITION = CRDS + "/tills.example.com"
TILLS, NEW_TILLS = ("/apis/example.com/%s/namespaces/default/tills" % v for v in ("v1", "v2"))
CORE = "/api/v1/namespaces/default"
PROTOBUF = "application/vnd.kubernetes.protobuf"
TEXT = {"type": "string"}


def wait_until(holds):
    end = time.monotonic() + 60
    while not holds():
        assert time.monotonic() < end
        time.sleep(0.02)


def versions(**more):
    inner = {"type": "object", "x-kubernetes-embedded-resource": True, "properties": {"text": TEXT}}
    spec = {"type": "object", "x-kubernetes-preserve-unknown-fields": True, "properties": {"inner": inner}}
    schema = {"type": "object", "properties": dict(more, spec=spec, status={"type": "object"})}
    return [{"name": v, "served": True, "storage": v == "v1", "subresources": {"status": {}}, "schema": {"openAPIV3Schema": schema}} for v in ("v1", "v2")]


def till(name, **fields):
    return dict(fields, apiVersion="example.com/v1", kind="Till", metadata={"name": name})


def apply(name, body, validation="Strict"):
    return s.admin("PATCH", "%s/%s?fieldManager=test&fieldValidation=%s" % (TILLS, name, validation), body, headers={"Content-Type": "application/apply-patch+yaml"})


def merge(path, patch):
    return s.must("PATCH", path, patch, headers={"Content-Type": "application/merge-patch+json"})


def refused(answer, code, words):
    return answer[0] == code and words in answer[1]["message"]


def watch(path):
    connection = http.client.HTTPSConnection(s.host, s.port, context=s.context(), timeout=60)
    token = s.account_token(role="cluster-admin")
    connection.request("GET", path, headers={"Authorization": "Bearer " + token, "Accept": PROTOBUF + ", */*"})
    return map(json.loads, connection.getresponse())


s.must("POST", CRDS, {"metadata": {"name": "tills.example.com"}, "spec": {
    "group": "example.com", "scope": "Namespaced", "names": {"kind": "Till", "plural": "tills"}, "versions": versions()}})
wait_until(lambda: s.admin("GET", TILLS)[0] == 200)

check(s.admin("POST", TILLS, till("a"), headers={"Accept": PROTOBUF})[0] == 406, "custom kinds have no protobuf")
code, made = s.admin("POST", TILLS, till("a"), headers={"Accept": PROTOBUF + ",application/json"})
check(code == 201 and made["kind"] == "Till", "who only prefers it gets JSON")

events = watch(NEW_TILLS + "?watch=1&sendInitialEvents=false&resourceVersionMatch=NotOlderThan")
merge(DEFINITION, {"spec": {"versions": versions(colour=TEXT)}})
wait_until(lambda: "colour" in merge(TILLS + "/a?dryRun=All", {"colour": "red"}))
merge(TILLS + "/a", {"colour": "red"})
event = next(events)
check(event["type"] == "MODIFIED", "sendInitialEvents=false tells nothing of what was there")
check(event["object"].get("colour") == "red", "a watch shows the fields that its kind has got since it began")

twice = "apiVersion: example.com/v1\nkind: Till\nmetadata: {name: b}\ncolour: red\ncolour: blue\n"
check(refused(apply("b", twice), 400, 'line 5: key "colour" already set in map'), "a key that stands twice in YAML is refused where that is asked for")
check(apply("b", twice, "Warn")[1].get("colour") == "blue" and "already set in map" in s.last_headers["Warning"], "otherwise the last one holds, with a warning")
inner = {"apiVersion": "v1", "kind": "Thing", "metadata": {"odd": 1}}
check(refused(apply("b", till("b", spec={"inner": inner})), 500, ".spec.inner.metadata.odd: field not declared in schema"), "embedded metadata keeps no unknown fields")
check(refused(apply("b", till("a")), 400, "does not match the name on the URL"), "one object is not applied to another")
check(refused(s.admin("PUT", TILLS + "/b/status", till("b")), 422, "must be specified for an update"), "a status is not replaced unseen")

schemas = s.must("GET", "/openapi/v3/apis/example.com/v1")["components"]["schemas"]
fields = schemas["com.example.v1.Till"]["properties"]
common = [fields["apiVersion"], fields["kind"], fields["metadata"], *schemas["io.k8s.apimachinery.pkg.apis.meta.v1.ObjectMeta"]["properties"].values()]
check(all("description" in f and "$ref" not in f for f in common), "what every object has is described")
old = s.must("GET", "/openapi/v2")["definitions"]["com.example.v1.Till"]["properties"]["spec"]
check(old == {"x-kubernetes-preserve-unknown-fields": True}, "clients that validate by OpenAPI v2 let unknown fields pass where they are kept")

merge(TILLS + "/a", {"metadata": {"finalizers": ["example.com/hold"]}})
s.must("DELETE", DEFINITION)
wait_until(lambda: s.admin("POST", TILLS + "?dryRun=All", till("c"))[0] != 201)
for how, answer in (("created", s.admin("POST", TILLS, till("c"))), ("applied", apply("c", till("c")))):
    check(refused(answer, 403, "custom resource definition is terminating"), "nothing new is %s while its definition is being deleted" % how)

secret = s.must("POST", CORE + "/secrets", {"metadata": {"name": "s"}, "stringData": {"a": "b"}})
check("f:data" in secret["metadata"]["managedFields"][0]["fieldsV1"], "stringData is data before ownership and admission see it")
check([s.admin("GET", path)[0] for path in (CORE + "/nodes", "/api/v1/secrets/s")] == [404, 404], "nothing is found in the wrong scope")
check(s.admin("GET", "/apis/resource.k8s.io/v1/resourceslices", headers={"Impersonate-User": "system:kube-scheduler"})[0] == 200,
      "Kubernetes' scheduler may read the devices that it waits for at its start")
s.must("POST", CORE + "/services", {"metadata": {"name": "web"}, "spec": {"ports": [{"port": 80}]}})
check(s.must("DELETE", CORE + "/services/web")["kind"] == "Service", "a Service that is deleted is the answer, as generated clients expect")
done()
