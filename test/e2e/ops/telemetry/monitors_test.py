#!/usr/bin/env python3
"""ServiceMonitors and PodMonitors feed a real Prometheus, which refuses old samples unless it is configured for them."""
import base64
import time

from lib import Net, Server, check, done
from lib.telemetry import FAST, REMOTE_WRITE_URL, Prometheus, count, fault, pod
from lib.workloads import CORE, conditions, events, ready_pods

GROUP = "monitoring.coreos.com"
API = f"/apis/{GROUP}/v1/namespaces/default/"
PAGE = 'orders_total{till="a\\"b",job="own"} 7\nnoise 1\nbrief 1\n'

Net()
prometheus = Prometheus()
s = Server("--telemetry-remote-write-url", REMOTE_WRITE_URL, *FAST, node=True, net=False)
s.wait_node()


def publish(text):
    s.kubectl("exec", "shop", "--", "sh", "-c", 'printf %s "$0" >/tmp/new; mv /tmp/new /tmp/www/metrics', text)


def monitor(kind, name, endpoint, **spec):
    return {"apiVersion": GROUP + "/v1", "kind": kind, "metadata": {"name": name}, "spec": {
        "selector": {"matchLabels": {"app": "shop"}}, "endpoints" if kind == "ServiceMonitor" else "podMetricsEndpoints": [endpoint], **spec}}


def says(path, reason, words=""):
    found = conditions(s.must("GET", API + path)).get("Accepted", {})
    return found.get("reason") == reason and words in found["message"]


def refused():
    return count(s, s.name, "refused_total", "samples")


s.until("the CRDs are served", lambda: s.must("GET", API + "servicemonitors") and s.must("GET", API + "podmonitors"))
s.until("a pod is created", lambda: s.must("POST", CORE + "pods", pod(
    "shop", "mkdir -p /tmp/www/moved; echo redirected 1 >/tmp/www/moved/index.html\n"
    "echo /:scraper:secret >/tmp/conf; httpd -p 8080 -h /tmp/www -c /tmp/conf", ports=[{"name": "web", "containerPort": 8080}])))
s.until("it runs", lambda: ready_pods(s, "shop"))
s.until("it has a page", lambda: publish(PAGE) is None)
s.must("POST", CORE + "services", {"metadata": {"name": "front", "labels": {"app": "shop", "team.io/name": "red"}}, "spec": {
    "selector": {"app": "shop"}, "ports": [{"name": "http", "port": 80, "targetPort": "web"}]}})
s.must("POST", CORE + "secrets", {"metadata": {"name": "login"}, "data": {key: base64.b64encode(key.encode()).decode() for key in ("scraper", "secret")}})
login = {"basicAuth": {"username": {"name": "login", "key": "scraper"}, "password": {"name": "login", "key": "secret"}}}

s.must("POST", API + "servicemonitors", monitor("ServiceMonitor", "front", {
    "port": "http", **login, "relabelings": [{"sourceLabels": ["__meta_kubernetes_pod_node_name"], "targetLabel": "node"}],
    "metricRelabelings": [{"action": "drop", "sourceLabels": ["__name__"], "regex": "noi.*"}]}, targetLabels=["team.io/name"]))
series = s.until("a ServiceMonitor's samples arrive", lambda: prometheus.query("orders_total"))[0]["metric"]
check(series == {"__name__": "orders_total", "till": 'a"b', "job": "front", "exported_job": "own", "namespace": "default", "service": "front", "pod": "shop",
                 "container": "c", "endpoint": "http", "instance": ready_pods(s, "shop")[0]["status"]["podIP"] + ":8080", "node": s.name,
                 "team_io_name": "red"}, f"with the labels that the operator gives: {series}")
s.until("metricRelabelings apply", lambda: prometheus.value("brief") == 1 and not prometheus.query("noise"))
s.until("its status counts the target", lambda: says("servicemonitors/front", "Scraping", "1"))
publish(PAGE.replace("brief 1\n", ""))
s.until("a series that ends is marked as stale", lambda: not prometheus.query("brief"))

