#!/usr/bin/env python3
"""HTTPRoutes whose parent is a Service."""
import collections

from lib import check, done
from lib.mesh import LABEL, Capture, Mesh, Pod, get
from lib.workloads import conditions

ROUTES = "/apis/gateway.networking.k8s.io/v1/namespaces/%s/httproutes"
mesh = Mesh()
server, agent = mesh.server, mesh.agent
for ns in "shop", "office":
    server.namespace(ns, {LABEL: "ambient"})
made = [Pod(server, "shop/v1", server, app="web"), Pod(server, "shop/v2", agent), Pod(server, "shop/till", server, "till"),
        Pod(server, "shop/guest", agent, "guest"), Pod(server, "office/desk", agent), Pod(server, "default/outside", server)]
v1, v2, till, guest, desk, outside = (pod.find() for pod in made)
web = mesh.service("shop/web", {"app": "web"})
mesh.service("shop/next", {"name": "v2"})
mesh.service("shop/headless", {"app": "web"}, clusterIP="None")


def route(key, rules, **parent):
    """Returns its conditions."""
    ns, name = key.split("/")
    server.must("POST", ROUTES % ns, {"apiVersion": "gateway.networking.k8s.io/v1", "kind": "HTTPRoute", "metadata": {"name": name}, "spec": {
        "parentRefs": [{"group": "", "kind": "Service", "name": "web", **parent}], "rules": rules}})
    parents = mesh.until(f"{key} gets a status", lambda: server.must("GET", ROUTES % ns + "/" + name).get("status", {}).get("parents"))
    return conditions({"status": parents[0]})


def backend(name, **fields):
    return {"name": name, "port": 80, **fields}


def under(path):
    return [{"path": {"type": "PathPrefix", "value": path}}]


status = route("shop/web", [
    {"matches": under("/next"), "backendRefs": [backend("next")],
     "filters": [{"type": "URLRewrite", "urlRewrite": {"path": {"type": "ReplacePrefixMatch", "replacePrefixMatch": "/new"}}}]},
    {"matches": under("/old"), "filters": [{"type": "RequestRedirect", "requestRedirect": {"hostname": "example.org", "statusCode": 301}}]},
    {"backendRefs": [backend("web", weight=3), backend("next", weight=1)]}])
check(status["Accepted"]["status"] == status["ResolvedRefs"]["status"] == "True", "a route on a Service is accepted")
for client in till, guest, desk:
    mesh.until(f"it applies to {client}", lambda client=client: client.ask(web) == "v1" and get(client.http(web), "/next/x").get("pod") == "v2")
    connection = client.http(web)
    answers = collections.Counter(get(connection)["pod"] for _ in range(40))
    check(9 <= answers["v2"] <= 11, f"the weights hold for the requests of one connection: {answers}")
capture = Capture(agent)
answer = get(till.http(web), "/next/x?y", X_Forwarded_For="192.0.2.7", X_Forwarded_Proto="https", Host="web.shop")
check(answer["path"] == "/new/x?y", "the path is rewritten")
check(answer["headers"] == {"Host": "web.shop", "Accept-Encoding": "identity", "X-Forwarded-For": "192.0.2.7", "X-Forwarded-Proto": "https"},
      f"the headers are the client's: {answer['headers']}")
check(b"192.0.2.7" not in capture.take(), "and cannot be read on the network")
check(get(till.http(web), "/old/x")["location"] == "http://example.org/old/x", "a redirect works")
check(get(outside.http(web), "/next")["pod"] == "v1", "pods outside the mesh are not routed")

route("office/mine", [{"backendRefs": [backend("next", namespace="shop")]}], namespace="shop")
mesh.until("a consumer's route replaces it for that namespace", lambda: get(desk.http(web), "/old").get("pod") == "v2")
check(get(guest.http(web), "/old")["status"] == 301, "and for no other")
for key, parent, why in (("default/idle", {"namespace": "shop"}, "not in the mesh"), ("shop/port", {"port": 81}, "no such port"),
                         ("shop/group", {"group": "gateway.networking.k8s.io"}, 'needs group: ""'),
                         ("shop/headless", {"name": "headless"}, "no cluster IP"), ("shop/missing", {"name": "none"}, "does not exist")):
    accepted = route(key, [{"backendRefs": [backend("web")]}], **parent)["Accepted"]
    check(accepted["status"] == "False" and why in accepted["message"], f"{key} is refused: {accepted['message']}")
route("shop/abroad", [{"matches": under("/abroad"), "backendRefs": [backend("kubernetes", namespace="default", port=443)]}], port=80)
mesh.until("a producer's route needs a grant for another namespace", lambda: get(till.http(web), "/abroad")["status"] == 500)

mesh.authorize("shop/web", rules=[{"from": [{"source": {"serviceAccounts": ["till"]}}]}])
other = Pod(server, "shop/other", server, "guest").find()
kept = till.http(web)
mesh.until("a policy denies a routed request", lambda: get(other.http(web), "/next")["status"] == get(guest.http(web), "/next")["status"] == 403)
check([get(one, "/next")["status"] for one in (kept, other.http(web), kept)] == [200, 403, 200], "also right after an allowed one to the same pod")

server.kubectl("delete", "httproutes", "--all", "-A")
mesh.until("without routes, an open connection goes to the Service's own pods", lambda: get(kept, "/next").get("pod") == "v1")
check(get(till.http(web), "/next")["pod"] == "v1", "and so does a new one")
done()
