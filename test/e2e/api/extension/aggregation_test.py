#!/usr/bin/env python3
"""An API server behind an APIService: reached through its Service's pods, merged into discovery and OpenAPI, used with
kubectl like a built-in one; and what happens while it is away."""
import sys, threading
sys.path[:0] = [__file__.rsplit("/", 3)[0] + "/security", __file__.rsplit("/", 1)[0]]
from lib import *
from sample_api import *

TOOLS = os.environ.get("TEST_TOOLS", "build/test-tools")
API = "/apis/apiregistration.k8s.io/v1/apiservices"
NAME = VERSION + "." + GROUP
MERGE = {"Content-Type": "application/merge-patch+json"}
s = Server()


def kubectl(*argv, input=None):
    r = subprocess.run([TOOLS + "/bin/kubectl-1.36", "--kubeconfig", s.kubeconfig, "--cache-dir", s.dir + "/cache" + secrets.token_hex(3), *argv],
                       input=input, capture_output=True, text=True, timeout=60)
    return r.returncode, r.stdout, r.stderr


def wait(what, condition, seconds=40):
    end = time.time() + seconds
    while time.time() < end:
        if condition():
            return check(True, what)
        time.sleep(0.05)
    check(False, what)


def available(name=NAME):
    code, found = s.admin("GET", API + "/" + name)
    for c in found.get("status", {}).get("conditions", []) if code == 200 else []:
        if c["type"] == "Available":
            return c["status"], c["reason"], c["message"]
    return None


# ---- what this server answers for by itself
wait("all built-in groups have an APIService that is available", lambda: available("v1.") == ("True", "Local", "Local APIServices are always available")
     and available("v1.apps") and available("v2.autoscaling") and available("v1.flowcontrol.apiserver.k8s.io"))
code, out, err = kubectl("get", "apiservices", "v1.apps", "v1.")
check([line.split()[:3] for line in out.splitlines()[1:]] == [["v1.apps", "Local", "True"], ["v1.", "Local", "True"]], "kubectl shows them: " + out + err)
check(s.admin("GET", API)[1]["items"].__len__() > 18, "there is one for each group and version")
s.must("POST", "/apis/apiextensions.k8s.io/v1/customresourcedefinitions", {"metadata": {"name": "tools.own.example"}, "spec": {
    "group": "own.example", "scope": "Namespaced", "names": {"plural": "tools", "kind": "Tool"},
    "versions": [{"name": "v1", "served": True, "storage": True, "schema": {"openAPIV3Schema": {"type": "object"}}}]}})
wait("a custom kind gets one", lambda: available("v1.own.example") is not None)
check(s.admin("GET", API + "/v1.own.example")[1]["spec"] == {"group": "own.example", "version": "v1", "groupPriorityMinimum": 1000, "versionPriority": 100}, "behind all others")
s.must("DELETE", "/apis/apiextensions.k8s.io/v1/customresourcedefinitions/tools.own.example")
wait("which goes with it", lambda: s.admin("GET", API + "/v1.own.example")[0] == 404)
s.must("PATCH", API + "/v1.apps", json.dumps({"spec": {"service": {"namespace": "x", "name": "x"}}}), headers=MERGE)
wait("a built-in group is led nowhere else", lambda: "service" not in s.admin("GET", API + "/v1.apps")[1]["spec"] and available("v1.apps")[1] == "Local")
check(s.admin("GET", "/apis/apps/v1/deployments")[0] == 200, "and answers all the time")

for change, words in (({"group": "b"}, "must be `spec.version"), ({"versionPriority": 0}, "must be positive and less than 1000"),
                      ({"insecureSkipTLSVerify": True}, "local APIServices may not have insecureSkipTLSVerify"), ({"service": {"name": "x"}}, "spec.service.namespace: Required value")):
    spec = {"group": "a", "version": "v1", "groupPriorityMinimum": 1, "versionPriority": 1, **change}
    code, answer = s.admin("POST", API, {"metadata": {"name": "v1.a"}, "spec": spec})
    check(code == 422 and words in answer["message"], "refused: " + words)

