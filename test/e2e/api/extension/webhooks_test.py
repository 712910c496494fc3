#!/usr/bin/env python3
"""A webhook outside of the cluster, behind an ExternalName: what it sees of managedFields and may do to them, and what the client
hears when it refuses."""
import http.server, ssl, sys, threading
sys.path[:0] = [__file__.rsplit("/", 3)[0] + "/security", __file__.rsplit("/", 1)[0]]
from lib import *
from sample_api import make_certificate

MAPS = "/api/v1/namespaces/default/configmaps"
s = Server()
asked, verdict = [], {}


class Webhook(http.server.BaseHTTPRequestHandler):
    def log_message(self, *_):
        pass

    def do_POST(self):
        review = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        asked.append(review.pop("request"))
        text = json.dumps({**review, "response": {"uid": asked[-1]["uid"], "allowed": True, **verdict}}).encode()
        self.send_response(200)
        self.send_header("Content-Length", str(len(text)))
        self.end_headers()
        self.wfile.write(text)


def patch(**operation):
    return {"patchType": "JSONPatch", "patch": base64.b64encode(json.dumps([operation]).encode()).decode()}


def managers(of):
    return sorted(entry["manager"] for entry in of["metadata"].get("managedFields", []))


def create(name, **more):
    """What kubectl says on standard error."""
    sent = {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": name, "labels": {"ask": "yes"}}, **more}
    return subprocess.run([SKERRY, "kubectl", "--kubeconfig", s.kubeconfig, "--cache-dir", s.dir + "/cache", "create", "--validate=warn", "--field-manager=maker", "-f", "-"],
                          input=json.dumps(sent), capture_output=True, text=True, timeout=120).stderr


ca, certificate, key = make_certificate(s.dir, "hook.default.svc")
tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
tls.load_cert_chain(certificate, key)
hook = http.server.ThreadingHTTPServer(("127.0.0.1", 4443), Webhook)
hook.socket = tls.wrap_socket(hook.socket, server_side=True)
threading.Thread(target=hook.serve_forever, daemon=True).start()
s.must("POST", "/api/v1/namespaces/default/services", {"metadata": {"name": "hook"}, "spec": {"type": "ExternalName", "externalName": "localhost", "ports": [{"port": 4443}]}})
s.must("POST", "/apis/admissionregistration.k8s.io/v1/mutatingwebhookconfigurations", {"metadata": {"name": "hook"}, "webhooks": [{
    "name": "hook.example.com", "sideEffects": "None", "admissionReviewVersions": ["v1"], "timeoutSeconds": 30, "objectSelector": {"matchLabels": {"ask": "yes"}},
    "clientConfig": {"service": {"namespace": "default", "name": "hook", "port": 4443}, "caBundle": base64.b64encode(ca.encode()).decode()},
    "rules": [{"operations": ["*"], "apiGroups": [""], "apiVersions": ["v1"], "resources": ["configmaps"]}]}]})

said = create("a")
check(said == "" and managers(asked[-1]["object"]) == ["maker"], "it is reached, and sees who owns what is created " + said)
code, answer = s.admin("GET", "/api/v1/namespaces/default/services/https:hook:4443/proxy/")
check(code == 503 and "no endpoints" in answer["message"], "the proxy does not follow that name")
s.must("PATCH", MAPS + "/a?fieldManager=other", json.dumps({"data": {"k": "v"}}), headers={"Content-Type": "application/merge-patch+json"})
check(managers(asked[-1]["oldObject"]) == ["maker"] and managers(asked[-1]["object"]) == ["maker", "other"], "owners before and after a change")
s.must("DELETE", MAPS + "/a")
check(managers(asked[-1]["oldObject"]) == ["maker", "other"], "and of what is deleted")

for name, verdict, owners, warned in (
        ("kept", patch(op="add", path="/data", value={"k": "v"}), ["maker"], False),
        ("changed", patch(op="replace", path="/metadata/managedFields/0/manager", value="hook"), ["hook"], False),
        ("removed", patch(op="remove", path="/metadata/managedFields"), [], False),
        ("spoiled", patch(op="remove", path="/metadata/managedFields/0/operation"), ["maker"], True)):
    said = create(name)
    check(managers(s.must("GET", MAPS + "/" + name)) == owners and ("invalid state after admission" in said) == warned, "managedFields that it has " + name)

verdict = {"allowed": False, "warnings": ["try another name"]}
said = create("b", colour="red")
check(said.splitlines()[:2] == ['Warning: unknown field "colour"', "Warning: try another name"] and "denied the request" in said, "warnings come with a refusal: " + said)
done()
