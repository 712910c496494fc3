#!/usr/bin/env python3
"""The host ports and addresses of pods after Skerry restarts, and rules that cannot be written."""
import contextlib
import http.client
import json
import subprocess
import urllib.request
from pathlib import Path

from e2e.node.hosts.workloads import CORE, PODS, start
from lib import IP, Server, check, done


def is_served():
    with contextlib.suppress(OSError), urllib.request.build_opener(urllib.request.ProxyHandler({})).open(f"http://{IP}:8080", timeout=2) as page:
        return page.read() == b"served\n"
    return False


def is_proxy_healthy(port):
    with contextlib.suppress(OSError), contextlib.closing(http.client.HTTPConnection(IP, port, timeout=2)) as connection:
        connection.request("GET", "/healthz")
        return json.load(connection.getresponse())["serviceProxyHealthy"]
    return None


def holds_address(uid):
    return uid in Path(s.dir, "data/agent/network/addresses").read_text()


def network_fault():
    conditions = s.must("GET", "/api/v1/nodes/" + s.name)["status"]["conditions"]
    return "".join(one["message"] for one in conditions if (one["type"], one["status"]) == ("PodNetworkFault", "True"))


s = Server("--policy-engine", "nftables", node=True)
s.wait_node()
start(s, "once", restartPolicy="Never")
once = s.must("GET", PODS + "once")["metadata"]["uid"]
check(holds_address(once), "a pod has an address")
s.lose_power()
s.start()
s.until("it fails in a power cut", lambda: s.must("GET", PODS + "once")["status"]["phase"] == "Failed")
s.until("and its address is free", lambda: not holds_address(once))

s.must("POST", CORE + "configmaps", {"metadata": {"name": "site"}, "data": {"a": "b"}})
start(s, "web", "mkdir /tmp/www; echo served >/tmp/www/index.html; exec httpd -f -h /tmp/www",
      {"ports": [{"containerPort": 80, "hostPort": 8080}], "volumeMounts": [{"name": "site", "mountPath": "/site"}]},
      volumes=[{"name": "site", "configMap": {"name": "site"}}])
s.until("a host port is served", is_served)
s.must("DELETE", CORE + "configmaps/site")
s.stop()
s.start()
start(s, "later")  # The node has written its rules by now.
s.until("also after a restart at which the pod's ConfigMap is gone", is_served)

local = s.must("POST", CORE + "services", {"metadata": {"name": "local"}, "spec": {
    "type": "LoadBalancer", "externalTrafficPolicy": "Local", "ports": [{"port": 81}]}})["spec"]["healthCheckNodePort"]
s.until("the proxy tells load balancers that it is healthy", lambda: is_proxy_healthy(local))
with subprocess.Popen(["nft", "-i"], stdin=subprocess.PIPE, text=True) as owner:  # Nobody else may write its tables while it runs.
    table = f"table inet skerry{s.instance}-services"
    print(f"delete {table}; add {table} {{ flags owner; }}", file=owner.stdin, flush=True)
    print(f"add table bridge skerry{s.instance}-policy {{ flags owner; }}", file=owner.stdin, flush=True)
    s.until("another program holds the tables", lambda: "-policy" in subprocess.getoutput("nft list tables bridge"))
    s.must("POST", "/apis/networking.k8s.io/v1/namespaces/default/networkpolicies", {"metadata": {"name": "deny"}, "spec": {"podSelector": {}}})
    s.until("the Node reports that policies are not enforced", lambda: "network policies are not enforced" in network_fault())
    s.until("and that the rules for Services cannot be written", lambda: "rules for Services" in network_fault())
    s.until("load balancers learn of it", lambda: is_proxy_healthy(local) is False)
s.until("until they are written", lambda: not network_fault() and is_proxy_healthy(local))
done()
