#!/usr/bin/env python3
"""What clients see of three servers. Any of them answers as if it were the only one. An agent, a server's own node and kubectl leave one that
is cut off, stands still or is dead, without being told; the controllers move with the lead."""
from servers import *
import pods

lan = Lan()
a = lan.machine().run("server", "--cluster-init", node=True)
b, c = (lan.machine().run("server", *a.joining()) for _ in range(2))
lan.wait_voters(a, 3)
agent = lan.agent(a, "--node-status-update-frequency=2s")  # an idle one finds a silent server by its heartbeats
DEPLOYMENTS, SLICE = "/apis/apps/v1/namespaces/default/deployments", "/apis/discovery.k8s.io/v1/namespaces/default/endpointslices/kubernetes"
ACCOUNTS, BINDINGS = "/api/v1/namespaces/default/serviceaccounts", "/apis/rbac.authorization.k8s.io/v1/namespaces/default/rolebindings"


def surely(server, method, path, body=None):
    """An election may come between, on a busy machine."""
    if not poll(lambda: server.ask(method, path, body)[0] in (200, 201, 409) + ((404,) if method == "DELETE" else ())):
        raise RuntimeError("%s %s: %s\n%s" % (method, path, server.ask(method, path, body), lan.explain()))


def answer(ask):
    """The first that is not 'no majority just now'."""
    return poll(lambda: (got := ask())[0] not in (0, 503, 504) and got) or (0, None)


def viewer(server, name):
    """The token of a new account that may view."""
    surely(server, "POST", ACCOUNTS, {"metadata": {"name": name}})
    surely(server, "POST", BINDINGS, {"metadata": {"name": name}, "subjects": [{"kind": "ServiceAccount", "name": name, "namespace": "default"}],
                                      "roleRef": {"apiGroup": "rbac.authorization.k8s.io", "kind": "ClusterRole", "name": "view"}})
    return answer(lambda: server.ask("POST", ACCOUNTS + "/%s/token" % name, {"spec": {}}))[1]["status"]["token"]


def running(server, selector):
    code, found = server.ask("GET", PODS + "?labelSelector=" + selector)
    return [p["metadata"]["name"] for p in found["items"] if p["status"].get("phase") == "Running" and "deletionTimestamp" not in p["metadata"]] \
        if code == 200 else []


def pod_spec(node):
    return {"nodeSelector": {"kubernetes.io/hostname": node.name}, "terminationGracePeriodSeconds": 0,
            "containers": [pods.shell("echo hello; exec sleep 3600")]}


def heals(what, server):
    """It takes the controllers, the scheduler and the agent."""
    old = poll(lambda: running(server, "app=shop"))[0]
    surely(server, "DELETE", PODS + "/" + old)
    lan.until(what, lambda: running(server, "app=shop") not in ([], [old]))


def service_leads_to(server):
    code, found = server.ask("GET", SLICE)
    return code == 200 and sorted(e["addresses"][0] for e in found["endpoints"])


def watch(server, path):
    tls = server.data + "/server/tls/client-admin."
    connection = http.client.HTTPSConnection(server.host, server.port, context=server.context((tls + "crt", tls + "key")), timeout=120)
    connection.request("GET", path)
    return connection.getresponse()


def kubectl(server, *argv, **options):
    return sh(*server.command(*argv, **options), check=False)


def agents_server():
    moves = [line.split()[-1] for line in open(agent.log) if "switching to the server" in line]
    return next(s for s in (a, b, c) if s.url == (moves or [a.url])[-1])


# ---- any server
lan.until("the Service kubernetes leads to all three", lambda: service_leads_to(c) == [a.host, b.host, c.host])
surely(b, "POST", DEPLOYMENTS, {"metadata": {"name": "shop"}, "spec": {
    "selector": {"matchLabels": {"app": "shop"}}, "template": {"metadata": {"labels": {"app": "shop"}}, "spec": pod_spec(agent)}}})

token = viewer(b, "reader")
check(answer(lambda: c.call("GET", MAPS, token=token))[0] == 200, "an account, its role and its token, just made at one server, are good at the next")
fallen = viewer(b, "fallen")
surely(b, "DELETE", BINDINGS + "/fallen")
check(answer(lambda: c.call("GET", MAPS, token=fallen))[0] == 403, "a role that was just taken away is gone there")
TILLS = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions"
surely(b, "POST", TILLS, {"metadata": {"name": "tills.shop.example"}, "spec": {
    "group": "shop.example", "scope": "Cluster", "names": {"plural": "tills", "kind": "Till"},
    "versions": [{"name": "v1", "served": True, "storage": True, "schema": {"openAPIV3Schema": {"type": "object"}}}]}})
lan.until("a kind is established", lambda: any((condition["type"], condition["status"]) == ("Established", "True") for condition in
                                               answer(lambda: b.ask("GET", TILLS + "/tills.shop.example"))[1]["status"].get("conditions") or []))
