#!/usr/bin/env python3
"""A cluster that gets a second family, and one of IPv6 alone: Services, ServiceCIDRs, IPAddresses, and pods that use them by name."""
import os, sys
sys.path.insert(1, os.path.dirname(os.path.abspath(__file__)) + "/../../storage/claims")
from machines import *

IP6 = "fd98:7::2"
SERVICES, PODS = "/api/v1/namespaces/default/services", "/api/v1/namespaces/default/pods"
RANGES, ADDRESSES = "/apis/networking.k8s.io/v1/servicecidrs", "/apis/networking.k8s.io/v1/ipaddresses"
BOTH = ["--cluster-cidr", "10.42.0.0/16,fd00:42::/56", "--service-cidr", "10.43.0.0/29,fd00:43::/64", "--cluster-dns", "10.43.0.2", "--node-ip", IP + "," + IP6]


def service(name, **spec):
    code, made = s.admin("POST", SERVICES, {"metadata": {"name": name}, "spec": {"selector": {"app": "web"}, "ports": [{"port": 80, "targetPort": 8080}], **spec}})
    return made["spec"] if code == 201 else made["message"]


def change(name, **spec):
    code, made = s.admin("PATCH", SERVICES + "/" + name, {"spec": spec}, headers=MERGE)
    return made["spec"] if code == 200 else made["message"]


def parent(address):
    code, found = s.admin("GET", ADDRESSES + "/" + address)
    return found["spec"]["parentRef"]["name"] if code == 200 else None


def ready(name):
    return "".join(c["status"] + c["reason"] for c in s.must("GET", RANGES + "/" + name).get("status", {}).get("conditions", []))


def join(*flags):
    agent = Agent(s, Switch(s), 2, "--images-dir", IMAGES, "--node-ip", "", *flags)
    sh(*agent.skerry[:2], "ip", "addr", "add", "fd98:7::12/64", "dev", "eth0", "nodad")
    s.until("an agent joins", lambda: s.admin("GET", NODES + "/node-2")[0] == 200)
    return agent


def start_pods():
    """On two nodes."""
    for name, node, command in ("web", "node-1", "echo -n served >/tmp/index.html; exec httpd -f -p 8080 -h /tmp"), ("client", "node-2", "exec sleep 9999"):
        s.until("pod " + name + " is made", lambda: s.admin("POST", PODS, {"metadata": {"name": name, "labels": {"app": name}}, "spec": {
            "nodeName": node, "hostname": name, "subdomain": "all", "volumes": [{"name": "t", "emptyDir": {}}], "containers": [{
                "name": "c", "image": "skerry.local/busybox:1", "command": ["/bin/busybox", "sh", "-c", command], "volumeMounts": [{"name": "t", "mountPath": "/tmp"}]}]}})[0] == 201)
    s.until("the pods run", lambda: all(p["status"]["phase"] == "Running" for p in s.must("GET", PODS)["items"]))
    return [ip["ip"] for ip in s.must("GET", PODS + "/web")["status"]["podIPs"]]


def inside(*argv):
    return s.kubectl("exec", "client", "--", "/bin/busybox", *argv, check=False)


def reaches(host):
    return inside("timeout", "3", "/bin/busybox", "wget", "-qO-", "http://" + host) == "served"


def refused(*flags):
    ended = sh(*s.argv, *flags, "--disable-agent", check=False, timeout=60)
    return ended.stdout + ended.stderr


net = Net()
sh("ip", "addr", "add", IP6 + "/64", "dev", "eth0", "nodad")
s = Server("--service-cidr", "10.43.0.0/29", "--cluster-dns", "10.43.0.2", node=True, net=False)
s.net = net
agent = join()
old = service("old", ipFamilyPolicy="PreferDualStack")
check(old["ipFamilies"] == ["IPv4"] and "not configured" in service("no", ipFamilies=["IPv6"]), "a cluster of IPv4 gives no other")
s.stop()
s.argv += BOTH
s.start()
s.until("with a second family its node gets a second range", lambda: len(s.must("GET", "/api/v1/nodes/node-1")["spec"]["podCIDRs"]) == 2)
s.until("and so does the ServiceCIDR kubernetes", lambda: len(s.must("GET", RANGES + "/kubernetes")["spec"]["cidrs"]) == 2)
INGRESSES = "/apis/networking.k8s.io/v1/namespaces/default/ingresses"
s.must("POST", INGRESSES, {"metadata": {"name": "door"}, "spec": {"defaultBackend": {"service": {"name": "old", "port": {"number": 80}}}}})
s.until("an Ingress shows its addresses of both",
        lambda: {IP, IP6} <= {a["ip"] for a in s.must("GET", INGRESSES + "/door").get("status", {}).get("loadBalancer", {}).get("ingress") or []})
