#!/usr/bin/env python3
"""Requests through an Ingress or a Gateway wake a Service that holds its connections, scale it, and keep their sessions."""
import http.client
import json
from concurrent.futures import ThreadPoolExecutor

from lib import IP, Server, check, done
from lib.workloads import APPS, CORE, ready_pods, replicas_of, workload

HPAS = "/apis/autoscaling/v2/namespaces/default/horizontalpodautoscalers/"
GATEWAY_API = "/apis/gateway.networking.k8s.io/v1/namespaces/default/"
SCRIPT = """mkdir -p /w/cgi-bin; cd /w; echo hello >index.html; hostname >name
printf '#!/bin/sh\\necho; echo begun; exec sleep 9999' >cgi-bin/endless; chmod +x cgi-bin/endless; exec httpd -f -p 8080"""
s = Server("--horizontal-pod-autoscaler-sync-period=250ms", node=True)


def request(address=(IP, 80), path="/", headers=None):
    connection = http.client.HTTPConnection(*address, timeout=70)
    try:
        connection.request("GET", path, headers=headers or {})
        response = connection.getresponse()
        return response.status, response.read(), response.getheader("Set-Cookie", "").split(";")[0]
    except OSError as error:
        return None, error, ""
    finally:
        connection.close()


def answers(address=(IP, 80)):
    return request(address)[:2] == (200, b"hello\n")


def open_endless_request():
    connection = http.client.HTTPConnection(IP, 80, timeout=70)
    connection.request("GET", "/cgi-bin/endless")
    return connection


def gateway_address():
    addresses = s.must("GET", GATEWAY_API + "gateways/web").get("status", {}).get("addresses")
    return addresses and (addresses[0]["value"], 8081)


def counted():
    return s.must("GET", "/api/v1/nodes/node-1/proxy/stats/connections").get("default/web", {})


def go_to_zero():
    s.until("without requests the pod goes", lambda: replicas_of(s, "web") == 0 and not s.must("GET", CORE + "pods")["items"])


s.explain = lambda: json.dumps(counted()) + s.kubectl("describe", "hpa") + s.tail()
s.must("POST", APPS + "deployments", workload("web", SCRIPT, readinessProbe={"tcpSocket": {"port": 8080}, "periodSeconds": 1}))
s.must("POST", CORE + "services", {"metadata": {"name": "web"}, "spec": {"selector": {"app": "web"}, "ports": [{"port": 80, "targetPort": 8080}]}})
s.must("POST", "/apis/networking.k8s.io/v1/namespaces/default/ingresses", {
    "metadata": {"name": "web"}, "spec": {"defaultBackend": {"service": {"name": "web", "port": {"number": 80}}}}})
for kind, spec in (("Gateway", {"gatewayClassName": "skerry", "listeners": [{"name": "http", "protocol": "HTTP", "port": 8081}]}),
                   ("HTTPRoute", {"parentRefs": [{"name": "web"}], "rules": [{"backendRefs": [{"name": "web", "port": 80}]}]})):
    s.must("POST", GATEWAY_API + kind.lower() + "s", {"apiVersion": "gateway.networking.k8s.io/v1", "kind": kind, "metadata": {"name": "web"}, "spec": spec})
gateway = s.until("the Gateway has an address", gateway_address)
s.until("the Ingress and the Gateway answer", lambda: answers() and answers(gateway))
s.kubectl("annotate", "service", "web", "skerry.io/hold-connections=60s")
s.until("the node counts its connections", lambda: "open" in counted())
s.must("POST", HPAS, {"metadata": {"name": "web"}, "spec": {
    "scaleTargetRef": {"apiVersion": "apps/v1", "kind": "Deployment", "name": "web"}, "minReplicas": 0, "maxReplicas": 3,
    "behavior": {"scaleDown": {"stabilizationWindowSeconds": 1}},
    "metrics": [{"type": "Object", "object": {"describedObject": {"apiVersion": "v1", "kind": "Service", "name": "web"},
                                              "metric": {"name": "skerry_connections"}, "target": {"type": "AverageValue", "averageValue": "20"}}}]}})
for name, address in ("Ingress", (IP, 80)), ("Gateway", gateway):
    go_to_zero()
    with ThreadPoolExecutor(5) as clients:
        results = [result[:2] for result in clients.map(request, [address] * 10)]
    check(results == [(200, b"hello\n")] * 10, f"all requests to the {name} wait for the pod and are answered: {results}")

s.patch(HPAS + "web", {"spec": {"minReplicas": 1}})
s.until("with minReplicas 1 a pod stays", lambda: "TooFewReplicas" in s.kubectl("describe", "hpa") and ready_pods(s, "web") and answers())
hpa = s.must("GET", HPAS + "web")
hpa["spec"]["metrics"][0]["object"]["target"]["averageValue"] = "1"
s.patch(HPAS + "web", {"spec": hpa["spec"]})
endless = [open_endless_request() for _ in range(3)]
s.until("open requests count as connections", lambda: len(ready_pods(s, "web")) == 3)
s.patch(HPAS + "web", {"spec": {"minReplicas": 3}})
s.until("all pods answer", lambda: len({request(path="/name")[1] for _ in range(6)}) == 3)
s.kubectl("annotate", "service", "web", "traefik.ingress.kubernetes.io/service.sticky.cookie=true")
s.until("a session begins", lambda: request()[2])
_, pod, cookie = request(path="/name")
check({request(path="/name", headers={"Cookie": cookie})[1] for _ in range(9)} == {pod}, "its cookie keeps it with one pod")
s.stop()
check(answers(), "the ingress reaches the pods while Skerry is stopped")
done()