# ---- a pod of a node that is not here: its address is one of this machine
code, answer, cert = s.join("n2")
s.call("POST", "/api/v1/nodes", {"metadata": {"name": "n2"}}, cert=cert)
for _ in range(300):
    cidr = s.must("GET", "/api/v1/nodes/n2")["spec"].get("podCIDR")
    if cidr:
        break
    time.sleep(0.1)
address = cidr.rsplit(".", 1)[0] + ".9"
sh("ip", "-n", s.net.name, "addr", "add", address + "/32", "dev", "lo")
s.namespace("ext")
ca, tls_crt, tls_key = make_certificate(s.dir, "sample-api.ext.svc")
config = s.must("GET", "/api/v1/namespaces/kube-system/configmaps/extension-apiserver-authentication")["data"]
check("BEGIN CERTIFICATE" in config["client-ca-file"], "the cluster says who signs clients")


def start():
    return SampleApi(address, tls_crt, tls_key, config["requestheader-client-ca-file"], json.loads(config["requestheader-allowed-names"]))


def registration(**more):
    return {"metadata": {"name": NAME, "labels": {"mine": "yes"}}, "spec": {
        "group": GROUP, "version": VERSION, "groupPriorityMinimum": 2000, "versionPriority": 200, "service": {"namespace": "ext", "name": "sample-api", "port": 7443},
        "caBundle": base64.b64encode(ca.encode()).decode(), **more}}


s.must("POST", API, registration())
wait("without its Service it is not available", lambda: available() == ("False", "ServiceNotFound", 'service/sample-api in "ext" is not present'))
check(s.admin("GET", BASE + "/flunders", raw=True) == (503, b"service unavailable\n"), "and says so to those who ask")
code, out, err = kubectl("get", "pods", "-A")
check(code == 0, "others are not held up by it: " + err)
s.must("POST", "/api/v1/namespaces/ext/services", {"metadata": {"name": "sample-api"}, "spec": {"selector": {"app": "sample"}, "ports": [{"port": 7443, "targetPort": 4443}]}})
wait("nor without a pod", lambda: available() and available()[1] in ("MissingEndpoints", "EndpointsNotFound"))
s.must("POST", "/api/v1/namespaces/ext/pods", {"metadata": {"name": "p", "labels": {"app": "sample"}}, "spec": {"nodeName": "n2", "containers": [{"name": "c", "image": "x"}]}})
s.call("PATCH", "/api/v1/namespaces/ext/pods/p/status", json.dumps({"status": {"podIP": address, "podIPs": [{"ip": address}], "phase": "Running", "conditions": [
    {"type": "Ready", "status": "True"}]}}), cert=cert, headers=MERGE)
wait("nor while nobody answers there", lambda: available()[1] == "FailedDiscoveryCheck")
sample = start()
wait("once it answers it is", lambda: available() == ("True", "Passed", "all checks passed"))

# ---- used like any other
wait("its resources are in discovery, both forms", lambda: "flunders" in kubectl("api-resources", "--api-group=" + GROUP)[1])
groups = [g["name"] for g in s.must("GET", "/apis")["groups"]]
check(groups.index(GROUP) > groups.index("resource.k8s.io") and s.must("GET", "/apis/" + GROUP)["preferredVersion"]["version"] == VERSION, "after the built-in groups")
check(s.must("GET", BASE)["resources"][0]["name"] == "flunders", "by itself, too")
flunder = json.dumps({"apiVersion": GROUP + "/" + VERSION, "kind": "Flunder", "metadata": {"name": "one"}, "spec": {"colour": "red"}})
code, out, err = kubectl("create", "-n", "ext", "-f", "-", input=flunder)
check(code == 0 and "one created" in out, "kubectl creates: " + out + err)
check(kubectl("get", "fl", "-n", "ext", "-o", "name")[1] == "flunder.%s/one\n" % GROUP, "and lists by the short name")
code, out, err = kubectl("explain", "flunders.spec.colour")
check("Of what colour it is." in out, "and explains: " + out + err)
check("com.example.wardle.v1alpha1.Flunder" in s.must("GET", "/openapi/v2")["definitions"], "older clients find the schema, too")