s.must("DELETE", INGRESSES + "/door")
check(change("old", sessionAffinity="ClientIP")["clusterIPs"] == old["clusterIPs"], "a Service stays as it is")
both = change("old", ipFamilyPolicy="RequireDualStack")["clusterIPs"]
check(both[0] == old["clusterIP"] and both[1].startswith("fd00:43::") and parent(both[0]) == parent(both[1]) == "old", "until it asks: then it has two addresses")
check("may not change once set" in change("old", clusterIPs=[both[0], "fd00:43::77"]), "the second cannot be changed")
check("must be 'SingleStack' to release" in change("old", clusterIPs=both[:1]), "nor be left out")
check("expected an IPv6 value" in change("old", ipFamilies=["IPv6", "IPv4"]), "nor become the first")
check(s.admin("DELETE", ADDRESSES + "/" + both[1])[0] == 403, "nor its IPAddress be deleted")
check(change("old", ipFamilyPolicy="SingleStack")["clusterIPs"] == both[:1] and not parent(both[1]), "SingleStack gives it back")
check(service("six", clusterIP=both[1])["ipFamilies"] == ["IPv6"], "to whoever names it")
first = service("both", ipFamilies=["IPv6"], ipFamilyPolicy="PreferDualStack")
check(first["ipFamilies"] == ["IPv6", "IPv4"] and ":" in first["clusterIP"], "a Service may have IPv6 first")
check(service("all", clusterIP="None", ipFamilyPolicy="RequireDualStack")["ipFamilies"] == ["IPv4", "IPv6"], "a headless one has both")
s.must("POST", ADDRESSES, {"metadata": {"name": "fd00:43::99"}, "spec": {"parentRef": {"group": "example.org", "resource": "things", "name": "x"}}})
check("already allocated" in service("no", clusterIP="fd00:43::99"), "somebody else's IPAddress keeps its address from Services")

check([isinstance(service("fill-%d" % i), dict) for i in range(3)] == [True, True, False], "a range of 8 is full with 6")
for name, cidr in ("more", "10.99.0.0/24"), ("bad", "10.42.7.0/24"):
    s.must("POST", RANGES, {"metadata": {"name": name}, "spec": {"cidrs": [cidr]}})
s.until("a ServiceCIDR becomes ready, unless it has pods' addresses", lambda: ready("more") == "True" and ready("bad") == "FalseUnusable")
check(service("extra")["clusterIP"].startswith("10.99.0.") and "valid range" in service("no", clusterIP="10.42.7.7"), "and gives addresses")

s.until("the agent has heard of the second family", lambda: "is now dual-stack" in agent.tail(100000))
s.stop()
check("The CIDRs of a cluster cannot be changed" in refused("--cluster-cidr", "10.42.0.0/16", "--service-cidr", "10.43.0.0/29"), "a family that is in use cannot be taken away")
check("The CIDRs of a cluster cannot be changed" in refused("--cluster-cidr", "fd00:42::/56,10.42.0.0/16", "--service-cidr", "fd00:43::/64,10.43.0.0/29"), "nor become the first")
s.start()
agent.stop()
agent.start(wait=False)
s.until("restarted, it has two addresses", lambda: len(s.must("GET", NODES + "/node-2")["status"]["addresses"]) == 3)
ips = start_pods()
check(len(ips) == 2, "a pod has two addresses")
for host in "old", "six", "both", "extra", "web.all:8080", "[%s]" % first["clusterIP"], first["clusterIPs"][1]:
    s.until("a pod reaches " + host, lambda: reaches(host))
s.until("a headless Service has both addresses of its pod", lambda: all(ip in inside("nslookup", "all.default.svc.cluster.local") for ip in ips))
s.until("the DNS answers by IPv6, and in reverse", lambda: "six.default.svc" in inside("nslookup", both[1], "fd00:43::a"))
check(s.admin("GET", SERVICES + "/six:80/proxy/")[1] == "served", "the API server's proxy reaches a Service of IPv6")

s.must("DELETE", RANGES + "/more")
s.until("a ServiceCIDR that is in use stays", lambda: ready("more") == "FalseTerminating")
check("range is full" in service("no"), "and gives no more")
s.must("DELETE", SERVICES + "/extra")
s.until("it goes with its last Service", lambda: s.admin("GET", RANGES + "/more")[0] == 404)
for machine in agent, s:
    machine.close()
atexit.unregister(agent.close)

net = Net()
for command in "addr flush dev eth0", "addr add %s/64 dev eth0 nodad" % IP6:
    sh("ip", *command.split())
s = Server("--cluster-cidr", "fd00:42::/56", "--service-cidr", "fd00:43::/112", "--node-ip", "", node=True, net=False)
s.net, s.host = net, IP6
join("--server", "https://[%s]:6443" % IP6)
s.wait_node()
check(s.must("GET", "/api/v1/nodes/node-1")["status"]["addresses"][0]["address"] == IP6, "a machine without IPv4 finds its address, and the API answers there")
check(service("web")["ipFamilies"] == ["IPv6"] and "not configured" in service("no", ipFamilies=["IPv4"]), "a cluster of IPv6 gives no other")
check([ip[:8] for ip in start_pods()] == ["fd00:42:"], "a pod has one address")
s.until("a pod reaches a Service by name", lambda: reaches("web"))
check("KUBERNETES_PORT=tcp://[fd00:43::1]:443" in inside("env"), "it is told where the API is")
s.until("and gets there", lambda: inside("sh", "-c", "/bin/busybox timeout 3 /bin/busybox nc kubernetes 443 -e /bin/busybox true && echo there") == "there\n")
check(s.admin("GET", PODS + "/web:8080/proxy/")[1] == "served" and s.admin("GET", "/api/v1/nodes/node-2/proxy/healthz")[0] == 200, "the API server's proxy reaches pods and nodes")
done()
