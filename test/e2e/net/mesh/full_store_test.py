#!/usr/bin/env python3
"""A full store is reported, and leaves no AuthorizationPolicy marked as enforced that the nodes may lack (docs/networking/mesh.md)."""
from lib import Lan, check, done
from lib.mesh import AUTHORIZATIONS, LABEL
from lib.workloads import conditions

FILLERS = "/api/v1/namespaces/default/configmaps"
lan = Lan()
server = lan.machine("server").run("server")


def deny(*ports):
    return {"action": "DENY", "rules": [{"to": [{"operation": {"ports": ports}}]}]}


def enforced(ns):
    return conditions(server.must("GET", AUTHORIZATIONS % ns + "/ports")).get("skerry.io/Enforced", {})


def are_enforced(*namespaces):
    return all(enforced(ns).get("status") == "True" for ns in namespaces)


def status():
    return server.skerry("status").stdout


def set_limit(mebibytes):
    server.stop()
    server.argv[:] = [word for word in server.argv if not word.startswith("--store-limit")] + [f"--store-limit={mebibytes}"]
    server.start()


for ns, labels in ("depot", {}), ("till", {LABEL: "ambient"}):
    server.namespace(ns, labels)
    server.must("POST", AUTHORIZATIONS % ns,
                {"apiVersion": "security.istio.io/v1", "kind": "AuthorizationPolicy", "metadata": {"name": "ports"}, "spec": deny("1")})
lan.until("the policy in the mesh is enforced", lambda: are_enforced("till"))
for number in range(20):
    server.must("POST", FILLERS, {"metadata": {"name": f"filler-{number}"}, "data": {"x": "x" * 1_000_000}})
check("store-limit" not in status(), "a store with room is not reported")
set_limit(21)
check("The datastore is nearly full" in status(), "a nearly full store is reported")
set_limit(19)
check("The datastore is full" in status() and server.skerry("status").returncode != 0, "a full store is not healthy")

server.patch("/api/v1/namespaces/depot", {"metadata": {"labels": {LABEL: "ambient"}}})
lan.until("a policy that cannot be published is not reported as enforced", lambda: enforced("depot").get("reason") == "NotPublished")
server.patch(AUTHORIZATIONS % "till" + "/ports", {"spec": deny("2")})
lan.until("other namespaces are still updated", lambda: enforced("till").get("observedGeneration") == 2 and are_enforced("till"))

set_limit(16)
lan.until("far beyond the limit, nodes cannot report a lost proxy", lambda: enforced("till").get("reason") == "DatastoreFull")
before = server.must("GET", AUTHORIZATIONS % "till" + "/ports")["metadata"]["resourceVersion"]
set_limit(18)
server.patch(AUTHORIZATIONS % "depot" + "/ports", {"spec": deny("3")})
lan.until("the controller runs after a restart", lambda: enforced("depot").get("observedGeneration") == 2)
check(server.must("GET", AUTHORIZATIONS % "till" + "/ports")["metadata"]["resourceVersion"] == before, "and has not claimed enforcement meanwhile")
set_limit(64)
check("store-limit" not in status(), "a higher limit ends the shortage")
lan.until("and both policies are enforced", lambda: are_enforced("depot", "till"))

set_limit(8)
lan.until("the store is exhausted again", lambda: enforced("till").get("reason") == "DatastoreFull")
server.patch(AUTHORIZATIONS % "till" + "/ports", {"spec": {"rules": [{"when": [{"key": "a"}]}]}})
lan.until("conditions that cannot be updated are removed", lambda: not conditions(server.must("GET", AUTHORIZATIONS % "till" + "/ports")))
server.must("DELETE", FILLERS)
check("store-limit" not in status(), "deleting objects ends the shortage too")
lan.until("and both policies are enforced", lambda: are_enforced("depot", "till"))
done()