sample.asked.clear()
token = s.account_token("ext", "reader", role="view")
check(s.call("GET", BASE + "/namespaces/ext/flunders", token=token)[0] == 403 and not sample.asked, "who may not read it here is not led there")
s.must("POST", "/apis/rbac.authorization.k8s.io/v1/clusterroles", {"metadata": {"name": "flunders"}, "rules": [{"apiGroups": [GROUP], "resources": ["*"], "verbs": ["*"]}]})
token = s.account_token("ext", "writer", role="flunders")
spoofed = {"X-Remote-User": "system:admin", "X-Remote-Group": "system:masters", "x-remote-extra-a": "b", "Cookie": "a=b"}
check(s.call("GET", BASE + "/namespaces/ext/flunders/one", token=token, headers=spoofed)[0] == 200, "who may, is")
told = {k.lower(): v for k, v in sample.asked[-1][2].items()}
check(told["x-remote-user"] == ["system:serviceaccount:ext:writer"] and "system:serviceaccounts:ext" in told["x-remote-group"] and "system:masters" not in told["x-remote-group"],
      "as himself, whatever he says")
check(not {"authorization", "cookie", "x-remote-extra-a"} & set(told), "and without his credentials")

events = []


def follow():
    tls = s.dir + "/data/server/tls/client-admin."
    h = http.client.HTTPSConnection(s.host, s.port, context=s.context((tls + "crt", tls + "key")), timeout=60)
    h.request("GET", BASE + "/namespaces/ext/flunders?watch=true")
    r = h.getresponse()
    events.append(r.status)
    try:
        while line := r.readline():
            events.append(json.loads(line))
    except OSError:
        pass  # at the end nobody tells it anything any more


threading.Thread(target=follow, daemon=True).start()
wait("a watch begins", lambda: events == [200] and sample.watchers)
kubectl("create", "-n", "ext", "-f", "-", input=flunder.replace('"one"', '"two"'))
wait("and tells", lambda: len(events) == 2 and events[1]["object"]["metadata"]["name"] == "two")
tls = s.dir + "/data/server/tls/client-admin."
c = s.connect((tls + "crt", tls + "key"))
c.sendall(("GET %s/namespaces/ext/flunders/one HTTP/1.1\r\nHost: x\r\nConnection: Upgrade\r\nUpgrade: echo\r\n\r\n" % BASE).encode())
head = c.recv(10000)
c.sendall(b"hello")
check(head.startswith(b"HTTP/1.1 101") and c.recv(100) == b"HELLO", "and connections can change their protocol")
c.close()

# ---- away, and back
sample.die()
wait("when it dies that is noticed", lambda: available()[1] == "FailedDiscoveryCheck", 90)
check(s.admin("GET", BASE + "/flunders", raw=True)[0] == 503, "requests say so")
code, out, err = kubectl("get", "configmaps", "-n", "ext")
check(code == 0, "others go on")
s.must("DELETE", "/api/v1/namespaces/ext")


def deletion():
    code, ns = s.admin("GET", "/api/v1/namespaces/ext")
    return code, {c["type"]: (c["status"], c["reason"]) for c in ns["status"].get("conditions", [])} if code == 200 else {}


s.call("DELETE", "/api/v1/namespaces/ext/pods/p?gracePeriodSeconds=0", cert=cert)
wait("a namespace in which it may keep something waits for it", lambda: deletion()[1].get("NamespaceDeletionDiscoveryFailure") == ("True", "DiscoveryFailed"))
s.must("DELETE", API + "/" + NAME)
wait("until nobody counts on it any more", lambda: deletion()[0] == 404)
check(GROUP not in [g["name"] for g in s.must("GET", "/apis")["groups"]], "then it is gone from discovery")

