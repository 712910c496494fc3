#!/usr/bin/env python3
"""A custom kind whose versions a webhook converts, with a real HTTPS server for it; and the migration of what is stored."""
import http.server, os, sys, threading
sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "../../security"))
from lib import *

s = Server()
sh("openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-days", "2", "-subj", "/CN=berths", "-addext", "subjectAltName=IP:" + IP,
   "-keyout", s.dir + "/hook.key", "-out", s.dir + "/hook.crt")
reviews = []  # how many objects each had
failing = threading.Event()


def spec_in(version, spec):
    if version.endswith("/v2") and "place" in spec:
        harbour, number = spec["place"].split("/")
        return {"harbour": harbour, "number": int(number)}
    if version.endswith("/v1") and "harbour" in spec:
        return {"place": "%s/%d" % (spec["harbour"], spec["number"])}
    return spec


class Webhook(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def do_POST(self):
        review = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        asked = review["request"]
        reviews.append(len(asked["objects"]))
        for o in asked["objects"]:
            o["apiVersion"], o["spec"] = asked["desiredAPIVersion"], spec_in(asked["desiredAPIVersion"], o["spec"])
        answer = json.dumps({"apiVersion": review["apiVersion"], "kind": "ConversionReview", "response": {
            "uid": asked["uid"], "result": {"status": "Success"}, "convertedObjects": asked["objects"]}}).encode()
        self.send_response(503 if failing.is_set() else 200)
        self.send_header("Content-Type", "application/json")
        self.send_header("Content-Length", str(len(answer)))
        self.end_headers()
        self.wfile.write(answer)

    def log_message(self, *_):
        pass


hook = http.server.ThreadingHTTPServer((IP, 0), Webhook)
hook.daemon_threads = True
tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
tls.load_cert_chain(s.dir + "/hook.crt", s.dir + "/hook.key")
hook.socket = tls.wrap_socket(hook.socket, server_side=True)
threading.Thread(target=hook.serve_forever, daemon=True).start()

with open(s.dir + "/hook.crt", "rb") as f:
    bundle = base64.b64encode(f.read()).decode()
CRD = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions"
text, number = {"type": "string"}, {"type": "integer"}
definition = {
    "metadata": {"name": "berths.example.com"},
    "spec": {"group": "example.com", "scope": "Namespaced", "names": {"plural": "berths", "kind": "Berth"},
             "versions": [{"name": name, "served": True, "storage": name == "v1", "schema": {"openAPIV3Schema": {"type": "object", "properties": {
                 "spec": {"type": "object", "properties": fields}}}}} for name, fields in (("v1", {"place": text}), ("v2", {"harbour": text, "number": number}))],
             "conversion": {"strategy": "Webhook", "webhook": {
                 "clientConfig": {"url": "https://%s:%d/convert" % (IP, hook.server_port), "caBundle": bundle}, "conversionReviewVersions": ["v1"]}}}}


def berths(version, name=""):
    return "/apis/example.com/%s/namespaces/default/berths%s" % (version, name and "/" + name)


def until(condition, seconds=60):
    end = time.monotonic() + seconds
    while time.monotonic() < end:
        if condition():
            return True
        time.sleep(0.05)
    return False


s.must("POST", CRD, definition)
check(until(lambda: s.admin("GET", berths("v2"))[0] == 200), "both versions are served")
for i in range(5):
    s.must("POST", berths("v1"), {"apiVersion": "example.com/v1", "kind": "Berth", "metadata": {"name": "b%d" % i}, "spec": {"place": "east/%d" % i}})
reviews.clear()
items = s.must("GET", berths("v2"))["items"]
check([o["spec"] for o in items] == [{"harbour": "east", "number": i} for i in range(5)], "a list in the other version")
check(reviews == [5], "one call for all of it: %s" % reviews)
made = s.must("POST", berths("v2"), {"apiVersion": "example.com/v2", "kind": "Berth", "metadata": {"name": "new"}, "spec": {"harbour": "west", "number": 7}})
check(made["spec"] == {"harbour": "west", "number": 7}, "what is made in one version is answered in it")
check(s.must("GET", berths("v1", "new"))["spec"] == {"place": "west/7"}, "and kept in the other")

MAPS = "/api/v1/namespaces/default/configmaps/"
harbour = s.must("POST", MAPS, {"metadata": {"name": "harbour"}})["metadata"]
s.patch(berths("v1", "b1"), {"metadata": {"ownerReferences": [{"apiVersion": "v1", "kind": "ConfigMap", "name": "harbour", "uid": harbour["uid"]}]}})

# The storage version moves on; what is stored follows when it is written, and then the old one may go.
crd = s.must("GET", CRD + "/berths.example.com")
for v in crd["spec"]["versions"]:
    v["storage"] = v["name"] == "v2"
crd = s.must("PUT", CRD + "/berths.example.com", crd)
check(crd["status"]["storedVersions"] == ["v1", "v2"], "storedVersions has both")
without_v1 = json.loads(json.dumps(crd))
without_v1["spec"]["versions"] = [v for v in crd["spec"]["versions"] if v["name"] == "v2"]
code, answer = s.admin("PUT", CRD + "/berths.example.com", without_v1)
check(code == 422 and "status.storedVersions[0]" in answer["message"], "a version that may be stored cannot go")

failing.set()
s.stop()
s.start()
s.namespace("inland")
elsewhere = "/api/v1/namespaces/inland/configmaps/"
s.must("POST", elsewhere, {"metadata": {"name": "harbour"}})
for maps in MAPS, elsewhere:
    s.must("DELETE", maps + "harbour?propagationPolicy=Orphan")
check(until(lambda: "berths.example.com" in str(s.must("GET", "/api/v1/events?fieldSelector=reason=OrphaningDelayed")["items"]), 90),
      "a deletion that orphans waits for a kind that cannot be listed")
check(until(lambda: s.admin("GET", elsewhere + "harbour")[0] == 404), "but not in a namespace without such objects")
failing.clear()
check(until(lambda: s.admin("GET", MAPS + "harbour")[0] == 404), "it ends when the webhook is back")
check("ownerReferences" not in s.must("GET", berths("v2", "b1"))["metadata"], "and the dependent stays")
s.stop()
s.start()  # The garbage collector would otherwise list the kind again only after its back-off.


def is_migrated():
    before = s.must("GET", berths("v2", "b0"))
    return s.must("PUT", berths("v2", "b0"), before)["metadata"]["resourceVersion"] != before["metadata"]["resourceVersion"]


check(until(is_migrated), "writing the same again rewrites an object of the old version")
check(not is_migrated(), "and only once")
for o in s.must("GET", berths("v2"))["items"]:
    s.must("PUT", berths("v2", o["metadata"]["name"]), o)
crd = s.must("GET", CRD + "/berths.example.com")
crd["status"]["storedVersions"] = ["v2"]
crd = s.must("PUT", CRD + "/berths.example.com/status", crd)
crd["spec"]["versions"] = without_v1["spec"]["versions"]
s.must("PUT", CRD + "/berths.example.com", crd)
hook.shutdown()
hook.server_close()
check(until(lambda: s.admin("GET", berths("v1"))[0] == 404), "the old version has gone")
check(len(s.must("GET", berths("v2"))["items"]) == 6, "and nothing that is there needs the webhook any more")

owner = s.must("GET", berths("v2", "b0"))["metadata"]
references = {"old-version": "example.com/v1", "other-group": "example.org/v2", "served": "example.com/v2"}
for name, version in references.items():
    s.must("POST", MAPS, {"metadata": {"name": name, "ownerReferences": [{"apiVersion": version, "kind": "Berth", "name": "b0", "uid": owner["uid"]}]}})


def await_collector():
    s.must("POST", MAPS, {"metadata": {"name": "last", "ownerReferences": [{"apiVersion": "v1", "kind": "ConfigMap", "name": "gone", "uid": "1"}]}})
    check(until(lambda: s.admin("GET", MAPS + "last")[0] == 404), "the garbage collector has caught up")


await_collector()
s.must("DELETE", berths("v2", "b0"))
check(until(lambda: s.admin("GET", MAPS + "served")[0] == 404), "an object is deleted with its owner")
await_collector()
check(all(s.admin("GET", MAPS + name)[0] == 200 for name in ("old-version", "other-group")), "unless its reference names a version that is not served")
done()
