#!/usr/bin/env python3
"""AuthorizationPolicies, with NetworkPolicies and the ingress, on one node and across two; and leaving the mesh to Istio."""
import http.client
import socket

from lib import MERGE, Host, check, done, poll
from lib.mesh import AUTHORIZATIONS, ECHO_PORT, HTTP_PORT, LABEL, Mesh, Pod, get

mesh = Mesh()
server, agent = mesh.server, mesh.agent
server.namespace("shop", {LABEL: "ambient"})
mesh.authorize("shop/db", selector={"matchLabels": {"app": "db"}}, rules=[
    {"from": [{"source": {"principals": ["cluster.local/ns/shop/sa/till"]}}], "to": [{"operation": {"ports": [str(ECHO_PORT)]}}]}])
made = {f"{role}-{node}": Pod(server, f"{ns}/{role}-{node}", node, account, role) for node in (server, agent)
        for ns, role, account in (("shop", "db", "db"), ("shop", "till", "till"), ("shop", "guest", "guest"), ("default", "outside", "till"))}
pods = {name: pod.find() for name, pod in made.items()}
databases = {name: mesh.service("shop/" + name, {"name": name}) for name in ("db-one", "db-two")}


def admitted(role):
    """The connections of that role's two pods that get through, of eight."""
    return sum(pods[f"{role}-{node}"].ask(address, seconds=0.3) == name
               for node in ("one", "two") for name, ip in databases.items() for address in (ip, pods[name].addresses[0]))


def through_ingress(machine, host="db"):
    return get(http.client.HTTPConnection(machine.host, 80, timeout=10), Host=host)["status"]


def members_of(machine, name="mesh-pods4"):
    return Host("/run/netns/" + machine.net_name).nft(f"list set inet skerry{machine.instance}-policy {name}").replace(",", " ").split()


def remove(name, ns="shop"):
    server.must("DELETE", AUTHORIZATIONS % ns + "/" + name)


mesh.until("the policy is enforced", lambda: mesh.condition("shop/db", "Enforced").get("status") == "True")
mesh.until("the service account that it names gets in", lambda: admitted("till") == 8)
check(admitted("guest") == 0, "another one does not")
check(admitted("outside") == 0, "nor does one of the same name outside the mesh")
check(pods["till-two"].ask(pods["db-one"].addresses[0], HTTP_PORT) == "reset", "another port is closed")
check(pods["guest-one"].ask(pods["till-two"].addresses[0]) == "till-two", "pods that no policy selects stay open")
said = server.skerry("policy", "check", "shop/guest-one", "shop/db-two", str(ECHO_PORT), "--kubeconfig", server.kubeconfig)
check(said.returncode == 1 and "AuthorizationPolicy shop/db, no rule allows it" in said.stdout, "policy check names the policy")
new = Pod(server, "shop/new", agent, "till").find()
check(new.ask(databases["db-one"]) == "db-one", "a new pod's first connection gets in")

held = pods["till-two"].connect(databases["db-one"])
held.recv(100)
server.namespace("istio-system")
mesh.authorize("istio-system/no-till", action="DENY", rules=[{"from": [{"source": {"serviceAccounts": ["shop/till"]}}]}])
try:
    outcome = held.recv(100)
except OSError as error:
    outcome = error
check(isinstance(outcome, ConnectionResetError), "a DENY for the whole mesh resets open connections")
mesh.until("and wins over the ALLOW", lambda: admitted("till") == 0)
remove("no-till", "istio-system")
mesh.until("until it is deleted", lambda: admitted("till") == 8)

POLICIES = "/apis/networking.k8s.io/v1/namespaces/shop/networkpolicies"
for direction, subject, peers, other in ("ingress", "db", "from", "till"), ("egress", "till", "to", "db"):
    server.must("POST", POLICIES, {"metadata": {"name": "p"}, "spec": {"podSelector": {"matchLabels": {"app": subject}}, "policyTypes": [direction.title()]}})
    mesh.until(f"a NetworkPolicy for {direction} denies as well", lambda: admitted("till") == 0)
    server.patch(POLICIES + "/p", {"spec": {direction: [{peers: [{"podSelector": {"matchLabels": {"app": other}}}]}]}})
    mesh.until("and allows by the pods' labels", lambda: admitted("till") == 8)
    server.must("DELETE", POLICIES + "/p")

server.must("POST", "/apis/networking.k8s.io/v1/namespaces/shop/ingresses", {
    "metadata": {"name": "db"}, "spec": {"defaultBackend": {"service": {"name": "db-one", "port": {"number": 80}}}}})
mesh.authorize("shop/anybody", selector={"matchLabels": {"app": "db"}}, rules=[
    {"from": [{"source": {"principals": ["*"]}}], "to": [{"operation": {"ports": [str(HTTP_PORT)]}}]}])
