#!/usr/bin/env python3
"""Authentication and authorization webhooks. The checks before `differences` also pass with kube-apiserver 1.34."""
import json
import ssl
import threading
from concurrent.futures import ThreadPoolExecutor
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

from lib import Net, Server, check, done, require, sh, temp_dir

MAPS = "/api/v1/namespaces/default/configmaps"
ANN = {"username": "ann", "uid": "7", "groups": ["staff"], "extra": {"shop": ["oslo"]}}
TOKENS = {"ann": {"authenticated": True, "user": ANN}, "elsewhere": {"authenticated": True, "user": ANN, "audiences": ["vault"]},
          "wrong": {"user": ANN}, "node": {"authenticated": True, "user": {"username": "system:node:a", "groups": ["system:nodes"]}}}
NAMES = {"allowed": {"allowed": True}, "denied": {"denied": True, "reason": "closed today"}}
work, received, release = Path(temp_dir()), [], threading.Event()


class Webhook(BaseHTTPRequestHandler):
    def do_POST(self):
        review = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        received.append(review)
        subject = review["spec"].get("token") or review["spec"].get("resourceAttributes", {}).get("name", "")
        if subject.startswith("slow"):
            release.wait()
        if subject == "broken" or self.headers["Authorization"] != "Bearer sesame" or self.path.partition("?")[0] != "/review":
            return self.send_error(400)
        if subject == "flaky" and received.count(review) == 1:
            return self.send_error(500)
        body = json.dumps(review | {"status": (TOKENS | NAMES | {"flaky": NAMES["denied"]}).get(subject, {})}).encode()
        self.send_response(200)
        self.send_header("Content-Type", "application/json")
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        return self.wfile.write(body)

    def log_message(self, *_):
        pass


def save(name, value):
    (work / name).write_text(json.dumps(value))
    return str(work / name)


def start(*arguments):
    server = Server(*(f"--kube-apiserver-arg={one}" for one in (f"authentication-token-webhook-config-file={KUBECONFIG}", *arguments)), net=False)
    rbac = "/apis/rbac.authorization.k8s.io/v1/"
    server.must("POST", rbac + "clusterroles", {"metadata": {"name": "maps"}, "rules": [{"apiGroups": [""], "resources": ["configmaps"], "verbs": ["get"]}]})
    server.must("POST", rbac + "clusterrolebindings", {"metadata": {"name": "maps"}, "roleRef": {"kind": "ClusterRole", "name": "maps"},
                                                       "subjects": [{"kind": "Group", "name": "system:authenticated"}]})
    received.clear()
    return server


def code(name, token="ann", method="GET", path=MAPS):
    """404 means that it is allowed."""
    return server.call(method, f"{path}/{name}", token=token)[0]


def configuration(**changes):
    webhook = {"timeout": "30s", "subjectAccessReviewVersion": "v1", "matchConditionSubjectAccessReviewVersion": "v1", "failurePolicy": "Deny",
               "cacheUnauthorizedRequests": False, "connectionInfo": {"type": "KubeConfigFile", "kubeConfigFile": KUBECONFIG},
               "matchConditions": [{"expression": "request.resourceAttributes.namespace == 'default'"}, {"expression": "has(request.resourceAttributes)"}]}
    return "authorization-config=" + save("authorization.yaml", {"apiVersion": "apiserver.config.k8s.io/v1", "kind": "AuthorizationConfiguration", "authorizers": [
        {"type": "Webhook", "name": "shop", "webhook": webhook | changes}, {"type": "Node", "name": "node"}, {"type": "RBAC", "name": "rbac"}]})


def refuses(argument, words):
    result = sh(*server.argv[:server.argv.index("--disable-agent") + 1], "--kube-apiserver-arg", argument, check=False, timeout=60)
    check(result.returncode == 2 and words in result.stderr, f"it refuses to start: {result.stderr.strip()}")


Net()
sh("openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-subj", "/CN=hook", "-addext", "subjectAltName=IP:127.0.0.1",
   "-keyout", f"{work}/key", "-out", f"{work}/crt")
ThreadingHTTPServer.request_queue_size = 64
hook, tls = ThreadingHTTPServer(("127.0.0.1", 9911), Webhook), ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
tls.load_cert_chain(work / "crt", work / "key")
hook.socket = tls.wrap_socket(hook.socket, server_side=True)
threading.Thread(target=hook.serve_forever, daemon=True).start()
KUBECONFIG = save("kubeconfig", {"clusters": [{"name": "c", "cluster": {"server": "https://127.0.0.1:9911/review", "certificate-authority": "crt"}}], "current-context": "c",
                                 "users": [{"name": "u", "user": {"token": "sesame"}}], "contexts": [{"name": "c", "context": {"cluster": "c", "user": "u"}}]})
FILE = "authorization-webhook-config-file=" + KUBECONFIG

