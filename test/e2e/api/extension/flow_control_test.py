#!/usr/bin/env python3
"""FlowSchemas and PriorityLevelConfigurations decide whose turn a request is; a flood is felt by who sends it."""
import multiprocessing, sys, threading
sys.path[:0] = [__file__.rsplit("/", 3)[0] + "/security"]
from lib import *

TOOLS = os.environ.get("TEST_TOOLS", "build/test-tools")
API = "/apis/flowcontrol.apiserver.k8s.io/v1/"
MERGE = {"Content-Type": "application/merge-patch+json"}
s = Server()


def wait(what, condition, seconds=30):
    end = time.time() + seconds
    while time.time() < end:
        if condition():
            return check(True, what)
        time.sleep(0.02)
    check(False, what)


def names(kind):
    return {o["metadata"]["name"]: o["metadata"]["uid"] for o in s.must("GET", API + kind)["items"]}


LEVELS = {"exempt", "system", "node-high", "leader-election", "workload-high", "workload-low", "global-default", "catch-all"}
SCHEMAS = {"exempt", "probes", "system-leader-election", "system-node-high", "system-nodes", "kube-controller-manager", "kube-scheduler",
           "kube-system-service-accounts", "service-accounts", "global-default", "catch-all"}
wait("the levels of every cluster are there", lambda: set(names("prioritylevelconfigurations")) == LEVELS)
wait("and the schemas", lambda: set(names("flowschemas")) == SCHEMAS)
wait("all of which have found their levels", lambda: all(o.get("status", {}).get("conditions", [{}])[0].get("reason") == "Found" for o in s.must("GET", API + "flowschemas")["items"]))
r = subprocess.run([TOOLS + "/bin/kubectl-1.36", "--kubeconfig", s.kubeconfig, "get", "flowschemas", "system-nodes"], capture_output=True, text=True)
check([w for line in r.stdout.splitlines() for w in line.split()][:6] == ["NAME", "PRIORITYLEVEL", "MATCHINGPRECEDENCE", "DISTINGUISHERMETHOD", "AGE", "MISSINGPL"]
      and r.stdout.split()[6:10] == ["system-nodes", "system", "500", "ByUser"] and r.stdout.split()[-1] == "False", "kubectl shows them: " + r.stdout + r.stderr)
wait("they are kept: one that is deleted comes back", lambda: s.admin("DELETE", API + "flowschemas/catch-all")[0] == 200)
wait("soon", lambda: "catch-all" in names("flowschemas"))
code, answer = s.admin("PATCH", API + "flowschemas/catch-all", json.dumps({"spec": {"matchingPrecedence": 9}}), headers=MERGE)
check(code == 422 and "spec of 'catch-all' must equal the fixed value" in answer["message"], "and none can take the place of the last one")


def classified():
    """(schema, level) of the last answer."""
    schema, level = s.last_headers.get("X-Kubernetes-PF-FlowSchema-UID"), s.last_headers.get("X-Kubernetes-PF-PriorityLevel-UID")
    return ({v: k for k, v in names("flowschemas").items()}.get(schema), {v: k for k, v in names("prioritylevelconfigurations").items()}.get(level))


def asked(path, **kw):
    code = s.call("GET", path, **kw)[0]
    return (code,) + classified()


tls = s.dir + "/data/server/tls/client-admin."
admin = (tls + "crt", tls + "key")
s.namespace("a")
tokens = {name: s.account_token("a", name, role="view") for name in ("greedy", "modest")}
system = s.account_token("kube-system", "default")
_, _, node = s.join("n1")
check(asked("/api/v1/nodes", cert=admin) == (200, "exempt", "exempt"), "administrators wait for nobody")
check(asked("/readyz", token=system)[1:] == ("probes", "exempt"), "nor do probes")
check(asked("/api/v1/namespaces/a/pods", token=tokens["modest"]) == (200, "service-accounts", "workload-low"), "a service account is one of the many")
check(asked("/apis/coordination.k8s.io/v1/namespaces/a/leases/x", token=system)[1:] == ("system-leader-election", "leader-election"), "who elects leaders has a level of his own")
check(asked("/api/v1/nodes/n1", cert=node)[1:] == ("system-node-high", "node-high"), "what a node says of itself, too")
check(asked("/api/v1/pods?fieldSelector=spec.nodeName%3Dn1", cert=node)[1:] == ("system-nodes", "system"), "beside what else it asks")
check(asked("/api/v1/namespaces/a/pods", cert=admin, headers={"Impersonate-User": "somebody"})[1:] == ("global-default", "global-default"), "and who is somebody else is that one")