s.must("POST", API + "podmonitors", monitor("PodMonitor", "direct", {"port": "web", "interval": "4s"}))
s.until("a target that refuses the scrape is down", lambda: prometheus.value('up{job="default/direct"}') == 0)
s.until("and an event says why", lambda: any("401" in text for text in events(s, "ScrapeFailed")))
s.patch(API + "podmonitors/direct", {"spec": {"podMetricsEndpoints": [{"port": "web", **login, "honorLabels": True}]}})
s.until("honorLabels keeps the pod's label", lambda: prometheus.value('orders_total{job="own"}') == 7)
s.must("DELETE", API + "podmonitors/direct")
s.until("the series of a deleted monitor end", lambda: not prometheus.query('up{job="default/direct"}'))

for name, endpoint, words in (("file", {"bearerTokenFile": "/etc/shadow"}, "spec.podMetricsEndpoints[0].bearerTokenFile"),
                              ("elsewhere", {"relabelings": [{"targetLabel": "__address__", "replacement": "127.0.0.1:9090"}]}, "__address__")):
    s.must("POST", API + "podmonitors", monitor("PodMonitor", name, endpoint))
    s.until(f"the monitor {name} is refused by its field", lambda name=name, words=words: says("podmonitors/" + name, "InvalidConfiguration", words))
s.kubectl("create", "role", "monitors", "--verb=create", "--resource=podmonitors")
s.kubectl("create", "rolebinding", "monitors", "--role=monitors", "--user=tenant")
s.until("a tenant writes a monitor for all namespaces", lambda: s.must(
    "POST", API + "podmonitors", monitor("PodMonitor", "all", {"port": "none"}, namespaceSelector={"any": True}), headers={"Impersonate-User": "tenant"}))
s.must("POST", API + "podmonitors", monitor("PodMonitor", "liar", {"port": "web", "path": "/moved", **login, "metricRelabelings": [
    {"targetLabel": "namespace", "replacement": "kube-system"}]}), headers={"Impersonate-User": "tenant"})
s.until("a tenant's series keep its namespace, and a redirect is followed", lambda: prometheus.value('redirected{namespace="default"}') == 1)
s.until("the monitor for all namespaces is refused", lambda: says("podmonitors/all", "InvalidConfiguration", "spec.namespaceSelector"))

for name in ("noise", "absent"):
    s.must("POST", API + "podmonitors", monitor("PodMonitor", name, {"port": "web", **login, "metricRelabelings": [
        {"action": "keep", "sourceLabels": ["__name__"], "regex": name}]}, jobLabel="app"))
s.until("two monitors share a target", lambda: prometheus.value('noise{job="shop"}') == 1 and says("podmonitors/absent", "Scraping"))

print("old samples")
check(refused() == 0, "nothing was refused so far")
now = int(time.time())
publish(f"hours_old 1 {(now - 3 * 3600) * 1000}\nfresh 1\n")
s.until("Prometheus refuses one that is three hours old", lambda: refused() > 0 and "out of bounds" in fault(s, s.name))
s.until("but gets the others of its page", lambda: prometheus.value("fresh") == 1)
prometheus.stop()
prometheus.start(out_of_order_window="1d")
s.until("with an out-of-order window it takes it", lambda: prometheus.value("count_over_time(hours_old[4h])"))
before = refused()
publish(f"days_old 1 {(now - 3 * 86400) * 1000}\nfresh 2\n")
s.until("one outside the window is refused, and blocks nothing", lambda: refused() > before + 1 and prometheus.value("fresh") == 2)

print("with Prometheus' operator")
s.must("POST", "/apis/apiextensions.k8s.io/v1/customresourcedefinitions", {"metadata": {"name": "prometheuses." + GROUP}, "spec": {
    "group": GROUP, "scope": "Namespaced", "names": {"kind": "Prometheus", "plural": "prometheuses"},
    "versions": [{"name": "v1", "served": True, "storage": True, "schema": {"openAPIV3Schema": {"type": "object"}}}]}})
s.until("the kind Prometheus is served", lambda: s.admin("GET", API + "prometheuses")[0] == 200)
s.must("POST", API + "prometheuses", {"apiVersion": GROUP + "/v1", "kind": "Prometheus", "metadata": {"name": "main"}})
s.patch(CORE + "pods/shop", {"metadata": {"labels": {"seen": "again"}}})
s.until("Skerry stops scraping", lambda: says("servicemonitors/front", "LeftToPrometheus") and not prometheus.query('up{job="front"}'))
done()