server = start("authorization-mode=Node,Webhook,RBAC", FILE)
require("RBAC decides if the webhook has no opinion", lambda: (code("other"), code("other", method="DELETE")) == (404, 403))
check([one["apiVersion"] for one in received[:2]] == ["authentication.k8s.io/v1beta1", "authorization.k8s.io/v1beta1"], "the default version is v1beta1")
check(received[1]["spec"] == {"user": "ann", "uid": "7", "group": ["staff", "system:authenticated"], "extra": {"shop": ["oslo"]}, "resourceAttributes": {
    "namespace": "default", "verb": "get", "version": "v1", "resource": "configmaps", "name": "other"}}, f"the review is {received[1]['spec']}")
check(code("allowed", method="DELETE") == code("allowed", method="DELETE") == 404, "the webhook allows what RBAC does not")
check(str(received).count("'name': 'allowed'") == str(received).count("'token': 'ann'") == 1, "answers are cached")
check(server.call("GET", MAPS + "/denied", token="ann")[1]["message"].endswith(": closed today"), "it denies what RBAC allows")
check(server.admin("GET", MAPS + "/denied")[0] == 404, "but nothing to system:masters")
check(code("flaky") == 403, "a server error is retried")
check((code("broken"), code("broken", method="DELETE")) == (404, 500), "a failing webhook is skipped")
check([code("other", token) for token in ("wrong", "elsewhere", "broken")] == [401] * 3, "other tokens get 401")
for token, valid in ("elsewhere", True), ("ann", False):
    status = server.must("POST", "/apis/authentication.k8s.io/v1/tokenreviews", {"spec": {"token": token, "audiences": ["vault"]}})["status"]
    check(status.get("authenticated", False) == valid, "a TokenReview checks the audience of " + token)
server.call("GET", MAPS + "?labelSelector=a%3Db&fieldSelector=metadata.name!%3Dc", token="ann")
check([received[-1]["spec"]["resourceAttributes"][kind + "Selector"]["requirements"] for kind in ("label", "field")]
      == [[{"key": "a", "operator": "In", "values": ["b"]}], [{"key": "metadata.name", "operator": "NotIn", "values": ["c"]}]], "it gets the selectors")
check(server.call("POST", "/apis/authorization.k8s.io/v1/selfsubjectrulesreviews", {"spec": {"namespace": "default"}}, token="ann")[1]["status"]["incomplete"],
      "the list of a user's rules is incomplete")
server.stop()

server = start("authorization-mode=Node,Webhook", FILE, "authentication-token-webhook-cache-ttl=0s")
check((code("other"), code("allowed")) == (403, 404), "without RBAC in the list, roles grant nothing")
server.stop()

server = start(configuration())
require("match conditions skip the webhook", lambda: code("denied", path=MAPS.replace("default", "kube-public")) == 404)
check(code("v1", path="/api") == 200, "a false condition wins over an error")
check(code("denied") == code("denied") == 403 and received[-1] == received[-2] and "groups" in received[-1]["spec"], "the file sets the version and the cache")
check(code("broken") == 500, "failurePolicy Deny overrides RBAC")
server.stop()

print("differences")
server = start("authorization-mode=Webhook,RBAC,AlwaysAllow", FILE)
check(code("other", method="DELETE") == 403 and "AlwaysAllow is ignored" in server.tail(10**6), "AlwaysAllow is ignored")
check(code("denied", "node") == 404, "nodes do not depend on the webhook")
check(server.call("GET", "/livez")[0] == 200 and "system:anonymous" not in str(received), "nor do anonymous probes")
server.must("POST", "/apis/authorization.k8s.io/v1/subjectaccessreviews", {"spec": {"user": "ann", "resourceAttributes": {"verb": "get", "resource": "pods"}}})
check(received[-1]["spec"]["resourceAttributes"]["version"] == "*", "a check without a version is about all")
with ThreadPoolExecutor(24) as pool:
    waiting = pool.map(lambda number: code("other", f"slow-{number}"), range(24))
    try:
        require("24 calls hang", lambda: str(received).count("slow-") == 24)
        check((code("other", "new"), code("other"), server.admin("GET", MAPS)[0]) == (429, 404, 200), "only further unknown tokens are affected")
    finally:
        release.set()
    check(set(waiting) == {401}, "all of them end")
server.stop()
refuses(FILE, "must be set together")
refuses("authorization-mode=AlwaysDeny", "AlwaysDeny")
refuses(configuration(failurePolicy="deny"), "failurePolicy")
refuses(configuration(matchCondition=[]), "unknown field")
refuses(configuration(matchConditions=[{"expression": "request.usr == ''"}]), "usr")
refuses(configuration(connectionInfo={"type": "KubeConfigFile", "kubeConfigFile": save("empty", {})}), "kubeConfigFile")
done()
