#!/usr/bin/env python3
"""Requests through the ingress wake a Service that holds its connections, and keep its pod while they are open."""
import http.client
import json
from concurrent.futures import ThreadPoolExecutor

from lib import IP, Server, check, done
from lib.workloads import APPS, CORE, ready_pods, replicas_of, workload

HPAS = "/apis/autoscaling/v2/namespaces/default/horizontalpodautoscalers/"
s = Server("--horizontal-pod-autoscaler-sync-period=250ms", node=True)


def request():
    connection = http.client.HTTPConnection(IP, 80, timeout=70)
    try:
        connection.request("GET", "/")
        response = connection.getresponse()
        return response.status, response.read()
    except OSError as error:
        return error
    finally:
        connection.close()


def counted():
    return s.must("GET", "/api/v1/nodes/node-1/proxy/stats/connections").get("default/web", {})


def go_to_zero():
    s.until("without requests the pod goes", lambda: replicas_of(s, "web") == 0 and not s.must("GET", CORE + "pods")["items"])


s.explain = lambda: json.dumps(counted()) + s.kubectl("describe", "hpa") + s.tail()
s.must("POST", APPS + "deployments", workload("web", "mkdir /w; echo hello >/w/index.html; sleep 0.3; exec httpd -f -p 8080 -h /w"))
s.must("POST", CORE + "services", {"metadata": {"name": "web"}, "spec": {"selector": {"app": "web"}, "ports": [{"port": 80, "targetPort": 8080}]}})
s.must("POST", "/apis/networking.k8s.io/v1/namespaces/default/ingresses", {
    "metadata": {"name": "web"}, "spec": {"defaultBackend": {"service": {"name": "web", "port": {"number": 80}}}}})
s.until("the ingress answers", lambda: request() == (200, b"hello\n"))
s.kubectl("annotate", "service", "web", "skerry.io/hold-connections=60s")
s.until("with the annotation its requests are counted", lambda: request() == (200, b"hello\n") and "idleMs" in counted())
s.must("POST", HPAS, {"metadata": {"name": "web"}, "spec": {
    "scaleTargetRef": {"apiVersion": "apps/v1", "kind": "Deployment", "name": "web"}, "minReplicas": 0, "maxReplicas": 1,
    "behavior": {"scaleDown": {"stabilizationWindowSeconds": 1}},
    "metrics": [{"type": "Object", "object": {"describedObject": {"apiVersion": "v1", "kind": "Service", "name": "web"},
                                              "metric": {"name": "skerry_connections"}, "target": {"type": "AverageValue", "averageValue": "20"}}}]}})
for _ in range(2):
    go_to_zero()
    with ThreadPoolExecutor(5) as clients:
        answers = [answer.result() for answer in [clients.submit(request) for _ in range(10)]]
    check(answers == [(200, b"hello\n")] * 10, f"all requests wait for the pod and are answered: {answers}")

s.patch(HPAS + "web", {"spec": {"minReplicas": 1}})
s.until("with minReplicas 1 a pod stays", lambda: "TooFewReplicas" in s.kubectl("describe", "hpa") and ready_pods(s, "web")
        and request() == (200, b"hello\n"))
s.stop()
check(request() == (200, b"hello\n"), "the ingress reaches it while Skerry is stopped")
done()
