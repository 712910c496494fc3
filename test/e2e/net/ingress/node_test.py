#!/usr/bin/env python3
"""When an agent opens its ports, which Secrets it gets, whose a host is, and that it serves without its server."""
from shop import *

s = Shop(node=False)
own = ["--data-dir", s.dir + "/agent", "--run-dir", s.dir + "/agent-run", "--instance", s.instance]
agent = s.start_agent(*own, "--log-dir", s.dir + "/log")
atexit.register(lambda: (agent.kill(), agent.wait(), sh(SKERRY, "killall", *own, check=False)))
s.wait_node()
node = s.join("other")[2]
CLASSES, SHOP = "/apis/networking.k8s.io/v1/ingressclasses", INGRESSES % "default" + "/shop"


def readable(secret):
    return s.call("GET", CORE + "secrets/" + secret, cert=node)[0] == 200


def shown(host):
    try:
        return s.secure(host).sock.getpeercert(True)
    except OSError:
        return None


def addresses():
    return s.must("GET", SHOP)["status"]["loadBalancer"].get("ingress")


def closed():
    return ask("shop").status == 0 and not shown("shop")


s.pod("web")
first = s.certificate("shop")
s.certificate("foreign")
s.ingress("foreign", "web", ingressClassName="haproxy", tls=[{"secretName": "foreign"}])
check(closed() and not readable("shop"), "without an Ingress of ours no port is open")
s.namespace("rival")
s.pod("thief", ns="rival")
with socket.create_server(("", 80)):
    s.ingress("older", "thief", ns="rival", ingressClassName="nginx")
    s.ingress("shop", "web", ingressClassName="nginx", tls=[{"hosts": ["shop"], "secretName": "shop"}])
    s.until("a port that is taken is told", lambda: s.told("cannot open port 80"))
s.serves("shop", status=308)
s.until("the Ingress has the node's address", lambda: addresses() == [{"ip": IP}])
s.patch(SHOP + "/status", {"status": {"loadBalancer": {"ingress": [{"ip": "192.0.2.1"}]}}})
s.ingress("witness", "web")
WITNESS = INGRESSES % "default" + "/witness"
s.until("a later one has it, too", lambda: s.must("GET", WITNESS)["status"]["loadBalancer"].get("ingress"))
check(addresses() == [{"ip": "192.0.2.1"}], "what another controller writes there is not fought over")
s.must("DELETE", WITNESS)
s.patch(SHOP + "/status", {"status": {"loadBalancer": {"ingress": [{"ip": IP}]}}})
s.until("and its certificate", lambda: shown("shop") == first)
check(shown("older") not in (first, None) and ask("foreign").status == 404, "which other hosts have not")
check(readable("shop") and not readable("foreign"), "nodes read the Secrets of our Ingresses, and no others")

kept = s.secure("shop")
s.until("HTTPS is answered", lambda: ask("shop", over=kept).status == 200)
second = s.certificate("shop")
s.until("a new certificate is shown", lambda: shown("shop") == second)
check(ask("shop", over=kept).status == 200, "and connections stay")

s.patch(INGRESSES % "rival" + "/older", {"spec": {"rules": [rule("shop", "thief", "/pay"), rule("rival", "thief")]}})
s.serves("rival")
check(ask("shop", "/pay", over=kept).said["pod"] == "web", "another namespace gets no path of the host, however old its Ingress is")
s.patch(SHOP, {"metadata": {"annotations": {"skerry.io/share-hosts-with": "rival"}}})
s.until("unless it is invited", lambda: ask("shop", "/pay", over=kept).said["pod"] == "thief")

agent.terminate()
check(agent.wait() == 0, "the agent stops, with connections open")
s.stop()
check(ask("shop", over=kept).status == 200, "which its proxy goes on serving")
s.end_agents_proxy()
agent = s.start_agent(*own, "--log-dir", s.dir + "/log")
s.until("a node that starts without its server serves", lambda: shown("shop") == second and ask("shop", over=s.secure("shop")).status == 200)

s.argv.append("--disable=ingress")
s.start()
s.until("--disable ingress closes the ports", lambda: closed() and not addresses() and not readable("shop"))
s.until("and ends the proxy process", lambda: not s.proxies("agent-run"))
s.stop()
s.argv.pop()
s.start()
s.serves("rival")
s.must("POST", CLASSES, {"metadata": {"name": "nginx"}, "spec": {"controller": "k8s.io/ingress-nginx"}})
s.until("so does another controller's claim to the class", lambda: closed() and not addresses() and not readable("shop"))
done()