# ---- metrics adapters that have never answered
ADAPTERS = ["metrics.k8s.io", "custom.metrics.k8s.io", "external.metrics.k8s.io"]
for group in ADAPTERS:
    s.must("POST", API, {"metadata": {"name": "v1beta1." + group}, "spec": {
        "group": group, "version": "v1beta1", "groupPriorityMinimum": 100, "versionPriority": 100,
        "service": {"namespace": "default", "name": "uninstalled"}}})
wait("adapters without their Service are unavailable",
     lambda: all((available("v1beta1." + group) or ())[:2] == ("False", "ServiceNotFound") for group in ADAPTERS))
s.namespace("unrelated")
s.must("DELETE", "/api/v1/namespaces/unrelated")
wait("they store nothing, so a namespace does not wait for them", lambda: s.admin("GET", "/api/v1/namespaces/unrelated")[0] == 404)
for group in ADAPTERS:
    s.must("DELETE", API + "/v1beta1." + group)

# ---- somebody else's certificate
s.namespace("ext")
s.must("POST", "/api/v1/namespaces/ext/services", {"metadata": {"name": "sample-api"}, "spec": {"selector": {"app": "sample"}, "ports": [{"port": 7443, "targetPort": 4443}]}})
s.must("POST", "/api/v1/namespaces/ext/pods", {"metadata": {"name": "p", "labels": {"app": "sample"}}, "spec": {"nodeName": "n2", "containers": [{"name": "c", "image": "x"}]}})
s.call("PATCH", "/api/v1/namespaces/ext/pods/p/status", json.dumps({"status": {"podIP": address, "podIPs": [{"ip": address}], "phase": "Running", "conditions": [
    {"type": "Ready", "status": "True"}]}}), cert=cert, headers=MERGE)
sample = start()
s.must("POST", API, registration(caBundle=base64.b64encode(config["client-ca-file"].encode()).decode()))
wait("a server whose certificate another authority signed is not believed", lambda: available() and available()[1] == "FailedDiscoveryCheck" and "certificate" in available()[2].lower())
s.must("PATCH", API + "/" + NAME, json.dumps({"spec": {"caBundle": None, "insecureSkipTLSVerify": True}}), headers=MERGE)
wait("unless that is wanted", lambda: available()[0] == "True")
s.namespace("other")
s.must("POST", BASE + "/namespaces/other/flunders", json.loads(flunder))
s.must("POST", "/api/v1/namespaces/other/secrets", {"metadata": {"name": "in-use", "finalizers": ["example.com/flunder"]}})
s.must("DELETE", "/api/v1/namespaces/other")
wait("what it keeps in a namespace goes with that, although a Secret waits for it", lambda: not sample.objects)
s.must("PATCH", "/api/v1/namespaces/other/secrets/in-use", json.dumps({"metadata": {"finalizers": None}}), headers=MERGE)
wait("and then the namespace goes", lambda: s.admin("GET", "/api/v1/namespaces/other")[0] == 404)

# ---- outside of the cluster
sample = SampleApi("127.0.0.1", tls_crt, tls_key, config["requestheader-client-ca-file"], json.loads(config["requestheader-allowed-names"]))
s.must("DELETE", "/api/v1/namespaces/ext/services/sample-api")
s.must("DELETE", API + "/" + NAME)
s.must("POST", "/api/v1/namespaces/ext/services", {"metadata": {"name": "sample-api"}, "spec": {
    "type": "ExternalName", "externalName": "127.0.0.1", "ports": [{"port": 4443}]}})
s.must("POST", API, registration(service={"namespace": "ext", "name": "sample-api", "port": 4443}))
wait("an ExternalName is followed", lambda: sample.asked and s.admin("GET", BASE + "/flunders", raw=True)[0] == 200)
s.must("POST", BASE + "/namespaces/ext/flunders", json.loads(flunder))
check(len(sample.objects) == 1, "also by what is written")
s.must("DELETE", API + "?labelSelector=mine%3Dyes")
check(s.admin("GET", API + "/" + NAME)[0] == 404, "APIServices go as a collection, by label")
done()
