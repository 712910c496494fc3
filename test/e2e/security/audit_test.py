#!/usr/bin/env python3
"""The audit log: who did what, as the policy wants it told; a place that does not answer holds nobody up."""
from lib import *
import http.server, threading

LOG = "/audit/audit.log"
POLICY = """
apiVersion: audit.k8s.io/v1
kind: Policy
omitStages: [RequestReceived]
rules:
- {level: None, userGroups: ["system:masters"], users: ["system:apiserver", "system:skerry-server", "system:kube-controller-manager", "system:kube-scheduler"]}
- {level: None, nonResourceURLs: ["/readyz*"]}
- {level: Metadata, resources: [{resources: [secrets]}]}
- {level: RequestResponse, resources: [{resources: [configmaps, namespaces]}], omitManagedFields: true}
- {level: Metadata}
"""

received, silent = [], threading.Event()


class Receiver(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        if silent.is_set():
            silent.wait_end.wait(60)
            return
        body = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        received.append((self.path, self.headers.get("Authorization"), body))
        self.send_response(200)
        self.send_header("Content-Length", "0")
        self.end_headers()

    def log_message(self, *_):
        pass


silent.wait_end = threading.Event()
folder = os.path.join(BASE, "audit-" + secrets.token_hex(3))
os.makedirs(folder)
atexit.register(shutil.rmtree, folder, ignore_errors=True)
with open(folder + "/policy.yaml", "w") as f:
    f.write(POLICY)
sh("openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-days", "2", "-subj", "/CN=hook", "-addext", "subjectAltName=IP:127.0.0.1",
   "-keyout", folder + "/hook.key", "-out", folder + "/hook.crt")
with open(folder + "/webhook.yaml", "w") as f:
    f.write(json.dumps({"apiVersion": "v1", "kind": "Config", "current-context": "c", "clusters": [{"name": "c", "cluster": {"server": "https://127.0.0.1:9911/events", "certificate-authority": "hook.crt"}}],
                        "users": [{"name": "u", "user": {"token": "sesame"}}], "contexts": [{"name": "c", "context": {"cluster": "c", "user": "u"}}]}))
s = Server("--audit-policy-file", folder + "/policy.yaml", "--audit-log-path", folder + LOG, "--audit-webhook-config-file", folder + "/webhook.yaml",
           "--audit-log-maxsize", "1", "--audit-log-maxbackup", "2")
hook = http.server.ThreadingHTTPServer(("127.0.0.1", 9911), Receiver)
tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
tls.load_cert_chain(folder + "/hook.crt", folder + "/hook.key")
hook.socket = tls.wrap_socket(hook.socket, server_side=True)
threading.Thread(target=hook.serve_forever, daemon=True).start()


def events():
    with open(folder + LOG) as f:
        return [json.loads(line) for line in f.read().split("\n")[:-1]]  # The last one may be half written.


def event(what, holds, seconds=90):
    end = time.time() + seconds
    while time.time() < end:
        found = [e for e in events() if holds(e)]
        if found:
            return found[-1]
        time.sleep(0.05)
    check(False, "there is an event of " + what)
    return {}


def by_id(what, stage="ResponseComplete"):
    number = s.last_headers["Audit-Id"]
    return event(what, lambda e: e["auditID"] == number and e["stage"] == stage)


s.must("POST", "/api/v1/namespaces/default/secrets", {"metadata": {"name": "s"}, "stringData": {"password": "plain-word"}})
e = by_id("a created secret")
check(e.get("verb") == "create" and e["objectRef"] == {"resource": "secrets", "namespace": "default", "name": "s", "apiVersion": "v1"}
      and e["responseStatus"]["code"] == 201 and e["sourceIPs"] == ["127.0.0.1"], "who creates a secret is told")
check(e["annotations"]["authorization.k8s.io/decision"] == "allow", "and why he may")
s.must("POST", "/api/v1/namespaces/default/configmaps", {"metadata": {"name": "c"}, "data": {"k": "v"}}, headers={"Audit-ID": "mine"})
e = by_id("a created config map")
check(e.get("auditID") == "mine" and e["requestObject"]["data"] == {"k": "v"} and "uid" in e["responseObject"]["metadata"]
      and "managedFields" not in e["responseObject"]["metadata"], "bodies are told where the policy says so, by the client's own number")
s.must("DELETE", "/api/v1/namespaces/default/configmaps/c", {"kind": "DeleteOptions", "apiVersion": "v1", "gracePeriodSeconds": 0})
check(by_id("a deleted config map").get("requestObject", {}).get("gracePeriodSeconds") == 0, "how it was deleted, too")

s.admin("GET", "/api/v1/namespaces/default/secrets", headers={"Impersonate-User": "bob"})
e = by_id("a refused list")
check(e.get("user", {}).get("username") != "bob" and e["impersonatedUser"]["username"] == "bob" and e["responseStatus"]["code"] == 403
      and e["annotations"]["authorization.k8s.io/decision"] == "forbid", "who takes another's name is told with both")
s.call("GET", "/api/v1/secrets", token="made-up")
e = by_id("wrong credentials", "ResponseStarted")
check(e.get("responseStatus", {}).get("code") == 401 and "bearer" in e["responseStatus"]["message"] and e["user"] == {}, "wrong credentials are told")
s.call("POST", "/api/v1/namespaces/default/secrets", {"metadata": {"name": "t"}})
check(by_id("an anonymous write").get("responseStatus", {}).get("code") == 401, "so is a write without any")

s.admin("GET", "/api/v1/namespaces/default/secrets?watch=1&timeoutSeconds=1", raw=True)
check(by_id("a watch", "ResponseStarted").get("verb") == "watch" and by_id("its end").get("responseStatus", {}).get("code") == 200, "a watch is told when it begins and ends")
code, _, cert = s.join("edge-7")
s.call("POST", "/api/v1/nodes", {"metadata": {"name": "edge-7"}}, cert=cert)
e = by_id("a joined node")
check(e.get("user", {}).get("username") == "system:node:edge-7" and e["responseStatus"]["code"] == 201, "requests of joined nodes are told")
s.namespace("strict", {"pod-security.kubernetes.io/audit": "restricted", "pod-security.kubernetes.io/enforce": "baseline"})
s.must("POST", "/api/v1/namespaces/strict/pods", {"metadata": {"name": "p"}, "spec": {"containers": [{"name": "c", "image": "i"}]}})
e = by_id("a pod against the standard")
check("would violate PodSecurity" in e["annotations"].get("pod-security.kubernetes.io/audit-violations", "")
      and e["annotations"].get("pod-security.kubernetes.io/enforce-policy") == "baseline:latest", "what admission found is told")
check("plain-word" not in open(folder + LOG).read(), "no secret's content is")
check(os.stat(folder + LOG).st_mode & 0o077 == 0, "only root reads it")

end = time.time() + 120
while time.time() < end and not any(i["auditID"] == "mine" for _, _, b in received for i in b["items"]):
    time.sleep(0.1)
check(any(i["auditID"] == "mine" for _, _, b in received for i in b["items"]), "the webhook hears the same")
path, token, body = received[0]
check((path, token, body["kind"], body["apiVersion"]) == ("/events", "Bearer sesame", "EventList", "audit.k8s.io/v1"), "as a list of events, with the kubeconfig's credentials: %s %s" % (path, token))

silent.set()
slowest = 0
for i in range(500):
    began = time.time()
    s.must("PUT" if i else "POST", "/api/v1/namespaces/default/configmaps" + ("/big" if i else ""), {"metadata": {"name": "big"}, "data": {"k": "%04d" % i + "x" * 3000}})
    slowest = max(slowest, time.time() - began)
# A request that waited for the webhook would take its timeout of 10 seconds.
check(slowest < 9, "a webhook that does not answer holds up nobody (%.2f s at most)" % slowest)
log_sizes = lambda: [int(size) for size in sh("find", folder + "/audit", "-type", "f", "-printf", "%s ", check=False).stdout.split()]
check(poll(lambda: 2 <= len(sizes := log_sizes()) <= 3 and max(sizes) <= 2 << 20), "the log is turned over, and old ones go: " + str(log_sizes()))
metrics = s.admin("GET", "/metrics", raw=True)[1].decode()
check('apiserver_audit_event_total{plugin="log"}' in metrics and 'apiserver_audit_error_total{plugin="log"} 0' in metrics, "how many there were stands in /metrics")
s.kill()
s.start()
s.must("POST", "/api/v1/namespaces/default/configmaps", {"metadata": {"name": "after"}})
check(by_id("a request after a crash").get("verb") == "create", "the log goes on after a crash")
began = time.time()
s.stop()
check(time.time() - began < 25, "and a stop does not wait for the webhook for long")
silent.wait_end.set()
done()