# ---- one's own
limited = {"type": "Limited", "limited": {"nominalConcurrencyShares": 1, "limitResponse": {"type": "Reject"}, "borrowingLimitPercent": 0}}
schema = {"matchingPrecedence": 50, "priorityLevelConfiguration": {"name": "narrow"}, "distinguisherMethod": {"type": "ByUser"}, "rules": [{
    "subjects": [{"kind": "ServiceAccount", "serviceAccount": {"name": "greedy", "namespace": "a"}}],
    "resourceRules": [{"verbs": ["list"], "apiGroups": [""], "resources": ["pods"], "namespaces": ["*"]}]}]}
s.must("POST", API + "flowschemas", {"metadata": {"name": "narrow"}, "spec": schema})
wait("a schema without its level says so", lambda: (s.must("GET", API + "flowschemas/narrow").get("status", {}).get("conditions") or [{}])[0].get("status") == "True")
check(asked("/api/v1/namespaces/a/pods", token=tokens["greedy"])[1] == "service-accounts", "and decides nothing")
s.must("POST", API + "prioritylevelconfigurations", {"metadata": {"name": "narrow"}, "spec": limited})
wait("until there is one", lambda: s.must("GET", API + "flowschemas/narrow")["status"]["conditions"][0]["status"] == "False")
check(asked("/api/v1/namespaces/a/pods", token=tokens["greedy"])[1:] == ("narrow", "narrow"), "then it is asked first")
check(asked("/api/v1/namespaces/a/services", token=tokens["greedy"])[1] == "service-accounts", "about what it names")
check('nominal_limit_seats{priority_level="narrow"} 1' in s.must("GET", "/metrics"), "its bound is told")

# ---- a flood
for i in range(300):
    s.must("POST", "/api/v1/namespaces/a/configmaps", {"metadata": {"name": "c%d" % i}, "data": {"k": "v" * 2000}})
refused, stop = [], threading.Event()


def flood(path, each):
    h = http.client.HTTPSConnection(s.host, s.port, context=s.context(), timeout=60)
    while not stop.is_set():
        h.request("GET", path, headers={"Authorization": "Bearer " + tokens["greedy"]})
        r = h.getresponse()
        r.read()
        each(r)


def many(path, each, until, seconds=120):
    stop.clear()
    threads = [threading.Thread(target=flood, args=(path, each), daemon=True) for _ in range(60)]
    for t in threads:
        t.start()
    end = time.time() + seconds
    while time.time() < end and not until():
        time.sleep(0.02)
    stop.set()
    for t in threads:
        t.join()


many("/api/v1/namespaces/a/pods", lambda r: r.status == 429 and refused.append(r.headers.get("Retry-After")), lambda: refused)
check(refused and set(refused) == {"1"}, "what a level without queues cannot take is refused, with the time to come again")
refused.clear()


REQUESTS = 20 if os.environ.get("SANITIZER") else 200  # A sanitized server needs seconds for each list of the flood.


def bystander(done):
    """In a process of its own: the threads of the flood would hold it up here already."""
    h = http.client.HTTPSConnection(s.host, s.port, context=s.context(), timeout=60)
    took = []
    for _ in range(REQUESTS):
        before = time.time()
        h.request("GET", "/api/v1/namespaces/a/configmaps/c1", headers={"Authorization": "Bearer " + tokens["modest"]})
        r = h.getresponse()
        r.read()
        took.append((time.time() - before, r.status))
    done.send(took)


answers = []
ours, theirs = multiprocessing.Pipe(False)
other = multiprocessing.get_context("fork").Process(target=bystander, args=(theirs,), daemon=True)
other.start()
many("/api/v1/namespaces/a/configmaps", lambda r: answers.append(r.status), lambda: ours.poll() and len(answers) > 100, 300)
took = ours.recv() if ours.poll() else []
check(set(answers) == {200}, "what a level with queues cannot take at once waits")
check(len(took) == REQUESTS and {code for _, code in took} == {200}, "others of the same level are answered meanwhile")
if took:
    times = sorted(t for t, _ in took)
    print("        a bystander's request: median %.1f ms, 99th of a hundred %.1f ms" % (1000 * times[REQUESTS // 2], 1000 * times[REQUESTS * 99 // 100 - 1]))
check(s.alive(), "the server goes on")
done()