mesh.until("a wildcard admits the mesh's pods", lambda: not pods["guest-two"].ask(databases["db-one"], 80, seconds=0.3) == "reset")
mesh.until("the ingress listens", lambda: all(socket.socket().connect_ex((machine.host, 80)) == 0 for machine in (server, agent)))
mesh.until("but not the ingress", lambda: through_ingress(server) == through_ingress(agent) == 403)
server.must("POST", "/apis/networking.k8s.io/v1/namespaces/shop/ingresses", {
    "metadata": {"name": "tls", "annotations": {"nginx.ingress.kubernetes.io/backend-protocol": "HTTPS"}},
    "spec": {"rules": [{"host": "tls", "http": {"paths": [{"path": "/", "pathType": "Prefix", "backend": {"service": {"name": "db-one", "port": {"number": 80}}}}]}}]}})
held = mesh.service("shop/held", {"name": "db-one"})
server.patch("/api/v1/namespaces/shop/services/held", {"metadata": {"annotations": {"skerry.io/hold-connections": "10s"}}})
mesh.until("a Service holds its connections", lambda: pods["till-one"].ask(held, seconds=1) == "db-one" and pods["guest-one"].ask(held, seconds=1) == "reset")
check(through_ingress(server, "tls") == 403, "nor the ingress to a backend with TLS")
server.patch(pods["db-one"].url, {"metadata": {"labels": {LABEL: "none"}}})
mesh.until("a pod opts out", lambda: pods["db-one"].addresses[0] not in members_of(server))
check(through_ingress(server) == through_ingress(agent) == 403, "and is still protected")
check(pods["db-one"].addresses[0] in members_of(server, "mesh-guarded4"), "also from a member's address outside a tunnel")
server.patch(pods["db-one"].url, {"metadata": {"labels": {LABEL: None}}})
mesh.authorize("shop/ingress", selector={"matchLabels": {"app": "db"}}, rules=[{"from": [{"source": {"serviceAccounts": ["kube-system/skerry-ingress"]}}]}])
mesh.until("which gets in when it is named", lambda: through_ingress(server) == through_ingress(agent) == 200)
check(pods["guest-two"].ask(held) == pods["outside-two"].ask(held) == "reset", "a pod does not pass for the ingress through the Service that holds")

mesh.authorize("shop/paths", selector={"matchLabels": {"app": "db"}}, rules=[{"to": [{"operation": {"paths": ["/public"]}}]}])
accepted = mesh.until("a policy about requests gets a status", lambda: mesh.condition("shop/paths", "Accepted"))
check(accepted["status"] == "False" and "spec.rules[0].to[0].operation.paths" in accepted["message"], "which names the field")
check(admitted("guest") == 0, "and it opens nothing")
server.must("POST", "/apis/networking.k8s.io/v1/namespaces/default/ingresses", {"metadata": {"name": "outside"}, "spec": {"rules": [
    {"host": "outside", "http": {"paths": [{"path": "/", "pathType": "Prefix", "backend": {"service": {"name": "outside", "port": {"number": 80}}}}]}}]}})
mesh.service("default/outside", {"name": "outside-one"})
mesh.authorize("default/idle")
check("lacks the label" in poll(lambda: mesh.condition("default/idle", "Enforced"))["message"], "a policy outside the mesh says that it has no effect")
mesh.until("the ingress has open connections to that namespace", lambda: [
    get(http.client.HTTPConnection(machine.host, 80), Host="outside").get("pod") for machine in (server, agent)] == ["outside-one"] * 2)
mesh.set_member("default")
mesh.until("which it stops using with the label", lambda: [through_ingress(machine, "outside") for machine in (server, agent)] == [403, 403])
mesh.until("the policy is then enforced", lambda: mesh.condition("default/idle", "Enforced")["status"] == "True")
mesh.until("and it denies everything", lambda: pods["till-one"].ask(pods["outside-two"].addresses[0]) == "reset")

agent.stop()
server.must("PATCH", "/api/v1/nodes/two/status", {"status": {"nodeInfo": {"containerRuntimeVersion": "skerry://0.0.1"}}}, headers=MERGE)
mesh.until("a node that reports another release does not count", lambda: "node two" in mesh.condition("shop/db", "Enforced").get("message", ""))
agent.start()

server.stop()
server.argv += ["--disable", "mesh"]
server.start()
mesh.until("a disabled mesh says so", lambda: mesh.condition("shop/db", "Enforced")["status"] == "False")
mesh.until("and is withdrawn", lambda: admitted("guest") == 8)
server.stop()
server.argv = server.argv[:-2]
server.start()
mesh.until("enabled again, it is enforced", lambda: mesh.condition("shop/db", "Enforced")["status"] == "True" and admitted("guest") == 0)

crd = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions/authorizationpolicies.security.istio.io"
server.patch(crd, {"spec": {"names": {"categories": ["istio-io"]}}})
mesh.until("with another installation's CRD, the mesh is left to Istio", lambda: "left to Istio" in mesh.condition("shop/db", "Enforced").get("message", ""))
mesh.until("and is withdrawn", lambda: admitted("guest") == 8)
done()