check(all(answer(lambda: s.ask("GET", "/apis/shop.example/v1/tills"))[0] == 200 for s in (c, b, a)), "and all serve it at once")

b.write("first")
listed = answer(lambda: c.ask("GET", MAPS))[1]
check("first" in [m["metadata"]["name"] for m in listed["items"]], "a list has what another server has just acknowledged")
c.write("second")
since = MAPS + "?watch=true&timeoutSeconds=20&resourceVersion=" + listed["metadata"]["resourceVersion"]
check(poll(lambda: any(b'"second"' in line for line in watch(b, since))), "a watch goes on from another server's list")

name = lan.until("a Deployment runs on the agent", lambda: running(a, "app=shop"))[0]
for s in (a, b, c):
    lan.until("%s gets its log" % s, lambda: pods.log(s, name) == "hello\n")
check(poll(lambda: kubectl(c, "exec", name, "--", "echo", "inside").stdout == "inside\n"), "and a shell in it")
lan.until("the kubeconfig has a context for each server", lambda: kubectl(a, "config", "get-contexts", "-o", "name").stdout.split()
          == ["default", a.name, b.name, c.name])
check(poll(lambda: kubectl(a, "--context", c.name, "get", "configmap", "first").returncode == 0), "whose certificate names its address")
lan.until("the first server's node has a certificate for the others", lambda: os.path.exists(a.data + "/agent/among-servers.json"))

# ---- the agent's server is cut off from the other two, on the servers' own port: clients still reach all
stream = poll(lambda: (begun := watch(a, MAPS + "?watch=true")).status == 200 and begun)
sh(*a.inside, "nft", "add table inet cut; add chain inet cut in { type filter hook input priority 0; };"
   "add rule inet cut in tcp dport 6444 drop; add rule inet cut in tcp sport 6444 drop")
last = json.loads(stream.read().splitlines()[-1])
check(last["type"] == "ERROR" and last["object"]["code"] == 503, "a server that is cut off ends its watches: %s" % last["object"].get("message"))
lan.until("and is not ready", lambda: a.ask("GET", "/readyz")[0] == 500 and a.ask("GET", "/livez")[0] == 200)
lan.until("it lists what it has, with a warning", lambda: a.call("GET", MAPS, token=token)[0] == 200 and "out of date" in a.last_headers.get("Warning", ""))
code, said = a.admin("POST", MAPS, {"metadata": {"name": "refused"}})
check(code == 503 and "majority" in said["message"], "it refuses a write: %s" % said.get("message"))
check(a.call("GET", PODS + "/%s/log" % name, token=token)[0] == 503, "and a log to one whose right may be gone")
check(pods.log(a, name) == "hello\n", "but not to the administrator")
heals("the Deployment heals: the controllers and the agent have gone to the others", b)
surely(c, "POST", PODS, {"metadata": {"name": "beside", "labels": {"app": "beside"}}, "spec": pod_spec(a)})
lan.until("so has the node beside that server", lambda: running(c, "app=beside"))
lan.until("and kubectl on its machine", lambda: "created" in (out := a.kubectl("create", "configmap", "third", check=False)) or "already exists" in out)
lan.until("the Service no longer leads there", lambda: service_leads_to(b) == [b.host, c.host])
sh(*a.inside, "nft", "delete table inet cut")
lan.until("until it is back", lambda: service_leads_to(b) == [a.host, b.host, c.host])

# ---- the agent's server stands still: its kernel keeps the connection
silent = agents_server()
silent.pause()
heals("the agent leaves a server that stands still", next(s for s in (a, b, c) if s is not silent))
silent.resume()
lan.until("that one is back", lambda: silent.write("fourth"))

# ---- the leader dies
leader = lan.leader()
leader.kill()
heals("the Deployment heals after the leader's death", next(s for s in (a, b, c) if s is not leader))
leader.start()

# ---- the only server that the agent's settings name is dead, and the agent starts anew
agent.kill()
a.kill()
agent.start()
heals("an agent that starts finds the others by what is on its disk", b)
check(poll(lambda: agent.skerry("ready", "--server", a.url, "--node-name", agent.name, "--run-dir", agent.dir + "/run", "--config", "/dev/null").returncode == 0),
      "and `skerry ready` knows")
lan.until("kubectl on the dead server's machine goes on", lambda: "first" in kubectl(a, "get", "configmaps").stdout)
check(poll(lambda: b.skerry("member", "remove", a.name).returncode == 0 or len(b.members()) == 2), "it is removed")
lan.until("and nodes are told of it no more", lambda: answer(lambda: b.ask("GET", SLICE))[1]["metadata"]["annotations"]["skerry.io/servers"] == b.url + "," + c.url)
done()
