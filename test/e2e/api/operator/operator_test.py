#!/usr/bin/env python3
"""An operator in pods keeps a replicated Redis, through its own end, that of the primary and that of the server."""
import os, sys, tempfile
HERE = os.path.dirname(os.path.abspath(__file__))
sys.path[1:1] = [HERE + "/../../security", HERE + "/../extension", HERE + "/../../../tools"]
from lib import *
from sample_api import make_certificate
import images

DATABASE = "/apis/db.example.com/%s/namespaces/shop/databases/stock"
STATEFUL_SET = "/apis/apps/v1/namespaces/shop/statefulsets/stock"
SERVICE = "/api/v1/namespaces/shop/services/stock"
SECRET = "/api/v1/namespaces/shop/secrets/stock"
ENTRY = "/api/v1/namespaces/operators/configmaps/shop.stock"
LEASE = "/apis/coordination.k8s.io/v1/namespaces/operators/leases/database-operator"

folder = tempfile.TemporaryDirectory(prefix="skerry-operator-")
images.make(folder.name, os.path.dirname(IMAGES))
s = Server("--images-dir", folder.name, node=True)


def kubectl(*argv, **options):
    return sh(SKERRY, "kubectl", "--kubeconfig", s.kubeconfig, "--cache-dir", s.dir + "/cache", *argv, **options).stdout.strip()


def exists(path):
    return s.admin("GET", path)[0] != 404


def pods(namespace):
    return {pod["metadata"]["name"]: pod for pod in s.must("GET", "/api/v1/namespaces/%s/pods" % namespace)["items"]}


def log_of(namespace, pod, query=""):
    return s.admin("GET", "/api/v1/namespaces/%s/pods/%s/log%s" % (namespace, pod, query), raw=True)[1].decode()


def wait(what, condition):
    """What follows builds on it, so the test ends if it does not come."""
    end = time.monotonic() + 90
    while not condition():
        if time.monotonic() > end:
            print(kubectl("get", "pods", "-A", "-o", "wide"), s.admin("GET", DATABASE % "v1"), s.tail(3000), sep="\n")
            for namespace in "operators", "shop":
                for pod in pods(namespace):
                    print("----", pod, log_of(namespace, pod, "?tailLines=20"), sep="\n")
            check(False, what)
            done()
        time.sleep(0.1)
    check(True, what)


def apply(version, manager="shop", **spec):
    body = {"apiVersion": "db.example.com/" + version, "kind": "Database", "metadata": {"name": "stock"}, "spec": spec}
    return s.admin("PATCH", DATABASE % version + "?fieldManager=" + manager, body, headers={"Content-Type": "application/apply-patch+yaml"})


def refusal(*how, **spec):
    code, answer = apply(*how, **spec)
    assert code >= 400, "it was taken: %s" % answer
    return answer["message"]


def status():
    return s.must("GET", DATABASE % "v1").get("status", {})


def leader():
    return s.must("GET", LEASE)["spec"]["holderIdentity"]


def redis(pod, *command):
    return kubectl("exec", "-n", "shop", pod, "--", "redis-cli", *command, check=False, timeout=60)


written = {}


def write_and_find_everywhere(key, value, size):
    wait("the Service takes a write", lambda: redis("stock-0", "-h", "stock.shop.svc", "SET", key, value) == "OK")
    written[key] = value
    wait("all %d members have %s" % (size, written), lambda: all(redis("stock-%d" % i, "MGET", *written).split() == list(written.values()) for i in range(size)))


def check_none_gave_up():
    containers = [c for namespace in ("operators", "shop") for pod in pods(namespace).values() for c in pod["status"].get("containerStatuses", [])]
    ended = [c for c in containers if c["restartCount"] or c.get("lastState") or "terminated" in c["state"]]
    check(not ended, "no container has ended by itself %s" % (ended or ""))


# ---- it is installed, and makes a database that is asked for in the old version
s.wait_node()
s.namespace("operators")
s.namespace("shop")
ca, certificate, key = make_certificate(s.dir, "database-operator.operators.svc")
kubectl("create", "secret", "tls", "-n", "operators", "database-operator", "--cert", certificate, "--key", key)
with open(HERE + "/operator.yaml") as manifest:
    kubectl("apply", "--server-side", "-f", "-", input=manifest.read().replace("CA_BUNDLE", base64.b64encode(ca.encode()).decode()))
wait("a Database is made in v1alpha1", lambda: apply("v1alpha1", size=2)[0] in (200, 201))
wait("it has a primary and a follower", lambda: status() == {"observedGeneration": 1, "primary": "stock-0", "followers": 1})
database = s.must("GET", DATABASE % "v1")
check(database["spec"] == {"followers": 1}, "the webhook has converted it")
check(exists(ENTRY) and all(s.must("GET", part)["metadata"]["ownerReferences"][0]["uid"] == database["metadata"]["uid"] for part in (STATEFUL_SET, SERVICE, SECRET)),
      "it has its entry, and owns its parts")
wait("its size has an owner in the other version, too", lambda: refusal("v1", "another", followers=4).endswith('conflict with "shop": .spec.size'))
write_and_find_everywhere("apples", "3", 2)
first = leader()
wait("all watches get bookmarks", lambda: all(kind + ": bookmark" in log_of("operators", first) for kind in ("Database", "Pod", "StatefulSet", "Service")))
check(s.must("GET", STATEFUL_SET)["metadata"]["generation"] == 1, "applying the same again and again has changed nothing")
check_none_gave_up()

# ---- the leader ends, and then the primary
s.must("DELETE", "/api/v1/namespaces/operators/pods/" + first)
wait("the leader is gone", lambda: first not in pods("operators"))
s.must("DELETE", "/api/v1/namespaces/shop/pods/stock-0")
wait("another operator takes the Lease", lambda: leader() != first)
wait("and makes the follower the primary", lambda: status() == {"observedGeneration": 1, "primary": "stock-1", "followers": 1})
write_and_find_everywhere("pears", "5", 2)
wait("the webhook refuses to drop it", lambda: refusal("v1alpha1", size=1).endswith("denied the request: this would remove the primary stock-1"))
wait("two operators run again", lambda: [pod["status"]["phase"] for pod in pods("operators").values()] == ["Running"] * 2)

# ---- the server is killed
operators = set(pods("operators"))
s.kill()
s.start()
wait("after the server's restart the database may grow", lambda: apply("v1", followers=2)[0] == 200)
wait("it grows", lambda: status() == {"observedGeneration": 2, "primary": "stock-1", "followers": 2})
write_and_find_everywhere("plums", "8", 3)
wait("the old version shows it", lambda: s.admin("GET", DATABASE % "v1alpha1")[1].get("spec") == {"size": 3})
s.must("DELETE", SERVICE)
wait("a part that is deleted comes back", lambda: exists(SERVICE))
check(set(pods("operators")) == operators, "the operators are the same")
check_none_gave_up()

# ---- the database is deleted while no operator runs
kubectl("scale", "-n", "operators", "deployment/database-operator", "--replicas=0")
wait("no operator runs", lambda: not pods("operators"))
s.must("DELETE", DATABASE % "v1")
check(exists(DATABASE % "v1") and exists(ENTRY), "the finalizer holds the database")
kubectl("scale", "-n", "operators", "deployment/database-operator", "--replicas=1")
wait("a new operator lets it go", lambda: not exists(DATABASE % "v1"))
check(not exists(ENTRY), "and has removed its entry")
wait("all that it owned is collected", lambda: not any(map(exists, (STATEFUL_SET, SERVICE, SECRET))) and not pods("shop"))
done()
